using System.Security.Cryptography;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.Replication;

/// <summary>What operators see of replicated state, and how they act on it (G1, G2, G4).</summary>
public sealed class ReplicationOperationsTests
{
    [Fact]
    public async Task Report_AfterWritesAtBothSites_SaysWhatWentWhereAndThatNothingWouldBeLost()
    {
        await using var sites = await ReplicatedSites.StartAsync(silos: 2);
        for (var i = 0; i < 30; i++) await Words(sites.A, $"reported/{i}").Add("word", default, Ack.Local);
        await Words(sites.B, "reported/0").Add("back", default, Ack.Local);
        await sites.UntilIdenticalAsync();

        ReplicationReport a = await Settled(sites.A), b = await Settled(sites.B);

        Assert.Equal((sites.A.Id, sites.A.Incarnation, 30L, 0L), (a.Site, a.Store.Incarnation, a.Store.Grains, a.Outbox.Grains));
        Assert.Equal((0L, 0L, (long?)null), (a.LostIfDied.Total, b.LostIfDied.Total, a.LostIfDied.ConfirmedMillisecondsAgo));
        var shipped = Assert.Single(a.Shipped);
        Assert.Equal("test.words", shipped.Type);
        Assert.True(shipped.Events >= 30 && shipped.Bytes > shipped.Events, $"{shipped}");
        var received = Assert.Single(b.Received);
        var words = Assert.Single(received.Types);
        Assert.Equal((sites.A.Id, "test.words", 0L, 0), (received.Origin, words.Type, received.Gaps, received.StatePending));
        // A silo that has just joined may read what another one reads, too.
        Assert.True(words.Applied + words.Duplicates >= shipped.Events && words.Bytes >= shipped.Bytes, $"{words} for {shipped}");
        Assert.InRange(words.LagP50, 0, words.LagP99);
        Assert.Empty(a.SilentSilos);
    }

    [Fact]
    public async Task LostIfDied_GrowsWhileNothingCrosses_AndIsZeroAfterwards()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await sites.A.KillHubAsync();
        for (var i = 0; i < 7; i++) await Words(sites.A, $"waiting/{i}").Add("word", default, Ack.Local);
        await Tally(sites.A, "waiting").Add(1);

        await ReplicatedSites.UntilAsync("what waits counts, by type", async () =>
            (await sites.A.Operations.GetReportAsync()).LostIfDied is
            {
                OutboxGrains: 8,
                Types: [{ Type: "test.tally", OutboxGrains: 1 }, { Type: "test.words", OutboxGrains: 7 }]
            });
        Assert.True((await sites.A.Operations.GetReportAsync()).Outbox.OldestMilliseconds > 0);

        // The events are in the hub, with no silo to read or confirm them.
        await sites.B.StopSiloAsync(0);
        await sites.A.StartHubAsync();
        await ReplicatedSites.UntilAsync("what is shipped and not applied counts", async () =>
            (await sites.A.Operations.GetReportAsync()) is
            {
                Outbox.Grains: 0,
                LostIfDied: { UnconfirmedEvents: 8, Total: 8, ConfirmedMillisecondsAgo: > 0 }
            });

