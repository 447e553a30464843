using ActiveActive.Replication;
using ActiveActive.Tests.Replication;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.WorldTests.Replication;

/// <summary>G3, G7: what grains return, and what blocks, while their store is unresponsive, wiped or damaged.</summary>
public sealed class StoreFaultTests
{
    [Fact]
    public async Task Grain_LoadedWhileTheStoreStalls_IsNeverShownAsEmpty()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Store:CommandTimeout"] = "00:00:05" });
        await ReplicatedSites.AnswerAsync(() => Words(sites.A, "stalled").Add("word", OperationId.Parse("once"), Ack.Local));
        var connection = sites.A.Services.GetRequiredService<StoreConnection>();
        var merger = sites.A.Services.GetRequiredService<GrainMerger>();
        var state = await ReplicatedSites.AnswerAsync(
            () => connection.Store.ReadStateAsync(connection.Keys.Grain("test.words/stalled", "words").ToString()));
        await sites.A.RestAsync("test.words/stalled");
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{sites.A.Store.ConnectionString},allowAdmin=true");

        await redis.GetServers()[0].ExecuteAsync("CLIENT", "PAUSE", 7000, "ALL");
        // Interleaves with the grain's calls: it has the state read once more while they are answered.
        var merge = ReplicatedSites.AnswerAsync(
            () => merger.MergeAsync("test.words/stalled", "words", [new EncodedDelta(state.Schema, state.State)]));

        Assert.Equal(["word"], await ReplicatedSites.AnswerAsync(() => Words(sites.A, "stalled").Read()));
        await merge;
    }

    [Fact]
    public async Task Store_LostEverything_WhatWasRemovedDoesNotComeBackWithOlderEvents()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:ComparePeriod"] = "1.00:00:00" });
        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"removed/{i}")];
        await Task.WhenAll(keys.Select(key => Words(sites.B, key).Add("old", default, Ack.Local)));
        await sites.UntilIdenticalAsync();
        // The other site's hub has the additions, and not the removals.
        await Task.WhenAll(keys.Select(key => Words(sites.A, key).Remove("old")));
        await sites.UntilIdenticalAsync();

        await sites.A.StopSiloAsync(0);
        await sites.A.Store.KillAsync();
        sites.A.Store.LoseData();
        await sites.A.Store.StartAsync();
        await sites.A.StartSiloAsync(0);
        await sites.UntilNothingIsMissingAsync();

        // Behind the older events of the same grains.
        await Task.WhenAll(keys.Select(key => Words(sites.B, key).Add("new", default, Ack.Local)));
        foreach (var key in keys)
        {
            string[] seen = [];
            await ReplicatedSites.UntilAsync(
                "the new word is there", async () => (seen = await Words(sites.A, key).Read()).Contains("new"));
            Assert.Equal(["new"], seen);
        }

        await sites.UntilIdenticalAsync();
    }

    [Fact]
    public async Task State_ThatIsDamagedAndCannotBeMendedNow_HoldsUpNoOtherGrain()
    {
        await using var sites = await ReplicatedSites.StartAsync(hubPartitions: 1);
        await Words(sites.A, "damaged").Add("word", default, Ack.Local);
        await sites.UntilIdenticalAsync();
        await sites.A.RestAsync("test.words/damaged");
        var connection = sites.A.Services.GetRequiredService<StoreConnection>();
        await using (var redis = await ConnectionMultiplexer.ConnectAsync(sites.A.Store.ConnectionString))
            await redis.GetDatabase().HashSetAsync(connection.Keys.Grain("test.words/damaged", "words").ToString(), "s", "\u0007no state");

        // Nobody can give it what it had.
        sites.A.CutLink();
        await Words(sites.B, "damaged").Add("another", default, Ack.Local);
        await Words(sites.B, "beside").Add("flows", default, Ack.Local);

        await ReplicatedSites.UntilAsync("others flow", async () => (await Words(sites.A, "beside").Read()).SequenceEqual(["flows"]));
        await ReplicatedSites.UntilAsync("the event is parked", async () => await sites.A.ParkedAsync() == 1);
        Assert.Equal(CallOutcome.NotApplied,
            (await Assert.ThrowsAnyAsync<ActiveActiveException>(() => Words(sites.A, "damaged").Read())).Outcome);
    }
}
