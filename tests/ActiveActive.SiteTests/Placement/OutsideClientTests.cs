using ActiveActive.Arbitration;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;
using ActiveActive.Traffic;
using Orleans.Configuration;

namespace ActiveActive.Tests.Placement;

/// <summary>S31: the application's filters guard our grains against clients outside the silos, and see no such call of a silo.</summary>
public sealed class OutsideClientTests(OutsideClientTests.Guarded guarded) : IClassFixture<OutsideClientTests.Guarded>
{
    private const string Pass = "pass";

    private readonly string _key = ScriptedSites.NewKey();

    private ScriptedSites Sites => guarded.Sites;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Calls_OfAClientThatTheFilterTurnsAway_ReachNoneOfOurGrains(bool isInTheOwningSite)
    {
        using var client = await ConnectAsync(isInTheOwningSite ? Sites.A : Sites.B);

        foreach (var call in OwnCallsOf(client.Services.GetRequiredService<IGrainFactory>()))
            await Assert.ThrowsAsync<UnauthorizedAccessException>(call);

        Assert.Contains($"refused a client's call to {typeof(IOutboxGrain)}", $"{guarded.Log}", StringComparison.Ordinal);
        await client.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Call_ThatOurGrainRefusesItself_IsNotBlamedOnTheFilters()
    {
        using var client = await ConnectAsync(Sites.A);
        var group = client.Services.GetRequiredService<IGrainFactory>().GetGrain<IStrongGroupGrain>(0);
        RequestContext.Set(Pass, true);

        await Assert.ThrowsAnyAsync<ActiveActiveException>(() => group.HandOverAsync(SiteId.Parse("nowhere")));

        Assert.DoesNotContain($"refused a client's call to {typeof(IStrongGroupGrain)}", $"{guarded.Log}", StringComparison.Ordinal);
        await client.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Calls_OfASilo_PassNoFilter()
    {
        foreach (var call in OwnCallsOf(Sites.B.Grains)) await call();
    }

    [Fact]
    public async Task Call_OfAClientThatStatesAGrainAsItsSource_IsStillFiltered()
    {
        using var client = await ConnectAsync(Sites.B);
        var group = RemindersOf(client.Services.GetRequiredService<IGrainFactory>());
        RequestContext.Set(CallSource.Key, (group.GetGrainId(), GrainId.Create("admin", "1")));

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => group.FindAsync(group.GetGrainId(), null));

        await client.StopAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Filters commonly let calls to system targets pass, and this service runs any call under the source that it names.</summary>
    [Fact]
    public async Task Call_OfAClientToAServiceOfOurs_IsRefusedWhateverTheFiltersSay()
    {
        using var client = await ConnectAsync(Sites.A);
        var services = Sites.A.Services.GetRequiredService<SiloServices<IDeploymentService>>();
        var service = client.Services.GetRequiredService<IGrainFactory>().GetGrain(services.At(services.Self).GetGrainId());
        RequestContext.Set(Pass, true);

        await Assert.ThrowsAsync<UnauthorizedAccessException>(
            () => service.AsReference<IDeploymentService>().CountCallsAsync(services.Self, forgets: false));

        await client.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Calls_OfAFrontEnd_CarryWhatItsOutgoingFilterAdds()
    {
        await using var app = await FrontEnds.StartAsync(Sites, client => client.AddOutgoingGrainCallFilter(async call =>
        {
            RequestContext.Set(Pass, true);
            await call.Invoke();
        }));
        var grains = app.Services.GetRequiredService<IMultiClusterClient>();

        foreach (var call in OwnCallsOf(grains).Concat(OwnCallsOf(grains.GetCluster(Sites.A.Id)))) await call();
        await app.Services.GetRequiredService<ITransactionClient>().RunTransaction(TransactionOption.Create, () => Task.WhenAll(
            grains.Script<Owned>(_key).TransactAsync(g => g.IncrementAsync()),
            grains.Script<Owned>($"{_key}-2").TransactAsync(g => g.IncrementAsync())));

        Assert.Equal("1", await grains.Script<Owned>(_key).ReadAsync(g => g.Sheet.Value.Count));
    }

    private static Func<Task>[] OwnCallsOf(IGrainFactory grains) =>
    [
        () => grains.GetGrain<IConflictGrain>(0).ListAsync(new()),
        () => grains.GetGrain<IOutboxGrain>(0).ListAsync(),
        () => grains.GetGrain<IAgreedDocumentGrain>("any").ReadAsync(0),
        () => RemindersOf(grains).FindAsync(GrainId.Create("any", "1"), null),
    ];

    /// <summary>A grain of ours that runs in the owning site.</summary>
    private static IGroupRemindersGrain RemindersOf(IGrainFactory grains) =>
        grains.GetGrain<IGroupRemindersGrain>(GroupRemindersGrain.KeyOf(new(0), 1));

    private static async Task<IHost> ConnectAsync(TestSite site)
    {
        var silo = site.Services.GetRequiredService<ILocalSiloDetails>();
        var host = Host.CreateEmptyApplicationBuilder(null).UseOrleansClient(client =>
            client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId).UseStaticClustering(silo.GatewayAddress.Endpoint)).Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        return host;
    }

    /// <summary>Adds to <see cref="ScriptedSites"/>: a filter that demands a pass for all but Orleans' own calls.</summary>
    public sealed class Guarded : IAsyncLifetime
    {
        internal ScriptedSites Sites { get; private set; } = null!;

        internal TestLog Log { get; } = new();

        public async ValueTask InitializeAsync() => Sites = await ScriptedSites.StartSharedAsync(silo =>
            silo.AddIncomingGrainCallFilter(DemandPass).Services.AddSingleton(Log.Of("silo")));

        public ValueTask DisposeAsync() => Sites.DisposeAsync();

        private static Task DemandPass(IIncomingGrainCallContext call) =>
            OrleansRegistrations.IsOrleans(call.Request.GetInterfaceType().Assembly) || RequestContext.Get(Pass) is true
                ? call.Invoke()
                : throw new UnauthorizedAccessException($"{call.ImplementationMethod.Name} needs a pass.");
    }
}
