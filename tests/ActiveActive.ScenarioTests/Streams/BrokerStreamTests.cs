using System.Collections.Concurrent;
using ActiveActive.Silo;
using ActiveActive.Silo.Streams;
using ActiveActive.Tests.Habits;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using static Orleans.Configuration.StreamLifecycleOptions;

namespace ActiveActive.Tests.Streams;

/// <summary>S17 for a provider on the application's own broker, which is shared by its name.</summary>
public sealed class BrokerStreamTests
{
    private static readonly string[] Old = [.. Enumerable.Range(1, 30).Select(number => $"old{number}")];

    [Fact]
    public async Task Events_AreInTheOneBrokerOfBothSites_ArriveOnceAndBeforeNewOnes_WhichBypassIt()
    {
        var (opened, topic) = (new TaskCompletionSource(), new Topic());
        var broker = new LogBroker { Opened = opened.Task, EmptyAnswers = 1 };
        broker.Put(topic, Old);
        await using var sites = await StartAsync(_ => broker);

        var published = topic.In(sites.B.Services).OnNextAsync("new");
        opened.SetResult();
        await published;
        broker.Put(topic, "from-outside");

        await topic.ExpectAsync($"{string.Join(' ', Old)} new from-outside", Topic.Everybody);
        await Until.TrueAsync("the broker to hear that all is delivered", () => broker.Counts == (31, 31));
    }

    [Fact]
    public async Task Sites_EachHasABrokerOfItsOwn_BothAreRead()
    {
        var (ofA, ofB, topic) = (new LogBroker(), new LogBroker(), new Topic());
        ofA.Put(topic, "a");
        ofB.Put(topic, "b");

        await using var sites = await StartAsync(site => site == "a" ? ofA : ofB);

        await Until.TrueAsync("both events", () => topic.HeardBy("one").Length >= 2);
        Assert.Equal(["a", "b"], topic.HeardBy("one").Order(StringComparer.Ordinal));
        Assert.Equal([(1, 0), (1, 0)], new[] { ofA.Receivers, ofB.Receivers });
    }

    [Fact]
    public async Task Receivers_WhoseExchangeOfTrailsFails_StayOpen()
    {
        var (ofA, ofB, topic) = (new LogBroker(), new LogBroker(), new Topic());
        var failed = new ConcurrentDictionary<object, bool>();
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => Add(silo.AddIncomingFault(FailOnceForEachReader), site => site == "a" ? ofA : ofB),
            ("Sharing:Strong:0", "stream:news"));
        await Until.TrueAsync("an exchange of each site to fail", () => failed.Count == 2 || Hurry(sites));

        ofA.Put(topic, "a");
        ofB.Put(topic, "b");

        await Until.TrueAsync("both events", () => topic.HeardBy("one").Length >= 2 || Hurry(sites));
        Assert.Equal([(1, 0), (1, 0)], new[] { ofA.Receivers, ofB.Receivers });

