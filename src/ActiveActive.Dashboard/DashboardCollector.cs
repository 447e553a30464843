using System.Threading.Channels;
using ActiveActive.Operations;
using Orleans.Runtime;

namespace ActiveActive.Silo;

/// <summary>Runs the collector of the Orleans dashboard while the dashboard is being viewed.</summary>
/// <param name="audience">The viewers.</param>
/// <param name="collector">Returns the collector that would start with the silo. Restartable after disposal.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">For a collector that fails.</param>
internal sealed partial class DashboardCollector(
    DashboardAudience audience, Func<ILifecycleParticipant<ISiloLifecycle>> collector, TimeProvider time,
    ILogger<DashboardCollector> logger) : BackgroundLoop
{
    private readonly Channel<bool> _looks = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        audience.Looked += () => _looks.Writer.TryWrite(true);
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await _looks.Reader.ReadAsync(stoppingToken);
            try
            {
                await CollectAsync(stoppingToken);
            }
            catch (Exception error) when (!stoppingToken.IsCancellationRequested)
            {
                LogFailed(logger, error); // the silo does not need it
            }
        }
    }

    private async Task CollectAsync(CancellationToken stoppingToken)
    {
        var collecting = collector();
        await using var end = (IAsyncDisposable)collecting;
        foreach (var part in SiloParts.Of(collecting)) await part.OnStart(stoppingToken);
        try
        {
            while (await _looks.Reader.WaitToReadAsync(stoppingToken).AsTask().WaitAsync(DashboardVisits.Patience, time, stoppingToken))
                _looks.Reader.TryRead(out _);
        }
        catch (TimeoutException)
        {
            // No viewers are left.
        }
    }

    [LoggerMessage(EventId = 20, Level = LogLevel.Warning, Message = "this silo's dashboard statistics cannot be collected")]
    private static partial void LogFailed(ILogger logger, Exception error);
}
