using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>Replicated state in redis-server or Garnet: a hash for each grain, written by scripts.</summary>
internal sealed class RedisReplicatedData(PartitionedStore store) : IReplicatedData
{
    private static readonly StoreScript Restoring = PartitionedStore.Script("restoring-set");

    public static IReplicatedStoreProvider Provider { get; } = new Connector();

    public IStoreSession Session => store.Redis;

    public bool SpansPartitions => !store.IsSplit;

    /// <summary>The next commit is built while the store runs one. More would only make batches smaller.</summary>
    public int CommitsAtOnce => WriteCounts.CommitSlots;

    public IGrainTable Grains { get; } = new RedisGrains(store);

    public IShippingTables Shipping { get; } = new RedisShipping(store);

    public IDigestTable Digests { get; } = new RedisDigests(store, new(store));

    public ITombstoneTable Tombstones { get; } = new RedisTombstones(store);

    public IOperationTable Operations { get; } = new RedisOperations(store);

    public INoteTables Notes { get; } = new RedisNotes(store);

    /// <summary>For the reads of a backup, which need neither scripts nor an incarnation.</summary>
    public static RedisReplicatedData ToRead(ScriptedStore redis, ReplicatedStoreOptions options) =>
        new(new(redis, new(options.Keys, Incarnations.None), options.Keys, options, TimeProvider.System));

    public Task AuditAsync(CancellationToken cancellationToken) => store.Redis.AuditAsync(store.Admission, cancellationToken);

    public async Task<(bool IsUsed, string Restoring)> ReadUseAsync(CancellationToken cancellationToken)
    {
        var identity = await store.Redis.ReadAsync(store.Keys.Identity, ["i", "restoring"], cancellationToken).ConfigureAwait(false);
        return (!identity[0].IsNull, identity[1].ToString());
    }

    public async Task<long> CountWritesAsync(CancellationToken cancellationToken) =>
        (await store.Redis.ReadAllAsync(store.Keys.WriteCounts(0), cancellationToken).ConfigureAwait(false)).Sum(
            count => (long)count.Value);

    public Task SetRestoringAsync(string restore, CancellationToken cancellationToken) =>
        store.RunAsync(Restoring, [store.Keys.Identity], [restore], cancellationToken);

    private sealed class Connector : IReplicatedStoreProvider
    {
        public async Task<IReplicatedData> ConnectAsync(
            ReplicatedStoreOptions options, Incarnations? incarnations, TimeProvider time, ILogger logger,
            CancellationToken cancellationToken)
        {
            if (incarnations is null)
                return ToRead(await OpenAsync([Restoring, RedisNotes.Enter], new AdmitAny()).ConfigureAwait(false), options);
            var keys = options.Keys;
            var admission = new IncarnationAdmission(keys, incarnations);
            StoreScript[] all =
            [
                Restoring, .. RedisGrains.Scripts, .. RedisShipping.Scripts, .. RedisDigests.Scripts, .. RedisTombstones.Scripts,
                .. RedisOperations.Scripts, .. RedisNotes.Scripts,
            ];
            options.Connection.TrialKey = keys.Trial;
            return new RedisReplicatedData(new(await OpenAsync(all, admission).ConfigureAwait(false), admission, keys, options, time));

            Task<ScriptedStore> OpenAsync(StoreScript[] scripts, IStoreAdmission by) =>
                ScriptedStore.ConnectAsync(options.Connection, scripts, by, logger, cancellationToken);
        }
    }
}
