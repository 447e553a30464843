using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using StackExchange.Redis;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.Replication;

public sealed class SlowRepairTests
{
    /// <summary>G3: a read during a repair of the same grain waits until the repair is stored.</summary>
    [Fact]
    public async Task State_BroughtByARepair_IsThereBeforeTheGrainAnswers()
    {
        await using var sites = await ReplicatedSites.StartAsync(isOnRedis: true);
        await Words(sites.A, "like").Add("word", default, Ack.Local);
        var connection = sites.A.Services.GetRequiredService<StoreConnection>();
        var merger = sites.A.Services.GetRequiredService<GrainMerger>();
        var standIns = sites.A.Services.GetRequiredService<StandIns>();
        var theirs = await connection.Store.ReadStateAsync(connection.Keys.Grain("test.words/like", "words").ToString());
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{sites.A.Store.ConnectionString},allowAdmin=true");

        await redis.GetServers()[0].ExecuteAsync("CLIENT", "PAUSE", 1000, "WRITE");
        var repair = merger.MergeAsync(
            "test.words/brought", "words", [new EncodedDelta(theirs.Schema, theirs.State)], sites.A.Incarnation, isWhole: true);
        await ReplicatedSites.UntilAsync(
            "the repair has begun", () => Task.FromResult(standIns.Has("test.words/brought", "words")));

        Assert.Equal(["word"], await Words(sites.A, "brought").Read());
        Assert.True((await repair)[0] <= MergeAnswer.AlreadyApplied);
    }
}
