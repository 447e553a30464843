namespace ActiveActive.Protocol.Replication;

/// <summary>The operations that go to another site with their writes, so that a retry there is recognized (S5). Immutable.</summary>
/// <param name="Slots">The operations, oldest first. Their places in the sender's ring mean nothing to the receiver.</param>
/// <param name="LeftOutSince">If older ones must follow from the sender's store: from when on, in ms of Unix time.</param>
internal sealed record SentOperations(OperationSlot[] Slots, long? LeftOutSince = null)
{
    /// <summary>The most that wait in a grain's memory: 125 KiB, which fits a message of every hub.</summary>
    private const int Most = 4_000;

    public static SentOperations None { get; } = new([]);

    /// <summary>Those in a stored ring that were applied from a time on, in ms of Unix time.</summary>
    public static SentOperations Of(GrainRecord record, long since = 1) =>
        record.OperationCount == 0 ? None
        : new(Among(record.Operations, record, since), record.Archived.Newest < since ? null : since);

    /// <summary>Leaves out what is older, and what the grain has lost the writes of.</summary>
    public static OperationSlot[] Among(IEnumerable<OperationSlot> slots, GrainRecord record, long since) =>
        [.. slots.Where(slot => slot.At >= since && record.Lost?.Contains(slot.At) != true).OrderBy(slot => slot.At)];

    /// <summary>Each as a ring stores it, one after the other.</summary>
    public static byte[] Encode(IReadOnlyList<OperationSlot> slots)
    {
        var bytes = slots.Count == 0 ? [] : new byte[slots.Count * OperationSlot.Bytes];
        for (var i = 0; i < slots.Count; i++) slots[i].Encode().CopyTo(bytes, i * OperationSlot.Bytes);
        return bytes;
    }

    /// <summary>Whether so many bytes can be what <see cref="Encode"/> wrote.</summary>
    public static bool IsWhole(int bytes) => bytes % OperationSlot.Bytes == 0;

    public static OperationSlot[] Decode(ReadOnlySpan<byte> bytes)
    {
        var slots = bytes.IsEmpty ? [] : new OperationSlot[bytes.Length / OperationSlot.Bytes];
        for (var i = 0; i < slots.Length; i++)
            slots[i] = OperationSlot.Decode(0, bytes.Slice(i * OperationSlot.Bytes, OperationSlot.Bytes))!.Value;
        return slots;
    }

    public SentOperations FollowedBy(SentOperations later) =>
        later == None ? this
        : this == None ? later
        : new SentOperations([.. Slots, .. later.Slots], LeftOutSince ?? later.LeftOutSince).Newest(Most);

    public SentOperations Newest(int count) => Slots.Length <= count ? this : new(Slots[^count..], LeftOutSince ?? Slots[0].At);
}
