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
        store.Data.Operations.FindAsync(partition, ArchivePage.DigestOf(grain), operations, default);

    /// <summary>Copies durable operations of a grain to the archive; false if the incarnation has ended.</summary>
    public async Task<bool> ArchiveAsync(int partition, string incarnation, UInt128 grain, long mark, IEnumerable<OperationSlot> operations)
    {
        var answers = await Task.WhenAll(operations.Chunk(ArchivePage.MostOperations)
            .Select(page => store.Data.Operations.ArchiveAsync(partition, incarnation, grain, mark, page))).ConfigureAwait(false);
        return !answers.Contains(false);
    }

    /// <summary>Removes from a partition's archive what was applied before a time, in ms of Unix time.</summary>
    public Task ExpireArchiveAsync(int partition, long before, CancellationToken cancellationToken = default) =>
        store.Data.Operations.ExpireArchiveAsync(partition, before, cancellationToken);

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
            var grains = await store.Data.Grains.ListAsync(partition, after, end, GrainsAtOnce, cancellationToken).ConfigureAwait(false);
            if (grains.Count == 0) return;
            await store.Data.Operations.ExpireRingsAsync(partition, grains, before, cancellationToken).ConfigureAwait(false);
            if (grains.Count < GrainsAtOnce) return;
            after = grains[^1];
        }
    }
}
