using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>A change to a grain's replicated state, with a callback for its outcome.</summary>
/// <typeparam name="T">The state.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ReplicaChange<T> where T : class, IDotStore<T>
{
    /// <summary>
    /// How many confirmations (<see cref="GrainReplica{T}.Confirmations"/>) may come from requests sent before the change was requested.
    /// </summary>
    internal long AskedAfter { get; set; }

    /// <summary>Called exactly once, when the outcome is known to be durable, or known to be unknown.</summary>
    /// <param name="outcome">How it ended.</param>
    /// <param name="error">Why, when it failed.</param>
    protected internal abstract void Complete(ChangeOutcome outcome, Exception? error);
}

/// <summary>How a <see cref="ReplicaChange{T}"/> ended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ChangeOutcome
{
    /// <summary>It is part of the durable state.</summary>
    Applied = 0,

    /// <summary>It changed nothing, because the durable state already had it: a retried operation, or dots already seen.</summary>
    AlreadyApplied = 1,

    /// <summary>It is not part of the state and never will be; the error says why.</summary>
    NotApplied = 2,

    /// <summary>It may or may not be part of the durable state.</summary>
    Unknown = 3,
}

/// <summary>A local write.</summary>
/// <typeparam name="T">The state.</typeparam>
/// <param name="mutate">Gets the current value and returns the delta. May be called again on a newer value if another activation wrote in
/// between, so it must depend only on its arguments.</param>
/// <param name="operation">Digest of the operation's id; null when it is not deduplicated.</param>
/// <param name="fingerprint">Digest of the operation's content; the same id with another is rejected.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class LocalChange<T>(
    Func<T, MutationContext, T> mutate, UInt128? operation = null, ulong fingerprint = 0) : ReplicaChange<T>
    where T : class, IDotStore<T>
{
    /// <summary>The mutation.</summary>
    public Func<T, MutationContext, T> Mutate => mutate;

    /// <summary>Digest of the operation's id.</summary>
    public UInt128? Operation => operation;

    /// <summary>A digest of the operation's content.</summary>
    public ulong Fingerprint => fingerprint;

    internal string? Spelling { get; init; }

    internal bool Matches(ulong stored) => stored == fingerprint || ActiveActive.Operation.IsSpelling(Spelling, stored);
}

/// <summary>What another site wrote: a delta, or a whole state, which is the same thing.</summary>
/// <typeparam name="T">The state.</typeparam>
/// <param name="delta">The delta.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class MergeChange<T>(Causal<T> delta) : ReplicaChange<T> where T : class, IDotStore<T>
{
    /// <summary>The delta.</summary>
    public Causal<T> Delta => delta;

    /// <summary>Operations whose writes the delta has: at most <see cref="ReplicaLimits.OperationsPerMerge"/>.</summary>
    internal OperationSlot[] Operations { get; init; } = [];
}

/// <summary>What a <see cref="GrainReplica{T}"/> asks its host to do next.</summary>
/// <param name="Kind">What.</param>
/// <param name="Write">The write, for <see cref="ReplicaStepKind.Write"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReplicaStep(ReplicaStepKind Kind, GrainWrite? Write = null)
{
    /// <summary>
    /// For <see cref="ReplicaStepKind.Read"/>: checks whether the store matches the grain in memory. Answer with
    /// <see cref="GrainReplica{T}.OnCompared"/>, which needs only part of the grain; a host that reads all of it answers with that.
    /// </summary>
    public bool IsComparison { get; init; }

    /// <summary>The digests of the operations, for <see cref="ReplicaStepKind.LookUp"/>.</summary>
    internal IReadOnlyList<UInt128>? Operations { get; init; }
}

/// <summary>Kinds of <see cref="ReplicaStep"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ReplicaStepKind
{
    /// <summary>Nothing to do, or an answer is awaited.</summary>
    None = 0,

    /// <summary>Read the grain; answer with <see cref="GrainReplica{T}.OnRead"/> or <see cref="GrainReplica{T}.OnStoreFailed"/>.</summary>
    Read = 1,

    /// <summary>
    /// Get a life number of the current incarnation; answer with <see cref="GrainReplica{T}.OnLife"/> or
    /// <see cref="GrainReplica{T}.OnStoreFailed"/>.
    /// </summary>
    ReserveLife = 2,

    /// <summary>Write; answer with <see cref="GrainReplica{T}.OnWritten"/> or <see cref="GrainReplica{T}.OnStoreFailed"/>.</summary>
    Write = 3,

    /// <summary>Look operations up in the store's archive. Only the library's own host has one, and gets this step.</summary>
    LookUp = 4,
}
