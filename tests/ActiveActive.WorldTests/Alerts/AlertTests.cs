using System.Text.Json.Nodes;
using ActiveActive.Replication;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Alerts;

/// <summary>O1: each alert fires on its condition and reaches the routed receiver.</summary>
/// <remarks>Runs in parallel although it has its own world: it mostly waits for Prometheus, and measures nothing.</remarks>
public sealed class AlertTests
{
    /// <summary>The partition of site b's hub that is stalled from the stranger's visit on.</summary>
    private const int Stuck = 7;

    /// <summary>In this order: some build on the earlier ones.</summary>
    private static readonly Trouble[] Troubles =
    [
        new("transactions near their limit", (world, stop) => world.CallAsync(1, "a", WriteFourRegisters, stop), "LimitNearlyReached")
        { Findings = ["NearLimit"] },
        new("a stranger", MeetStrangerAsync,
            "SiteLinkRefused", "ReplicationEventsRefused", "ReplicationEventsParked", "ReplicationParkedNearlyFull", "OperatorsRefused")
        { Findings = ["LinkRefused", "EventsRefused", "EventsParked", "ParkedFull", "OperatorsRefused"] },
        new("the link is cut, and a hub silent", LoseLinkAndHubAsync,
            "SiteLinkDown", "OwnershipStoreSilent", "ReplicationNotCompared", "ReplicationTombstonesNotCollected",
            "ReplicationNotConfirmed", "ReplicationConflictsLost", "ReplicationOutboxAging", "ReplicationOutboxNearlyFull",
            "HubReaderBehind", "HubCacheFull")
        {
            Findings =
            [
                "LinkDown", "StoreUnanswered", "GroupsAlone", "ConflictsLost", "WritesWait",
                "WritesUnconfirmed", "OutboxFull", "HubCacheFull",
            ],
        },
        new("a membership database is silent", LoseMembershipAsync) { Findings = ["MembershipAway"] },
        new("a gateway does not find a site", LoseSiteAtOneGatewayAsync, "TrafficSitePartlyDown")
        { Findings = ["SiteUnreached"] },
        new("a store does not flush", WeakenStoreAsync, "ReplicationStoreNotPowerSafe")
        { Findings = ["NotPowerSafe", "StoreMisconfigured"] },
        new("the arbiter is silent", LoseArbiterAsync, "OwnershipArbiterAway", "OwnershipGroupsUnowned", "OwnershipWritesRefused",
            "SiteLossUnsafe", "BackupOld")
        { Findings = ["ArbiterMemberAway", "ArbiterAway", "Failsafe", "ArbiterUnanswered", "CallsFail"] },
        new("the hub is silent for long", KeepWritingAsync, "HubNotWritten")
        { Findings = ["HubNotWritten"] },
        new("the hub is back", HealHubAsync, "ReplicationLagHigh"),
        new("the hub has lost its events", EraseHubAsync, "ReplicationEventsMissing", "ReplicationStateNotReceived")
        { Findings = ["EventsMissing", "StateMissing"] },
        new("a store is silent", LoseStoreAsync,
            "StoreTakesNoWrites", "TrafficSiteNotServing", "TrafficOutcomesUnknown", "OwnershipGroupsInOneStore", "OwnershipChangesOften")
        { Findings = ["StoreUnwell", "GroupsLost"] },
        new("a store damages what it holds", DamageAsync, "ReplicationDifferedSilently", "HubEventsRefusedForLong")
        { Findings = ["StateDamaged", "HubBlocked"] },
        new("a site is lost", LoseSiteAsync, "TrafficSiteDown", "HubNotRead", "ReplicationLossAtStake")
        { Findings = ["SiteDown", "HubNotRead"] },
        new("a silo is killed", (world, _) => world.Access.BreakAsync(FaultKinds.Kill, "a-1"), "MonitoringTargetDown")
        { Findings = ["SiloLost"] },
    ];

