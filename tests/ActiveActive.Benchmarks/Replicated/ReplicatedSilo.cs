using System.Net;
using System.Net.Sockets;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.EventHubs;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Orleans.Persistence;
using Orleans.Storage;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>The one silo of a site, with replicated state and with Orleans' own storage on the same Redis.</summary>
internal static class ReplicatedSilo
{
    /// <summary>Orleans' Redis storage with Orleans' binary serializer: the fastest there is of it.</summary>
    public const string PlainStorage = "plain";

    /// <summary>The hub's topic.</summary>
    public const string Topic = "replication";

    /// <summary>Partitions of each site's hub.</summary>
    public const int HubPartitions = 4;

    private static readonly byte[] Key = [.. Enumerable.Range(1, 32).Select(i => (byte)i)];

    /// <summary>Starts it in this process.</summary>
    /// <param name="site">The own site, <c>a</c> or <c>b</c>.</param>
    /// <param name="redis">Connection string of the own store.</param>
    /// <param name="hub">Address of the own hub, or its connection string.</param>
    /// <param name="otherHub">That of the other site's hub.</param>
    /// <param name="configure">Further settings.</param>
    public static async Task<IHost> StartAsync(
        string site, string redis, string hub, string otherHub, Action<ReplicationOptions>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddSingleton<ISiteIdentity>(new Identity(SiteId.Parse(site)));
        builder.Services.AddSiteLink(
            builder.Configuration.GetSection("SiteLink"),
            link => (link.Site, link.Name, link.ServiceId) = (site, $"{site}-1", Connect.ServiceId));
        builder.UseOrleans(silo =>
        {
            var (siloPort, gatewayPort) = FreePorts();
            silo.UseLocalhostClustering(siloPort, gatewayPort, serviceId: Connect.ServiceId, clusterId: site);
            Replicate(silo, site, redis, hub, otherHub, options => configure?.Invoke(options));
            silo.AddRedisGrainStorage(PlainStorage);
            silo.Services.AddOptions<RedisStorageOptions>(PlainStorage).Configure<OrleansGrainStorageSerializer>((storage, serializer) =>
                (storage.ConfigurationOptions, storage.GrainStorageSerializer) = (StoreConnectionString.Parse(redis), serializer));
        });
        builder.Services.AddSingleton<OrleansGrainStorageSerializer>();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>Adds replicated state alone.</summary>
    public static void Replicate(
        ISiloBuilder silo, string site, string redis, string hub, string otherHub, Action<ReplicationOptions> configure)
    {
        var peer = SiteId.Parse(site == "a" ? "b" : "a");
        silo.UseReplicatedState([peer], options =>
        {
            options.Store = new ReplicatedStoreOptions
            {
                ServiceId = Connect.ServiceId,
                Connection = { ConnectionString = redis, Needed = StoreDurability.ProcessDeath }
            };
            options.Keys = new EnvelopeKeys(Key);
            options.Hub = to => Reach(to, hub);
            options.Peers[peer] = from => Reach(from, otherHub);
            configure(options);
        });
    }

    /// <summary>Over Kafka's protocol at an address, over AMQP with a connection string, on Redis with its URL.</summary>
    private static void Reach(EventHubStreamOptions options, string hub)
    {
        (options.Hub, options.PartitionCount) = (Topic, HubPartitions);
        if (hub.StartsWith("Endpoint=", StringComparison.Ordinal)) (options.Protocol, options.ConnectionString) = (HubProtocol.Amqp, hub);
        else if (hub.StartsWith("redis:", StringComparison.Ordinal))
            (options.Protocol, options.ConnectionString) = (HubProtocol.Redis, hub);
        else options.BootstrapServers = hub;
    }

    /// <summary>The role of the far site in a process of its own.</summary>
    public static async Task<int> ServeAsync(string redis, string hub, string otherHub, CancellationToken cancellationToken)
    {
        using var host = await StartAsync("b", redis, hub, otherHub);
        await BenchmarkProcess.ServeAsync("b", cancellationToken);
        await host.StopAsync(cancellationToken);
        return 0;
    }

    private static (int, int) FreePorts()
    {
        using var one = new TcpListener(IPAddress.Loopback, 0);
        using var two = new TcpListener(IPAddress.Loopback, 0);
        one.Start();
        two.Start();
        return (((IPEndPoint)one.LocalEndpoint).Port, ((IPEndPoint)two.LocalEndpoint).Port);
    }

    private sealed record Identity(SiteId Site) : ISiteIdentity;
}
