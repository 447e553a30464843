using ActiveActive.Silo.InMemory;
using ActiveActive.Store;
using ActiveActive.Testing;
using ActiveActive.Tests.Views;

namespace ActiveActive.Tests.Shards;

/// <summary>G10, S20: several stores in memory.</summary>
public sealed class ShardTests : ShardConformance
{
    [Fact]
    public async Task Store_DownAndThenEmpty_AffectsOnlyItsShare()
    {
        await using var sites = await StartAsync();
        var (strong, replicated) = (new Parcels<StrongParcel>(), new Parcels<ReplicatedParcel>());
        foreach (var key in Enumerable.Range(1, 12))
            await Task.WhenAll(strong.PutAsync(sites.A, key, key), replicated.PutAsync(sites.A, key, key));
        await SpreadAsync(sites.A, from: 0, to: 1, over: [0, 1]);
        await Task.WhenAll(strong.AssertCurrentAsync(sites.A), replicated.AssertCurrentAsync(sites.A), AddAsync(sites.A, round: 1));
        await sites.SettledAsync();
        var (store, second) = (StoreOf(sites.A), sites.A.Memory.Shards["1"]);
        var before = (First: store.IncarnationOf(0), Second: store.IncarnationOf(1));

        second.Stop();
        var shares = Enumerable.Range(100, 20).Select(key => CountOf<ReplicatedCount>(sites.A, key))
            .ToLookup(count => store.Keys.PartitionFor($"{count.GetGrainId()}") % 2);
        await shares[0].First().AddAsync(OperationId.Parse("1"));
        var refusal = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => shares[1].First().AddAsync(OperationId.Parse("1")));
        second.Lose();
        second.Start();

        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        await Until.TrueAsync("store 1 is another incarnation", () => store.IncarnationOf(1) != before.Second);
        await sites.A.WhenCompleteAsync(sites.B.Id, default);
        Assert.Equal(before.First, store.IncarnationOf(0));
        Assert.All(await Task.WhenAll(CountsOf(sites.A).Select(count => count.ReadAsync())), sum => Assert.Equal(1, sum));

        await sites.A.StopAsync();
        sites.A.Settings.Clear();
        await AssertRefusedAsync("set Store:Shards:1:ConnectionString");
        sites.A.Settings["Replication:Partitions"] = "64";
        await AssertRefusedAsync("has 128 partitions");
        (sites.A.Memory.Shards["2"], sites.A.Settings["Store:Shards:2:ConnectionString"]) = (second, MemoryStore.ConnectionString);
        await AssertRefusedAsync("given as a/2 is store a/1");

        async Task AssertRefusedAsync(string why) =>
            Assert.Contains(why, $"{await Assert.ThrowsAnyAsync<Exception>(() => sites.A.StartAsync())}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new[] { 0 }, new[] { 0, 1 }, 32)]
    [InlineData(new[] { 0, 1 }, new[] { 0, 1, 2 }, 21)]
    [InlineData(new[] { 0, 1, 2, 3 }, new[] { 0, 3 }, 32)]
    public void Spreading_ToOtherStores_IsEvenAndMovesTheFewest(int[] before, int[] after, int fewest)
    {
        var (layout, moved) = (Spreading.Aim(Spreading.First(64, 5, before), after), 0);

        while (!Spreading.IsDone(layout))
        {
            layout = layout.Move is null ? Spreading.Begin(layout, Spreading.NextMove(layout)!) : Spreading.Advance(layout);
            layout = StoreLayout.Decode(layout.Encode());
            moved += layout.Move?.Phase == MovePhase.Leaving ? layout.Move.Numbers.Length : 0;
        }

        Assert.Equal(fewest, moved);
        Assert.Equal(after, layout.Used());
        Assert.All(layout.Partitions.CountBy(store => store), share => Assert.InRange(share.Value - (64 / after.Length), 0, 1));
    }

    [Fact]
    public void Groups_OfOneSite_AreInAllStores()
    {
        var grown = Spreading.Aim(Spreading.First(64, 64, [0]), [0, 1]);
        while (!Spreading.IsDone(grown))
            grown = grown.Move is null ? Spreading.Begin(grown, Spreading.NextMove(grown)!) : Spreading.Advance(grown);

        Assert.All(
            [grown, Spreading.First(64, 64, [0, 1])],
            layout => Assert.Equal(16, layout.Groups.Where((store, group) => group % 2 == 0 && store == 0).Count()));
    }

    protected override Task<string> ChooseStoresAsync(TwoSitesOptions options) => Task.FromResult(MemoryStore.ConnectionString);
}
