using ActiveActive.Silo;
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
        var broker = new LogBroker { Opened = opened.Task };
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

    private static void Add(ISiloBuilder silo, Func<string, LogBroker> brokerOf) => silo.AddMemoryGrainStorage("PubSubStore")
        .AddPersistentStreams("news", (services, _) => brokerOf(services.GetRequiredService<ISiteIdentity>().Site.Value), _ => { });

    private static Task<ScriptedSites> StartAsync(Func<string, LogBroker> brokerOf) =>
        ScriptedSites.StartSharedAsync(silo => Add(silo, brokerOf), ("Sharing:Strong:0", "stream:news"));
}
