using System.Diagnostics.Metrics;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>
/// The lanes that batch one kind of request: for each store one, or one for each partition where a batch cannot span them. Thread-safe.
/// </summary>
/// <param name="store">The site's stores.</param>
/// <param name="run">Runs a batch.</param>
/// <param name="batchSize">Most grains in one batch.</param>
internal sealed class ShardLanes<TRequest, TAnswer>(
    ConnectedStore store, Func<StoreShard, IReadOnlyList<TRequest>, Task<IReadOnlyList<TAnswer>>> run, int batchSize)
    where TRequest : struct, IStoreRequest
{
    private readonly StoreLane<TRequest, TAnswer>[]?[] _lanes = new StoreLane<TRequest, TAnswer>[]?[StoreLayout.MostStores];

    /// <summary>Batches in flight in a lane that all partitions share.</summary>
    public Func<IReplicatedData, int> AtOnce { get; init; } = _ => 1;

    /// <summary>Records the size of each batch.</summary>
    public Histogram<int>? BatchSizes { get; init; }

    /// <summary>In the store that has the request's partition.</summary>
    public Task<TAnswer> RunAsync(TRequest request) => store.CallAsync(request.Partition, shard => RunAsync(shard, request));

    public Task<TAnswer> RunAsync(StoreShard shard, TRequest request)
    {
        var lanes = Volatile.Read(ref _lanes[shard.Number]) ?? Open(shard);
        return lanes[request.Partition % lanes.Length].RunAsync(request);
    }

    private StoreLane<TRequest, TAnswer>[] Open(StoreShard shard)
    {
        var bounds = new StoreLaneBounds(batchSize, store.Options.BatchBytes, store.Options.QueueLength, store.Keys.Count);
        var (lanes, atOnce) = shard.Data.SpansPartitions ? (1, AtOnce(shard.Data)) : (store.Keys.Count, 1);
        return LazyInitializer.EnsureInitialized(ref _lanes[shard.Number], () =>
            [.. Enumerable.Range(0, lanes).Select(_ => new StoreLane<TRequest, TAnswer>(b => run(shard, b), bounds, atOnce, BatchSizes))]);
    }
}
