using System.Net;
using ActiveActive.Arbitration;
using ActiveActive.Silo;
using ActiveActive.Testing;
using ActiveActive.Tests.Silo;
using ActiveActive.Tests.Streams;
using ActiveActive.Tests.Traffic;
using ActiveActive.Traffic;
using Orleans.Streams;

namespace ActiveActive.Tests.Gateway;

/// <summary>A front end's streams, and an own gateway's start and probes.</summary>
public sealed class GuestInFrontEndTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Subscriptions_TheirSiteIsLost_GoOnAndCanBeEnded()
    {
        await using var sites = await TwoSites.StartAsync(
            AddStreams, new() { Settings = { ["Sharing:Default"] = "Strong", ["Sharing:SiteLocal:0"] = "stream:local" } }, Stop);
        using var host = await StartFrontEndAsync(sites);
        var (topic, client) = (new Topic(), host.Services.GetRequiredService<IClusterClient>());
        var routed = client.GetStreamProvider("news").GetStream<string>(Topic.Chosen, topic.Key);
        var ofA = host.Services.GetRequiredService<IMultiClusterClient>().GetCluster(sites.A.Id).GetStreamProvider("news")
            .GetStream<string>(Topic.Chosen, topic.Key);
        var handle = await routed.SubscribeAsync((item, _) => topic.HearAsync("routed", item));
        await ofA.SubscribeAsync((item, _) => topic.HearAsync("of a", item));
        await routed.OnNextAsync("1");
        await topic.ExpectAsync("1", "routed", "of a");

        await sites.A.KillAsync();
        await Until.TrueAsync("site b to own all groups", () =>
            sites.B.Services.GetRequiredService<IGroupOwnership>().Snapshot().Groups.All(group => group.IsServedHere));
        await topic.In(sites.B.Services, Topic.Chosen).OnNextAsync("2");
        await routed.OnNextAsync("3");
        await topic.ExpectAsync("1 2 3", "routed", "of a");
        Assert.Contains(await routed.GetAllSubscriptionHandles(), one => one.HandleId == handle.HandleId);
        await handle.UnsubscribeAsync();
        await routed.OnNextAsync("4");

        await topic.ExpectAsync("1 2 3 4", "of a");
        Assert.DoesNotContain(await routed.GetAllSubscriptionHandles(), one => one.HandleId == handle.HandleId);
        Assert.Contains("do not share", Assert.Throws<NotSupportedException>(() => client.GetStreamProvider("local")).Message,
            StringComparison.Ordinal);
        await host.StopAsync(Stop);

        static void AddStreams(ISiloBuilder silo) =>
            silo.AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news").AddMemoryStreams("local");
    }

    [Fact]
    public async Task Gateway_InAnApplicationThatRefusesEverything_ServesItsFirstCallAndItsProbes()
    {
        await using var a = new TestCluster("a", "shop");
        await a.StartAsync();
        var folder = TestFolder.Create();
        string[] ours =
        [
            "Gateway:Site=a", "Gateway:Name=gateway-a", "Clusters:a=", "Gateway:PublicUrl=http://127.0.0.1:0", "Gateway:ProbeTimeout=1m",
            "Gateway:AdminUrl=http://127.0.0.1:0", $"Gateway:AdminKeyFile={folder}/key", $"Gateway:DataFolder={folder}",
        ];
        var builder = WebApplication.CreateBuilder(["--AllowedHosts=orders.example", .. ours.Select(one => $"--ActiveActive:{one}")]);
        builder.Logging.ClearProviders();
        builder.AddActiveActiveGateway((_, client) => a.ConfigureClient(client));
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IStartupFilter, GuestInHostTests.RefusingFilter>());
        await using var app = builder.Build();
        app.MapActiveActiveGateway().MapGet("/own", () => "served");
        await app.StartAsync(Stop);
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()), Timeout = LastResort.Limit };

        Assert.Equal("a", await app.Services.GetRequiredService<IGrainFactory>().GetGrain<IEchoGrain>("x").Where());
        foreach (var (path, status) in new[] { ("/healthz", 200), ("/readyz", 200), ("/readyz/site", 200), ("/own", 410) })
        {
            using var answer = await http.GetAsync(path, Stop);
            Assert.Equal((path, status), (path, (int)answer.StatusCode));
        }
    }

    private static async Task<IHost> StartFrontEndAsync(TwoSites sites)
    {
        var silos = new[] { sites.A, sites.B }.ToDictionary(site => site.Id, site => site.Services.GetRequiredService<SiloSettings>().Silo);
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args =
            [
                "Gateway:Site=a", $"Gateway:ServiceId={silos[sites.A.Id].ServiceId}", "Gateway:BusyLimit=1", "Gateway:ProbeTimeout=1m",
                .. silos.Select(silo => $"Clusters:{silo.Key}:ClusterId={silo.Value.ClusterId}"),
            ],
        });
        builder.Services.AddActiveActiveClient(builder.Configuration, (site, client) => client.AddMemoryStreams("news")
            .AddMemoryStreams("local").UseStaticClustering(new IPEndPoint(IPAddress.Loopback, silos[site].GatewayPort!.Value)));
        var host = builder.Build();
        await host.StartAsync(Stop);
        foreach (var site in silos.Keys)
            await host.Services.GetRequiredService<IMultiClusterClient>().WaitForSiteAsync(site, LastResort.Limit, Stop);
        return host;
    }
}
