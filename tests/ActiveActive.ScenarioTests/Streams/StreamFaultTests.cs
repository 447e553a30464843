using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Silo.Streams;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.LocalBroker;
using ActiveActive.Tests.Sharing;
using Azure.Messaging.EventHubs.Producer;
using Orleans.Configuration;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Tests.Streams;

/// <summary>S17: accepted events and subscriptions survive a site, and a stream keeps no more than it has to.</summary>
public sealed class StreamFaultTests
{
    private readonly Topic _topic = new();

    [Fact]
    public async Task Events_UndeliveredWhenTheirSiteIsLost_ArriveWithoutAnotherCall()
    {
        await using var sites = await StartAsync();
        await sites.B.Grains.Script<OneHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
        _topic.Before = (_, _) => throw new SiteUnavailableException("not yet");
        foreach (var item in new[] { "1", "2", "3" }) await _topic.In(sites.A.Services).OnNextAsync(item);

        await sites.A.KillAsync();
        _topic.Before = (_, _) => Task.CompletedTask;
        await sites.TakeOverAsync();

        await _topic.ExpectAsync("1 2 3", "one", "merging", "worker", "local b");
        await _topic.In(sites.B.Services, Topic.Chosen).OnNextAsync("chosen");
        await _topic.ExpectAsync("1 2 3 chosen", "one");
        await sites.A.StartAsync(TestContext.Current.CancellationToken);
        await _topic.ExpectAsync("1 2 3", "local a");
    }

    [Fact]
    public async Task Subscription_OfAReplicatedGrainWhoseSiteStops_GoesOnInAnActivationFromBefore()
    {
        await using var sites = await StartAsync(silence: "5s");
        await sites.B.Grains.Script<MergingResumer>(_topic.Key).DoAsync(_ => Task.CompletedTask);
        await sites.A.Grains.Script<MergingResumer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
        var stream = _topic.In(sites.B.Services, Topic.Chosen);
        await stream.OnNextAsync("1");
        await _topic.ExpectAsync("1", MergingResumer.Who);

        await sites.A.StopAsync(TestContext.Current.CancellationToken);
        await stream.OnNextAsync("2");
        await stream.OnNextAsync("3");

        await _topic.ExpectAsync("1 2 3", MergingResumer.Who);
    }

    [Fact]
    public async Task Subscription_OfAClientThatHasGone_IsRemoved()
    {
        await using var sites = await StartAsync();
        var stream = _topic.In(sites.A.Services, Topic.Chosen);
        var grain = SharedStreamGrain.Of(sites.A.Grains, new("news", stream.StreamId));
        foreach (var site in new[] { "a", "b" })
            await grain.SubscribeAsync(new(Guid.NewGuid(), GrainId.Create("sys.client", $"gone+{site}"), site, null));

        await stream.OnNextAsync("1");

        await Until.AnswerAsync("both subscriptions to be removed", () => grain.ListAsync(default), left => left is []);
    }

