using ActiveActive.Protocol.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Replication;

/// <inheritdoc cref="IReplicaExtension"/>
internal sealed class ReplicaExtension(IGrainContextAccessor accessor, ReplicaDirectory directory) : IReplicaExtension, ISiteExtension
{
    private readonly IGrainContext _context = accessor.GrainContext;
    private readonly string _grain = accessor.GrainContext.GrainId.ToString();

    public Task<MergeAnswer[]> Merge(string state, EncodedDelta[] deltas, string? incarnation) =>
        Find(state) is { } replica
            ? replica.MergeAsync(deltas, incarnation) : Task.FromResult<MergeAnswer[]>([.. deltas.Select(_ => MergeAnswer.NoSuchState)]);

    public Task<bool> Restore(string state, EncodedDelta replay) =>
        Find(state) is { } replica
            ? replica.RestoreAsync(replay.Schema, replay.Bytes)
            : throw new NotFoundException($"{_grain} has no state '{state}'.");

    public Task<BuriedGrain?> Bury(string state, string incarnation, long retired) =>
        Find(state) is { } replica ? replica.BuryAsync(incarnation, retired) : Task.FromResult<BuriedGrain?>(null);

    public Task Forget(string state, string incarnation, long retired) =>
        Find(state) is { } replica ? replica.ForgetAsync(incarnation, retired) : Task.CompletedTask;

    private IReplica? Find(string state) => directory.Find(_grain, state) is { } replica && replica.Context == _context ? replica : null;
}

/// <summary>
/// Delivers other sites' deltas to a grain. Interleaves with the grain's calls: a call waiting for another site must not block what that
/// site is waiting for.
/// </summary>
[Alias("aa.IReplicaExtension")]
public interface IReplicaExtension : IGrainExtension
{
    /// <summary>Merges deltas of one state, in order; completes when all are durable or refused.</summary>
    /// <param name="state">Name of the state within the grain.</param>
    /// <param name="deltas">Schema and encoded delta of each.</param>
    /// <param name="incarnation">The local store incarnation they must be durable under; null for any. An activation that knows another one
    /// rereads the store first.</param>
    /// <returns>The outcome of each.</returns>
    /// <exception cref="ActiveActiveException">The store did not accept them, or the outcome is unknown; retry.</exception>
    [AlwaysInterleave, Alias("Merge")]
    Task<MergeAnswer[]> Merge(string state, EncodedDelta[] deltas, string? incarnation);

    /// <summary>Rewrites a value that a merge discarded.</summary>
    /// <param name="state">Name of the state within the grain.</param>
    /// <param name="replay">Schema, and what the conflict ledger keeps of the value.</param>
    /// <returns>False if the value is already visible; nothing was written.</returns>
    /// <exception cref="ActiveActiveException">There is no such state, its schema differs, or the store did not accept the
    /// write.</exception>
    [AlwaysInterleave, Alias("Restore")]
    Task<bool> Restore(string state, EncodedDelta replay);

    /// <summary>Buries a state if it is a tombstone.</summary>
    /// <param name="state">Name of the state within the grain.</param>
    /// <param name="incarnation">The local store incarnation it must be durable under.</param>
    /// <param name="retired">Minimum version of the partition's retired lives it must know.</param>
    /// <returns>The result; null if the grain has no such state.</returns>
    /// <exception cref="ActiveActiveException">The store did not answer; retry.</exception>
    [AlwaysInterleave, Alias("Bury")]
    Task<BuriedGrain?> Bury(string state, string incarnation, long retired);

    /// <summary>Makes a state forget retired lives; if nothing is left, it is removed.</summary>
    /// <inheritdoc cref="Bury"/>
    [AlwaysInterleave, Alias("Forget")]
    Task Forget(string state, string incarnation, long retired);
}

/// <summary>A delta in wire form.</summary>
/// <param name="Schema">Schema its bytes are in.</param>
/// <param name="Bytes">The bytes.</param>
[GenerateSerializer, Immutable, Alias("aa.EncodedDelta")]
public readonly record struct EncodedDelta([property: Id(0)] int Schema, [property: Id(1)] ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Operations whose writes it has, as <see cref="SentOperations.Encode"/> writes them.</summary>
    [Id(2)]
    internal ReadOnlyMemory<byte> Operations { get; init; }

    internal static EncodedDelta Of(ShippedDelta shipped) => new(shipped.Schema, shipped.Delta) { Operations = shipped.Operations };

    /// <summary>A stored state, with the operations that were read with it. Schema 0 if there is none.</summary>
    internal static EncodedDelta Of(GrainRecord record) => new(record.Version == 0 ? 0 : Math.Max(1, record.Schema), record.State)
    {
        Operations = SentOperations.Encode(SentOperations.Of(record).Slots),
    };
}
