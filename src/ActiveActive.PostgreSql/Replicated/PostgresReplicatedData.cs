using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IReplicatedData"/>
internal sealed class PostgresReplicatedData(PostgresStore store, IncarnationGuard guard, ReplicatedStoreOptions options, TimeProvider time)
    : IReplicatedData
{
    public IStoreSession Session => store;

    public bool SpansPartitions => true;

    /// <summary>A second one would wait for the first one's partitions, and halve the batches.</summary>
    public int CommitsAtOnce => 1;

    public IGrainTable Grains { get; } = new PostgresGrains(store, guard, options, time);

    public IShippingTables Shipping { get; } = new PostgresShipping(store, guard);

    public IDigestTable Digests { get; } = new PostgresDigests(store, options.Keys);

    public ITombstoneTable Tombstones { get; } = new PostgresTombstones(store, guard, time);

    public IOperationTable Operations { get; } = new PostgresOperations(store, guard);

    public INoteTables Notes { get; } = new PostgresNotes(store, guard, options);

    public Task AuditAsync(CancellationToken cancellationToken) => guard.AuditAsync(cancellationToken);

    public async Task<(bool IsUsed, string Restoring)> ReadUseAsync(CancellationToken cancellationToken) => (await store.ReadAsync(
        "SELECT incarnation <> '', restoring FROM aa.identity", [], row => (row.GetBoolean(0), row.GetString(1)), cancellationToken)
        .ConfigureAwait(false))[0];

    public Task<long> CountWritesAsync(CancellationToken cancellationToken) =>
        store.ReadAsync<long>("SELECT sum(c)::bigint FROM aa.write_count, unnest(counts) c", [], cancellationToken);

    public Task SetRestoringAsync(string restore, CancellationToken cancellationToken) =>
        store.WriteAsync("UPDATE aa.identity SET restoring = $1", [restore], cancellationToken);
}