        Task FailOnceForEachReader(IIncomingGrainCallContext call) =>
            call.InterfaceMethod?.DeclaringType == typeof(IQueueTurnGrain) && call.MethodName == nameof(IQueueTurnGrain.ExchangeAsync)
            && ofA.Receivers.Made > 0 && ofB.Receivers.Made > 0 && failed.TryAdd(call.Request.GetArgument(0)!, true)
                ? throw new OutcomeUnknownException("the link broke.") : call.Invoke();
    }

    [Theory, InlineData("acknowledged"), InlineData("beginning"), InlineData("end")]
    public async Task Receivers_OfOneLog_WhereverTheyBegin_GiveEachEventOnce_AndOneStays(string start)
    {
        var topic = new Topic();
        var broker = new LogBroker { Start = start switch { "beginning" => _ => 0, "end" => length => length, _ => null } };
        await using var sites = await StartAsync(_ => broker);
        await Until.TrueAsync("the first receiver", () => broker.Receivers.Made > 0);
        broker.Put(topic, "1", "2");
        await topic.ExpectAsync("1 2", "one");

        await Until.TrueAsync("the other site's receiver", () => broker.Receivers.Made == 2 || Hurry(sites));
        broker.Put(topic, "3");
        await Until.TrueAsync("one site to stand by", () => broker.Receivers.Closed == 1 || Hurry(sites));
        broker.Put(topic, "4");

        await topic.ExpectAsync("1 2 3 4", "one");
        Assert.Equal((2, 1), broker.Receivers);
    }

    [Fact]
    public async Task Site_ThatReadsTheLog_Stops_TheOneThatStoodByGoesOn()
    {
        var (broker, topic) = (new LogBroker(), new Topic());
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => Add(silo, _ => broker), ("Sharing:Strong:0", "stream:news"), ("Strong:PeerSilence", "5s"));
        await Until.TrueAsync("both receivers", () => broker.Receivers.Made == 2 || Hurry(sites));
        broker.Put(topic, "1");
        await Until.TrueAsync("one site to stand by", () => broker.Receivers.Closed == 1 || Hurry(sites));

        // Either site may be the one that reads.
        foreach (var (site, next) in new[] { (sites.A, "2"), (sites.B, "3") })
        {
            await sites.OwnerAsync();
            await site.StopAsync(TestContext.Current.CancellationToken);
            broker.Put(topic, next);
            await topic.UpToAsync(next, "one");
            await site.StartAsync(TestContext.Current.CancellationToken);
        }

        await topic.ExpectAsync("1 2 3", "one");
    }

    [Fact]
    public async Task Broker_RefusesAcknowledgements_IsReadOn()
    {
        var (broker, topic) = (new LogBroker { RefusesAcknowledgements = true }, new Topic());
        broker.Put(topic, Old);

        await using var sites = await StartAsync(_ => broker);

        await topic.ExpectAsync(string.Join(' ', Old), "one");
    }

    [Fact]
    public async Task Site_ThatReadsTheBroker_IsLost_TheOtherGoesOn()
    {
        var (broker, topic) = (new LogBroker(), new Topic());
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo =>
            {
                Add(silo, _ => broker);
                silo.Services.AddOptions<StreamLifecycleOptions>("news").Configure<ISiteIdentity>((agents, here) =>
                    agents.StartupState = here.Site.Value == "a" ? RunState.AgentsStarted : RunState.AgentsStopped);
            },
            ("Sharing:Strong:0", "stream:news"));
        broker.Put(topic, "first");
        await topic.ExpectAsync("first", "one");
        await sites.B.Services.GetRequiredKeyedService<IControllable>("news")
            .ExecuteCommand((int)PersistentStreamProviderCommand.StartAgents, null!);

        await sites.LoseAAsync();
        broker.Put(topic, "second");

        Assert.Equal(["first", "second"], (await topic.UpToAsync("second", "one")).Distinct());
    }

    [Theory]
    [InlineData(false, "add 'stream:news' to Sharing:Strong. Strong state then replaces its broker")]
    [InlineData(true, "the broker is still read, but gets no events from the silos")]
    public void Report_OfSuchAProvider_ExplainsTheChoice(bool isNamed, string expected)
    {
        var builder = Host.CreateApplicationBuilder(["--Sharing:Default=Strong", isNamed ? "--Sharing:Strong:0=stream:news" : "--x=y"]);
        builder.AddActiveActiveSilo(silo => Add(silo, _ => new()));
        using var host = builder.Build();

        var entry = host.Services.GetRequiredService<SharingReport>().Entries.Single(entry => entry.Kind == "stream");

        Assert.Contains(expected, isNamed ? entry.How : entry.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Provider_OnlyWritesToItsBroker_IsRefused()
    {
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(_ => new(StreamProviderDirection.WriteOnly)));

        Assert.Contains("Its events would reach nobody", $"{refusal}", StringComparison.Ordinal);
    }

    /// <summary>Makes turns pass sooner.</summary>
    /// <returns>False, as a condition that has yet to hold.</returns>
    private static bool Hurry(ScriptedSites sites)
    {
        sites.Sites.Advance(TimeSpan.FromMilliseconds(100));
        return false;
    }

    private static void Add(ISiloBuilder silo, Func<string, LogBroker> brokerOf) => silo.AddMemoryGrainStorage("PubSubStore")
        .AddPersistentStreams("news", (services, _) => brokerOf(services.GetRequiredService<ISiteIdentity>().Site.Value), _ => { });

    private static Task<ScriptedSites> StartAsync(Func<string, LogBroker> brokerOf) =>
        ScriptedSites.StartSharedAsync(silo => Add(silo, brokerOf), ("Sharing:Strong:0", "stream:news"));
}
