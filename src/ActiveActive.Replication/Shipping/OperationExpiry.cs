using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>Removes one partition's expired operations from the store, whether or not their grains are ever called again.</summary>
/// <remarks>No index lists the grains that have operations, so a write pays nothing for this. The rings are visited bucket by bucket, and
/// the time of day says which is next: whoever takes the partition over goes on from there. Not thread-safe.</remarks>
internal sealed partial class OperationExpiry(int partition, StoreConnection connection, TimeProvider time, ILogger logger)
{
    /// <summary>Time per bucket, so that each is visited twice a day.</summary>
    private static readonly long Turn = (long)TimeSpan.FromHours(12).TotalMilliseconds / ReplicatedKeys.Buckets;

    /// <summary>Another silo's clock may be behind this one's.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(5);

    private long? _done;
    private Task _running = Task.CompletedTask;

    /// <summary>Starts what is due, in the background. Call it often.</summary>
    public void Run(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var turn = now.ToUnixTimeMilliseconds() / Turn;
        if (!_running.IsCompleted || turn == _done) return;
        var buckets = (int)Math.Clamp(turn - (_done ?? turn), 1, ReplicatedKeys.Buckets);
        // A turn that fails is not repeated: the next round makes up for it.
        _done = turn;
        _running = ExpireAsync(
            (int)((turn + 1 - buckets) % ReplicatedKeys.Buckets), buckets,
            (now - OperationMemory.Retention - Grace).ToUnixTimeMilliseconds(), cancellationToken);
    }

    /// <summary>Another silo takes the turns from now on.</summary>
    public void Leave() => _done = null;

    private async Task ExpireAsync(int first, int buckets, long before, CancellationToken cancellationToken)
    {
        try
        {
            var (operations, end) = (connection.Store.Operations, first + buckets);
            await operations.ExpireArchiveAsync(partition, before, cancellationToken);
            await operations.ExpireRingsAsync(partition, (first, Math.Min(end, ReplicatedKeys.Buckets)), before, cancellationToken);
            if (end > ReplicatedKeys.Buckets)
                await operations.ExpireRingsAsync(partition, (0, end - ReplicatedKeys.Buckets), before, cancellationToken);
        }
        catch (Exception error)
        {
            if (!cancellationToken.IsCancellationRequested) LogNotExpired(logger, partition, error.Message);
        }
    }

    [LoggerMessage(21, LogLevel.Warning, "partition {Partition}: expired operation ids were not removed, and will be later: {Reason}")]
    private static partial void LogNotExpired(ILogger logger, int partition, string reason);
}
