using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActiveActive.Arbitration;
using ActiveActive.Benchmarks.Replicated;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>Both sites in this process, a Redis each, the link between them real; site a owns everything.</summary>
/// <remarks>No arbiter call is on the path of a grain call, so that one in memory does not change what is measured.</remarks>
internal sealed class StrongSites : IAsyncDisposable
{
    /// <summary>Nobody loses anything because the machine is busy.</summary>
    public static readonly LeaseTimings Patient = new()
    {
        Duration = TimeSpan.FromSeconds(60), RenewEvery = TimeSpan.FromSeconds(1), StoreFreshness = TimeSpan.FromSeconds(60),
        SiteGrace = TimeSpan.FromSeconds(60),
        PeerSilence = TimeSpan.FromSeconds(60),
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("benchmark-strong-").FullName;
    private readonly List<BenchmarkRedis> _stores = [];
    private readonly VolatileArbiter _arbiter = new();

    public StrongSite B { get; private set; } = null!;

    public StrongSite A { get; private set; } = null!;

    public IReadOnlyList<Process> Processes => [.. _stores.Select(s => s.Process)];

    /// <summary>The stores of sites a and b.</summary>
    public IReadOnlyList<BenchmarkRedis> Stores => _stores;

    public static async Task<StrongSites> StartAsync(LeaseTimings? timings = null, Action<StrongStateOptions>? configure = null)
    {
        var sites = new StrongSites();
        sites._stores.Add(await BenchmarkRedis.StartAsync());
        sites._stores.Add(await BenchmarkRedis.StartAsync());
        var (a, b) = Places(sites._folder, sites._stores[0].Connection, sites._stores[1].Connection);
        sites.A = await StrongSite.StartAsync(a, sites._arbiter, timings ?? Patient, configure);
        sites.B = await StrongSite.StartAsync(b, sites._arbiter, timings ?? Patient, configure);
        await OwnAsync(sites.A);
        return sites;
    }

    /// <summary>Places for two sites on free ports.</summary>
    public static (StrongPlace A, StrongPlace B) Places(string folder, string redisA, string redisB)
    {
        var listeners = Enumerable.Range(0, 6).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToArray();
        foreach (var listener in listeners) listener.Start();
        var ports = listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port).ToArray();
        foreach (var listener in listeners) listener.Dispose();
        string Url(int port) => $"https://127.0.0.1:{port}";
        return (new("a", redisA, ports[0], ports[1], Url(ports[2]), Url(ports[5]), folder),
            new("b", redisB, ports[3], ports[4], Url(ports[5]), Url(ports[2]), folder));
    }

    /// <summary>Creates the groups and waits until a site serves them all.</summary>
    public static async Task OwnAsync(StrongSite site)
    {
        await site.Grains.GetGrain<IStrongOwnershipGrain>(0).CreateGroupsAsync([StrongSite.A]);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (Enumerable.Range(0, site.Ownership.Groups).Any(g => site.Ownership.Find(new GroupId(g)) is not { IsServedHere: true }))
            await Task.Delay(50, limit.Token);
    }

    public async ValueTask DisposeAsync()
    {
        A.SetRoundTrip(TimeSpan.Zero);
        await B.DisposeAsync();
        await A.DisposeAsync();
        foreach (var store in _stores) store.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
