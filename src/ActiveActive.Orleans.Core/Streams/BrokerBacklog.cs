using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Holds a silo's publishers while a queue still has events from before its provider was shared, which theirs would overtake. Thread-safe.
/// </summary>
internal sealed partial class BrokerBacklog(
    string provider, IGrainFactory grains, WaitingWork bounds, ILogger<BrokerBacklog> logger)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<QueueId, Task> _drained = new();

    /// <summary>Never fails. It ends in time for the publisher's own caller, also if the broker cannot be reached.</summary>
    public Task WhenDrained(QueueId queue) => _drained.GetOrAdd(queue, static (id, self) => self.Begin(id), this);

    /// <summary>It is no part of the call that happens to be the first.</summary>
    private Task Begin(QueueId queue)
    {
        using (ExecutionContext.SuppressFlow()) return Task.Run(() => WaitAsync(queue));
    }

    private async Task WaitAsync(QueueId queue)
    {
        using var limit = new CancellationTokenSource(bounds.Patience / 2, bounds.Time);
        while (!limit.IsCancellationRequested)
        {
            var asked = QueueTurnGrain.Of(grains, provider, queue).IsDrainedAsync().WaitAsync(limit.Token);
            await ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (asked.IsCompletedSuccessfully && await asked) return;
            await Task.Delay(LookEvery, bounds.Time, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        LogNotDrained(logger, queue, provider);
    }

    [LoggerMessage(1, LogLevel.Warning,
        "Queue {Queue} of stream provider {Provider} is not yet known to be empty: new events can overtake those that are still in it")]
    private static partial void LogNotDrained(ILogger logger, QueueId queue, string provider);
}
