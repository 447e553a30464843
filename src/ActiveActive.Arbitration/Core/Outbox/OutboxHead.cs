using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Arbitration;

/// <summary>Tells a group's next holder where its events are.</summary>
/// <param name="After">Each cell that has events was last changed after this position of the log; null if none has any.</param>
/// <param name="Settled">Each event up to here is delivered, or in a stored queue.</param>
/// <param name="Queues">The keys of the queues that may be stored.</param>
internal sealed record OutboxHead(long? After, EventStamp Settled, IReadOnlySet<string> Queues)
{
    /// <inheritdoc cref="LogPage.Format"/>
    public const byte Format = 7;

    public const int KeyLength = 32;

    public static OutboxHead Idle { get; } = new(null, default, new HashSet<string>());

    public static string KeyOf(GrainId subscriber) =>
        Convert.ToHexStringLower(SHA256.HashData(new FieldWriter().Grain(subscriber).ToArray()))[..KeyLength];

    /// <exception cref="FormatException">It is none.</exception>
    public static OutboxHead Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty) return Idle;
        var reader = new BodyReader(bytes);
        if (reader.Byte() != Format) throw new FormatException("the outbox has a format that this version does not know.");
        var (after, settled, queues) = (reader.Long(), EventStamp.Read(ref reader), new HashSet<string>());
        for (var left = reader.Count(KeyLength); left > 0; left--) queues.Add(reader.Hex(KeyLength));
        reader.RequireEnd();
        return new(after < 0 ? null : after, settled, queues);
    }

    /// <returns>Nothing, which deletes its cell, if there are no events.</returns>
    public byte[] Encode()
    {
        if (After is null && Queues.Count == 0) return [];
        var writer = Settled.WriteTo(new FieldWriter().Byte(Format).Long(After ?? -1));
        return writer.Each([.. Queues.Order(StringComparer.Ordinal)], key => writer.Raw(Encoding.ASCII.GetBytes(key))).ToArray();
    }
}

/// <summary>The note of a stored queue's log.</summary>
/// <param name="Subscriber">Whose it is.</param>
/// <param name="Done">The events up to here are delivered or dropped.</param>
/// <param name="Last">The last that was appended. Cells may have it and earlier ones, too.</param>
/// <param name="Parked">Why it waits for an operator; empty if it does not.</param>
internal sealed record QueueNote(GrainId Subscriber, EventStamp Done, EventStamp Last, string Parked)
{
    public const byte Format = 1;

    /// <exception cref="FormatException">It is none.</exception>
    public static QueueNote Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        if (reader.Byte() != Format) throw new FormatException("the queue has a format that this version does not know.");
        var note = new QueueNote(reader.Grain(), EventStamp.Read(ref reader), EventStamp.Read(ref reader), reader.Text());
        reader.RequireEnd();
        return note;
    }

    public byte[] Encode() => Last.WriteTo(Done.WriteTo(new FieldWriter().Byte(Format).Grain(Subscriber))).Text(Parked).ToArray();
}
