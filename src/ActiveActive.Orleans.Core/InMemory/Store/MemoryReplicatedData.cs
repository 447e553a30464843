using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="IReplicatedData"/>
internal sealed class MemoryReplicatedData(ReplicatedCalls store, ReplicatedStoreOptions options) : IReplicatedData
{
    public IStoreSession Session => store.Session;

    public bool SpansPartitions => true;

    public int CommitsAtOnce => 1;

    public IGrainTable Grains { get; } = new MemoryGrains(store, options);

    public IShippingTables Shipping { get; } = new MemoryShipping(store);

    public IDigestTable Digests { get; } = new MemoryDigests(store, options.Keys);

    public ITombstoneTable Tombstones { get; } = new MemoryTombstones(store);

    public IOperationTable Operations { get; } = new MemoryOperations(store);

    public INoteTables Notes { get; } = new MemoryNotes(store, options);

    /// <summary>This store loses data only with a restart.</summary>
    public Task AuditAsync(CancellationToken cancellationToken) => Session.RecognizeAsync(cancellationToken);

    public Task<(bool IsUsed, string Restoring)> ReadUseAsync(CancellationToken cancellationToken) =>
        store.CallAsync(tables => (tables.Incarnation is not "", tables.Restoring), cancellationToken);

    public Task<long> CountWritesAsync(CancellationToken cancellationToken) =>
        store.CallAsync(tables => tables.Reservations, cancellationToken);

    public Task SetRestoringAsync(string restore, CancellationToken cancellationToken) =>
        store.CallAsync(tables => tables.Restoring = restore, cancellationToken);
}

/// <summary>Calls to the <see cref="ReplicatedTables"/>. Thread-safe.</summary>
internal sealed class ReplicatedCalls(MemorySession session, Incarnations incarnations, TimeProvider time)
{
    public MemorySession Session => session;

    public long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs under any incarnation.</summary>
    public Task<T> CallAsync<T>(Func<ReplicatedTables, T> call, CancellationToken cancellationToken = default) =>
        session.ReadAsync(data => call(data.Replicated), cancellationToken);

    public Task<IReadOnlyList<T>> ListAsync<T>(
        Func<ReplicatedTables, IEnumerable<T>> list, CancellationToken cancellationToken = default) =>
        CallAsync<IReadOnlyList<T>>(tables => [.. list(tables)], cancellationToken);

    /// <returns>The default if the incarnation has ended (G5).</returns>
    public async Task<T?> WriteAsync<T>(string incarnation, Func<ReplicatedTables, T> write, CancellationToken cancellationToken = default)
    {
        var (actual, answer) = await session.WriteAsync(
            data => (data.Replicated.Incarnation, data.Replicated.Incarnation == incarnation ? write(data.Replicated) : default),
            cancellationToken).ConfigureAwait(false);
        if (actual != incarnation && actual != incarnations.Current.Value)
            await session.ReadmitAsync(cancellationToken).ConfigureAwait(false);
        return answer;
    }

    /// <returns>False if the incarnation has ended.</returns>
    public Task<bool> ChangeAsync(string incarnation, Action<ReplicatedTables> change, CancellationToken cancellationToken = default) =>
        WriteAsync(incarnation, tables =>
        {
            change(tables);
            return true;
        }, cancellationToken);
}