    /// <summary>Alerts that cannot be triggered here, and why. Their rules are tested on recorded series.</summary>
    private static readonly Dictionary<string, string> Untried = new()
    {
        ["TrafficShed"] = "a gateway takes 1,024 requests at once, and so never has 5,000 calls under way: it is for other callers",
        ["TrafficNearlyFull"] = "as above",
        ["StrongCopiesDiffer"] = "no fault of a world changes single records of a store",
        ["StrongStateRepaired"] = "as above",
        ["StrongStateKept"] = "as above",
        ["SiteLinkNearlyFull"] = "loopback is never too narrow, and a link that is cut is given up before its queue is full",
        ["SiteLinkCertificateEnds"] = "a new world has new certificates, and they are good for a year",
        ["CertificateEnds"] = "a local world is all on loopback, and has no section Tls",
        ["FirstCertificateEnds"] = "as above",
        ["MonitoringBlind"] = "the test needs a gateway, to ask the doctor",
        ["OwnershipLeaseNearlyOver"] = "needs pauses that end in the last second of a lease, which no busy machine can promise",
        ["OwnershipMachineFailed"] = "needs a bug",
        ["TransactionsUnfinished"] = "needs a state that loses its owner for good just after a commit, while its coordinator keeps one",
        ["SubscriberParked"] = "needs a subscriber that keeps throwing, which the shop does not have",
        ["SubscriberLate"] = "needs a subscriber that is out of reach for minutes, while its publisher keeps an owner",
        ["SubscriberBacklogFull"] = "needs 51 MiB of events for such a subscriber",
        ["StreamBacklogFull"] = "needs a shared stream, which the shop does not have",
        ["WorkPilesUp"] = "the gateways shed the shop's load long before",
        ["WorkDropped"] = "needs work that nobody awaits, which the shop does not have",
        ["OwnershipArbiterFillsUp"] = "etcd is freed of what is old every few minutes, and that has to fail again and again",
        ["FarSiteBehind"] = "needs a far site, which this world does not have",
    };

    [Fact]
    public void Rules_AreAllTriedHere_OrItIsSaidWhyNot() => Assert.Equal(
        HurriedAlerts.Receivers.Keys.Order(StringComparer.Ordinal),
        Troubles.SelectMany(t => t.Alerts).Concat(Untried.Keys).Order(StringComparer.Ordinal));

