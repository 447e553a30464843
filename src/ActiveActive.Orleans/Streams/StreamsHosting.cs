using System.Globalization;
using ActiveActive.EventHubs;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Statistics;
using Orleans.Streaming.EventHubs;
using Orleans.Streams;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>
/// Streams of the application over the hubs of all sites, through <c>Microsoft.Orleans.Streaming.EventHubs</c>: a provider for each site,
/// <c>events-{site}</c>. What one site writes the grains of every site hear of.
/// </summary>
internal static class StreamsHosting
{
    /// <summary>
    /// How long an event that fails is tried again before Orleans skips it. Less than it keeps events for (30 minutes): what is no longer
    /// there is skipped without a word.
    /// </summary>
    private static readonly TimeSpan MaxDeliveryTime = TimeSpan.FromMinutes(20);

    private static readonly EventHubsRetryOptions Once = new() { MaximumRetries = 0 };

    public static ISiloBuilder AddApplicationStreams(this ISiloBuilder silo, SiloSettings settings)
    {
        var section = settings.Streams;
        if (section.Hub.Length == 0) return silo;
        foreach (var (site, hub) in settings.Replication.Hubs)
            AddProvider(silo, site, settings, hub, ReplicationHosting.FollowPassword(site, hub));
        return silo;
    }

    /// <summary>Name of the provider that carries what a site writes.</summary>
    public static string NameOf(string site) => $"events-{site}";

    private static void AddProvider(ISiloBuilder silo, string site, SiloSettings settings, HubSection hub, Func<string>? password)
    {
        var (name, section) = (NameOf(site), settings.Streams);
        silo.Services.AddOptions<EventHubOptions>(name).Configure(options => Reach(options, section, hub, password));
        // By default it would begin with what comes next, and miss what waits in the hub.
        silo.Services.AddOptions<EventHubReceiverOptions>(name).Configure(options => options.StartFromNow = false);
        silo.Services.AddKeyedSingleton<IStreamQueueCheckpointerFactory>(name, (services, _) => new StoreCheckpoints(
            services.GetRequiredService<IConnectionMultiplexer>(), $"{{{settings.Silo.ServiceId}:streams}}/{name}/{section.Hub}",
            async () => (await AskAsync(section, hub, password, new EventHubsRetryOptions(), CancellationToken.None)).CreatedOn));
        silo.AddPersistentStreams(name, (services, _) => ApplicationHub.Create(services, name, new HubPartitions(
            site, section, async stop => (await AskAsync(section, hub, password, Once, stop)).PartitionIds.Length,
            services.GetRequiredService<TimeProvider>(), services.GetRequiredService<ILogger<HubPartitions>>())), streams =>
        {
            streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly);
            streams.ConfigurePullingAgent(agent => agent.Configure(options => options.MaxEventDeliveryTime = MaxDeliveryTime));
        });
    }

    private static void Reach(EventHubOptions options, StreamsSection section, HubSection hub, Func<string>? password)
    {
        options.ConnectionOptions = new EventHubConnectionOptions(); // Connect has them
        options.ConfigureEventHubConnection(_ => Connect(section, hub, password), section.Hub, section.ConsumerGroup);
    }

    private static EventHubConnection Connect(StreamsSection section, HubSection hub, Func<string>? password)
    {
        var reach = new EventHubStreamOptions();
        HubReach.Apply(hub, password, reach);
        var how = new EventHubConnectionOptions
        {
            TransportType = reach.UseWebSockets ? EventHubsTransportType.AmqpWebSockets : EventHubsTransportType.AmqpTcp,
            Proxy = reach.Proxy,
        };
        return reach.ConnectionString is { } text ? new EventHubConnection(text, section.Hub, how)
            : new EventHubConnection(reach.Namespace, section.Hub, reach.Credential, how);
    }

    internal static async Task<EventHubProperties> AskAsync(
        StreamsSection section, HubSection hub, Func<string>? password, EventHubsRetryOptions retries, CancellationToken cancellationToken)
    {
        await using var connection = Connect(section, hub, password);
        await using var client = new EventHubConsumerClient(
            section.ConsumerGroup, connection, new EventHubConsumerClientOptions { RetryOptions = retries });
        return await client.GetEventHubPropertiesAsync(cancellationToken);
    }
}

/// <summary>
/// Orleans' adapter, but for one thing: it would ask the hub for its partitions, and no silo could start without every site's hub.
/// </summary>
internal sealed class ApplicationHub(
    string name, HubPartitions partitions, EventHubOptions hub, EventHubReceiverOptions receiver,
    EventHubStreamCachePressureOptions pressure, StreamCacheEvictionOptions eviction, StreamStatisticOptions statistics,
    IEventHubDataAdapter data, IServiceProvider services, ILoggerFactory loggers, IEnvironmentStatisticsProvider environment)
    : Orleans.Streaming.EventHubs.EventHubAdapterFactory(name, hub, receiver, pressure, eviction, statistics, data, services, loggers, environment)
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
