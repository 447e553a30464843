using ActiveActive.EventHubs;
using ActiveActive.Silo;
using ActiveActive.Silo.Streams;
using ActiveActive.Store;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Orleans.Configuration;
using Orleans.Streams;

[assembly: RegisterProvider("ActiveActive.AzureEventHubs", "Package", "ActiveActive", typeof(EventHubsPackage))]

namespace ActiveActive.Silo;

/// <summary>Adds the providers of <c>Streams:Hub</c>, and lets the application's own be shared.</summary>
internal sealed class EventHubsPackage : ISiloPackage
{
    private static readonly EventHubsRetryOptions Once = new() { MaximumRetries = 0 };

    public void AddTo(ISiloBuilder silo, SiloSettings settings)
    {
        silo.Services.AddSingleton<IHubStreams>(new OrleansHubStreams(silo.Services));
        if (settings.Streams.Hub.Length == 0 || settings.Memory is not null) return;
        foreach (var (site, hub) in settings.Replication.Hubs)
            AddProvider(silo, site, settings, hub, ReplicationHosting.FollowPassword(site, hub));
    }

    private static void AddProvider(ISiloBuilder silo, string site, SiloSettings settings, HubSection hub, Func<string>? password)
    {
        var (name, section) = (StreamsHosting.NameOf(site), settings.Streams);
        silo.Services.AddOptions<EventHubOptions>(name)
            .Configure<IServiceProvider>((options, services) => Reach(options, section, Connector(services)));
        // By default it would start from now and miss the events waiting in the hub.
        silo.Services.AddOptions<EventHubReceiverOptions>(name).Configure(options => options.StartFromNow = false);
        silo.Services.AddKeyedSingleton<IStreamQueueCheckpointerFactory>(name, (services, _) => new StoreCheckpoints(
            services.GetRequiredService<ISiteNotes>(), $"{{{settings.Silo.ServiceId}:streams}}/{name}/{section.Hub}",
            async () => (await AskAsync(section, Connector(services), new EventHubsRetryOptions(), CancellationToken.None)).CreatedOn));
        silo.AddPersistentStreams(name, Create, StreamsHosting.Configure);

        ApplicationHub Create(IServiceProvider services, string _) => ApplicationHub.Create(services, name, new HubPartitions(
            site, section, async stop => (await AskAsync(section, Connector(services), Once, stop)).PartitionIds.Length,
            services.GetRequiredService<TimeProvider>(), services.GetRequiredService<ILogger<HubPartitions>>()));

        Func<EventHubConnection> Connector(IServiceProvider services)
        {
            var connections = services.GetRequiredService<SiteConnections>();
            return () =>
            {
                var reach = new EventHubStreamOptions();
                HubReach.Apply(hub, password, reach);
                connections.Configure(SiteId.Parse(site), reach);
                return Connect(section, reach);
            };
        }
    }

    private static void Reach(EventHubOptions options, StreamsSection section, Func<EventHubConnection> connect)
    {
        options.ConnectionOptions = new EventHubConnectionOptions(); // Connect has them
        options.ConfigureEventHubConnection(_ => connect(), section.Hub, section.ConsumerGroup);
    }

    private static EventHubConnection Connect(StreamsSection section, EventHubStreamOptions reach)
    {
        var how = new EventHubConnectionOptions
        {
            TransportType = reach.UseWebSockets ? EventHubsTransportType.AmqpWebSockets : EventHubsTransportType.AmqpTcp,
            Proxy = reach.Proxy,
        };
        return reach.ConnectionString is { } text ? new EventHubConnection(text, section.Hub, how)
            : new EventHubConnection(reach.Namespace, section.Hub, reach.Credential, how);
    }

    private static async Task<EventHubProperties> AskAsync(
        StreamsSection section, Func<EventHubConnection> connect, EventHubsRetryOptions retries, CancellationToken cancellationToken)
    {
        await using var connection = connect();
        await using var client = new EventHubConsumerClient(
            section.ConsumerGroup, connection, new EventHubConsumerClientOptions { RetryOptions = retries });
        return await client.GetEventHubPropertiesAsync(cancellationToken);
    }
}