    [Fact]
    public async Task Rewind_LosesItsSiteHalfway_SkipsNothing()
    {
        await using var sites = await StartAsync();
        var halfway = new Signal();
        foreach (var item in new[] { "1", "2", "3" }) await _topic.In(sites.A.Services, Topic.Chosen).OnNextAsync(item);
        _topic.Before = (_, what) => what == "1" ? Task.CompletedTask : throw new SiteUnavailableException($"{halfway.TrySetResult()}");
        await sites.B.Grains.Script<LocalHearer>(_topic.Key)
            .DoAsync(g => g.Chosen.SubscribeAsync(g, StreamSubscriptionStartPosition.EarliestAvailable));
        await halfway.WaitAsync();

        sites.Sites.Cut();
        await sites.A.KillAsync();
        _topic.Before = (_, _) => Task.CompletedTask;
        await sites.TakeOverAsync();

        await _topic.ExpectAsync("1 2 3", "local b");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Backlog_OfASubscriberThatIsSlowOrRefused_MakesPublishersWaitAndLosesNothing(bool isRefused)
    {
        await using var sites = await StartAsync(agent => agent.MaxEventDeliveryTime = TimeSpan.FromTicks(1));
        var released = new Signal();
        _topic.Before = (who, _) => who != "one" || released.Task.IsCompleted ? Task.CompletedTask
            : isRefused ? throw new OrleansException("Error from storage provider", new OverloadedException("full", TimeSpan.Zero))
            : released.WaitAsync();

        var publishing = Task.Run(async () =>
        {
            for (var i = 0; i < 40; i++) await _topic.In(sites.B.Services).OnNextAsync($"{i,-3000}");
        });

        await FindingAsync(sites, "StreamBacklogFull");
        await FindingAsync(sites, "GrainOverloaded");
        Assert.False(publishing.IsCompleted);
        released.SetResult();
        await publishing;
        await _topic.ExpectAsync(string.Join(' ', Enumerable.Range(0, 40)), Topic.Everybody);
    }

    [Fact]
    public async Task Batch_ItsSubscriberResumesFromTheMiddle_GetsTheRest()
    {
        await using var sites = await StartAsync();

        await _topic.In(sites.B.Services, ResumingHearer.Streams).OnNextBatchAsync(["1", "2", "3", "4", "5"]);

        await _topic.ExpectAsync("1 2 3 4 5", ResumingHearer.Who);
    }

    [Fact]
    public async Task Backlog_OfASubscriberWhoseSiteStaysDown_HoldsUpNobodyAndItIsTold()
    {
        using var log = new TestLog();
        await using var sites = await StartAsync(agent => agent.MaxEventDeliveryTime = TimeSpan.FromTicks(1), log: log, silence: "5s");
        await _topic.In(sites.A.Services).OnNextAsync($"{0,-3000}");
        await _topic.ExpectAsync("0", Topic.Everybody);
        await sites.B.StopAsync();

        for (var i = 1; i < 40; i++)
        {
            await _topic.In(sites.A.Services).OnNextAsync($"{i,-3000}");
            await _topic.ExpectAsync(string.Join(' ', Enumerable.Range(0, i + 1)), Topic.Everybody[..^1]);
        }

        sites.Sites.Advance(StreamReports.Patience);
        await FindingAsync(sites, "StreamStuck");
        await sites.B.StartAsync();
        var heard = await _topic.UpToAsync("39", "local b");

        Assert.Equal(["18", nameof(StreamEventDeliveryFailureException), .. Enumerable.Range(19, 21).Select(i => $"{i}")], heard[^23..]);
        Assert.Contains("did not take them: the backlog was full", log.ToString(), StringComparison.Ordinal);
        await FindingAsync(sites, "StreamEventsSkipped");
        await FindingAsync(sites, "WorkDropped");
    }

    [Fact]
    public async Task Stream_DeliveredAndPastItsRetention_LeavesNothingAndGoesOn()
    {
        await using var sites = await StartAsync(retention: TimeSpan.Zero);
        var (stream, group) = (_topic.In(sites.B.Services), GroupRecordsGrain.Of(sites.B.Grains, new(0), groups: 1));
        var (grain, released) = (SharedStreamGrain.Of(sites.B.Grains, new("news", stream.StreamId)).GetGrainId(), new Signal());
        _topic.Before = (_, _) => released.WaitAsync();
        for (var i = 0; i < 4; i++) await stream.OnNextAsync($"{i,-3000}");
        Assert.Equal(3, await CountStoredAsync());

        released.SetResult();
        await Until.AnswerAsync("the stream to be deleted", CountStoredAsync, count => count == 0);
        await sites.HandOverAsync();
        await stream.OnNextAsync("next");

        await _topic.ExpectAsync("0 1 2 3 next", Topic.Everybody);
        Assert.True(_topic.TokenOf("next").Newer(_topic.TokenOf("3")));

        async Task<int> CountStoredAsync() => (await BusyStreams.ReadAsync(group)).Length + (await Task.WhenAll(
            group.ReadAsync(StateRecord.CellOf(grain, "events")), group.ReadAsync(StateRecord.CellOf(grain, "events#0"))))
            .Count(record => !record.Bytes.IsEmpty);
    }

    [Fact]
    public async Task Subscriptions_OfPlainOrleans_AreImportedOnce()
    {
        var database = new OldDatabase();
        void Configure(ISiloBuilder silo) => database.AddTo(silo, "PubSubStore").AddMemoryStreams("news");
        await using (var plain = await PlainSilo.StartAsync(Configure))
        {
            await plain.Grains.Script<OneHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
            await plain.Grains.Script<LocalHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
        }

        await using var sites = await ScriptedSites.StartSharedAsync(Configure);
        await _topic.In(sites.A.Services, Topic.Chosen).OnNextAsync("1");

        await _topic.ExpectAsync("1", "one", "local a", "local b");
        Assert.Equal("1", await sites.A.Grains.Script<OneHearer>(_topic.Key).AskAsync(g => g.UnsubscribeAsync()));
        foreach (var site in new[] { sites.A, sites.B })
            Assert.Equal("1", await site.Grains.Script<LocalHearer>(_topic.Key).AskAsync(g => g.UnsubscribeAsync()));
        await sites.HandOverAsync();
        Assert.Equal("0", await sites.A.Grains.Script<OneHearer>(_topic.Key).AskAsync(g => g.UnsubscribeAsync()));
    }

    [Fact]
    public async Task Subscriptions_InTheOldDatabasesOfBothSites_AreAllImported()
    {
        var databases = new Dictionary<char, OldDatabase> { ['a'] = new() { EmptyIn = "b" }, ['b'] = new() };
        void Configure(ISiloBuilder silo, char site) => databases[site].AddTo(silo, "PubSubStore").AddMemoryStreams("news");
        await using (var plain = await PlainSilo.StartAsync(silo => Configure(silo, 'a')))
            await plain.Grains.Script<OneHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());
        await using (var plain = await PlainSilo.StartAsync(silo => Configure(silo, 'b')))
            await plain.Grains.Script<LocalHearer>(_topic.Key).DoAsync(g => g.SubscribeAsync());

        await using var sites = await ScriptedSites.StartSharedAsync(silo => Configure(silo, silo.Configuration["Silo:Name"]![0]));
        await _topic.In(sites.A.Services, Topic.Chosen).OnNextAsync("1");

        await _topic.ExpectAsync("1", "one", "local a", "local b");
    }

