using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// What one silo's tombstone collectors share, so that they keep up with removal and still leave the store to callers. Thread-safe.
/// </summary>
internal sealed class CollectionPace(IOptions<ReplicationOptions> options, TimeProvider time) : IDisposable
{
    private const int PartitionsAtOnce = 8;

    private readonly RepairPace _pace = new(PartitionsAtOnce, options.Value.AntiEntropy.TombstonesPerSecond, long.MaxValue, time);
    private readonly Task[] _running = [.. Enumerable.Repeat(Task.CompletedTask, ReplicatedKeys.MostPartitions)];

    /// <summary>Completes when all collectors have ended.</summary>
    public Task Ended => Task.WhenAll([.. _running]);

    /// <summary>Starts a partition's collector unless it is running. One caller per partition.</summary>
    public void Start(int partition, Func<Task> collect)
    {
        if (_running[partition].IsCompleted) _running[partition] = Task.Run(collect);
    }

    /// <summary>Runs a batch when its turn comes, and then waits to pay for it.</summary>
    /// <param name="batch">Returns how many tombstones it has examined.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<int> RunAsync(Func<Task<int>> batch, CancellationToken cancellationToken)
    {
        await _pace.EnterAsync(cancellationToken);
        int examined;
        Task rest;
        try
        {
            var started = time.GetTimestamp();
            examined = await batch();
            // Each batch makes the partition's new grains try again, so they get at least half of the time.
            rest = examined == 0 ? Task.CompletedTask : Task.Delay(time.GetElapsedTime(started), time, cancellationToken);
            // Paid before the next partition starts, so that the budget has no burst.
            if (examined > 0) await _pace.SpendAsync(0, examined, 0, cancellationToken);
        }
        finally
        {
            _pace.Leave();
        }

        await rest;
        return examined;
    }

    public void Dispose() => _pace.Dispose();
}
