using ActiveActive.EventHubs.Transport;

namespace ActiveActive.EventHubs.Reading;

/// <summary>
/// Polls the log end of the partitions read here. Fetched events reveal it only while reading makes progress, and the backlog matters most
/// when it does not.
/// </summary>
internal sealed class LogEndWatch : IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public LogEndWatch(IHubReader reader, EventHubMetrics metrics, TimeProvider time) =>
        _running = Task.Run(() => RunAsync(reader, metrics, time, _stopping.Token));

    /// <summary>Idempotent: a container may call it again.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
    }

    private static async Task RunAsync(IHubReader reader, EventHubMetrics metrics, TimeProvider time, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(Period, time, stopping);
                // Sequential, so an unresponsive hub is queried only once per round.
                foreach (var (partition, figures) in metrics.Read) figures.Seen((await reader.LogBoundsAsync(partition, stopping)).End);
            }
            catch (Exception)
            {
                // Its readers notice and report it.
            }
        }
    }
}
