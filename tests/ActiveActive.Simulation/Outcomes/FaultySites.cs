using System.Diagnostics;
using ActiveActive.Simulation.Judging;
using ActiveActive.Testing;
using ActiveActive.Traffic;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace ActiveActive.Simulation.Outcomes;

/// <summary>Two sites that suffer one kind of fault again and again, and a multi-cluster client of both, as a gateway has it.</summary>
/// <remarks>Between faults, site a owns the even groups and site b the odd ones.</remarks>
internal sealed class FaultySites(TwoSites sites, IHost client, Fault fault, TimeSpan patience) : IAsyncDisposable
{
    public const int Groups = 8;

    /// <summary>Recovery takes a lease and more, however short the patience with calls is.</summary>
    private readonly TimeSpan _recovery = patience + TimeSpan.FromSeconds(30);

    public TwoSites Sites => sites;

    public IMultiClusterClient Client => client.Services.GetRequiredService<IMultiClusterClient>();

    public static async Task<FaultySites> StartAsync(JudgeOptions options, Fault fault, GraphRuns runs)
    {
        var isPatient = fault == Fault.HandOver;
        var sites = await JudgedSites.StartAsync(options, Groups, isPatient, runs);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddMultiClusterClient(client =>
        {
            client.HomeSite = sites.A.Id;
            foreach (var site in new[] { sites.A, sites.B }) client.AddCluster(site.Id, cluster => Connect(cluster, site));
            client.GatewayRefreshPeriod = TimeSpan.FromMilliseconds(500);
            client.Health.ProbePeriod = TimeSpan.FromMilliseconds(200);
            client.BusyLimit = 1;
            if (isPatient) client.AttemptTimeout = client.CallTimeout = client.Health.ProbeTimeout = TimeSpan.FromMinutes(1);
        });
        var host = builder.Build();
        await host.StartAsync();
        var world = new FaultySites(sites, host, fault, options.Patience);
        await world.RecoverAsync();
        return world;
    }

    /// <summary>Causes the fault, and completes when it is in force.</summary>
    public Task BreakAsync()
    {
        if (fault == Fault.Cut) sites.Cut();
        if (fault is Fault.Loss or Fault.HandOverWithLoss) sites.Lose(fault == Fault.Loss ? 0.1 : 0.02);
        // Over a slow link, more calls are in flight when their groups move.
        if (fault is Fault.HandOver or Fault.HandOverWithLoss) sites.Delay(TimeSpan.FromMilliseconds(3));
        return fault switch
        {
            Fault.HandOver => MoveAsync(evenTo: sites.B, oddTo: sites.A),
            Fault.HandOverWithLoss => Task.WhenAny(MoveAsync(evenTo: sites.B, oddTo: sites.A)),
            Fault.KillOfSiteA => sites.A.KillAsync(),
            Fault.StopOfSiteA => sites.A.StopAsync(),
            _ => Task.CompletedTask,
        };
    }

    /// <summary>Ends the fault, and completes when everything is as at the start.</summary>
    /// <param name="breaking">What <see cref="BreakAsync"/> returned.</param>
    public async Task RecoverAsync(Task? breaking = null)
    {
        sites.Heal();
        await (breaking ?? Task.CompletedTask);
        await sites.A.StartAsync();
        await RecoveredAsync(() => MoveAsync(evenTo: sites.A, oddTo: sites.B));
        await sites.SettledAsync();
        await Task.WhenAll(Client.WaitForSiteAsync(sites.A.Id, _recovery), Client.WaitForSiteAsync(sites.B.Id, _recovery));
    }

    /// <summary>Repeats something harmless until the sites have recovered far enough for it.</summary>
    public async Task RecoveredAsync(Func<Task> action)
    {
        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(TimeSpan.FromMilliseconds(50)))
            try
            {
                await action().WaitAsync(_recovery);
                return;
            }
            catch (Exception error) when (error is ActiveActiveException or OrleansException && watch.Elapsed < _recovery)
            {
                // What a call may say under a fault is judged elsewhere.
            }
    }

    public async ValueTask DisposeAsync()
    {
        await client.StopAsync();
        client.Dispose();
        await sites.DisposeAsync();
    }

    private static void Connect(IClientBuilder client, TestSite site)
    {
        var cluster = site.Services.GetRequiredService<IOptions<ClusterOptions>>().Value;
        client.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (cluster.ClusterId, cluster.ServiceId));
        client.Services.AddSingleton<IGatewayListProvider>(new RunningGateway(site));
    }

    private Task MoveAsync(TestSite evenTo, TestSite oddTo) =>
        Task.WhenAll(Enumerable.Range(0, Groups).Select(group => sites.MoveAsync(group, group % 2 == 0 ? evenTo : oddTo, _recovery)));

    /// <summary>Stands for the membership table: a silo gets a new port with every start.</summary>
    private sealed class RunningGateway(TestSite site) : IGatewayListProvider
    {
        public TimeSpan MaxStaleness => TimeSpan.FromMilliseconds(500);

        public bool IsUpdatable => true;

        public Task InitializeGatewayListProvider() => Task.CompletedTask;

        public Task<IList<Uri>> GetGateways() => Task.FromResult<IList<Uri>>(
            site.IsRunning ? [site.Services.GetRequiredService<ILocalSiloDetails>().GatewayAddress.ToGatewayUri()] : []);
    }
}
