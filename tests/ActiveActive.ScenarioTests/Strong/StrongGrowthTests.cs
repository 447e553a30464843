using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>Strong state with many ids, large states and deletions, in running silos.</summary>
public sealed class StrongGrowthTests
{
    /// <summary>S5: with room in the filter, and with a filter that holds a third of them.</summary>
    [Theory]
    [InlineData(1 << 20)]
    [InlineData(1 << 10)]
    public async Task Ids_ManyOnOneGrain_AreRecordsThatEveryOwnerKnows(int filterBytes)
    {
        await using var world = await StartAsync(silosAtA: 1, configure: o => o.ResultFilterBytes = filterBytes);
        var first = await AddAllAsync(world["a-1"]);
        await Until.TrueAsync("the results are in the store", () => Stored(world.StoreB).Records == first.Length);

        Assert.Equal(first, await AddAllAsync(world["a-1"]));
        await MoveAsync(world, world.GroupOf("hot"), B);
        Assert.Equal(first, await AddAllAsync(world["b-1"]));
        Assert.Equal(first, await AddAllAsync(world["b-1"]));

        Assert.Equal(first.Length, await GrainOf(world["b-1"], "hot").GetAsync().WaitAsync(Limit));
        Assert.Empty(world.StoreA.Inspect(groups => groups.SelectMany(g => g.Current.Cells.Values).SelectMany(c => c.Results).ToArray()));

        static async Task<long[]> AddAllAsync(StrongSilo silo)
        {
            var answers = new long[1_500];
            await Parallel.ForAsync(0, answers.Length, new ParallelOptions { MaxDegreeOfParallelism = 100 },
                async (i, _) => answers[i] = await GrainOf(silo, "hot").AddAsync(1, OperationId.Parse($"op-{i}"))).WaitAsync(Limit);
            return answers;
        }
    }

    /// <summary>S5.</summary>
    [Fact]
    public async Task Id_StoreCannotBeAsked_IsRefusedAndNotAppliedAgain()
    {
        await using var world = await StartAsync(silosAtA: 1);
        var grain = GrainOf(world["a-1"], "k");
        await grain.AddAsync(1, OperationId.Parse("once")).WaitAsync(Limit);
        await Until.TrueAsync("the result is in both stores", () => Stored(world.StoreA).Records + Stored(world.StoreB).Records == 2);
        await MoveAsync(world, world.GroupOf("k"), B);
        await grain.GetAsync().WaitAsync(Limit);

        world.StoreB.IsDown = true;
        var refusal = await Assert.ThrowsAsync<OwnerUnreachableException>(
            () => GrainOf(world["b-1"], "k").AddAsync(1, OperationId.Parse("once")).WaitAsync(Limit));
        world.StoreB.IsDown = false;

        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        Assert.Equal(1, await grain.AddAsync(1, OperationId.Parse("once")).WaitAsync(Limit));
    }

