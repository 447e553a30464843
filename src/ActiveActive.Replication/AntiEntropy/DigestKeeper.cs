using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Reads the digests of partitions. Recounts them first if there are none, or if the store's server has restarted since. Thread-safe.
/// </summary>
internal sealed partial class DigestKeeper(
    StoreConnection connection, BackgroundReads background, StopSignal stop, TimeProvider time, ILogger<DigestKeeper> logger)
{
    private readonly Lock _gate = new();
    private readonly Task[] _counting = [.. Enumerable.Repeat(Task.CompletedTask, ReplicatedKeys.MostPartitions)];

    /// <summary>Digests of a partition's buckets.</summary>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    public async Task<long[]> ReadAsync(int partition, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (await connection.Store.Digests.ReadDigestsAsync(partition, cancellationToken) is { } digests) return digests;
            // Goes on if the caller gives up: the next caller will need the result.
            await CountedAsync(partition).WaitAsync(cancellationToken);
        }
    }

    private Task CountedAsync(int partition)
    {
        lock (_gate) return _counting[partition].IsCompleted
            ? _counting[partition] = Task.Run(() => CountAsync(partition)) : _counting[partition];
    }

    private async Task CountAsync(int partition)
    {
        var started = time.GetTimestamp();
        await connection.Store.Digests.CountDigestsAsync(
            partition, grains => background.RecountedAsync(grains, stop.Token), stop.Token);
        LogCounted(logger, partition, (long)time.GetElapsedTime(started).TotalMilliseconds);
    }

    [LoggerMessage(1, LogLevel.Debug, "partition {Partition}: digests counted in {Milliseconds} ms")]
    private static partial void LogCounted(ILogger logger, int partition, long milliseconds);
}