    [Fact]
    public async Task Troubles_OfAWorld_AreToldToWhomTheRoutesName()
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        Tool.Require("prometheus", "prometheus");
        Tool.Require("prometheus-alertmanager", "prometheus-alertmanager");
        await using var world = await WatchedWorld.StartAsync();
        await RequireCountersAsync(world);
        foreach (var trouble in Troubles) await world.SufferAsync(trouble);
    }

    /// <summary>A counter must exist at zero, or its first event shows no increase.</summary>
    private static async Task RequireCountersAsync(WatchedWorld world)
    {
        var exported = "";
        foreach (var process in world.Access.World.Silos.Concat(world.Access.World.Gateways))
            exported += await world.Access.Http.GetStringAsync($"{process.OperationsUrl}/metrics", TestContext.Current.CancellationToken);
        Assert.All(HurriedAlerts.Counters, counter => Assert.Contains($"\n{counter}{{", exported, StringComparison.Ordinal));
    }

    private static (HttpMethod, string, JsonObject) WriteFourRegisters(int n) =>
        (HttpMethod.Post, "/test/transaction", new() { ["writes"] = new JsonObject { ["w"] = n, ["x"] = n, ["y"] = n, ["z"] = n } });

    private static async Task MeetStrangerAsync(WatchedWorld world, CancellationToken stop)
    {
        var stranger = new Stranger(world, "b");
        await stranger.WriteAsync(Stuck, [Stranger.OfUnknownKey(0)]);
        await stranger.WriteAsync(Stuck - 1, [Stranger.Malformed(1), Stranger.Malformed(2)]);
        var writing = world.CallAsync(1, "a", AddToCounter, stop);
        // Repeat: events before Prometheus' first scrape show no increase.
        while (!stop.IsCancellationRequested)
        {
            await stranger.WriteAsync(Stuck - 1, [stranger.Forged()]);
            await stranger.KnockAsync();
            for (var guess = 0; guess < 12; guess++)
                (await world.Access.SendAsync(HttpMethod.Get, $"{world.Access.World.Gateways[0].OperationsUrl}/?key={guess}")).Dispose();
            await Task.Delay(TimeSpan.FromSeconds(2), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await writing;
    }

    private static async Task LoseLinkAndHubAsync(WatchedWorld world, CancellationToken stop)
    {
        await world.Access.BreakAsync(FaultKinds.Cut, "link:a-b");
        await world.Access.BreakAsync(FaultKinds.Pause, "hub-a");
        foreach (var change in new[] { "add", "remove" })
            await world.WriteAsync("b", HttpMethod.Post, "/test/replicated/set/emptied", new() { [change] = "item" });
        foreach (var site in new[] { "a", "b" })
            for (var i = 0; i < 8; i++)
                await world.WriteAsync(
                    site, HttpMethod.Put, $"/shop/products/both-{i}", new() { ["name"] = $"of {site}", ["priceCents"] = (int)site[0] });
        // More than the read-ahead, and more than the allowed backlog.
        await new Stranger(world, "b").WriteAsync(
            Stuck, Enumerable.Range(0, 100_100).Select(i => Stranger.OfUnknownKey(i < 100 ? 100_000 : 0)));
        await KeepWritingAsync(world, stop);
    }

    private static async Task LoseMembershipAsync(WatchedWorld world, CancellationToken stop)
    {
        await world.Access.BreakAsync(FaultKinds.Pause, "sql-b");
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await world.Access.HealAsync("sql-b");
    }

    /// <summary>The gateway that starts anew asks the site's database where its silos are. The other one knows.</summary>
    private static async Task LoseSiteAtOneGatewayAsync(WatchedWorld world, CancellationToken stop)
    {
        await world.Access.BreakAsync(FaultKinds.Pause, "sql-b");
        await world.Access.BreakAsync(FaultKinds.Kill, "gateway-a");
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await world.Access.HealAsync("sql-b");
    }

    private static Task KeepWritingAsync(WatchedWorld world, CancellationToken stop) => Task.WhenAll(
        world.CallAsync(2, "a", AddToCounter, stop), world.CallAsync(1, "b", WriteRegister, stop));

    private static async Task HealHubAsync(WatchedWorld world, CancellationToken stop)
    {
        await world.Access.HealAsync("hub-a");
        await KeepWritingAsync(world, stop);
    }

    private static async Task EraseHubAsync(WatchedWorld world, CancellationToken stop)
    {
        await world.Access.BreakAsync(FaultKinds.Erase, "hub-a");
        await KeepWritingAsync(world, stop);
        await world.Access.HealAsync("link:a-b");
    }

    private static async Task WeakenStoreAsync(WatchedWorld world, CancellationToken stop)
    {
        var address = world.Access.World.Stores.Single(s => s.Name == "store-b").Endpoint;
        await using var store = await ConnectionMultiplexer.ConnectAsync($"{address},allowAdmin=true");
        await store.GetServer(address).ConfigSetAsync("appendfsync", "everysec");
        await store.GetServer(address).ConfigSetAsync("maxmemory-policy", "allkeys-lru");
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await store.GetServer(address).ConfigSetAsync("maxmemory-policy", "noeviction");
        // Or the store is refused when a later trouble makes the silo connect again.
        await store.GetServer(address).ConfigSetAsync("appendfsync", "always");
    }

    private static async Task LoseStoreAsync(WatchedWorld world, CancellationToken stop)
    {
        // Site b loses only the groups that it has, and of those only what site a's store has caught up on since the cut.
        await world.Access.Admin.PlaceAsync(groups: null, "b");
        await world.Access.BreakAsync(FaultKinds.Pause, "store-b");
        await Task.WhenAll(world.CallAsync(4, "b", AddToCounter, stop), world.CallAsync(4, "b", WriteRegister, stop));
        await world.Access.HealAsync("store-b");
    }

    private static async Task LoseArbiterAsync(WatchedWorld world, CancellationToken stop)
    {
        foreach (var member in world.Access.World.Arbiters.Take(2)) await world.Access.BreakAsync(FaultKinds.Pause, member.Name);
        await world.CallAsync(4, "a", WriteRegister, stop);
        foreach (var member in world.Access.World.Arbiters.Take(2)) await world.Access.HealAsync(member.Name);
    }

    /// <summary>
    /// The store gives back other bytes than it was given. Each write finds that out, and has the state from the other site.
    /// </summary>
    private static async Task DamageAsync(WatchedWorld world, CancellationToken stop)
    {
        var hash = new ReplicatedKeys("shop").Grain("test.replicated-counter/damaged", "counter");
        await using var store = await ConnectionMultiplexer.ConnectAsync(
            world.Access.World.Stores.Single(s => s.Name == "store-b").Endpoint!);
        while (!stop.IsCancellationRequested)
        {
            await world.WriteAsync("b", HttpMethod.Post, "/test/replicated/counter/damaged", new() { ["delta"] = 1 });
            await store.GetDatabase().HashSetAsync(hash, "v", "no version");
            await Task.Delay(TimeSpan.FromSeconds(1), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task LoseSiteAsync(WatchedWorld world, CancellationToken stop)
    {
        await world.Access.BreakAsync(FaultKinds.Kill, "site:b");
        await world.CallAsync(8, "a", AddToCounter, stop);
    }

    private static (HttpMethod Method, string Path, JsonObject Body) AddToCounter(int number) =>
        (HttpMethod.Post, $"/test/replicated/counter/{number % 200}", new() { ["delta"] = 1 });

    private static (HttpMethod Method, string Path, JsonObject Body) WriteRegister(int number) =>
        (HttpMethod.Put, $"/test/strong/{number % 50}", new() { ["value"] = number });
}
