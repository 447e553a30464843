using System.Net;
using System.Net.Sockets;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.Testing;
using ActiveActive.Tests.Sharing;
using Orleans.Configuration;
using Shop.Grains;

namespace ActiveActive.Tests.Silo;

/// <summary>O14: what is known to be harmful does not start, and the application's own choices hold.</summary>
public sealed class StartCheckTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Start_WithSeveralProblems_IsRefusedWithAllOfThemAndTheirRemedies()
    {
        string[] settings =
            ["Silo:OperationsUrl=http://192.0.2.1:8081", "Silo:ServiceId=orders", "Orleans:ServiceId=billing", "Sharing:Strong:0=Nowhere"];
        await using var app = Build(settings, silo => Only(silo, typeof(InField)).AddMemoryStreams("chat"));

        var refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() => app.StartAsync(Stop));

        var told = Assert.IsType<ConfigurationException>(StartFailure.Explain(refused, ""));
        string[] remedies =
        [
            "add Silo:OperationsUrl to Tls:AllowPlainText", "gives Orleans the service id 'billing'", "Sharing:Strong has 'Nowhere'",
            "Silo:Site is not set in the environment Production", "Sharing:Default=Strong or [GlobalSingleInstance]", "'stream:chat'",
        ];
        Assert.Equal(remedies.Length, told.Problems.Count);
        Assert.All(remedies.Zip(told.Problems), pair => Assert.Contains(pair.First, pair.Second.Remedy, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Start_ThatIsRefused_HasNotConnectedToItsStore()
    {
        using var store = new TcpListener(IPAddress.Loopback, 0);
        store.Start();
        using var silo = new TestSilo(store: $"{store.LocalEndpoint},password=secret")
        {
            ["Silo:OperationsUrl"] = "http://192.0.2.1:8081",
            ["Arbiter:Kind"] = "etcd",
            ["Arbiter:Endpoints:0"] = $"http://{store.LocalEndpoint}",
        };
        await using var app = WebApplication.CreateSlimBuilder(silo.Arguments).AddActiveActiveSilo().Build();

        var refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() => app.StartAsync(Stop));

        Assert.Contains("Tls:AllowPlainText", refused.Message, StringComparison.Ordinal);
        Assert.False(store.Pending());
    }

    [Fact]
    public async Task Start_WithAClusterIdInCode_IsRefused()
    {
        using var silo = new TestSilo();
        await using var host = silo.Build(builder => builder.Services.Configure<ClusterOptions>(cluster => cluster.ClusterId = "dev"));

        var refused = await Assert.ThrowsAsync<ConfigurationException>(() => host.StartAsync(Stop));

        Assert.Contains("remove UseLocalhostClustering", Assert.Single(refused.Problems).Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_WithAClusterIdInCodeAndNoSite_FindsWhatASiteWouldRefuse()
    {
        await using var app = Build([], silo => silo.Configure<ClusterOptions>(cluster => cluster.ClusterId = "dev"));

        var check = app.Services.GetRequiredService<StartCheck>();

        Assert.Contains("ClusterId to 'dev'", Assert.Single(check.FindErrors(isInSite: true)), StringComparison.Ordinal);
        Assert.Empty(check.FindErrors(isInSite: false));
    }

    [Fact]
    public async Task TwoSites_WithAnOrdinaryGrain_StartOnlyWithAChoice_AndOneRestartsWhileTheOtherIsLost()
    {
        static void Configure(ISiloBuilder silo) => Only(silo, typeof(InField));

        var refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() => TwoSites.StartAsync(Configure, null, Stop));
        await using var sites = await TwoSites.StartAsync(Configure, new() { Settings = { ["Sharing:Default"] = "SiteLocal" } }, Stop);
        await sites.B.KillAsync();
        await sites.A.StopAsync(Stop);
        await sites.A.StartAsync(Stop);

        Assert.StartsWith($"grain {typeof(InField)}: ", refused.Message, StringComparison.Ordinal);
        Assert.True(sites.A.IsRunning);
    }

    /// <summary>The template's grains are <see cref="Votes"/> and <see cref="Seats"/>.</summary>
    [Fact]
    public async Task ShopAndTemplate_InTwoSites_NeedNoAcceptance()
    {
        using var silo = new TestSilo { ["SiteLink:Peers:b:0"] = "https://127.0.0.1:1" };
        await using var host = silo.Build(builder => builder.UseOrleans(orleans => Only(orleans, typeof(Votes), typeof(Seats))));

        var report = host.App.Services.GetRequiredService<SharingReport>().Entries;

        Assert.Contains(report, entry => entry.Name.StartsWith(typeof(ShopStreams).Namespace!, StringComparison.Ordinal));
        Assert.Empty(host.App.Services.GetRequiredService<StartCheck>().FindWarnings());
        Assert.Equal("shop", host.App.Services.GetRequiredService<SiloSettings>().Silo.ServiceId);
    }

    [Theory]
    [InlineData("default", null)]
    [InlineData("billing", null, "Orleans:ServiceId=billing")]
    [InlineData("billing", null, "ActiveActive:Silo:ServiceId=billing")]
    [InlineData("billing", "billing")]
    [InlineData("billing", "billing", "Silo:ServiceId=billing")]
    public async Task ServiceId_WhereverItIsSet_IsThatOfOrleansAndOfAllOurData(string expected, string? inCode, params string[] settings)
    {
        await using var app = Build(settings, silo => silo.Configure<ClusterOptions>(o => o.ServiceId = inCode ?? o.ServiceId));

        string[] used =
        [
            OptionsOf<ActiveActive.SiteLink.SiteLinkOptions>(app).ServiceId,
            OptionsOf<ActiveActive.Replication.ReplicationOptions>(app).Store.ServiceId,
            OptionsOf<ClusterOptions>(app).ServiceId,
            app.Services.GetRequiredService<SiloSettings>().Store.Claim!.ServiceId,
        ];

        Assert.All(used, id => Assert.Equal(expected, id));
        Assert.Equal($"{expected}-a", OptionsOf<ClusterOptions>(app).ClusterId);
    }

    [Fact]
    public async Task TwoSites_WithAServiceIdInCode_KeepBothKindsOfStateUnderIt()
    {
        await using var sites = await TwoSites.StartAsync(
            silo => Only(silo, typeof(Votes), typeof(Seats)).Configure<ClusterOptions>(o => o.ServiceId = "billing"), null, Stop);

        await sites.A.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("ann"));
        await sites.SettledAsync(Stop);

        Assert.Equal(2, await sites.B.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("bob")));
        Assert.Equal(98, await sites.B.Grains.GetGrain<ISeats>("hall").Take(2, OperationId.Parse("ann")));
        Assert.Equal("billing", sites.B.Services.GetRequiredService<SiloSettings>().Silo.ServiceId);
    }

    [Theory]
    [InlineData(30, 120, "Sharing:Default=Strong")]
    [InlineData(120, 10, "Sharing:Default=Strong", "Orleans:Messaging:ResponseTimeout=00:02:00", "shutdownTimeoutSeconds=10")]
    [InlineData(40, 50, "Orleans:Messaging:ResponseTimeout=00:02:00", "Silo:ResponseTimeout=40s", "Silo:ShutdownTimeout=50s")]
    public async Task Timeouts_OfTheApplication_HoldUnlessOursAreSet(int ofCalls, int ofAStop, params string[] settings)
    {
        await using var app = Build(settings, _ => { });

        Assert.Equal(ofCalls, OptionsOf<SiloMessagingOptions>(app).ResponseTimeout.TotalSeconds);
        Assert.Equal(ofAStop, OptionsOf<HostOptions>(app).ShutdownTimeout.TotalSeconds);
    }

    private static T OptionsOf<T>(WebApplication app) where T : class =>
        app.Services.GetRequiredService<Microsoft.Extensions.Options.IOptions<T>>().Value;

    /// <summary>Leaves out the grains of the other tests, and with them the reason to start in spite of warnings.</summary>
    private static ISiloBuilder Only(ISiloBuilder silo, params Type[] grains)
    {
        silo.Services.PostConfigure<SharingOptions>(sharing => sharing.OnlyWarns = false);
        silo.Services.PostConfigure<GrainTypeOptions>(
            options => options.Classes.RemoveWhere(type => IsOfTests(type) && !grains.Contains(type)));
        return silo;

        static bool IsOfTests(Type type) =>
            type.Assembly.GetName().Name is "ActiveActive.ScenarioTests" or "ActiveActive.TestFixtures" or "ActiveActive.Simulation";
    }

    private static WebApplication Build(string[] settings, Action<ISiloBuilder> configure)
    {
        var builder = WebApplication.CreateSlimBuilder([.. settings, "environment=Production", "urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        var app = builder.AddActiveActiveSilo(configure).Build();
        app.Services.GetRequiredService<ActiveActive.Silo.InMemory.InMemoryWorld>(); // so that it is disposed
        return app;
    }
}
