using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Protocol.Replication;

/// <summary>A grain's replicated state as the store has it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GrainRecord
{
    /// <summary>A grain that does not exist yet.</summary>
    public static GrainRecord None { get; } = new();

    /// <summary>Counts accepted writes and merges in this store; 0 when the grain does not exist.</summary>
    public long Version { get; init; }

    /// <summary>Name of the write that made this version.</summary>
    public string WriteName { get; init; } = "";

    /// <summary>Schema of <see cref="State"/> and <see cref="Delta"/>: the number its grain class declares.</summary>
    public int Schema { get; init; }

    /// <summary>Encoded state with its causal context; empty when the grain does not exist.</summary>
    public ReadOnlyMemory<byte> State { get; init; }

    /// <summary>What <see cref="State"/> contributes to its bucket's digest (<see cref="GrainDigest"/>).</summary>
    public long Digest { get; init; }

    /// <summary>The life of this store's latest local writes; empty if there were none.</summary>
    public string Life { get; init; } = "";

    /// <summary>What is not known to be in the hub: the merged deltas of dots after <see cref="From"/> up to <see cref="To"/>.</summary>
    public ReadOnlyMemory<byte> Delta { get; init; }

    /// <summary>Start of the pending interval, exclusive.</summary>
    public long From { get; init; }

    /// <summary>End of the pending interval, inclusive: the last dot of <see cref="Life"/>.</summary>
    public long To { get; init; }

    /// <summary>When the oldest write of the pending delta was made, in ms of Unix time.</summary>
    public long Since { get; init; }

    /// <summary>Highest dot of <see cref="Life"/> known to be in the hub.</summary>
    public long Shipped { get; init; }

    /// <summary>Recently applied operations, as <see cref="OperationMemory"/> keeps them.</summary>
    public IReadOnlyList<OperationSlot> Operations { get; init; } = [];

    /// <summary>How many operations were ever remembered.</summary>
    public long OperationCount { get; init; }

    /// <summary>What the archive has of the operations.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public ArchiveMark Archived { get; init; }

    /// <summary>The patches that <see cref="State"/> was put together from; none if it is stored whole.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public StoredPatches Patches { get; init; }

    /// <summary>The losses that the store has on record; null if none.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public LostOperations? Lost { get; init; }

    /// <summary>Operations since this time were lost with a damaged state, which is not on record yet; 0 if none were.</summary>
    internal long LostSince { get; init; }

    /// <summary>The conflicts on record, as <see cref="ConflictMemory"/> places them.</summary>
    public IReadOnlyList<ConflictSlot> Conflicts { get; init; } = [];

    /// <summary>Total conflicts ever recorded.</summary>
    public long ConflictCount { get; init; }
}

/// <summary>
/// One write of one grain, as sent to the store. Immutable and idempotent: if sent twice it applies at most once, because the first raises
/// the version.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GrainWrite
{
    /// <summary>The grain's hash.</summary>
    public required string Key { get; init; }

    /// <summary>The store incarnation the version was read from. Any other incarnation rejects the write.</summary>
    public required string Incarnation { get; init; }

    /// <summary>The version the write is based on; the store rejects it if another write came in between.</summary>
    public required long ExpectedVersion { get; init; }

    /// <summary>
    /// Set if the write creates the grain, removes it, or adds another site's life: the version of the partition's
    /// <see cref="RetiredLives"/> it is based on. The store rejects it if lives were retired since, because it may contain one of them.
    /// </summary>
    public long? Retired { get; init; }

    /// <summary>The grain's version after it.</summary>
    public long Version => (ExpectedVersion == 0 ? Retired ?? 0 : ExpectedVersion) + 1;

    /// <summary>
    /// Identifies this write across all activations, so that its writer can find out whether it was accepted: another activation may have
    /// written identical bytes from the same version.
    /// </summary>
    public required string Name { get; init; }

    /// <summary>Schema of state and delta.</summary>
    public int Schema { get; init; }

    /// <summary>Encoded state after the write; empty when the grain is to be removed.</summary>
    public required ReadOnlyMemory<byte> State { get; init; }

    /// <summary>What the previous state contributes to its bucket's digest.</summary>
    public long DigestBefore { get; init; }

    /// <summary>What <see cref="State"/> contributes (<see cref="GrainDigest"/>).</summary>
    public long Digest { get; init; }

    /// <summary>Life of this site's own writes; empty when it has made none.</summary>
    public required string Life { get; init; }

    /// <summary>Whether the store has another life or none, so nothing of this one is in the hub.</summary>
    public bool BeginsLife { get; init; }

    /// <summary>Whether this write ends that life. It then has nothing to ship, and the store keeps no life after it.</summary>
    public bool EndsLife { get; init; }

    /// <summary>Last dot of <see cref="Life"/> after the write.</summary>
    public required long LastDot { get; init; }

    /// <summary>The pending delta; null for a merge from another site, which leaves the pending delta as it is.</summary>
    public PendingDelta? Pending { get; init; }

    /// <summary>Operations to be remembered with it.</summary>
    public IReadOnlyList<OperationSlot> Operations { get; init; } = [];

    /// <summary>How many operations were ever remembered, these included.</summary>
    public long OperationCount { get; init; }

    /// <summary>What its operations push out of the ring; null if nothing.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public Eviction? Eviction { get; init; }

    /// <summary>The losses to put on record; null to leave those as they are.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public LostOperations? Lost { get; init; }

    /// <summary>What the store adds to its patches in place of writing <see cref="State"/>; null to write that whole.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public StatePatch? Patch { get; init; }

    /// <summary>How many stored patches a whole state replaces.</summary>
    internal int ReplacedPatches { get; init; }

    /// <summary>What it adds to the conflict ledger; null when it merged nothing that conflicts.</summary>
    public ConflictEntries? Conflicts { get; init; }

    /// <summary>Whether <see cref="State"/> holds only its causal context.</summary>
    public bool IsTombstone { get; init; }

    /// <summary>Whether it deletes the grain and all its data from the store.</summary>
    public bool Removes => State.IsEmpty;

    /// <summary>Whether the pending delta is the state itself, so that it need not be sent and stored twice.</summary>
    public bool ShipsState => Pending is { } pending && pending.Delta.Equals(State);

    /// <summary>Bytes sent to the store, ignoring overhead.</summary>
    public int Size =>
        (Patch?.Bytes ?? State).Length + (Pending is null || ShipsState ? 0 : Pending.Delta.Length)
        + Operations.Count * OperationSlot.Bytes + (Conflicts?.Size ?? 0);
}

/// <summary>The store's answer to a <see cref="GrainWrite"/>.</summary>
/// <param name="Status">Whether it was accepted.</param>
/// <param name="Version">The grain's version now.</param>
/// <param name="Shipped">Highest dot known to be in the hub; deltas up to it need not be kept pending. 0 unless committed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct GrainCommit(GrainCommitStatus Status, long Version, long Shipped);

/// <summary>Whether a store accepted a write.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum GrainCommitStatus
{
    /// <summary>Durable in this site, together with its pending delta.</summary>
    Committed = 0,

    /// <summary>Not applied: another activation wrote since the version was read. Read again.</summary>
    Conflict = 1,

    /// <summary>Not applied: the store's incarnation is not the expected one. Read again and begin a new life.</summary>
    NewIncarnation = 2,

    /// <summary>Not applied: the partition's outbox is full. Grains already in it may still write.</summary>
    OutboxFull = 3,

    /// <summary>
    /// Not applied: lives of the partition were retired since the write was made, and it may contain one. Reread them and the grain.
    /// </summary>
    LivesRetired = 4,
}