        await sites.B.StartSiloAsync(0);
        await ReplicatedSites.UntilAsync(
            "nothing would be lost", async () => (await sites.A.Operations.GetReportAsync()).LostIfDied is { Total: 0, IsComplete: true });
        await sites.UntilIdenticalAsync();
    }

    [Fact]
    public async Task LostIfDied_AfterTheShippingSiloWasReplaced_StillCountsWhatItShipped()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await Words(sites.A, "before").Add("word", default, Ack.Local);
        await Settled(sites.A);
        await sites.B.StopSiloAsync(0);
        await Words(sites.A, "before").Add("shipped", default, Ack.Local);
        await ReplicatedSites.UntilAsync("it is shipped", async () => await sites.A.DirtyAsync() == 0);

        await sites.A.StopSiloAsync(0);
        await sites.A.StartSiloAsync(0);
        // The other site cannot report its progress, so the number is flagged as a lower bound.
        Assert.False((await sites.A.Operations.GetReportAsync()).LostIfDied.IsComplete);

        await sites.B.StartSiloAsync(0);
        Assert.Equal(0, (await Settled(sites.A)).LostIfDied.Total);
    }

    [Fact]
    public async Task Digests_OfBothSites_AreEqualAndThoseOfTheBytes()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        for (var i = 0; i < 40; i++) await Words(sites.A, $"digested/{i}").Add("word", default, Ack.Local);
        await sites.UntilIdenticalAsync();

        var (a, b) = (await DigestsAsync(sites.A), await DigestsAsync(sites.B));

        Assert.Equal(40, a.Count);
        Assert.Equal(a, b);
        var keys = new ReplicatedKeys("default");
        var bytes = await sites.A.SnapshotAsync();
        foreach (var digest in a)
            Assert.Equal(Convert.ToHexStringLower(
                SHA256.HashData(Convert.FromHexString(bytes[keys.Grain(digest.Grain, digest.State).ToString()]))), digest.Hash);
        await Assert.ThrowsAsync<InvalidRequestException>(() => sites.A.Operations.GetDigestsAsync(64, ""));
    }

    [Fact]
    public async Task Write_UnderAClockADayAhead_HoldsUpNothingAndWinsNoLaterConflict()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        var (inA, inB) = (sites.A.Grains.GetGrain<INoteGrain>("future"), sites.B.Grains.GetGrain<INoteGrain>("future"));
        sites.A.Clock.Skew = TimeSpan.FromDays(1);
        await inA.Write("from the future");
        sites.A.Clock.Skew = TimeSpan.Zero;
        await ReplicatedSites.UntilAsync("it is applied", async () => await inB.Read() == "from the future");

        await sites.A.KillHubAsync();
        await inA.Write("earlier");
        sites.B.Clock.Skew = TimeSpan.FromSeconds(10);
        await inB.Write("later");
        await sites.A.StartHubAsync();

        await sites.UntilIdenticalAsync();
        Assert.Equal(("later", 0), (await inA.Read(), await sites.B.ParkedAsync()));
    }

    [Fact]
    public async Task Parked_WhatOlderCodeCouldNotApply_IsAppliedByAReplay()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:ComparePeriod"] = "1.00:00:00" });
        // Only the replay can deliver it.
        await sites.A.KillHubAsync();
        await Words(sites.A, "upgraded").Add("kept", default, Ack.Local);
        // As parked by code that did not know the schema; the running code does.
        var (partition, id) = await ParkAsync(sites, "test.words/upgraded", "words", schema: 1, MergeAnswer.SchemaTooNew);

        var result = await sites.B.Operations.ReplayAsync(partition, id);

        Assert.Equal((ParkedFate.Applied, "test.words/upgraded/words"), (result.Fate, result.Detail));
        Assert.Equal(["kept"], await Words(sites.B, "upgraded").Read());
        Assert.Equal(ParkedFate.NotFound, (await sites.B.Operations.ReplayAsync(partition, id)).Fate);
        Assert.Equal(0, await sites.B.ParkedAsync());
    }

    [Theory]
    [InlineData("test.unheard-of/x", 1, MergeAnswer.NoSuchState)]
    [InlineData("test.words/newer", 2, MergeAnswer.SchemaTooNew)]
    public async Task Parked_WhatStillCannotBeApplied_StaysUntilItIsDropped(string grain, int schema, MergeAnswer reason)
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await sites.A.KillHubAsync();
        await Words(sites.A, "newer").Add("word", default, Ack.Local);
        var (partition, id) = await ParkAsync(sites, grain, "words", schema, reason, "test.words/newer");

        Assert.Equal(ParkedFate.Parked, (await sites.B.Operations.ReplayAsync(partition, id)).Fate);
        Assert.Equal((grain, $"{reason}"),
            ((await sites.B.Operations.ListParkedAsync("", 10)).Items.Single() is var entry ? (entry.Grain, entry.Reason) : default));
        Assert.Equal(1, (await sites.B.Operations.GetReportAsync()).Parked.Events);

        Assert.Equal(ParkedFate.Dropped, (await sites.B.Operations.DropAsync(partition, id)).Fate);
        Assert.Empty((await sites.B.Operations.ListParkedAsync("", 10)).Items);
    }

    [Fact]
    public async Task Parked_ManyAcrossPartitions_AreListedPageByPageEachOnce()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        for (var i = 0; i < 12; i++) sites.A.Publish(i % 3, [9, (byte)i]);

        await ReplicatedSites.UntilAsync("all are parked", async () => await sites.B.ParkedAsync() == 12);
        var seen = new List<(int, string)>();
        for (string? after = ""; after is not null;)
        {
            var page = await sites.B.Operations.ListParkedAsync(after, 5);
            Assert.InRange(page.Items.Count, 1, 5);
            seen.AddRange(page.Items.Select(e => (e.Partition, e.Id)));
            after = page.Next;
        }

        Assert.Equal(12, seen.Distinct().Count());
        Assert.Equal(seen.Order(), seen);
        await Assert.ThrowsAsync<InvalidRequestException>(() => sites.B.Operations.ListParkedAsync("nowhere", 5));
        await Assert.ThrowsAsync<InvalidRequestException>(() => sites.B.Operations.ListParkedAsync("", 0));
    }

    [Fact]
    public async Task Parked_PartitionFull_ShowsAndGoesOnWhenSomeWereDropped()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:MaxParked"] = "2" });
        // Only the hub can deliver the writes.
        var name = Enumerable.Range(0, 1000).Select(i => $"behind/{i}").First(n => ReplicatedKeys.PartitionOf($"test.words/{n}") == 5);
        // One batch: events that fit are parked once, and not again when the rest is redelivered.
        sites.A.Publish(5, [9, 0], [9, 1], [9, 2]);

        await ReplicatedSites.UntilAsync(
            "the partition is full",
            async () => (await sites.B.Operations.GetReportAsync()).Parked is
            {
                Events: 2, FullestPartition: 2, PartitionLimit: 2,
                FullPartitions: [5]
            });
        await Words(sites.A, name).Add("flows", default, Ack.Local);

        foreach (var entry in (await sites.B.Operations.ListParkedAsync("", 10)).Items)
            await sites.B.Operations.DropAsync(entry.Partition, entry.Id);
        await ReplicatedSites.UntilAsync(
            "the partition flows again", async () => (await Words(sites.B, name).Read()).SequenceEqual(["flows"]));
        // The applicable part of a delivery is applied before the rest is parked.
        await ReplicatedSites.UntilAsync(
            "what waited is parked",
            async () => (await sites.B.Operations.ListParkedAsync("", 10)).Items.Select(e => e.Id)
            .SequenceEqual([ParkedEvent.IdOf([9, 2])]));
    }

    /// <summary>G3, G7: a blocked event is redelivered repeatedly, and so is the gap before it.</summary>
    [Fact]
    public async Task Gap_BeforeAnEventThatHasNowhereToBeParked_IsAskedForOnceAndThePartitionBecomesWhole()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:MaxParked"] = "1" });
        string[] names = [.. Enumerable.Range(0, 1000).Select(i => $"{i}").Where(n => ReplicatedKeys.PartitionOf($"test.words/{n}") == 5)];
        var unknown = Enumerable.Range(0, 1000).Select(i => $"test.unheard-of/{i}").First(n => ReplicatedKeys.PartitionOf(n) == 5);
        await Words(sites.A, names[0]).Add("word", default, Ack.Local);
        await sites.UntilIdenticalAsync();
        await ParkAsync(sites, unknown, "words", 1, MergeAnswer.NoSuchState, $"test.words/{names[0]}");
        var store = await sites.B.ReaderAsync();
        var (asked, duplicates) = ((await store.ReadInboxAsync(5, sites.A.Id)).Asked, await DuplicatesAsync());

        // One batch, so that the first event's count shows how often both were delivered.
        var known = await EnvelopeAsync(sites, $"test.words/{names[0]}", "words", 1, new ShipNumber(1, 0), $"test.words/{names[0]}");
        var waits = await EnvelopeAsync(sites, unknown, "words", 1, new ShipNumber(1_000_002, 1_000_001), $"test.words/{names[0]}");
        sites.A.Publish(5, EnvelopePack.Pack([known, waits]).Single());
        await ReplicatedSites.UntilAsync("it was delivered four times", async () => await DuplicatesAsync() >= duplicates + 4);

        Assert.Equal(asked + 1, (await store.ReadInboxAsync(5, sites.A.Id)).Asked);
        await ReplicatedSites.UntilAsync("the partition is whole", async () => !(await store.ReadInboxAsync(5, sites.A.Id)).NeedsState);

        async Task<long> DuplicatesAsync() =>
            (await sites.B.Operations.GetReportAsync()).Received.SelectMany(r => r.Types).Sum(t => t.Duplicates);
    }

    /// <summary>Parks at site B a genuine event of site A about a state that A has.</summary>
    private static async Task<(int Partition, string Id)> ParkAsync(
        ReplicatedSites sites, string grain, string state, int schema, MergeAnswer reason, string? like = null)
    {
        var partition = ReplicatedKeys.PartitionOf(grain);
        var content = await EnvelopeAsync(sites, grain, state, schema, new ShipNumber(1, 0), like ?? grain);
        var parked = new ParkedEvent
        {
            Origin = "a", Reason = $"{reason}", Grain = grain, State = state, At = DateTimeOffset.UtcNow,
            Event = content
        };
        Assert.True(await (await sites.B.ReaderAsync()).ParkAsync(partition, ParkedEvent.IdOf(content), parked.Encode()));
        return (partition, ParkedEvent.IdOf(content));
    }

    /// <summary>A genuine event from site A that gives a grain the state of a similar grain at A.</summary>
    private static async Task<byte[]> EnvelopeAsync(
        ReplicatedSites sites, string grain, string state, int schema, ShipNumber number, string like)
    {
        var record = await (await sites.A.ReaderAsync()).ReadStateAsync(new ReplicatedKeys("default").Grain(like, state).ToString());
        return new EnvelopeCodec(sites.Keys, 1 << 20).Write(
            new ShippedDelta
            {
                Origin = sites.A.Id, Incarnation = sites.A.Incarnation, Partition = ReplicatedKeys.PartitionOf(grain), Number = number,
                Grain = grain, State = state, Schema = schema,
                Interval = new ShipInterval("a", 0, 1), Since = 0, Delta = record.State,
            },
            "replication");
    }

    /// <summary>The report once everything is confirmed.</summary>
    private static Task<ReplicationReport> Settled(ReplicatedSites.Site site) => Until.AnswerAsync(
        $"everything of site {site.Id} to be confirmed", () => site.Operations.GetReportAsync(),
        report => report.LostIfDied is { Total: 0, IsComplete: true, ConfirmedMillisecondsAgo: null });

    private static async Task<List<StateDigest>> DigestsAsync(ReplicatedSites.Site site)
    {
        var digests = new List<StateDigest>();
        for (var partition = 0; partition < DigestPage.Partitions; partition++)
            for (string? after = ""; after is not null;)
            {
                var page = await site.Operations.GetDigestsAsync(partition, after);
                digests.AddRange(page.Items);
                after = page.Next;
            }

        return digests;
    }
}
