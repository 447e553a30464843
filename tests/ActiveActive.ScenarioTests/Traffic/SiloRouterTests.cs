using System.Collections.Concurrent;
using ActiveActive.Testing;
using ActiveActive.Traffic;
using Orleans.Configuration;
using Shop.Contracts;

namespace ActiveActive.Tests.Traffic;

/// <summary>Calls go straight to their grain's silo. This also shows whether a new version of Orleans still allows it.</summary>
public sealed class SiloRouterTests
{
    private const int Silos = 3;
    private const int Calls = 40;

    private readonly ConcurrentDictionary<GrainId, int> _hops = new();

    [Fact]
    public async Task Calls_OfReplicatedAndStrongGrains_PassNoOtherSilo_AlsoAfterOneHasLeft()
    {
        await using var sites = await TwoSites.StartAsync(
            silo => silo.AddIncomingFault(CountAsync), new() { Silos = Silos, Settings = { ["Replication:SlowStart"] = "0s" } });
        await using var app = await ConnectAsync(sites);
        var client = app.Services.GetRequiredService<IMultiClusterClient>();

        await Until.AnswerAsync("no call to be forwarded", () => CountForwardedAsync(client), forwarded => forwarded == 0);
        await sites.A.EndSiloAsync(Silos - 1, isInOrder: true);
        await Until.AnswerAsync("no call to be forwarded by the rest", () => CountForwardedAsync(client), forwarded => forwarded == 0);
    }

    private static async Task<WebApplication> ConnectAsync(TwoSites sites)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.Services.AddMultiClusterClient(options =>
        {
            (options.HomeSite, options.BusyLimit, options.MaxAttempts) = (sites.A.Id, 1, 100);
            options.AttemptTimeout = options.CallTimeout = LastResort.Limit;
            (options.GatewayRefreshPeriod, options.Health.ProbeTimeout) = (TimeSpan.FromMilliseconds(500), TimeSpan.FromMinutes(1));
            foreach (var site in new[] { sites.A, sites.B })
                options.AddCluster(site.Id, client => client
                    .Configure<ClusterOptions>(o => o.ClusterId = site.Services.GetRequiredService<ILocalSiloDetails>().ClusterId)
                    .UseStaticClustering([.. Enumerable.Range(0, Silos)
                        .Select(silo => site.ServicesOf(silo).GetRequiredService<ILocalSiloDetails>().GatewayAddress.Endpoint)]));
        });
        var app = builder.Build();
        await app.StartAsync();
        foreach (var site in new[] { sites.A, sites.B })
            await app.Services.GetRequiredService<IMultiClusterClient>().WaitForSiteAsync(site.Id, LastResort.Limit);
        return app;
    }

    private Task CountAsync(IIncomingGrainCallContext call)
    {
        if (call.SourceId?.IsClient() == true && RequestContext.Get(nameof(Hops)) is Hops hops) _hops[call.TargetId] = hops.Count;
        return call.Invoke();
    }

    private async Task<int> CountForwardedAsync(IGrainFactory grains)
    {
        _hops.Clear();
        RequestContext.Set(nameof(Hops), new Hops());
        foreach (var key in Enumerable.Range(0, Calls).Select(_ => $"{Guid.NewGuid()}"))
        {
            await grains.GetGrain<IReplicatedCounterGrain>(key).Get();
            await grains.GetGrain<IStrongRegisterGrain>(key).Get();
        }

        return (2 * Calls) - _hops.Values.Count(hops => hops == 1);
    }
}

/// <summary>Counts the silos that have deserialized it.</summary>
[GenerateSerializer, Immutable, Alias("test.Hops")]
internal sealed class Hops
{
    [NonSerialized]
    private int _readers;

    [Id(0)]
    public int Count
    {
        get => _readers;
        set => _readers = value + 1;
    }
}
