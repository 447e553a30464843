using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>The archive of operations that have left their grains' rings, and the expiry of both (S5).</summary>
/// <remarks>Every method throws <see cref="StoreException"/> if the store does not answer, and is safe to retry.</remarks>
internal sealed class OperationStore(ConnectedStore store)
{
    private const int GrainsAtOnce = 64;

    /// <summary>Those of a grain's operations that the archive has, expired or not.</summary>
    public Task<OperationSlot[]> FindAsync(int partition, string grain, IReadOnlyList<UInt128> operations) =>
        store.CallAsync<OperationSlot[]>(partition, async (shard, route) =>
        {
            var digest = ArchivePage.DigestOf(grain);
            var found = await shard.Data.Operations.FindAsync(partition, digest, operations, default).ConfigureAwait(false);
            if (route.Phase != MovePhase.Filling) return found;
            var earlier = await store[route.From].Data.Operations.FindAsync(partition, digest, operations, default).ConfigureAwait(false);
            return [.. found.Concat(earlier).OrderByDescending(slot => slot.At).DistinctBy(slot => slot.Operation)];
        }, PartitionNeed.Nothing);

    /// <summary>What a grain had archived when it reached a mark. It may leave out what was applied before a time.</summary>
    public IAsyncEnumerable<OperationSlot> ListAsync(
        int partition, string grain, ArchiveMark mark, long since, CancellationToken cancellationToken)
    {
        var route = store.RouteOf(partition);
        var marks = new Dictionary<UInt128, long> { [ArchivePage.DigestOf(grain)] = mark.Count };
        StoreShard[] shards = route.Phase == MovePhase.Filling ? [store[route.From], store.ShardOf(partition)] : [store.ShardOf(partition)];
        return shards.ToAsyncEnumerable()
            .SelectMany(shard => shard.Data.Operations.ListAsync(partition, marks, since, cancellationToken))
            .SelectMany(page => page.Operations.AsEnumerable());
    }

    /// <summary>Copies durable operations of a grain to the archive; false if the incarnation has ended.</summary>
    public async Task<bool> ArchiveAsync(int partition, string incarnation, UInt128 grain, long mark, IEnumerable<OperationSlot> operations)
    {
        var answers = await Task.WhenAll(operations.Chunk(ArchivePage.MostOperations)
            .Select(page => store.CallAsync(
                partition, shard => shard.Data.Operations.ArchiveAsync(partition, incarnation, grain, mark, page)))).ConfigureAwait(false);
        return !answers.Contains(false);
    }

    /// <summary>Removes from a partition's archive what was applied before a time, in ms of Unix time.</summary>
    public Task ExpireArchiveAsync(int partition, long before, CancellationToken cancellationToken = default) =>
        Task.WhenAll(store.Shards.Select(async shard =>
        {
            var isOwn = shard == store.ShardOf(partition);
            // A store that the partition has left keeps its archive until that has expired.
            if (isOwn || (shard.IsConnected && store.RouteOf(partition).Arrival > 0))
                await shard.Data.Operations.ExpireArchiveAsync(partition, before, cancellationToken)
                    .ConfigureAwait(isOwn ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing);
        }));

    /// <summary>Removes what was applied before a time from the rings of the grains in some buckets.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="buckets">The first bucket, and the one after the last.</param>
    /// <param name="before">In ms of Unix time.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task ExpireRingsAsync(
        int partition, (int First, int End) buckets, long before, CancellationToken cancellationToken = default)
    {
        var (after, end) = (store.Keys.BucketStart(partition, buckets.First), store.Keys.BucketStart(partition, buckets.End));
        while (true)
        {
            var grains = await store.ListAsync(partition, after, end, GrainsAtOnce, cancellationToken).ConfigureAwait(false);
            if (grains.Count == 0) return;
            await store.RunAsync(partition, shard => shard.Data.Operations.ExpireRingsAsync(
                partition, grains, before, cancellationToken), PartitionNeed.OnlyCopy).ConfigureAwait(false);
            if (grains.Count < GrainsAtOnce) return;
            after = grains[^1];
        }
    }
}
