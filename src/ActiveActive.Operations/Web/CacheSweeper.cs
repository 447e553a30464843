using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations.Web;

/// <summary>Has each shard delete what has expired. A shard's own timer would not do: after a restart nothing might activate it.</summary>
internal sealed partial class CacheSweeper(SharedCache cache, TimeProvider time, ILogger<CacheSweeper> logger) : BackgroundService
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => new Periodic(Interval, time).RunAsync(async stop =>
    {
        for (var shard = 0; shard < ICacheGrain.Shards; shard++) await SweepAsync(shard, stop);
    }, stoppingToken);

    private async Task SweepAsync(int shard, CancellationToken stoppingToken)
    {
        try
        {
            await cache.Shard(shard).SweepAsync().WaitAsync(stoppingToken);
        }
        catch (Exception error) when (!stoppingToken.IsCancellationRequested)
        {
            LogFailed(logger, shard, error.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "shard {Shard} of the cache is not swept this time: {Reason}")]
    private static partial void LogFailed(ILogger logger, int shard, string reason);
}
