using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Reminders;
using ActiveActive.Tests.Sharing;
using ActiveActive.Tests.Streams;
using Orleans.BroadcastChannel;
using Orleans.Configuration;
using Orleans.Streams;

namespace ActiveActive.Tests.Placement;

/// <summary>S36: a filter sees who has made a call. Plain Orleans is held to the same expectations.</summary>
public sealed class CallSourceTests(CallSourceTests.Fixture fixture) : IClassFixture<CallSourceTests.Fixture>
{
    private const string SystemTarget = "a system target";

    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(100);
    private static readonly ConcurrentQueue<(GrainId Target, string Method, GrainId? Source)> Seen = [];

    private readonly Topic _topic = new();

    private string Key => _topic.Key;

    private string Caller => $"test.{nameof(LocalReader)}/{Key}";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Calls_OfEachKindFromTheOtherSite_ComeFromTheirCaller(bool isPlain)
    {
        var silo = fixture.SiloOf(isPlain);
        var grains = silo.GetRequiredService<IGrainFactory>();

        await grains.Script<LocalReader>(Key).DoAsync(CallInEachWayAsync);
        await grains.Script<Bare>(Key).InterleaveAsync(_ => Task.FromResult(0));

        await ExpectAsync<Bare>($"InterleaveAsync {HostedClientOf(silo)}", $"RunAsync {Caller}", $"SendAsync {Caller}");
        await ExpectAsync<Paying>($"TransactAsync {Caller}");
    }

    [Fact]
    public async Task Calls_ThatWaitForTheirOwner_ComeFromTheirCaller()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(Fixture.Configure, ("Silo:ResponseTimeout", $"{LastResort.Limit}"));
        await sites.OwnerAsync();
        sites.Sites.Cut();

        var waiting = sites.B.Grains.Script<LocalReader>(Key).DoAsync(caller =>
            Task.WhenAll(caller.Other<Bare>().ReadAsync(_ => 0), caller.Other<Bare>().SendAsync(_ => Task.FromResult(0))));
        await Until.TrueAsync("the second call to be kept", () => sites.B.Services.GetRequiredService<OneWayCalls>().Count == 1);
        sites.Sites.Heal();

