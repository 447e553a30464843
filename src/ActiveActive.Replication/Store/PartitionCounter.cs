using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <summary>Counts what the partitions hold.</summary>
/// <remarks>A silo queries all its partitions at the same moment, and the queries share one script, so an idle site costs next to
/// nothing.</remarks>
internal sealed class PartitionCounter
{
    private const int CountKeys = 5;
    private const int CountValues = 10;

    private static readonly StoreScript Count = Script("partitions-count");

    private readonly PartitionedStore _store;
    private readonly StoreLane<ReadRequest, PartitionCounts>[] _counts;

    public PartitionCounter(PartitionedStore store)
    {
        _store = store;
        _counts = store.Lanes<ReadRequest, PartitionCounts>(CountBatchAsync, ReadAtOnce);
    }

    public static StoreScript[] Scripts => [Count];

    /// <summary>What each of some partitions holds.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<PartitionCounts>> ReadAsync(
        IEnumerable<int> partitions, CancellationToken cancellationToken = default) =>
        await Task.WhenAll(partitions.Select(p => ReadAsync(p, cancellationToken))).ConfigureAwait(false);

    /// <summary>What a partition holds.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public Task<PartitionCounts> ReadAsync(int partition, CancellationToken cancellationToken = default) =>
        _counts[partition % _counts.Length].RunAsync(new ReadRequest(partition, default)).WaitAsync(cancellationToken);

    private async Task<IReadOnlyList<PartitionCounts>> CountBatchAsync(IReadOnlyList<ReadRequest> batch)
    {
        var keys = new RedisKey[CountKeys * batch.Count];
        for (var i = 0; i < batch.Count; i++)
        {
            var partition = _store.Partitions[batch[i].Partition];
            (keys[CountKeys * i], keys[CountKeys * i + 1], keys[CountKeys * i + 2], keys[CountKeys * i + 3], keys[CountKeys * i + 4]) =
                (partition.Head, partition.Grains, partition.Dirty, partition.Graves, partition.Parked);
        }

        var answer = await _store.Redis.ReadAsync(Count, keys, []).ConfigureAwait(false);
        return [.. batch.Select((request, i) => ReadCounts(request.Partition, answer.AsSpan(CountValues * i, CountValues)))];
    }

    private static PartitionCounts ReadCounts(int partition, ReadOnlySpan<RedisValue> values) =>
        new(partition, (long)values[0], (long)values[1], Since(values[2]), (long)values[5], (string?)values[6] ?? "",
            GrainHash.Number(values[7]))
        {
            Tombstones = (long)values[3], OldestTombstone = Since(values[4]), RetiredIntervals = GrainHash.Number(values[8]),
            HasUntoldLives = !values[9].IsNullOrEmpty,
        };

    /// <summary>A score, which is a time; 0 when there is none.</summary>
    private static long Since(RedisValue score) => score.IsNullOrEmpty ? 0 : (long)(double)score;
}

/// <summary>What a partition holds.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="Grains">Grains that exist.</param>
/// <param name="Dirty">Grains that may have something to ship.</param>
/// <param name="OldestDirty">Since when the oldest of them waits, in ms of Unix time; 0 when none does.</param>
/// <param name="Parked">Events that are parked.</param>
/// <param name="Incarnation">Incarnation of the store the partition is under.</param>
/// <param name="Confirmed">Last ship number recorded as being in the hub.</param>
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
