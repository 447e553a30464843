using ActiveActive.Traffic;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace ActiveActive.Tests.Traffic;

/// <summary>An application with a multi-cluster client at home in site <c>a</c>.</summary>
internal sealed class TestClient : IAsyncDisposable
{
    public static readonly SiteId A = SiteId.Parse("a");
    public static readonly SiteId B = SiteId.Parse("b");

    private readonly IHost _host;

    private TestClient(IHost host) => _host = host;

    public IMultiClusterClient Client => _host.Services.GetRequiredService<IMultiClusterClient>();

    public ITrafficControl Control => _host.Services.GetRequiredService<ITrafficControl>();

    /// <summary>
    /// Starts a client that waits for every reply, however slow the machine: only the test cuts calls short or takes sites down.
    /// </summary>
    /// <param name="a">Its home.</param>
    /// <param name="b">The other cluster.</param>
    /// <param name="configure">What the test wants otherwise.</param>
    /// <param name="patienceWithA">How long an attempt at <paramref name="a"/> may take, for calls that are not answered there; attempts at
    /// <paramref name="b"/> keep all their time.</param>
    /// <param name="clock">Its clock, for a test that moves it.</param>
    public static async Task<TestClient> StartAsync(
        TestCluster a, TestCluster b, Action<MultiClusterClientOptions>? configure = null, TimeSpan? patienceWithA = null,
        TimeProvider? clock = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        if (clock is not null) builder.Services.AddSingleton(clock);
        builder.Services.AddMultiClusterClient(options =>
        {
            options.HomeSite = A;
            options.AddCluster(A, client => ConfigureClient(client, a, patienceWithA))
                .AddCluster(B, client => ConfigureClient(client, b, null));
            (options.AttemptTimeout, options.CallTimeout) = (LastResort.Limit, LastResort.Limit);
            (options.Health.ProbePeriod, options.Health.ProbeTimeout) = (TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1));
            options.BusyLimit = 1; // or calls go elsewhere because the machine that runs the tests is busy
            configure?.Invoke(options);
        });
        var host = builder.Build();
        await host.StartAsync();
        return new TestClient(host);
    }

    /// <summary>Waits until a snapshot is as wanted.</summary>
    public Task<TrafficSnapshot> WaitForAsync(string phase, Func<TrafficSnapshot, bool> wanted) => Control.WaitForAsync(phase, wanted);

    public Task<TrafficSnapshot> WaitForHealthAsync(SiteHealth a, SiteHealth b) =>
        WaitForAsync($"waiting for a {a}, b {b}", s => s.Sites[0].Health == a && s.Sites[1].Health == b);

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }

    private static void ConfigureClient(IClientBuilder client, TestCluster cluster, TimeSpan? patience)
    {
        cluster.ConfigureClient(client);
        client.Configure<ClientMessagingOptions>(o =>
        {
            if (patience is { } attempt) o.ResponseTimeout = attempt;
            // An abandoned call still takes effect, however late it arrives.
            o.DropExpiredMessages = false;
        });
    }
}
