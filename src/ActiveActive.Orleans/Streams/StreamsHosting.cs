using System.ComponentModel;
using System.Globalization;
using System.Text;
using ActiveActive.EventHubs;
using ActiveActive.Operations;
using ActiveActive.Store;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Statistics;
using Orleans.Streaming.EventHubs;
using Orleans.Streams;

namespace ActiveActive.Silo;

/// <summary>
/// Streams of the application over the hubs of all sites, through <c>Microsoft.Orleans.Streaming.EventHubs</c>: one provider per site,
/// <c>events-{site}</c>. Grains in every site receive the events of each site.
/// </summary>
internal static class StreamsHosting
{
    /// <summary>
    /// How long a failing event is retried before Orleans skips it. Shorter than Orleans' cache (30 minutes), which silently skips older
    /// events.
    /// </summary>
    private static readonly TimeSpan MaxDeliveryTime = TimeSpan.FromMinutes(20);

    private static readonly EventHubsRetryOptions Once = new() { MaximumRetries = 0 };

    public static ISiloBuilder AddApplicationStreams(this ISiloBuilder silo, SiloSettings settings)
    {
        var section = settings.Streams;
        if (section.Hub.Length == 0) return silo;
        if (settings.Memory is not null)
            foreach (var name in settings.StreamProviders) silo.AddMemoryStreams(name, Configure);
        else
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
        // By default it would start from now and miss the events waiting in the hub.
        silo.Services.AddOptions<EventHubReceiverOptions>(name).Configure(options => options.StartFromNow = false);
        silo.Services.AddKeyedSingleton<IStreamQueueCheckpointerFactory>(name, (services, _) => new StoreCheckpoints(
            services.GetRequiredService<ISiteNotes>(), $"{{{settings.Silo.ServiceId}:streams}}/{name}/{section.Hub}",
            async () => (await AskAsync(section, hub, password, new EventHubsRetryOptions(), CancellationToken.None)).CreatedOn));
        silo.AddPersistentStreams(name, Create, Configure);

        ApplicationHub Create(IServiceProvider services, string _) => ApplicationHub.Create(services, name, new HubPartitions(
            site, section, async stop => (await AskAsync(section, hub, password, Once, stop)).PartitionIds.Length,
            services.GetRequiredService<TimeProvider>(), services.GetRequiredService<ILogger<HubPartitions>>()));
    }

    private static void Configure(ISiloPersistentStreamConfigurator streams)
    {
        streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly);
        streams.ConfigurePullingAgent(agent => agent.Configure(options => options.MaxEventDeliveryTime = MaxDeliveryTime));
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

/// <summary>Section <c>Streams</c>: events of the application, which Orleans' own provider carries.</summary>
public sealed class StreamsSection
{
    /// <summary>Name of a hub in each site's Event Hubs namespace; empty for none.</summary>
    [Description("hub for application events, in the same Event Hubs namespaces as replication; empty for none")]
    public string Hub { get; set; } = "";

    /// <summary>Its partition count; 1 to 2000.</summary>
    [Description("its partition count")]
    public int Partitions { get; set; } = 4;

    /// <summary>The consumer group this site reads in.</summary>
    [Description("this site's consumer group; with more than two sites, give each its own")]
    public string ConsumerGroup { get; set; } = "$Default";

    /// <summary>What one shared stream keeps, in bytes; default 64 MiB, at least 64 KiB.</summary>
    [Description("bytes of events that one shared stream keeps for its subscribers")]
    public int MaxBacklogBytes { get; set; } = 64 << 20;
}

/// <summary>Validates section <c>Streams</c>.</summary>
internal static class StreamsSectionValidator
{
    public static void Validate(StreamsSection section, ReplicationSection replication, ConfigurationProblems problems)
    {
        problems.Require(section.MaxBacklogBytes >= 64 << 10, "Streams:MaxBacklogBytes", section.MaxBacklogBytes, "at least 65536.");
        if (section.Hub.Length == 0) return;
        problems.Require(section.Partitions is >= 1 and <= 2000, "Streams:Partitions", section.Partitions, "1 to 2000, matching the hub.");
        problems.Require(section.ConsumerGroup.Length > 0, "Streams:ConsumerGroup", section.ConsumerGroup, "the name of a consumer group.");
        problems.Require(replication.Enabled, "Streams:Hub", section.Hub,
            "the hubs are found under Replication:Hubs, and Replication:Enabled is false: leave one of them out.");
        foreach (var (site, hub) in replication.Hubs)
        {
            problems.Require(hub.Namespace.Length > 0 || hub.ConnectionString.Length > 0, "Streams:Hub", section.Hub,
                $"Orleans' provider needs Azure Event Hubs: set Replication:Hubs:{site}:Namespace or :ConnectionString, "
                + $"or leave Streams:Hub out.");
            problems.Require(hub.Namespace.Length > 0 || !IsForOneHub(hub.ConnectionString), "Streams:Hub", section.Hub,
                $"Replication:Hubs:{site}:ConnectionString is for another hub (EntityPath): use the namespace's connection string.");
        }
    }

    private static bool IsForOneHub(string connectionString)
    {
        try
        {
            return connectionString.Length > 0 && EventHubStreamOptions.HubOf(connectionString) is not null;
        }
        catch (FormatException)
        {
            return false; // a mistake of its own, which is told
        }
    }
}

/// <summary>
/// Checkpoints Orleans' read position in a hub to the site's store, as a note with one part per partition. Orleans advances it when it
/// evicts events from memory and on graceful shutdown, so events are redelivered after a crash.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="key">Key of the note.</param>
/// <param name="lifeOf">Asks the hub when it was created: offsets of a recreated hub mean something else.</param>
internal sealed class StoreCheckpoints(ISiteNotes store, string key, Func<Task<DateTimeOffset>> lifeOf)
    : IStreamQueueCheckpointerFactory
{
    public async Task<IStreamQueueCheckpointer<string>> Create(string partition) =>
        new Checkpoint(store, $"{key}/{(await lifeOf()).ToUnixTimeMilliseconds()}", partition);

    private sealed class Checkpoint(ISiteNotes store, string key, string partition) : IStreamQueueCheckpointer<string>
    {
        private string? _offset;
        private Task _writing = Task.CompletedTask;

        public bool CheckpointExists => _offset is not null;

        public async Task<string> Load()
        {
            _offset = await store.ReadNoteAsync(key, partition) is { } kept ? Encoding.UTF8.GetString(kept) : null;
            return _offset ?? "";
        }

        /// <summary>The next write makes up for a failed one; until then, more would be redelivered.</summary>
        public void Update(string offset, DateTime utcNow)
        {
            if (_offset == offset) return;
            _offset = offset;
            _writing = WriteAsync(_writing, offset);
        }

        /// <summary>One at a time: over several connections, an earlier offset could arrive last.</summary>
        private async Task WriteAsync(Task earlier, string offset)
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Volatile.Read(ref _offset) == offset) await store.WriteNoteAsync(key, partition, Encoding.UTF8.GetBytes(offset));
        }

        public async Task FlushAsync(CancellationToken cancellationToken) =>
            await _writing.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
