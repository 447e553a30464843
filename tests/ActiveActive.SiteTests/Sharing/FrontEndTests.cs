using ActiveActive.Tests.Habits;
using ActiveActive.Traffic;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Transactions;

namespace ActiveActive.Tests.Sharing;

/// <summary>S14, S15, S26: what an unchanged front end holds goes on working when a site is lost.</summary>
public sealed class FrontEndTests
{
    [Fact]
    public async Task ObserversReferencesAndTransactions_TheOwningSiteIsLost_GoOnWorking()
    {
        await using var sites = await SharedSites.StartAsync(("Silo:ResponseTimeout", $"{LastResort.Limit}"));
        await using var app = await StartAsync(sites);
        var (grains, reader) = (app.Services.GetRequiredService<IClusterClient>(), new BulletinReader());
        var client = app.Services.GetRequiredService<IMultiClusterClient>();
        var reference = grains.CreateObjectReference<IBulletinReader>(reader);
        await grains.GetGrain<IBulletin>("x").JoinAsync(new(reference));
        var returned = Assert.Single(await grains.GetGrain<IBulletin>("x").SeatsAsync()).Bulletin!;
        var generic = grains.GetGrain<IInherits<int>>("x").AsReference<IGrain>().AsReference<IInherits<int>>();
        Task<string> PayAsync() => grains.Script<Paying>("x").TransactAsync(g => g.AddAsync(1));
        Task PayWithinAsync() => app.Services.GetRequiredService<ITransactionClient>().RunTransaction(TransactionOption.Create, PayAsync);
        var messaging = client.GetCluster(sites.B.Id).ServiceProvider.GetRequiredService<IOptions<ClientMessagingOptions>>();
        Assert.Equal(LastResort.Limit, messaging.Value.ResponseTimeout);
        await generic.SwapAsync(7);
        await PayWithinAsync();
        await returned.PostAsync(1);
        Assert.Equal(1, await reader.NextAsync());

        await sites.OwnerAsync();
        await sites.A.KillAsync();
        await Until.TrueAsync("the client to know that site a is down", () => client.Traffic.Sites[0].Health == SiteHealth.Down);
        var waiting = Task.WhenAll(returned.PostAsync(2), PayAsync());
        await Assert.ThrowsAsync<OrleansTransactionTransientFailureException>(PayWithinAsync);
        await sites.TakeOverAsync();

        await waiting;
        Assert.Equal(2, await reader.NextAsync());
        Assert.True(await returned.LeaveAsync(reference));
        Assert.Equal(7, await generic.SwapAsync(8));
        await PayWithinAsync();
        Assert.Equal($"{new Pouch().Coins + 4}", await PayAsync());
    }

    internal static async Task<WebApplication> StartAsync(ScriptedSites sites, Action<IClientBuilder>? configure = null)
    {
        var builder = WebApplication.CreateSlimBuilder(
        [
            "--urls=http://127.0.0.1:0", "--Gateway:Site=a", "--Clusters:a=", "--Clusters:b=", "--Gateway:BusyLimit=1",
            "--Gateway:ProbeTimeout=1m",
        ]);
        builder.Logging.ClearProviders();
        builder.Services.AddActiveActiveClient(builder.Configuration, (site, client) =>
        {
            var silo = (site == sites.A.Id ? sites.A : sites.B).Services.GetRequiredService<ILocalSiloDetails>();
            client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId).UseStaticClustering(silo.GatewayAddress.Endpoint);
            configure?.Invoke(client);
        });
        var app = builder.Build();
        await app.StartAsync();
        foreach (var site in new[] { sites.A, sites.B })
            await app.Services.GetRequiredService<IMultiClusterClient>().WaitForSiteAsync(site.Id, LastResort.Limit);
        return app;
    }
}