    /// <summary>S2, S8.</summary>
    [Fact]
    public async Task State_OfFourMegabytes_TakesSmallChangesAsSmallEntries()
    {
        await using var world = await StartAsync(silosAtA: 1);
        var feed = world["a-1"].Grains.GetGrain<IFeedGrain>("large");
        await feed.PostAsync(40_000, default).WaitAsync(Limit);
        var sizes = new ConcurrentBag<int>();
        var (group, written) = (world.GroupOf<IFeedGrain>("large"), world.StoreB.Log(world.GroupOf<IFeedGrain>("large")).Last);
        world.StoreB.OnReply = (of, request, _) =>
        {
            foreach (var entry in request.Entries.Where(e => of == group && e.Sequence > written)) sizes.Add(entry.Body.Length);
        };

        for (var i = 0; i < 3; i++) await feed.PostAsync(1, OperationId.Parse($"post-{i}")).WaitAsync(Limit);
        await feed.PostInTransactionAsync(1).WaitAsync(Limit);
        var refusal = await Assert.ThrowsAsync<StrongStateTooLargeException>(() => feed.PostAsync(3_000, default).WaitAsync(Limit));
        await MoveAsync(world, group, B);

        Assert.Equal(40_005, await feed.PostAsync(1, default).WaitAsync(Limit));
        Assert.InRange(sizes.Max(), 1, 1_000);
        await Until.TrueAsync("the transaction's commit is a record too", () => Stored(world.StoreA).Records == 4);
        Assert.Contains("4194304 bytes (Strong:MaxStateBytes)", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task States_ManyLargeOnesAtOnceInOneGroup_AreAllWritten()
    {
        await using var world = await StartAsync(silosAtA: 1, configure: o => (o.Groups, o.MaxStateBytes) = (1, 300_000));

        var counts = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(i => world["a-1"].Grains.GetGrain<IFeedGrain>($"k{i}").PostAsync(2_000, default)))
                .WaitAsync(Limit);

        Assert.All(counts, count => Assert.Equal(2_000, count));
    }

    /// <summary>S5, S10.</summary>
    [Fact]
    public async Task Clear_AndADayLater_LeavesNothingInEitherStore()
    {
        await using var world = await StartAsync(silosAtA: 1);
        var feed = world["a-1"].Grains.GetGrain<IFeedGrain>("gone");
        await feed.PostAsync(100, OperationId.Parse("post")).WaitAsync(Limit);
        await feed.ClearAsync(OperationId.Parse("clear")).WaitAsync(Limit);

        Assert.Equal(100, await feed.PostAsync(100, OperationId.Parse("post")).WaitAsync(Limit));
        Assert.Equal(0, await feed.CountAsync().WaitAsync(Limit));
        Assert.Equal(1, await feed.RestartAsync().WaitAsync(Limit));
        await feed.ClearAsync(OperationId.Parse("clear")).WaitAsync(Limit);
        Assert.Equal(1, await feed.CountAsync().WaitAsync(Limit));
        await feed.ClearAsync(default).WaitAsync(Limit);
        await Until.TrueAsync("only the results are left", () => Stored(world.StoreA) == (0, 2) && Stored(world.StoreB) == (0, 2));
        world.Clock.Ahead = TimeSpan.FromHours(25);

        await Until.TrueAsync("the stores are empty", () => Stored(world.StoreA) == (0, 0) && Stored(world.StoreB) == (0, 0));
    }

    /// <summary>F14.</summary>
    [Fact]
    public async Task Store_WasSilent_GetsOnlyWhatItMissedAndNoClearedStateComesBack()
    {
        await using var world = await StartAsync(silosAtA: 1, timings: ShortSilence, configure: o => o.Groups = 1);
        IFeedGrain Feed(int key) => world["a-1"].Grains.GetGrain<IFeedGrain>($"k{key}");
        await Task.WhenAll(Enumerable.Range(0, 100).Select(key => Feed(key).PostAsync(1, default))).WaitAsync(Limit);
        await Until.TrueAsync("site b has all", () => Stored(world.StoreB).Cells == 100 && world.Record(new(0)).InSync.Count == 2);
        var sent = new ConcurrentDictionary<string, bool>();
        world.StoreB.OnCellRequest = (_, request) =>
        {
            foreach (var cell in (request as ReceiveChanges)?.Cells ?? []) sent[cell.Name] = true;
        };

        world.CutLink();
        await Feed(1).ClearAsync(default).WaitAsync(Limit);
        await Feed(2).PostAsync(1, OperationId.Parse("missed")).WaitAsync(Limit);
        await Until.TrueAsync("site a has trimmed", () => world.StoreA.Log(new(0)).Entries.Count == 0);
        world.HealLink();
        await world.UntilAsync("site b is in sync", () => world.Record(new(0)).InSync.Count == 2);
        await MoveAsync(world, new(0), B);

        Assert.Equal(2, sent.Count);
        Assert.Equal(0, await Feed(1).CountAsync().WaitAsync(Limit));
        Assert.Equal(2, await Feed(2).PostAsync(1, OperationId.Parse("missed")).WaitAsync(Limit));
    }

    /// <summary>F33: older silos read a store's record when they start, and find no incarnation in this form.</summary>
    [Fact]
    public void StoreRecord_InFormatTwo_IsWrapped()
    {
        var stored = """{"format2":{"incarnation":"life","runId":"run","isSettled":true,"flushesFirst":true}}"""u8.ToArray();
        var record = new StoreIdentityRecord("life", "run", true) { IsFormatTwo = true };

        Assert.Equal(stored, OwnershipRecords.Encode(record));
        Assert.Equal(record, OwnershipRecords.DecodeStore(stored));
    }

    /// <summary>F33.</summary>
    [Fact]
    public async Task Format_OneSiloKeepsTheWayBack_BeginsWhenItHasGoneAndStaysWithoutThatSite()
    {
        var format = 1;
        await using var world = await StartAsync(silosAtA: 1, timings: ShortSilence, configure: o => o.Format = format);
        IFeedGrain Feed() => world["a-1"].Grains.GetGrain<IFeedGrain>("k");
        await Feed().PostAsync(1, OperationId.Parse("old")).WaitAsync(Limit);
        format = 2;
        await RestartAsync("a-1");
        // Site b owns the grain now. A call waits for the link only as long as one attempt may take, which a busy machine can exceed.
        await world["a-1"].Services.GetRequiredService<ISiteLink>().GetPeer(B).WaitForConnectionAsync().WaitAsync(Limit);

        var refusal = await Assert.ThrowsAsync<StrongStateTooLargeException>(() => Feed().PostAsync(1_000, default).WaitAsync(Limit));
        Assert.Contains("Strong:Format=2", refusal.Message, StringComparison.Ordinal);
        Assert.False(world.StoreB.Inspect(groups => groups.Any(group => group.Standing.IsFormatTwo)));
        await RestartAsync("b-1");
        await Until.AnswerAsync(
            "the arbiter has the note", () => world.Arbiter.ReadAsync([OwnershipKeys.FormatTwo], CancellationToken.None),
            read => read.Entries[0].Exists);
        await world.StopAsync("b-1");
        await RestartAsync("a-1");

        Assert.Equal(1, await Retry.UntilOwnedAsync(() => Feed().PostAsync(1, OperationId.Parse("old"))));
        Assert.Equal(1_001, await Retry.UntilOwnedAsync(() => Feed().PostAsync(1_000, OperationId.Parse("large"))));

        async Task RestartAsync(string silo)
        {
            await world.StopAsync(silo);
            await world.StartSiloAsync(silo);
            await world.UntilAsync("all is served", () => world.Groups.All(group => world.ServerOf(group) is not null));
        }
    }

    private static (int Cells, int Records) Stored(VolatileStrongStore store) =>
        store.Inspect(groups => (groups.Sum(g => g.Current.Cells.Count), groups.Sum(g => g.Current.Records.Count)));

    private static Task MoveAsync(StrongWorld world, GroupId group, SiteId site) => Until.TrueAsync($"site {site} serves {group}", () =>
    {
        if (world.ServerOf(group) is { } server && server.Site != site) server.Engine.HandOver(group, site);
        return world.ServerOf(group)?.Site == site;
    });
}
