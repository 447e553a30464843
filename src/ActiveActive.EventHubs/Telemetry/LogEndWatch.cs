using ActiveActive.EventHubs.Reading;
using ActiveActive.EventHubs.Transport;

namespace ActiveActive.EventHubs;

/// <summary>
/// Polls the log end of the partitions read here. Fetched events reveal it only while reading makes progress, and the backlog matters most
/// when it does not. It also notices what the client libraries retry in silence: a partition that does not answer, or delivers nothing.
/// </summary>
internal sealed class LogEndWatch : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private Dictionary<PartitionBuffer, long> _behind = [];

    public LogEndWatch(EventHubReaders readers) => _running = Task.Run(() => RunAsync(readers, _stopping.Token));

    /// <summary>Idempotent: a container may call it again.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
    }

    private async Task RunAsync(EventHubReaders readers, CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(readers.Options.LogEndPeriod, readers.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested) return;
            readers.Health.Watched(await LookAsync(readers.Consumer, readers.Metrics, stopping));
        }
    }

    /// <returns>What is wrong; null if nothing is.</returns>
    private async Task<string?> LookAsync(IHubReader reader, EventHubMetrics metrics, CancellationToken stopping)
    {
        var before = _behind;
        _behind = [];
        string? stalled = null;
        foreach (var (partition, figures) in metrics.Read)
            try
            {
                var end = (await reader.LogBoundsAsync(partition, stopping)).End;
                figures.Seen(end);
                if (figures.Buffer is not { IsFull: false, Fault: null } buffer || buffer.Position >= end) continue;
                var next = _behind[buffer] = buffer.Position;
                if (before.GetValueOrDefault(buffer, -1) == next)
                    stalled = $"partition {partition}: the hub has events from offset {next} on, but does not deliver them";
            }
            catch (Exception failure)
            {
                // An unresponsive hub is queried only once per round.
                return $"partition {partition}: {failure.Message}";
            }

        return stalled;
    }
}
