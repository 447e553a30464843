using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Sweeps one partition for what a dead silo left in the outbox, and for events parked for their stamps. Runs as soon as this silo gets
/// the partition, then each <see cref="ReplicationOptions.SweepPeriod"/>. Separate from shipping, so that a busy partition cannot delay it.
/// </summary>
internal sealed partial class PartitionSweep(
    int partition, OperationExpiry expiry, FarFutureRelease release, TombstoneCollector collector, StoreConnection connection,
    IOptions<ReplicationOptions> options, TimeProvider time, ILogger logger) : IDisposable
{
    private const int MostGrains = 1_000;

    private readonly WakeSignal _signal = new();
    private volatile Action<string>? _mark;

    /// <summary>Sets whether this silo owns the partition, and the callback for grains that have something to ship.</summary>
    public void OnOwned(bool owned, Action<string> mark)
    {
        var gained = owned && _mark is null;
        _mark = owned ? mark : null;
        if (gained) _signal.Wake();
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                if (_mark is null) expiry.Leave();
                if (_mark is { } mark) await SweepAsync(mark, cancellationToken);
                else await _signal.WaitAsync(cancellationToken);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                LogNotSwept(logger, partition, error.Message);
            }

            if (_mark is not null)
                await Task.Delay(UntilNext(), time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => _signal.Dispose();

    /// <summary>
    /// All partitions are swept at the same moments: their store requests are batched, and an idle silo sleeps in between.
    /// </summary>
    private TimeSpan UntilNext()
    {
        var period = options.Value.SweepPeriod;
        // A timer that has fired a little early must not sweep again at once.
        var least = TimeSpan.FromMilliseconds(Math.Min(period.TotalMilliseconds / 2, 10));
        return SharedTicks.UntilNext(period, time.GetElapsedTime(0), least);
    }

    private async Task SweepAsync(Action<string> mark, CancellationToken cancellationToken)
    {
        // One query for all partitions nearly always shows that there is nothing to do.
        var counts = await connection.Store.Counts.ReadAsync(partition, cancellationToken);
        var isAtRest = connection.Store.Stores.RouteOf(partition).Phase == MovePhase.None;
        if (isAtRest) expiry.Run(cancellationToken);
        if (counts.Dirty > 0)
            foreach (var (grain, _) in await connection.Store.Outbox.ReadDirtyAsync(partition, MostGrains, cancellationToken)) mark(grain);
        if (!isAtRest) return;
        await release.SweepAsync(counts, cancellationToken);
        if (counts.HasUntoldLives || IsAnyTombstoneDue(counts)) await collector.SweepAsync(cancellationToken);
    }

    /// <summary>No site collects a younger one, so there is nothing to look for until then, possibly for days.</summary>
    private bool IsAnyTombstoneDue(PartitionCounts counts) => counts.Tombstones > 0
        && counts.OldestTombstone <= (time.GetUtcNow() - options.Value.TombstoneAge).ToUnixTimeMilliseconds();

    [LoggerMessage(1, LogLevel.Warning, "partition {Partition}: the sweep failed and will be retried soon: {Reason}")]
    private static partial void LogNotSwept(ILogger logger, int partition, string reason);
}
