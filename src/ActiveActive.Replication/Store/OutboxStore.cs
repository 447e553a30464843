using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <summary>Which grains have something to ship, and how much of it is in the hub.</summary>
internal sealed class OutboxStore
{
    /// <summary>Marks carry no state, so one script can take more of them.</summary>
    private const int MarksAtOnce = 512;

    private static readonly StoreScript Shipped = Script("grains-shipped");

    private readonly PartitionedStore _store;
    private readonly StoreLane<ShippedRequest, IReadOnlyList<bool>?>[] _marks;

    public OutboxStore(PartitionedStore store)
    {
        _store = store;
        _marks = store.Lanes<ShippedRequest, IReadOnlyList<bool>?>(MarkBatchAsync, MarksAtOnce);
    }

    public static StoreScript[] Scripts => [Shipped];

    /// <summary>The grains of a partition that may have something to ship, oldest first.</summary>
    /// <returns>Their hashes, and since when in milliseconds of Unix time. May name a grain with nothing to ship; never misses
    /// one.</returns>
    public async Task<IReadOnlyList<(string Grain, long Since)>> ReadDirtyAsync(
        int partition, int most, CancellationToken cancellationToken = default)
    {
        var entries = await _store.Redis.ReadLowestAsync(_store.Keys.Dirty(partition), most, cancellationToken).ConfigureAwait(false);
        return [.. entries.Select(e => ((string)e.Element!, (long)e.Score))];
    }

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
        return _marks[partition % _marks.Length].RunAsync(new ShippedRequest(partition, incarnation, confirmed, grains))
            .WaitAsync(cancellationToken);
    }

    private async Task<IReadOnlyList<IReadOnlyList<bool>?>> MarkBatchAsync(IReadOnlyList<ShippedRequest> batch)
    {
        var grains = batch.Sum(r => r.Marks.Count);
        var keys = new RedisKey[2 * batch.Count + grains];
        var arguments = new RedisValue[2 + 2 * batch.Count + 2 * grains];
        (arguments[0], arguments[1]) = (batch[0].Incarnation, batch.Count);
        var (key, argument) = (0, 2);
        foreach (var request in batch)
        {
            (keys[key++], keys[key++]) = (_store.Partitions[request.Partition].Head, _store.Partitions[request.Partition].Dirty);
            (arguments[argument++], arguments[argument++]) = (request.Confirmed, request.Marks.Count);
            foreach (var (grain, life, dot) in request.Marks) (keys[key++], arguments[argument++], arguments[argument++]) =
                (grain, life, dot);
        }

        var answer = await _store.AskAsync(Shipped, keys, arguments, default).ConfigureAwait(false);
        var results = new IReadOnlyList<bool>?[batch.Count];
        if (answer is null) return results;
        var at = 1;
        for (var i = 0; i < results.Length; i++)
        {
            var clean = new bool[batch[i].Marks.Count];
            for (var k = 0; k < clean.Length; k++) clean[k] = (long)answer[at++] == 1;
            results[i] = clean;
        }

        return results;
    }
}

/// <summary>How far some grains of a partition are shipped.</summary>
internal readonly record struct ShippedRequest(
    int Partition, string Incarnation, long Confirmed, IReadOnlyList<(string Grain, string Life, long Dot)> Marks) : IStoreRequest
{
    public int Grains => Marks.Count;
    public int Bytes => 0;
    public string? Name => null;
}
