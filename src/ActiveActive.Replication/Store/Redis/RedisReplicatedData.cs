using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>Replicated state in redis-server or Garnet: a hash for each grain, written by scripts.</summary>
internal sealed class RedisReplicatedData(PartitionedStore store) : IReplicatedData
{
    private static readonly StoreScript Restored = PartitionedStore.Script("restore-end");

    public static IReplicatedStoreProvider Provider { get; } = new Connector();

    public IStoreSession Session => store.Redis;

    public bool SpansPartitions => !store.IsSplit;

    public IGrainTable Grains { get; } = new RedisGrains(store);

    public IShippingTables Shipping { get; } = new RedisShipping(store);

    public IDigestTable Digests { get; } = new RedisDigests(store, new(store));

    public ITombstoneTable Tombstones { get; } = new RedisTombstones(store);

    public IOperationTable Operations { get; } = new RedisOperations(store);

    public INoteTables Notes { get; } = new RedisNotes(store);

    /// <summary>For the reads of a backup, which need neither scripts nor an incarnation.</summary>
    public static RedisReplicatedData ToRead(ScriptedStore redis, string serviceId) => new(new(
        redis, new(new(serviceId), Incarnations.None), new(serviceId), new() { ServiceId = serviceId }, TimeProvider.System));

    public Task AuditAsync(CancellationToken cancellationToken) => store.Redis.AuditAsync(store.Admission, cancellationToken);

    public async Task<(bool IsUsed, string Restoring)> ReadUseAsync(CancellationToken cancellationToken)
    {
        var identity = await store.Redis.ReadAsync(store.Keys.Identity, ["i", "restoring"], cancellationToken).ConfigureAwait(false);
        return (!identity[0].IsNull, identity[1].ToString());
    }

    public Task EndRestoreAsync(CancellationToken cancellationToken) =>
        store.RunAsync(Restored, [store.Keys.Identity], [], cancellationToken);

    private sealed class Connector : IReplicatedStoreProvider
    {
        public async Task<IReplicatedData> ConnectAsync(
            ReplicatedStoreOptions options, Incarnations? incarnations, TimeProvider time, ILogger logger,
            CancellationToken cancellationToken)
        {
            if (incarnations is null) return ToRead(await OpenAsync([], new AdmitAny()).ConfigureAwait(false), options.ServiceId);
            var keys = new ReplicatedKeys(options.ServiceId);
            var admission = new IncarnationAdmission(keys, incarnations);
            StoreScript[] all =
            [
                Restored, .. RedisGrains.Scripts, .. RedisShipping.Scripts, .. RedisDigests.Scripts, .. RedisTombstones.Scripts,
                .. RedisOperations.Scripts, .. RedisNotes.Scripts,
            ];
            options.Connection.TrialKey = keys.Trial;
            return new RedisReplicatedData(new(await OpenAsync(all, admission).ConfigureAwait(false), admission, keys, options, time));

            Task<ScriptedStore> OpenAsync(StoreScript[] scripts, IStoreAdmission by) =>
                ScriptedStore.ConnectAsync(options.Connection, scripts, by, logger, cancellationToken);
        }
    }
}
