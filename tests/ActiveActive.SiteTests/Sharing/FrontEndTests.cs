using ActiveActive.Tests.Habits;
using ActiveActive.Traffic;
using Microsoft.Extensions.Options;
using Orleans.BroadcastChannel;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Serialization;
using Orleans.Streams;
using Orleans.Transactions;

namespace ActiveActive.Tests.Sharing;

/// <summary>S14, S15, S26: what an unchanged front end holds goes on working when a site is lost.</summary>
public sealed class FrontEndTests
{
    [Fact]
    public async Task ObserversReferencesAndTransactions_TheOwningSiteIsLost_GoOnWorking()
    {
        await using var sites = await SharedSites.StartAsync(("Silo:ResponseTimeout", $"{LastResort.Limit}"));
        await using var app = await FrontEnds.StartAsync(sites);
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

    [Fact]
    public async Task Events_HaveReferences_TheyFailOverOnlyIfTheStreamDoes()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => silo.AddMemoryGrainStorage(Paged.Provider).AddMemoryGrainStorage("PubSubStore")
                .AddMemoryStreams("news").AddMemoryStreams("local"),
            ("Sharing:SiteLocal:0", "stream:local"));
        await using var app = await FrontEnds.StartAsync(sites, client => client.AddMemoryStreams("news").AddMemoryStreams("local"));
        var client = app.Services.GetRequiredService<IClusterClient>();
        var ofSiteA = app.Services.GetRequiredService<IMultiClusterClient>().GetCluster(sites.A.Id);

        var shared = await SendReferenceAsync(client, "news");
        var local = await SendReferenceAsync(ofSiteA, "local");

        Assert.IsType<RoutingRuntime>(SiloInternals.RuntimeOfReference(shared));
        Assert.IsNotType<RoutingRuntime>(SiloInternals.RuntimeOfReference(local));
        Assert.Empty(await shared.SeatsAsync());
    }

    [Fact]
    public async Task ServiceProvider_OfTheClusterClient_HasTheServicesOfOrleansAndOfTheApplication()
    {
        await using var sites = await SharedSites.StartAsync();
        await using var app = await FrontEnds.StartAsync(sites, client => client.AddBroadcastChannel("radio")
            .Configure<Sheet>(sheet => sheet.Count = 7).Services.AddKeyedSingleton("key", "value").AddSingleton(new Pebble(7)));
        var client = app.Services.GetRequiredService<IClusterClient>();
        var services = client.ServiceProvider;
        var serializer = services.GetRequiredService<Serializer>();
        var bulletin = client.GetGrain<IBulletin>("x");

        var copy = serializer.Deserialize<IBulletin>(serializer.SerializeToArray(bulletin))!;

        Assert.IsType<RoutingRuntime>(SiloInternals.RuntimeOfReference(copy));
        Assert.Empty(await copy.SeatsAsync());
        Assert.Same(client, services.GetRequiredService<IGrainFactory>());
        Assert.Same(app.Services.GetRequiredService<ITransactionClient>(), services.GetRequiredService<ITransactionClient>());
        Assert.Same(app.Lifetime, services.GetRequiredService<IHostApplicationLifetime>());
        Assert.Equal("value", services.GetRequiredKeyedService<string>("key"));
        Assert.Equal(
            sites.A.Services.GetRequiredService<ILocalSiloDetails>().ClusterId,
            services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId);
        Assert.True(services.GetRequiredService<GrainPropertiesResolver>().TryGetGrainProperties(bulletin.GetGrainId().Type, out _));
        Assert.Equal(7, services.GetRequiredService<IOptions<Sheet>>().Value.Count);
        Assert.Equal([new(7)], services.GetServices<Pebble>());
        Assert.Null(services.GetService<BulletinReader>());
        Assert.Throws<NotSupportedException>(() => client.GetBroadcastChannelProvider("radio"));
    }

    /// <returns>The reference as a subscriber receives it.</returns>
    private static async Task<IBulletin> SendReferenceAsync(IClusterClient client, string provider)
    {
        var stream = client.GetStreamProvider(provider).GetStream<List<IBulletin>>("references", provider);
        var received = new TaskCompletionSource<IBulletin>(TaskCreationOptions.RunContinuationsAsynchronously);
        await stream.SubscribeAsync((item, _) => Task.FromResult(received.TrySetResult(item[0])));
        await stream.OnNextAsync([client.GetGrain<IBulletin>("x")]);
        return await received.Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
    }
}
