using System.Collections.Concurrent;
using System.Net;
using ActiveActive.Silo;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Configuration;

namespace ActiveActive.Tests.Traffic;

/// <summary>
/// One or two plain Orleans silos, for tests of the multi-cluster client. Unlike <c>TwoSites</c>, they restart on the same client ports,
/// and a test can stall or break client connections and hold probes.
/// </summary>
public sealed class TestCluster : IAsyncDisposable
{
    private readonly string _site;
    private readonly string _service;
    private readonly (int Silo, int Gateway)[] _ports;
    private readonly (IHost Host, SiteName Site)?[] _silos;
    private readonly ConcurrentBag<ConnectionGate> _paths = [];

    public TestCluster(string site, string service = "test", int silos = 1)
    {
        _site = site;
        _service = service;
        _ports = [.. FreePorts.Take(silos * 2).Chunk(2).Select(p => (p[0], p[1]))];
        _silos = new (IHost, SiteName)?[silos];
    }

    public int GatewayPort => _ports[0].Gateway;

    /// <summary>Connections that clients have made, ended ones among them.</summary>
    public int ConnectionsMade => _paths.Count;

    /// <summary>What clients ask to learn whether the cluster answers.</summary>
    public ProbeGate Probes { get; } = new();

    /// <summary>Between clients and this cluster.</summary>
    public ConnectionGate Gate { get; } = new(TimeProvider.System, NullLogger<ConnectionGate>.Instance);

    public void ConfigureClient(IClientBuilder client) =>
        client.UseLocalhostClustering([.. _ports.Select(p => p.Gateway)], serviceId: _service, clusterId: _site);

    public async Task StartAsync()
    {
        for (var silo = 0; silo < _ports.Length; silo++) await StartAsync(silo);
    }

    public async Task StartAsync(int silo)
    {
        var site = new SiteName(_site);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.UseOrleans(orleans =>
        {
            orleans.UseLocalhostClustering(
                _ports[silo].Silo, _ports[silo].Gateway, silo == 0 ? null : new IPEndPoint(IPAddress.Loopback, _ports[0].Silo),
                serviceId: _service, clusterId: _site);
            orleans.Services.AddSingleton(site);
            orleans.AddIncomingGrainCallFilter(Probes);
            orleans.Configure<SiloConnectionOptions>(
                o => o.ConfigureGatewayInboundConnection(connection => connection.Use(Gate.Guard).Use(GuardByItself)));
            orleans.Configure<ClusterMembershipOptions>(o => o.DefunctSiloExpiration = TimeSpan.FromMinutes(5));
        });
        var host = builder.Build();
        await host.StartAsync();
        _silos[silo] = (host, site);
    }

    public async Task StopAsync()
    {
        for (var silo = _ports.Length - 1; silo >= 0; silo--) await StopAsync(silo);
    }

    /// <summary>Silently stalls all existing client connections for good. New connections work.</summary>
    public void LoseConnections()
    {
        foreach (var path in _paths) path.Set(ConnectionFault.Stall, TimeSpan.FromHours(1));
    }

    /// <summary>Stops a silo gracefully.</summary>
    public async Task StopAsync(int silo)
    {
        if (_silos[silo] is not { } running) return;
        _silos[silo] = null;
        running.Site.Stop();
        await running.Host.StopAsync();
        running.Host.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        Gate.Set(ConnectionFault.Open, TimeSpan.Zero);
        Probes.Dispose();
        foreach (var path in _paths) path.Dispose();
        await StopAsync();
        Gate.Dispose();
    }

    private ConnectionDelegate GuardByItself(ConnectionDelegate next) => connection =>
    {
        var path = new ConnectionGate(TimeProvider.System, NullLogger<ConnectionGate>.Instance);
        _paths.Add(path);
        return path.Guard(next)(connection);
    };
}
