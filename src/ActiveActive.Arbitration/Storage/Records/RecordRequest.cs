using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>A read or write of one state, which its group's holder carries out for an activation in any silo of the site.</summary>
[GenerateSerializer, Immutable, Alias("aa.RecordRequest")]
internal sealed record RecordRequest([property: Id(0)] RecordVerb Verb, [property: Id(1)] string Cell)
{
    public const string WriteIdPrefix = "aa.w/";

    [Id(2)]
    public ReadOnlyMemory<byte> Bytes { get; init; }

    /// <summary>What a write expects to replace; null for nothing.</summary>
    [Id(3)]
    public string? ETag { get; init; }

    /// <summary>In place of an ETag: the <see cref="StateRecord.DigestOf"/> what it replaces.</summary>
    [Id(4)]
    public ulong? Replaces { get; init; }

    /// <summary>What is added to the cell's.</summary>
    [Id(5)]
    public Envelope Envelope { get; init; } = Envelope.None;

    /// <summary>Whether the cell leaves the holder's memory again at once.</summary>
    [Id(6)]
    public bool IsAside { get; init; }

    [Id(7)]
    public (Guid Attempt, int Coordinator) Prepares { get; init; }

    /// <summary>What has become of the state that was prepared last; null if that has been overwritten.</summary>
    [Id(8)]
    public (Guid Attempt, bool IsCommitted)? Decided { get; init; }

    /// <summary>Names a guest's write in the log, where the next holder finds it; none for any other request.</summary>
    [Id(9)]
    public OperationId WriteId { get; init; }

    /// <summary>See <see cref="CommitBody.Kept"/>. A holder in another silo finds it out.</summary>
    [field: NonSerialized]
    public CommonRuns.Run Kept { get; init; }

    public bool Writes => Verb is not (RecordVerb.Read or RecordVerb.Load);

    /// <summary>Whether a second copy is refused or changes nothing, even at a holder that does not find the first in its log.</summary>
    public bool IsRepeatable => Verb switch
    {
        RecordVerb.Write => Envelope.Events is [] || ReplacesOtherBytes,
        var verb => verb != RecordVerb.Prepare,
    };

    private bool ReplacesOtherBytes => Replaces is { } digest
        ? digest != StateRecord.DigestOf(Bytes)
        : ETag != StateRecord.AnyETag && StateRecord.DigestIn(ETag) != StateRecord.DigestIn(new StateRecord(0, Bytes).ETag);

    public static RecordRequest ToWrite(string cell, byte[] bytes, string? eTag, Envelope envelope, CommonRuns.Run kept = default) =>
        new(RecordVerb.Write, cell) { Bytes = bytes, ETag = eTag, Envelope = envelope, Kept = kept };

    public static bool IsWriteId(OperationId operation) => operation.Value.StartsWith(WriteIdPrefix, StringComparison.Ordinal);
}

[GenerateSerializer, Alias("aa.RecordVerb")]
internal enum RecordVerb
{
    /// <summary>Waits while a transaction has the state prepared.</summary>
    Read = 0,

    Write = 1,

    /// <summary>Writes unless there is a state, and reads.</summary>
    Seed = 2,

    /// <summary>Reads, with what a transaction has prepared.</summary>
    Load = 3,

    Prepare = 4,

    /// <summary>Stores a decided state, so that it no longer depends on its coordinator.</summary>
    Settle = 5,
}

/// <summary>What has come of a <see cref="RecordRequest"/>.</summary>
/// <param name="Record">The state. It has no bytes if the sender knows them.</param>
/// <param name="Receipts">The cell's.</param>
[GenerateSerializer, Immutable, Alias("aa.RecordAnswer")]
internal sealed record RecordAnswer([property: Id(0)] StateRecord Record, [property: Id(1)] Receipt[] Receipts)
{
    /// <summary>For a load, the <see cref="PreparedState"/> without its events; empty if there is none.</summary>
    [Id(2)]
    public ReadOnlyMemory<byte> Prepared { get; init; }

    /// <summary>That of a write, if it was worked out in this silo.</summary>
    [field: NonSerialized]
    public string? ETag { private get; init; }

    /// <summary>The ETag of the write that this answers.</summary>
    public string? ETagOf(byte[] written) => ETag ?? (Record with { Bytes = written }).ETag;
}
