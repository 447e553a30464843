using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Streams;

/// <summary>What one <c>OnNextAsync</c> or <c>OnNextBatchAsync</c> has published, in a stream's log.</summary>
/// <param name="At">When it was accepted, in milliseconds of Unix time.</param>
/// <param name="Body">The events and their request context, as Orleans' memory streams serialize them.</param>
internal readonly record struct StreamEntry(long At, ReadOnlyMemory<byte> Body)
{
    /// <exception cref="FormatException">It is none.</exception>
    public static StreamEntry Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        return new(reader.Long(), reader.Rest);
    }

    public ReadOnlyMemory<byte> Encode() => new FieldWriter().Long(At).Raw(Body.Span).ToArray();
}