        await waiting;
        await ExpectAsync<Bare>($"RunAsync {Caller}", $"SendAsync {Caller}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Events_OfAStream_ComeFromASystemTargetAndTheirHandlersCallsFromItsGrain(bool isPlain)
    {
        var silo = fixture.SiloOf(isPlain);
        var hearer = silo.GetRequiredService<IGrainFactory>().Script<LocalHearer>(Key);
        LocalHearer subscriber = null!;
        await hearer.DoAsync(grain => (subscriber = grain).SubscribeAsync());
        _topic.Before = (_, _) => subscriber.Other<Bare>().ReadAsync(_ => 0);

        await _topic.In(silo, Topic.Chosen).OnNextAsync("1");

        await ExpectAsync<Bare>($"RunAsync {subscriber.GetGrainId()}");
        Assert.Equal([SystemTarget], SourcesOf(subscriber.GetGrainId(), "DeliverBatch"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Tick_OfAReminder_ComesFromASystemTarget(bool isPlain)
    {
        var reminded = fixture.SiloOf(isPlain).GetRequiredService<IGrainFactory>().Script<RemindedPlain>(Key);

        // It repeats, since Orleans skips a first tick that is due before its timer has started.
        await reminded.DoAsync(g => g.RegisterOrUpdateReminder("n", TimeSpan.Zero, Often));

        await Reminded.RingAsync(Key, "n");
        await reminded.DoAsync(g => g.CancelAsync("n"));
        Assert.Equal([SystemTarget], SourcesOf(IdOf<RemindedPlain>(), nameof(IRemindable.ReceiveReminder)));
    }

    [Fact]
    public async Task Broadcast_AndItsCopyToTheOtherSite_ComeFromThePublisher()
    {
        await fixture.Sites.B.Grains.Script<LocalReader>(Key).DoAsync(g => g.Services
            .GetRequiredKeyedService<IBroadcastChannelProvider>("radio")
            .GetChannelWriter<string>(ChannelId.Create(Topic.ForAll, Key)).Publish("1"));

        await _topic.ExpectAsync("1", "one", "local a", "local b");
        Assert.Equal([Caller], SourcesOf(IdOf<OneHearer>(), "OnPublished"));
        Assert.Equal([Caller], SourcesOf(IdOf<LocalHearer>(), "OnPublished"));
    }

    [Fact]
    public async Task Call_ToAnObserverInTheOtherSite_ComesFromItsGrain()
    {
        var grains = fixture.Sites.B.Grains;
        var reader = new BulletinReader();
        var observer = grains.CreateObjectReference<IBulletinReader>(reader);
        var bulletin = grains.GetGrain<IBulletin>(Key);
        await bulletin.JoinAsync(new(observer));

        await bulletin.PostAsync(1);

        await reader.NextAsync();
        Assert.Equal([$"{bulletin.GetGrainId()}"], SourcesOf(observer.GetGrainId(), nameof(IBulletinReader.Posted)));
    }

    [Fact]
    public async Task Events_ToAFrontEnd_ComeFromASystemTarget()
    {
        var sources = new ConcurrentQueue<string>();
        await using var app = await FrontEnds.StartAsync(fixture.Sites, client => client.AddMemoryStreams("news")
            .AddIncomingGrainCallFilter(call =>
            {
                sources.Enqueue($"{Describe(call.SourceId)}{string.Concat(RequestContext.Keys)}");
                return call.Invoke();
            }));
        var stream = app.Services.GetRequiredService<IClusterClient>().GetStreamProvider("news").GetStream<string>(Topic.Chosen, Key);
        await stream.SubscribeAsync((item, _) => _topic.HearAsync("front", item));

        await stream.OnNextAsync("1");

        await _topic.ExpectAsync("1", "front");
        Assert.Equal([SystemTarget], sources.Distinct());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Source_StatedByAClientOrTheApplication_IsIgnored(bool isInTheOwningSite)
    {
        var site = isInTheOwningSite ? fixture.Sites.A : fixture.Sites.B;
        using var client = await ConnectAsync(site);
        var outside = client.Services.GetRequiredService<IGrainFactory>();
        var inSilo = site.Grains.Script<Bare>(Key);
        RequestContext.Set(CallSource.Key, (IdOf<Bare>(), GrainId.Create("admin", "1")));

        await outside.Script<Bare>(Key).ReadAsync(_ => 0);
        await inSilo.InterleaveAsync(_ => Task.FromResult(0));
        await outside.Script<LocalReader>(Key).DoAsync(_ => Task.Run(() => inSilo.SendAsync(_ => Task.FromResult(0))));

        var hosted = HostedClientOf(site.Services);
        var external = Assert.Single(SourcesOf(IdOf<LocalReader>(), nameof(IScripted.RunAsync)));
        await ExpectAsync<Bare>($"InterleaveAsync {hosted}", $"RunAsync {external}", $"SendAsync {hosted}");
        await client.StopAsync(TestContext.Current.CancellationToken);
    }

    private static async Task CallInEachWayAsync(Scripted caller)
    {
        await caller.Other<Bare>().ReadAsync(_ => 0);
        await caller.Other<Bare>().SendAsync(_ => Task.FromResult(0));
        await caller.Other<Paying>().TransactAsync(purse => purse.AddAsync(1));
    }

    private static async Task<IHost> ConnectAsync(TestSite site)
    {
        var silo = site.Services.GetRequiredService<ILocalSiloDetails>();
        var host = Host.CreateEmptyApplicationBuilder(null).UseOrleansClient(client =>
            client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId).UseStaticClustering(silo.GatewayAddress.Endpoint)).Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        return host;
    }

    private static GrainId HostedClientOf(IServiceProvider silo) => silo.GetRequiredService<IGrainContextAccessor>().GrainContext.GrainId;

    private static string Describe(GrainId? source) => source?.IsSystemTarget() == true ? SystemTarget : $"{source}";

    private static string[] SourcesOf(GrainId target, string method) =>
        [.. Seen.Where(call => call.Target == target && call.Method == method).Select(call => Describe(call.Source)).Distinct()];

    private GrainId IdOf<TGrain>() => GrainId.Create($"test.{typeof(TGrain).Name}", Key);

    /// <param name="expected">The calls of <see cref="IScripted"/> that the grain gets, with their sources, by name.</param>
    private async Task ExpectAsync<TGrain>(params string[] expected)
    {
        var methods = typeof(IScripted).GetMethods().Select(method => method.Name).ToArray();
        var calls = Seen.Where(call => call.Target == IdOf<TGrain>() && methods.Contains(call.Method));
        await Until.TrueAsync($"{expected.Length} calls to reach {typeof(TGrain).Name}", () => calls.Count() >= expected.Length);
        Assert.Equal(expected, calls.Select(call => $"{call.Method} {Describe(call.Source)}").Order(StringComparer.Ordinal));
    }

    /// <summary>Adds to <see cref="ScriptedSites"/>: a filter that records every call, and a plain silo with the same.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        private PlainSilo _plain = null!;

        internal ScriptedSites Sites { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Sites = await ScriptedSites.StartSharedAsync(Configure);
            _plain = await PlainSilo.StartAsync(silo =>
            {
                // The test's grains ask for their site.
                silo.Services.AddSingleton(Sites.B.Services.GetRequiredService<ISiteIdentity>());
                Configure(silo);
            });
        }

        public async ValueTask DisposeAsync()
        {
            await _plain.DisposeAsync();
            await Sites.DisposeAsync();
        }

        internal static void Configure(ISiloBuilder silo) => silo
            .UseTransactions().UseInMemoryReminderService().AddMemoryGrainStorage(Paged.Provider)
            .AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news").AddBroadcastChannel("radio")
            .Configure<ReminderOptions>(o => o.MinimumReminderPeriod = Often)
            .AddIncomingGrainCallFilter(call =>
            {
                Seen.Enqueue((call.TargetId, call.MethodName, call.SourceId));
                return call.Invoke();
            });

        /// <summary>The plain silo, or that of the site which owns nothing.</summary>
        internal IServiceProvider SiloOf(bool isPlain) => isPlain ? _plain.Grains.ServiceProvider : Sites.B.Services;
    }
}
