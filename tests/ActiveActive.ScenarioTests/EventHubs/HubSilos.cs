using System.Net;
using ActiveActive.EventHubs;
using ActiveActive.Silo;
using ActiveActive.Tests.LocalBroker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace ActiveActive.Tests.EventHubs;

/// <summary>
/// A broker and the silos of one cluster, all reading the hub <see cref="Hub"/> through stream provider <see cref="Provider"/>. Unlike the
/// in-memory hubs of <c>TwoSites</c>, this one speaks Kafka and AMQP to the real client libraries.
/// </summary>
internal sealed class HubSilos : IAsyncDisposable
{
    public const string Provider = "hub";
    public const string Hub = "events";

    private readonly HubProtocol _protocol;
    private readonly Action<EventHubStreamOptions>? _configure;
    private readonly IHubFailurePolicy? _policy;
    private readonly List<IHost> _silos = [];
    private IPEndPoint? _primary;

    private HubSilos(HubProtocol protocol, TestHub server, Action<EventHubStreamOptions>? configure, IHubFailurePolicy? policy)
    {
        (_protocol, Server, _configure, _policy) = (protocol, server, configure, policy);
    }

    public TestHub Server { get; }

    /// <summary>The silos' warnings and errors.</summary>
    public TestLog Log { get; } = new(most: 10_000);

    public WatchedCheckpoints Checkpoints { get; } = new();

    public IReadOnlyList<IHost> Silos => _silos;

    public IGrainFactory Grains => _silos[0].Services.GetRequiredService<IGrainFactory>();

    public HubHealth Health => _silos[0].Services.GetRequiredKeyedService<HubHealth>(Provider);

    /// <summary>On the local broker.</summary>
    public static Task<HubSilos> StartAsync(
        HubProtocol protocol, int partitions = 4, Action<EventHubStreamOptions>? configure = null, IHubFailurePolicy? policy = null,
        RunningBroker? broker = null) =>
        StartAsync(protocol, new LocalTestHub(broker ?? RunningBroker.WithTopic(Hub, partitions)), 1, configure, policy);

    public static async Task<HubSilos> StartAsync(
        HubProtocol protocol, TestHub server, int silos = 1, Action<EventHubStreamOptions>? configure = null,
        IHubFailurePolicy? policy = null)
    {
        var world = new HubSilos(protocol, server, configure, policy);
        try
        {
            for (var i = 0; i < silos; i++)
                await world.AddSiloAsync();
            return world;
        }
        catch
        {
            await world.DisposeAsync();
            throw;
        }
    }

    public async Task AddSiloAsync()
    {
        var (siloPort, gatewayPort) = (FreePorts.Take(), FreePorts.Take());
        if (_silos.Count == 0)
            _primary = new IPEndPoint(IPAddress.Loopback, siloPort);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().AddProvider(Log).SetMinimumLevel(LogLevel.Warning);
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(siloPort, gatewayPort, _primary);
            silo.Configure<ClusterMembershipOptions>(options =>
            {
                // A silo killed here marks itself dead in the table. One that was only slow and declared dead would exit this process.
                (options.ProbeTimeout, options.MaxProbeTimeout, options.NumMissedProbesLimit) =
                    (TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(20), 3);
                options.NumVotesForDeathDeclaration = 1;
            });
            silo.Configure<SiloMessagingOptions>(options => options.ResponseTimeout = LastResort.Limit);
            silo.Services.AddSingleton<ICheckpointStore>(Checkpoints);
            if (_policy is not null)
                silo.Services.AddSingleton(_policy);
            silo.AddEventHubStreams(Provider, Options);
        });
        var host = builder.Build();
        try
        {
            await host.StartAsync(TestContext.Current.CancellationToken);
        }
        catch
        {
            host.Dispose();
            throw;
        }

        _silos.Add(host);
    }

    /// <summary>Ends a silo without letting it hand anything over.</summary>
    public async Task KillAsync(int silo)
    {
        var host = _silos[silo];
        _silos.RemoveAt(silo);
        try
        {
            await host.StopAsync(new CancellationToken(canceled: true));
        }
        catch (OperationCanceledException)
        {
            // Expected: the token was cancelled.
        }
        finally
        {
            host.Dispose();
        }
    }

    public async Task StopAsync(int silo)
    {
        var host = _silos[silo];
        _silos.RemoveAt(silo);
        await host.StopAsync();
        host.Dispose();
    }

    /// <summary>The last applied offset kept for a partition of the hub as it is now.</summary>
    public async Task<long?> CheckpointAsync(int partition = 0) =>
        await Checkpoints.ReadAsync(Partition(partition), CancellationToken.None);

    /// <summary>Completes when a partition of the hub as it is now is applied up to an offset.</summary>
    public Task WhenAppliedAsync(long offset, int partition = 0) => Checkpoints.WhenAsync(Partition(partition), offset);

    /// <summary>A partition of the hub as it is now.</summary>
    public HubPartition Partition(int partition = 0) => new(Server.Identity(_protocol), partition);

    public async ValueTask DisposeAsync()
    {
        while (_silos.Count > 0)
            await StopAsync(_silos.Count - 1);
        await Server.DisposeAsync();
    }

    /// <summary>For clients of either protocol.</summary>
    public void Reach(EventHubStreamOptions options, HubProtocol protocol)
    {
        options.Protocol = protocol;
        Server.Reach(options, protocol);
        options.Hub = Hub;
        options.RequestTimeout = TimeSpan.FromMinutes(1); // the first one of a process may take seconds
    }

    private void Options(EventHubStreamOptions options)
    {
        Reach(options, _protocol);
        options.CheckpointInterval = TimeSpan.FromMilliseconds(20);
        _configure?.Invoke(options);
    }
}
