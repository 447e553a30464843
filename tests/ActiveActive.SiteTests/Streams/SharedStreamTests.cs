using System.Net;
using ActiveActive.Silo;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Journals;
using Orleans.BroadcastChannel;
using Orleans.Configuration;
using Orleans.Streams;
using Orleans.Streams.Filtering;

namespace ActiveActive.Tests.Streams;

/// <summary>S17: while nothing fails, streams and broadcast channels behave as in one cluster.</summary>
public sealed class SharedStreamTests(SharedStreamTests.Fixture fixture) : IClassFixture<SharedStreamTests.Fixture>
{
    private readonly Topic _topic = new();

    private ScriptedSites Sites => fixture.Sites;

    [Theory]
    [InlineData("news")]
    [InlineData("events-a")]
    [InlineData("batched")]
    public async Task Events_FromBothSitesDuringHandovers_ReachEachKindOfSubscriberOnceInOrder(string provider)
    {
        var (topic, sent) = (new Topic(provider), new List<string>());
        for (var round = 0; round < 3; round++)
            for (var moving = Sites.HandOverAsync(); !moving.IsCompleted || sent.Count % 50 != 0;)
            {
                var site = sent.Count % 2 == 0 ? Sites.A : Sites.B;
                string[] burst = [.. Enumerable.Range(sent.Count, 5).Select(i => $"{i}")];
                if (round == 0) await PublishAsync(site.Services);
                else await site.Grains.Script<Bare>(topic.Key).DoAsync(g => PublishAsync(g.Services));
                sent.AddRange(burst);

                Task PublishAsync(IServiceProvider place) => Task.WhenAll(burst.Select(item => topic.In(place).OnNextAsync(item)));
            }

        await topic.ExpectAsync(string.Join(' ', sent), Topic.Everybody);
    }

