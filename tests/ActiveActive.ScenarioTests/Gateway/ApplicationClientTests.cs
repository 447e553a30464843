using ActiveActive.Operations;
using ActiveActive.Tests.Silo;
using ActiveActive.Tests.Traffic;
using ActiveActive.Traffic;
using Orleans.Streams;

namespace ActiveActive.Tests.Gateway;

/// <summary>An ordinary web application that calls grains in both sites, configured by its settings alone.</summary>
public sealed class ApplicationClientTests
{
    private static readonly SiteId A = SiteId.Parse("a");

    [Fact]
    public async Task Endpoint_OwnSiteGoesDown_IsServedByTheOther()
    {
        using var atA = new TestSilo("a") { ["Silo:ClusterId"] = "" };
        using var atB = new TestSilo("b");
        var silos = await Task.WhenAll(StartSiloAsync(atA), StartSiloAsync(atB));
        await using var a = silos[0];
        await using var b = silos[1];
        // Calls must move because the silo stops, not because the machine is slow. Gateway:DataFolder is for a gateway that reads the same
        // file.
        await using var app = await StartAsync(
            null, ("Gateway:Site", "a"), ("Gateway:DataFolder", "data"),
            ("Gateway:AttemptTimeout", $"{LastResort.Limit}"), ("Gateway:CallTimeout", $"{LastResort.Limit}"),
            ("Gateway:ProbeTimeout", "1m"), ("Gateway:BusyLimit", "1"),
            ("Clusters:a:Membership:Invariant", atA["Membership:Invariant"]),
            ("Clusters:a:Membership:ConnectionString", atA["Membership:ConnectionString"]),
            ("Clusters:b:ClusterId", atB["Silo:ClusterId"]),
            ("Clusters:b:Membership:Invariant", atB["Membership:Invariant"]),
            ("Clusters:b:Membership:ConnectionString", atB["Membership:ConnectionString"]));
        var client = app.Services.GetRequiredService<IMultiClusterClient>();
        await client.WaitForSiteAsync(A, LastResort.Limit, TestContext.Current.CancellationToken);
        await client.WaitForSiteAsync(SiteId.Parse("b"), LastResort.Limit, TestContext.Current.CancellationToken);
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()), Timeout = LastResort.Limit };

        Assert.Equal("a", await http.GetStringAsync("/where", TestContext.Current.CancellationToken));
        await a.StopAsync(TestContext.Current.CancellationToken);
        await Until.HoldsAsync("the client to know that site a is down", () => Task.FromResult(
            client.Traffic.Sites[0].Health == SiteHealth.Down ? null : string.Join(", ", client.Traffic.Sites)));

        Assert.Equal("b", await http.GetStringAsync("/where", TestContext.Current.CancellationToken));
        Assert.Equal("b", await http.GetStringAsync("/cluster/where", TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Clusters_ListedElsewhere_NeedNoDatabaseAndServeTheFirstCall()
    {
        await using var a = new TestCluster("a", "shop");
        await a.StartAsync();
        await using var app = await StartAsync(
            (_, client) => a.ConfigureClient(client),
            ("Gateway:Site", "a"), ("Gateway:CallTimeout", $"{LastResort.Limit}"), ("Clusters:a", ""));

        Assert.Equal("a", await app.Services.GetRequiredService<IGrainFactory>().GetGrain<IEchoGrain>("x").Where());
    }

    [Fact]
    public async Task Gateway_OfClustersListedElsewhere_NeedsNoDatabase()
    {
        await using var a = new TestCluster("a", "shop");
        await a.StartAsync();
        var folder = TestFolder.Create();
        var builder = WebApplication.CreateBuilder(
        [
            "--Gateway:Site=a", "--Gateway:Name=gateway-a", "--Clusters:a=",
            "--Gateway:PublicUrl=http://127.0.0.1:0", "--Gateway:AdminUrl=http://127.0.0.1:0",
            $"--Gateway:AdminKeyFile={folder}/key", $"--Gateway:DataFolder={folder}",
        ]);
        builder.Logging.ClearProviders();
        builder.AddActiveActiveGateway((_, client) => a.ConfigureClient(client));
        await using (var app = builder.Build())
        {
            app.MapActiveActiveGateway();
            await app.StartAsync(TestContext.Current.CancellationToken);
            await app.Services.GetRequiredService<IMultiClusterClient>()
                .WaitForSiteAsync(A, LastResort.Limit, TestContext.Current.CancellationToken);

            Assert.Equal("a", await app.Services.GetRequiredService<IGrainFactory>().GetGrain<IEchoGrain>("x").Where());
        }
    }

    [Fact]
    public async Task Settings_ThatCannotWork_AreAllToldAtTheStart()
    {
        var refused = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(
            null, ("Gateway:ServiceId", "x\ty"), ("Gateway:Sight", "a"), ("Gateway:CallTimeout", "1s"), ("Clusters:B_:ClusterId", "b"),
            ("Clusters:b:Membership:ConnectionString", "Password=hunter2")));

        Assert.Equal(
            ["Clusters:B_", "Clusters:b:Membership:ConnectionString", "Gateway:CallTimeout", "Gateway:ServiceId", "Gateway:Sight",
                "Gateway:Site"],
            refused.Problems.Select(problem => problem.Key).Order(StringComparer.Ordinal));
        Assert.DoesNotContain("hunter2", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_None_AreNamedWithWhatToWrite()
    {
        var refused = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(null));

        Assert.Equal(
            """
            Gateway:Site is not set: id of the own site, 1 to 16 characters of a-z, 0-9 and '-', beginning with a letter.
            Clusters is not set: names no cluster; at least the own site's is needed, as Clusters:{site}:Membership:ConnectionString.
            """, refused.Message);
    }

    [Theory]
    [InlineData(false, "UseOrleansClient")]
    [InlineData(true, "AddActiveActiveClient")]
    public async Task Application_WithOrleansOfItsOwn_IsToldWhatToRemove(bool isSilo, string named)
    {
        var builder = WebApplication.CreateSlimBuilder(["--Gateway:Site=a", "--Clusters:a:ClusterId=a"]);
        builder.Logging.ClearProviders();
        builder.Services.AddActiveActiveClient(builder.Configuration, (_, client) => client.UseLocalhostClustering());
        if (isSilo) builder.Host.UseOrleans(silo => silo.UseLocalhostClustering());
        else builder.Host.UseOrleansClient(client => client.UseLocalhostClustering());
        await using var app = builder.Build();

        var refused = await Assert.ThrowsAsync<ConfigurationException>(() => app.StartAsync(TestContext.Current.CancellationToken));

        Assert.Equal(named, Assert.Single(refused.Problems).Key);
    }

    [Fact]
    public async Task Application_NoSiteIsUp_StartsAndSaysWhereStreamsAre()
    {
        await using var nobody = new TestCluster("a", "shop");
        await using var app = await StartAsync(
            (_, client) => nobody.ConfigureClient(client), ("Gateway:Site", "a"), ("Gateway:AttemptTimeout", "100ms"),
            ("Gateway:CallTimeout", "100ms"), ("Clusters:a", ""));
        var client = app.Services.GetRequiredService<IClusterClient>();

        var refused = Assert.Throws<NotSupportedException>(() => client.GetStreamProvider("events"));

        Assert.Contains("GetCluster(site)", refused.Message, StringComparison.Ordinal);
    }

    private static async Task<WebApplication> StartSiloAsync(TestSilo silo)
    {
        var builder = WebApplication.CreateBuilder(silo.Arguments);
        builder.AddActiveActiveSilo();
        builder.Services.AddSingleton(new SiteName(silo["Silo:Site"]));
        var app = builder.Build();
        await app.StartAsync(TestContext.Current.CancellationToken);
        return app;
    }

    private static async Task<WebApplication> StartAsync(
        Action<SiteId, IClientBuilder>? connect, params (string Key, string Value)[] settings)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.Services.AddActiveActiveClient(builder.Configuration, connect);
        builder.Configuration.AddInMemoryCollection(settings.ToDictionary(setting => setting.Key, string? (setting) => setting.Value));
        var app = builder.Build();
        app.MapGet("/where", (IGrainFactory grains) => grains.GetGrain<IEchoGrain>("x").Where());
        app.MapGet("/cluster/where", (IClusterClient cluster) => cluster.GetGrain<IEchoGrain>("x").Where());
        try
        {
            await app.StartAsync(TestContext.Current.CancellationToken);
            return app;
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }
}
