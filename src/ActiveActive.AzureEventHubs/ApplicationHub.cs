using System.Globalization;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Statistics;
using Orleans.Streaming.EventHubs;

namespace ActiveActive.Silo;

/// <summary>
/// Orleans' adapter, except that it does not ask the hub for its partitions: no silo could then start unless every site's hub was up.
/// </summary>
internal sealed class ApplicationHub(
    string name, HubPartitions partitions, EventHubOptions hub, EventHubReceiverOptions receiver,
    EventHubStreamCachePressureOptions pressure, StreamCacheEvictionOptions eviction, StreamStatisticOptions statistics,
    IEventHubDataAdapter data, IServiceProvider services, ILoggerFactory loggers, IEnvironmentStatisticsProvider environment)
    : Orleans.Streaming.EventHubs.EventHubAdapterFactory(
        name, hub, receiver, pressure, eviction, statistics, data, services, loggers, environment)
{
    private readonly CancellationToken _stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;

    public static ApplicationHub Create(IServiceProvider services, string name, HubPartitions partitions)
    {
        var factory = new ApplicationHub(
            name, partitions, Named<EventHubOptions>(), Named<EventHubReceiverOptions>(), Named<EventHubStreamCachePressureOptions>(),
            Named<StreamCacheEvictionOptions>(), Named<StreamStatisticOptions>(),
            ActivatorUtilities.CreateInstance<EventHubDataAdapter>(services),
            services, services.GetRequiredService<ILoggerFactory>(), services.GetRequiredService<IEnvironmentStatisticsProvider>());
        factory.Init();
        return factory;

        T Named<T>()
            where T : class => services.GetRequiredService<IOptionsMonitor<T>>().Get(name);
    }

    protected override async Task<string[]> GetPartitionIdsAsync() =>
        [.. Enumerable.Range(0, await partitions.CountAsync(_stopping)).Select(p => p.ToString(CultureInfo.InvariantCulture))];
}
