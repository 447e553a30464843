using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Journals;

/// <summary>A journaled grain's state after some of its events.</summary>
/// <param name="Code">Names the build that applied them.</param>
/// <param name="Position">That of the first event that it lacks.</param>
/// <param name="State">One of the <see cref="StorageForms"/>.</param>
internal sealed record JournalSnapshot(long Code, long Position, ReadOnlyMemory<byte> State)
{
    /// <inheritdoc cref="LogPage.Format"/>
    public const byte Format = 5;

    /// <exception cref="FormatException">It is none.</exception>
    public static JournalSnapshot Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        return reader.Byte() == Format ? new(reader.Long(), reader.Long(), reader.Rest)
            : throw new FormatException("the snapshot has a format that this version does not know.");
    }

    public byte[] Encode() => new FieldWriter().Byte(Format).Long(Code).Long(Position).Raw(State.Span).ToArray();
}
