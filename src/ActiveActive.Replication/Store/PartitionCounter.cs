using System.ComponentModel;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Counts what the partitions hold.</summary>
/// <remarks>A silo queries all its partitions at the same moment, and the queries share one batch, so an idle site costs next to
/// nothing.</remarks>
internal sealed class PartitionCounter(ConnectedStore store)
{
    private readonly ShardLanes<ReadRequest<int>, PartitionCounts> _counts = new(
        store, (shard, batch) => shard.Data.Grains.CountAsync([.. batch.Select(request => request.Key)]), ConnectedStore.ReadAtOnce);

    /// <summary>What each of some partitions holds.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<PartitionCounts>> ReadAsync(
        IEnumerable<int> partitions, CancellationToken cancellationToken = default) =>
        await Task.WhenAll(partitions.Select(p => ReadAsync(p, cancellationToken))).ConfigureAwait(false);

    /// <summary>What a partition holds.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<PartitionCounts> ReadAsync(int partition, CancellationToken cancellationToken = default) =>
        _counts.RunAsync(new(partition, partition)).WaitAsync(cancellationToken);
}

/// <summary>What a partition holds.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="Grains">Grains that exist.</param>
/// <param name="Dirty">Grains that may have something to ship.</param>
/// <param name="OldestDirty">Since when the oldest of them waits, in ms of Unix time; 0 when none does.</param>
/// <param name="Parked">Events that are parked.</param>
/// <param name="Incarnation">Incarnation of the store the partition is under.</param>
/// <param name="Confirmed">Last ship number recorded as being in the hub.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PartitionCounts(
    int Partition, long Grains, long Dirty, long OldestDirty, long Parked, string Incarnation, long Confirmed)
{
    /// <summary>Tombstones; some may hold data again.</summary>
    public long Tombstones { get; init; }

    /// <summary>When the oldest of them last changed, in ms of Unix time; 0 if there is none.</summary>
    public long OldestTombstone { get; init; }

    /// <summary>Intervals that the retired lives are kept in.</summary>
    public long RetiredIntervals { get; init; }

    /// <summary>Whether grains may remember lives without knowing they are retired.</summary>
    public bool HasUntoldLives { get; init; }
}