    [Fact]
    public async Task ExplicitSubscriptions_OfEachKind_HearBothSitesAndOutlastAHandover()
    {
        var (inA, inB) = (_topic.In(Sites.A.Services, Topic.Chosen), _topic.In(Sites.B.Services, Topic.Chosen));
        await inA.OnNextAsync("before");
        await Sites.B.Grains.Script<OneHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
        await Sites.B.Grains.Script<LocalHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
        await Sites.B.Grains.Script<MergingHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
        await inB.SubscribeAsync((item, _) => _topic.HearAsync("page", item));

        await inA.OnNextAsync("1");
        await _topic.ExpectAsync("1", "one", "local b", "merging", "page");
        await Sites.HandOverAsync();
        await inB.OnNextBatchAsync(["2", "3"]);
        await _topic.ExpectAsync("1 2 3", "one", "local b", "merging", "page");

        Assert.Equal("1", await Sites.A.Grains.Script<OneHearer>(_topic.Key).AskAsync(g => g.UnsubscribeAsync()));
        Assert.Equal("1", await Sites.A.Grains.Script<MergingHearer>(_topic.Key).AskAsync(g => g.UnsubscribeAsync()));
        Assert.Equal("0", await Sites.A.Grains.Script<LocalHearer>(_topic.Key).AskAsync(g => g.UnsubscribeAsync()));
        await inA.OnNextAsync("4");
        await Sites.A.Grains.Script<OneHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
        await inA.OnNextAsync("5");
        await _topic.ExpectAsync("1 2 3 4 5", "local b", "page");
        await _topic.ExpectAsync("1 2 3 5", "one");
        Assert.Empty(_topic.HeardBy("local a"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TokensFiltersContextAndErrors_InPlainOrleansAndHere_Agree(bool isPlain)
    {
        await using var plain = isPlain ? await PlainSilo.StartAsync(Fixture.Configure) : null;
        var topic = new Topic("impatient")
        {
            Before = (who, what) => (who, what) == ("first", "2") ? throw new IOException() : Task.CompletedTask,
        };
        var stream = topic.In(plain?.Grains.ServiceProvider ?? Sites.B.Services, Topic.Chosen);
        await stream.SubscribeAsync(
            (item, token) => topic.HearAsync("first", item, token), error => topic.HearAsync("first", error.GetType().Name));
        await stream.SubscribeAsync(new Observer(topic, "filtered"), token: null, filterData: "3");

        foreach (var item in new[] { "0", "1", "2", "3" }) await stream.OnNextAsync(item);
        RequestContext.Set("test.from", "!");
        await stream.OnNextAsync("4");
        RequestContext.Clear();
        await stream.OnNextAsync("5");

        await topic.ExpectAsync("0 1 StreamEventDeliveryFailureException 3 4! 5", "first");
        await topic.ExpectAsync("0 1 2 4! 5", "filtered");
        await stream.SubscribeAsync(new Observer(topic, "rewound"), topic.TokenOf("1"));
        await topic.ExpectAsync("1 2 3 4! 5", "rewound");
        await stream.SubscribeAsync(new Observer(topic, "earliest"), StreamSubscriptionStartPosition.EarliestAvailable);
        await topic.ExpectAsync("0 1 2 3 4! 5", "earliest");
    }

    [Fact]
    public async Task Subscription_MadeWhileItsStreamLeaves_StillGetsTheEarlierEvents()
    {
        await _topic.In(Sites.A.Services, Topic.Chosen).OnNextAsync("earlier");
        await Sites.A.Grains.Script<OneHearer>(_topic.Key).ReadAsync(g => g.OnDeactivate = () => g.Other<LocalHearer>().DoAsync(
            local => local.Chosen.SubscribeAsync(new Observer(_topic, "late"), StreamSubscriptionStartPosition.EarliestAvailable)));

        await Sites.HandOverAsync();

        await _topic.ExpectAsync("earlier", "late");
    }

    [Fact]
    public async Task OrleansClient_OfTheSiteThatDoesNotHoldTheStream_PublishesAndSubscribes()
    {
        var owner = await Sites.OwnerAsync();
        var silo = (owner == Sites.A ? Sites.B : Sites.A).Services.GetRequiredService<SiloSettings>().Silo;
        using var host = Host.CreateEmptyApplicationBuilder(null).UseOrleansClient(client => client.AddMemoryStreams("news")
            .UseStaticClustering(new IPEndPoint(IPAddress.Loopback, silo.GatewayPort!.Value))
            .Configure<ClusterOptions>(o => (o.ServiceId, o.ClusterId) = (silo.ServiceId, silo.ClusterId))).Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        await _topic.In(host.Services).SubscribeAsync(new Observer(_topic, "client"));

        await _topic.In(owner.Services).OnNextAsync("1");
        await _topic.In(host.Services).OnNextAsync("2");
        await Assert.ThrowsAsync<StrongStateTooLargeException>(() => _topic.In(host.Services).OnNextAsync(new('x', 3 << 20)));
        await _topic.In(owner.Services).OnNextAsync("3");

        await _topic.ExpectAsync("1 2 3", ["client", .. Topic.Everybody]);
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData(typeof(StateNotKeptException))]
    [InlineData(typeof(StrongStateTooLargeException))]
    public async Task Batch_WithAnEventThatCannotBeStored_IsRefusedWhole(Type refusal)
    {
        object bad = refusal == typeof(StateNotKeptException) ? new Undeclared("bad") : new string('x', 3 << 20);

        var error = await Assert.ThrowsAsync(refusal, () => Sites.B.Grains.Script<Bare>(_topic.Key).DoAsync(
            g => g.GetStreamProvider("news").GetStream<object>(Topic.ForAll, _topic.Key).OnNextBatchAsync(["good", bad])));

        Assert.Equal(CallOutcome.NotApplied, ((ActiveActiveException)error).Outcome);
        await _topic.In(Sites.B.Services).OnNextAsync("large".PadRight(1 << 20));
        await _topic.ExpectAsync("large", Topic.Everybody);
    }

    [Fact]
    public async Task Provider_ThatIsListedAsSiteLocal_StaysInItsSite()
    {
        var topic = new Topic("local");
        var (inA, inB) = (topic.In(Sites.A.Services, Topic.Chosen), topic.In(Sites.B.Services, Topic.Chosen));
        await inA.SubscribeAsync(new Observer(topic, "a"));
        await inB.SubscribeAsync(new Observer(topic, "b"));

        await inA.OnNextAsync("1");
        await topic.ExpectAsync("1", "a");
        await inB.OnNextAsync("2");
        await topic.ExpectAsync("2", "b");
    }

    [Fact]
    public async Task Broadcasts_FromBothSitesDuringHandovers_ReachEachKindOfSubscriberOnceInOrder()
    {
        var sent = new List<string>();
        // Orleans itself may reorder calls that are not awaited while their grain is being activated.
        foreach (var (site, count) in new[] { (Sites.A, 1), (Sites.B, 1), (Sites.A, 100), (Sites.B, 100), (Sites.B, 100) })
        {
            var writer = site.Services.GetRequiredKeyedService<IBroadcastChannelProvider>("radio")
                .GetChannelWriter<string>(ChannelId.Create(Topic.ForAll, _topic.Key));
            sent.AddRange(Enumerable.Range(sent.Count, count).Select(i => $"{i}"));
            var moving = Sites.HandOverAsync();
            foreach (var item in sent[^count..]) await writer.Publish(item, TestContext.Current.CancellationToken);
            await moving;
            await _topic.ExpectAsync(string.Join(' ', sent), "one", "merging", "local a", "local b");
        }
    }

    public sealed class Fixture : IAsyncLifetime
    {
        internal ScriptedSites Sites { get; private set; } = null!;

        internal static void Configure(ISiloBuilder silo) => silo.AddMemoryGrainStorage("PubSubStore").AddBroadcastChannel("radio")
            .AddMemoryStreams("news").AddMemoryStreams("local")
            .AddMemoryStreams("batched", s => s.ConfigurePullingAgent(agent => agent.Configure(o => o.BatchContainerBatchSize = 7)))
            .AddStreamFilter<AllBut>("impatient").AddMemoryStreams(
                "impatient", s => s.ConfigurePullingAgent(agent => agent.Configure(o => o.MaxEventDeliveryTime = TimeSpan.FromSeconds(1))));

        public async ValueTask InitializeAsync() =>
            Sites = await ScriptedSites.StartSharedAsync(Configure, ("Streams:Hub", "events"), ("Sharing:SiteLocal:0", "stream:local"));

        public ValueTask DisposeAsync() => Sites.DisposeAsync();
    }

    private sealed class AllBut : IStreamFilter
    {
        public bool ShouldDeliver(StreamId streamId, object item, string? filterData) => !item.Equals(filterData);
    }

    private sealed class Observer(Topic topic, string who) : IAsyncObserver<string>
    {
        public Task OnNextAsync(string item, StreamSequenceToken? token = null) => topic.HearAsync(who, item, token);

        public Task OnErrorAsync(Exception ex) => topic.HearAsync(who, ex.GetType().Name);
    }
}
