namespace ActiveActive.Protocol.Replication;

/// <summary>A grain's replicated state as the store has it.</summary>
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

    /// <summary>What <see cref="State"/> counts in the digest of its bucket (<see cref="GrainDigest"/>).</summary>
    public long Digest { get; init; }

    /// <summary>Life under which this store's own writes were named last; empty when there was none.</summary>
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

    /// <summary>Operations applied lately, as <see cref="OperationMemory"/> keeps them.</summary>
    public IReadOnlyList<OperationSlot> Operations { get; init; } = [];

    /// <summary>How many operations were ever remembered.</summary>
    public long OperationCount { get; init; }

    /// <summary>The conflicts on record, as <see cref="ConflictMemory"/> places them.</summary>
    public IReadOnlyList<ConflictSlot> Conflicts { get; init; } = [];

    /// <summary>How many conflicts there ever were on record.</summary>
    public long ConflictCount { get; init; }
}

/// <summary>
/// One write of one grain, as the store is asked to accept it. Immutable: sending it twice has its effect at most once, because the first
/// time raises the version.
/// </summary>
public sealed record GrainWrite
{
    /// <summary>The grain's hash.</summary>
    public required string Key { get; init; }

    /// <summary>Incarnation of the store the version was read from. A store of another one refuses it.</summary>
    public required string Incarnation { get; init; }

    /// <summary>Version the write was made from; the store refuses it when another write came between.</summary>
    public required long ExpectedVersion { get; init; }

    /// <summary>
    /// When the write makes the grain, removes it, or brings it a life of another site: version of the partition's
    /// <see cref="RetiredLives"/> it was made under. The store refuses it when lives were retired since, because one of them may be among
    /// what it brings.
    /// </summary>
    public long? Retired { get; init; }

    /// <summary>The grain's version after it.</summary>
    public long Version => (ExpectedVersion == 0 ? Retired ?? 0 : ExpectedVersion) + 1;

    /// <summary>
    /// Names this write among all writes of all activations, so that its writer can find out whether it was accepted: another activation
    /// may have written the very same bytes from the same version.
    /// </summary>
    public required string Name { get; init; }

    /// <summary>Schema of state and delta.</summary>
    public int Schema { get; init; }

    /// <summary>Encoded state after the write; empty when the grain is to be removed.</summary>
    public required ReadOnlyMemory<byte> State { get; init; }

    /// <summary>What the state it was made from counts in the digest of its bucket.</summary>
    public long DigestBefore { get; init; }

    /// <summary>What <see cref="State"/> counts there (<see cref="GrainDigest"/>).</summary>
    public long Digest { get; init; }

    /// <summary>Life of this site's own writes; empty when it has made none.</summary>
    public required string Life { get; init; }

    /// <summary>Whether the store knows another life or none: nothing of this one is in the hub.</summary>
    public bool BeginsLife { get; init; }

    /// <summary>Whether that life ends with this write, which has nothing to ship then: the store knows none after it.</summary>
    public bool EndsLife { get; init; }

    /// <summary>Last dot of <see cref="Life"/> after the write.</summary>
    public required long LastDot { get; init; }

    /// <summary>The pending delta; null for a merge from another site, which leaves the pending delta as it is.</summary>
    public PendingDelta? Pending { get; init; }

    /// <summary>Operations to be remembered with it.</summary>
    public IReadOnlyList<OperationSlot> Operations { get; init; } = [];

    /// <summary>How many operations were ever remembered, these included.</summary>
    public long OperationCount { get; init; }

    /// <summary>What it adds to the conflict ledger; null when it merged nothing that conflicts.</summary>
    public ConflictEntries? Conflicts { get; init; }

    /// <summary>Whether <see cref="State"/> holds nothing but what it has seen.</summary>
    public bool IsTombstone { get; init; }

    /// <summary>Whether it removes the grain with everything the store knows of it.</summary>
    public bool Removes => State.IsEmpty;

    /// <summary>Whether the pending delta is the state itself, so that it need not be sent and stored twice.</summary>
    public bool ShipsState => Pending is { } pending && pending.Delta.Equals(State);

    /// <summary>Bytes that travel to the store, without small change.</summary>
    public int Size =>
        State.Length + (Pending is null || ShipsState ? 0 : Pending.Delta.Length) + Operations.Count * OperationSlot.Bytes
        + (Conflicts?.Size ?? 0);
}

/// <summary>The store's answer to a <see cref="GrainWrite"/>.</summary>
/// <param name="Status">Whether it was accepted.</param>
/// <param name="Version">The grain's version now.</param>
/// <param name="Shipped">Highest dot known to be in the hub; deltas up to it need not be kept pending. 0 unless committed.</param>
public readonly record struct GrainCommit(GrainCommitStatus Status, long Version, long Shipped);

/// <summary>Whether a store accepted a write.</summary>
public enum GrainCommitStatus
{
    /// <summary>Durable in this site, together with its pending delta.</summary>
    Committed = 0,

    /// <summary>Not applied: another activation wrote since the version was read. Read again.</summary>
    Conflict = 1,

    /// <summary>Not applied: the store is another incarnation than the writer thinks. Read again and begin a new life.</summary>
    NewIncarnation = 2,

    /// <summary>Not applied: as many grains of the partition wait for being shipped as may. Grains that wait already may go on.</summary>
    OutboxFull = 3,

    /// <summary>
    /// Not applied: lives of the partition were retired since the write was made, and it may bring one of them. Read them and the grain
    /// again.
    /// </summary>
    LivesRetired = 4,
}
