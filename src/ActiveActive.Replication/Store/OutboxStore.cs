using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Which grains have something to ship, and how much of it is in the hub.</summary>
internal sealed class OutboxStore
{
    /// <summary>Marks carry no state, so one batch can take more of them.</summary>
    private const int MarksAtOnce = 512;

    private readonly ConnectedStore _store;
    private readonly ShardLanes<ShippedRequest, IReadOnlyList<bool>?> _marks;

    public OutboxStore(ConnectedStore store)
    {
        _store = store;
        _marks = new(store, MarkBatchAsync, MarksAtOnce);
    }

    /// <summary>The grains of a partition that may have something to ship, oldest first.</summary>
    /// <returns>Their hashes, and since when in milliseconds of Unix time. May name a grain with nothing to ship; never misses
    /// one.</returns>
    public Task<IReadOnlyList<(string Grain, long Since)>> ReadDirtyAsync(
        int partition, int most, CancellationToken cancellationToken = default) =>
        _store.CallAsync(partition, shard => shard.Data.Shipping.ReadDirtyAsync(partition, most, cancellationToken));

    /// <summary>Records for several grains of a partition up to which dot their writes are in the hub.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">Incarnation the numbers belong to.</param>
    /// <param name="confirmed">Last ship number that is in the hub.</param>
    /// <param name="grains">Each grain's hash, its delta's life, and that life's last shipped dot.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>Per grain, true if nothing is pending any more; null if the incarnation changed.</returns>
    /// <exception cref="OverloadedException">This partition's queue is full; not applied.</exception>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task<IReadOnlyList<bool>?> MarkShippedAsync(
        int partition, string incarnation, long confirmed, IReadOnlyList<(string Grain, string Life, long Dot)> grains,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grains);
        return _marks.RunAsync(new ShippedRequest(partition, incarnation, confirmed, grains))
            .WaitAsync(cancellationToken);
    }

    private static async Task<IReadOnlyList<IReadOnlyList<bool>?>> MarkBatchAsync(StoreShard shard, IReadOnlyList<ShippedRequest> batch)
    {
        var areClean = await shard.Data.Shipping.MarkShippedAsync(batch).ConfigureAwait(false);
        var results = new IReadOnlyList<bool>?[batch.Count];
        if (areClean is null) return results;
        for (var (i, at) = (0, 0); i < results.Length; at += batch[i++].Marks.Count) results[i] = areClean[at..(at + batch[i].Marks.Count)];
        return results;
    }
}

/// <summary>How far some grains of a partition are shipped.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ShippedRequest(
    int Partition, string Incarnation, long Confirmed, IReadOnlyList<(string Grain, string Life, long Dot)> Marks) : IStoreRequest
{
    public int Grains => Marks.Count;
    public int Bytes => 0;
    public string? Name => null;
}
