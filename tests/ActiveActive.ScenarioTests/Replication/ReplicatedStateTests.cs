using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.Replication;

/// <summary>Replicated state between two sites (G1 to G5, G7).</summary>
public sealed class ReplicatedStateTests
{
    [Fact]
    public async Task Write_AtOneSite_ReachesTheOtherByteForByte()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        var (here, there) = (Words(sites.A, "one"), Words(sites.B, "one"));
        // Only an active grain is told of a merge.
        Assert.Empty(await there.Read());

        Assert.True(await here.Add("apple", default, Ack.Local));

        await ReplicatedSites.UntilAsync("the word is there", async () => (await there.Read()).SequenceEqual(["apple"]));
        Assert.Equal(1, await there.Merges());
        await sites.UntilIdenticalAsync();
    }

    [Fact]
    public async Task Writes_AtBothSitesAtOnce_Converge()
    {
        await using var sites = await ReplicatedSites.StartAsync(silos: 2);

        await Task.WhenAll(new[] { sites.A, sites.B }.SelectMany(site => Enumerable.Range(0, 20).Select(async i =>
        {
            for (var n = 0; n < 10; n++)
            {
                await Words(site, $"set/{i % 5}").Add($"{site.Id}-{i}-{n}", default, Ack.Local);
                await Tally(site, $"tally/{i % 5}").Add(site == sites.A ? 3 : -1);
            }
        })));

        await sites.UntilIdenticalAsync();
        for (var i = 0; i < 5; i++)
        {
            Assert.Equal(80, (await Words(sites.A, $"set/{i}").Read()).Length);
            Assert.Equal(await Words(sites.A, $"set/{i}").Read(), await Words(sites.B, $"set/{i}").Read());
            Assert.Equal(40 * 3 - 40, await Tally(sites.A, $"tally/{i}").Read());
            Assert.Equal(40 * 3 - 40, await Tally(sites.B, $"tally/{i}").Read());
        }
    }

    [Fact]
    public async Task Operation_Repeated_TakesEffectOnceAtItsSite()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        var words = Words(sites.A, "op");
        var operation = OperationId.Parse("op-1");

        Assert.True(await words.Add("apple", operation, Ack.Local));
        await words.Remove("apple");
        Assert.False(await words.Add("apple", operation, Ack.Local));
        Assert.Empty(await words.Read());
        await Assert.ThrowsAsync<ConflictException>(() => words.Add("pineapple", operation, Ack.Local));

        // Remembered in the store, not in the activation.
        await sites.A.StopSiloAsync(0);
        await sites.A.StartSiloAsync(0);
        Assert.False(await Words(sites.A, "op").Add("apple", operation, Ack.Local));
    }

    [Fact]
    public async Task AckRemote_ReturnsWhenTheOtherSiteHasIt_AndSaysSoWhenItCannot()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:RemoteAckTimeout"] = "00:01:00" });
        await sites.A.KillHubAsync();

        await Words(sites.A, "acked").Add("apple", default, Ack.Remote);
        Assert.Equal(["apple"], await Words(sites.B, "acked").Read());

        await sites.A.StopSiloAsync(0);
        sites.A.Settings["Replication:RemoteAckTimeout"] = "00:00:01";
        await sites.A.StartSiloAsync(0);
        sites.A.CutLink();
        var error = await Assert.ThrowsAsync<RemoteAcknowledgementException>(
            () => Words(sites.A, "acked").Add("pear", default, Ack.Remote));
        Assert.Equal(CallOutcome.Applied, error.Outcome);
        Assert.Equal(["apple", "pear"], await Words(sites.A, "acked").Read());
    }

    [Fact]
    public async Task Hub_AwayWhileBothWrite_DrainsWhenItIsBack()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await sites.A.KillHubAsync();
        await sites.B.KillHubAsync();
        sites.A.CutLink();
        sites.B.CutLink();

        for (var i = 0; i < 30; i++)
        {
            await Words(sites.A, $"cut/{i % 3}").Add($"a{i}", default, Ack.Local);
            await Words(sites.B, $"cut/{i % 3}").Add($"b{i}", default, Ack.Local);
        }

        Assert.Equal(3, await sites.A.DirtyAsync());
        sites.A.HealLink();
        sites.B.HealLink();
        await sites.A.StartHubAsync();
        await sites.B.StartHubAsync();

        await sites.UntilIdenticalAsync();
        Assert.Equal(20, (await Words(sites.A, "cut/0").Read()).Length);
    }

    [Fact]
    public async Task Silo_DiesBeforeItShipped_AnotherShipsWhatItLeft()
    {
        await using var sites = await ReplicatedSites.StartAsync(silos: 2);
        await sites.A.KillHubAsync();
        for (var i = 0; i < 40; i++) await Words(sites.A, $"left/{i}").Add("kept", default, Ack.Local);
        await sites.A.StopSiloAsync(0);
        await sites.A.StartHubAsync();

        await sites.UntilIdenticalAsync();
        Assert.Equal(40, (await sites.B.SnapshotAsync()).Count);
    }

    [Fact]
    public async Task Store_LosesEverything_GetsItBackFromTheOtherSiteUnderANewIncarnation()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        for (var i = 0; i < 10; i++) await Words(sites.A, $"kept/{i}").Add("before", default, Ack.Local);
        await sites.UntilIdenticalAsync();
        var before = sites.A.Incarnation;

        await sites.A.Store.KillAsync();
        sites.A.Store.LoseData();
        await sites.A.Store.StartAsync();

        for (var i = 0; i < 10; i++)
        {
            var words = Words(sites.A, $"kept/{i}");
            await ReplicatedSites.UntilAsync(
                "the store takes writes again", async () => await words.Add("after", OperationId.Parse("after"), Ack.Local) || true);
        }

        await sites.UntilIdenticalAsync();
        for (var i = 0; i < 10; i++) Assert.Equal(["after", "before"], await Words(sites.B, $"kept/{i}").Read());
        Assert.NotEqual(before, sites.A.Incarnation);
    }

    /// <summary>G3, while the sites are still being compared: one grain a second here.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Store_LostEverything_GrainsShowAndRemoveWhatTheOtherSiteHasBeforeItIsBack(bool withItsSilo)
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:RepairGrainsPerSecond"] = "1" });
        string[] keys = [.. Enumerable.Range(0, 200).Select(i => $"kept/{i}")];
        await Task.WhenAll(keys.Select(key => Words(sites.A, key).Add("before", default, Ack.Local)));
        await sites.UntilIdenticalAsync();
        if (withItsSilo) await sites.A.StopSiloAsync(0);
        else await sites.A.RestAsync("every grain", replicas => replicas.Count == 0);
        await sites.A.Store.KillAsync();
        sites.A.Store.LoseData();
        await sites.A.Store.StartAsync();
        if (withItsSilo) await sites.A.StartSiloAsync(0);
        await sites.A.Services.GetRequiredService<ISiteLink>().GetPeer(sites.B.Id)
            .WaitForConnectionAsync(TestContext.Current.CancellationToken).WaitAsync(LastResort.Limit);
        if (!withItsSilo)
            await ReplicatedSites.UntilAsync("the store answers again", async () => await Words(sites.A, "nobody's").Read() is []);

        // What the other site did not answer in time is refused, and asked again.
        foreach (var key in keys[..10]) Assert.Equal(["before"], await ReplicatedSites.AnswerAsync(() => Words(sites.A, key).Read()));
        foreach (var key in keys[10..20])
            await ReplicatedSites.AnswerAsync(async () =>
            {
                await Words(sites.A, key).Remove("before");
                return true;
            });

        Assert.InRange((await sites.A.Operations.GetReportAsync()).Store.Grains, 20, keys.Length - 1);
        foreach (var key in keys[10..20])
        {
            Assert.Empty(await Words(sites.A, key).Read());
            await ReplicatedSites.UntilAsync($"{key} is empty in site b", async () => (await Words(sites.B, key).Read()).Length == 0);
        }
    }

    [Fact]
    public async Task Hub_MadeAnew_WhatWasLostWithItIsAskedFor()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await Words(sites.A, "first").Add("applied", default, Ack.Local);
        await sites.UntilIdenticalAsync();

        // Shipped and acknowledged by the hub while the other site is away, and then the hub loses it.
        await sites.B.StopSiloAsync(0);
        for (var i = 0; i < 20; i++) await Words(sites.A, $"lost/{i}").Add("by the hub", default, Ack.Local);
        await ReplicatedSites.UntilAsync("everything is shipped", async () => await sites.A.DirtyAsync() == 0);
        await sites.A.KillHubAsync();
        sites.A.LoseHub();
        await sites.A.StartHubAsync();
        await sites.B.StartSiloAsync(0);
        for (var i = 0; i < 20; i++) await Words(sites.A, $"lost/{i}").Add("afterwards", default, Ack.Local);

        await sites.UntilIdenticalAsync();
        for (var i = 0; i < 20; i++) Assert.Equal(["afterwards", "by the hub"], await Words(sites.B, $"lost/{i}").Read());
    }

    [Fact]
    public async Task Hub_WithAPartitionForEach_CarriesAllOfThem_AlsoAcrossARestart()
    {
        await using var sites = await ReplicatedSites.StartAsync(hubPartitions: ReplicatedKeys.Partitions);
        for (var i = 0; i < 40; i++) await Words(sites.A, $"alone/{i}").Add("one", default, Ack.Local);
        await sites.UntilIdenticalAsync();

        await sites.B.StopSiloAsync(0);
        for (var i = 0; i < 40; i++) await Words(sites.A, $"alone/{i}").Add("two", default, Ack.Local);
        await sites.B.StartSiloAsync(0);

        await sites.UntilIdenticalAsync();
        Assert.Equal(["one", "two"], await Words(sites.B, "alone/39").Read());
    }

    [Fact]
    public async Task Event_ThatIsNone_IsParkedAndOthersFlow()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        var name = Enumerable.Range(0, 1000).Select(i => $"beside/{i}").First(n => ReplicatedKeys.PartitionOf($"test.words/{n}") == 5);
        sites.A.Publish(5, [9, 9, 9]);

        await Words(sites.A, name).Add("flows", default, Ack.Local);

        await sites.UntilIdenticalAsync();
        Assert.Equal(["flows"], await Words(sites.B, name).Read());
        await ReplicatedSites.UntilAsync("the event is parked", async () => await sites.B.ParkedAsync() == 1);
    }

    [Fact]
    public async Task State_AboveTheLimit_IsRefusedTypedAndChangesNothing()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:MaxStateBytes"] = "1024" });
        var words = Words(sites.A, "large");
        await words.Add("small", default, Ack.Local);

        var error = await Assert.ThrowsAsync<StateTooLargeException>(() => words.Add(new string('x', 2000), default, Ack.Local));

        Assert.Equal((CallOutcome.NotApplied, 1024), (error.Outcome, error.Limit));
        Assert.Equal(["small"], await words.Read());
    }

    /// <summary>G7 at the site that writes.</summary>
    [Fact]
    public async Task Grain_WhoseIdNoEventCanCarry_IsRefusedTypedAndHoldsNothingUp()
    {
        await using var sites = await ReplicatedSites.StartAsync(hubPartitions: 1);
        var key = new string('x', EnvelopeCodec.MaxText);

        var error = await Assert.ThrowsAsync<InvalidRequestException>(() => Words(sites.A, key).Add("never", default, Ack.Local));
        Assert.Equal((CallOutcome.NotApplied, "key"), (error.Outcome, error.Field));
        await LeaveAsync(sites.A, $"test.words/{key}");
        await Words(sites.A, "beside").Add("flows", default, Ack.Local);

        await ReplicatedSites.UntilAsync("the word is there", async () => (await Words(sites.B, "beside").Read()).SequenceEqual(["flows"]));
        await ReplicatedSites.UntilAsync("only the one that cannot be shipped waits", async () => await sites.A.DirtyAsync() == 1);
    }

    /// <summary>Writes to a grain as older code did, which accepted any id, and notifies the relay.</summary>
    private static async Task LeaveAsync(ReplicatedSites.Site site, string grain)
    {
        var connection = site.Services.GetRequiredService<StoreConnection>();
        var agent = site.Services.GetRequiredService<RelayAgent>();
        var (partition, name, life) =
            (ReplicatedKeys.PartitionOf(grain), connection.Keys.Grain(grain, "words").ToString(),
                new GrainLife(site.Id, site.Incarnation, 1_000_000));
        var state = Causal<AddWinsSet<string, TextCodec>>.Empty.Mutate(life, (words, m) => words.Add(m, "x")).State.Encode();
        var commit = await connection.Store.WriteAsync(partition, new GrainWrite
        {
            Key = name, Incarnation = site.Incarnation, ExpectedVersion = 0, Retired = 0, Name = "older", Schema = 1, State = state,
            Life = life.ToString(), BeginsLife = true, LastDot = 1,
            Pending = new PendingDelta(state, 0, 1, 0),
        });
        Assert.Equal(GrainCommitStatus.Committed, commit.Status);
        agent.MarkOwn(partition, name);
    }
}