    [Fact]
    public async Task EventHub_ReadByBothSitesAndAgainFromItsStart_GivesEachEventOnce()
    {
        using var log = new TestLog();
        await using var broker = RunningBroker.WithTopic("events", partitions: 2);
        await using var sites = await ScriptedSites.StartSharedAsync(silo => silo.AddMemoryGrainStorage("PubSubStore").AddEventHubStreams(
            "news", hub =>
            {
                hub.ConfigureEventHub(b => b.Configure(o => o.ConfigureEventHubConnection(broker.ConnectionString, "events", "$Default")));
                hub.ConfigurePartitionReceiver(b => b.Configure(o => o.StartFromNow = false));
                hub.ConfigureComponent<IStreamQueueCheckpointerFactory>((_, _) => new NoCheckpoints());
            }).Services.AddSingleton(log.Of("silo")));
        await using (var stranger = new EventHubProducerClient(broker.ConnectionString, "events"))
            await stranger.SendAsync([new("no event")], new() { PartitionKey = _topic.Key }, TestContext.Current.CancellationToken);

        for (var i = 0; i < 20; i++) await _topic.In((i % 2 == 0 ? sites.A : sites.B).Services).OnNextAsync($"{i}");
        await _topic.ExpectAsync(string.Join(' ', Enumerable.Range(0, 20)), Topic.Everybody);
        await sites.DeployAsync();
        await _topic.In(sites.B.Services).OnNextAsync("20");

        await _topic.ExpectAsync(string.Join(' ', Enumerable.Range(0, 21)), Topic.Everybody);
        Assert.Contains("cannot be read", log.ToString(), StringComparison.Ordinal);
    }

    private static Task FindingAsync(ScriptedSites sites, string kind) =>
        Until.TrueAsync(kind, () => sites.A.Services.GetRequiredService<Checkup>().Read().Any(found => found.Kind == kind));

    private static Task<ScriptedSites> StartAsync(
        Action<StreamPullingAgentOptions>? agent = null, TimeSpan? retention = null, TestLog? log = null, string silence = "1m") =>
        ScriptedSites.StartSharedAsync(
            silo =>
            {
                silo.AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news").Services.Configure("news", agent ?? (_ => { }))
                    .Configure<StreamCacheEvictionOptions>("news", o => o.DataMinTimeInCache = retention ?? o.DataMinTimeInCache);
                if (log is not null) silo.Services.AddSingleton(log.Of("silo"));
            },
            ("Streams:MaxBacklogBytes", "65536"), ("Strong:PeerSilence", silence));

    private sealed class NoCheckpoints : IStreamQueueCheckpointerFactory, IStreamQueueCheckpointer<string>
    {
        public bool CheckpointExists => false;

        public Task<IStreamQueueCheckpointer<string>> Create(string partition) => Task.FromResult<IStreamQueueCheckpointer<string>>(this);

        public Task<string> Load() => Task.FromResult("");

        public void Update(string offset, DateTime utcNow)
        {
        }
    }
}

/// <summary>Resumes its handles only when it is activated.</summary>
[GrainType("test.MergingResumer")]
public sealed class MergingResumer([ReplicatedState("sheet")] IReplicatedState<SheetOfSets> sheet) : Scripted
{
    public const string Who = "merging resumer";

    internal IReplicatedState<SheetOfSets> Sheet => sheet;

    private IAsyncStream<string> Chosen => Topic.Of(this).In(Services, Topic.Chosen);

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (var handle in await Chosen.GetAllSubscriptionHandles()) await handle.ResumeAsync(TakeAsync);
    }

    internal Task SubscribeAsync() => Chosen.SubscribeAsync(TakeAsync);

    private Task TakeAsync(string item, StreamSequenceToken? token) => Topic.Of(this).HearAsync(Who, item, token);
}

/// <summary>Takes two events in each activation, and resumes with the token of the last.</summary>
[GrainType("test.ResumingHearer"), ImplicitStreamSubscription(Streams)]
public sealed class ResumingHearer : Scripted, IStreamSubscriptionObserver
{
    public const string Streams = "test.resumed";
    public const string Who = "resuming";

    private int _taken;

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<string>()
        .ResumeAsync(TakeAsync, Topic.Of(this).HeardBy(Who) is [.., var last] ? Topic.Of(this).TokenOf(last) : null);

    private Task TakeAsync(string item, StreamSequenceToken? token)
    {
        if (++_taken <= 2) return Topic.Of(this).HearAsync(Who, item, token);
        DeactivateOnIdle();
        throw new SiteUnavailableException("it has had enough.");
    }
}
