using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Tests.Stores;
using StackExchange.Redis;

namespace ActiveActive.Tests.Formats;

/// <summary>The fields in which a partition keeps its retired lives (F24).</summary>
public sealed class RetiredLivesFormatTests() : ReplicatedStoreTests(new ThrowawayRedis())
{
    [Fact]
    public async Task Log()
    {
        await using var store = await ConnectAsync();
        await using var redis = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        var (database, log, partition) = (redis.GetDatabase(), new RetiredLivesLog(store.Data.Tombstones), 0);
        await store.RetireAsync(0, store.Incarnation.Value, await store.ReadRetiredAsync(0), Lives(1, 2), areUntold: false);
        await log.AddAsync(0, store.Incarnation.Value, await log.ReadAsync(0, null, default), Lives(9), areUntold: true, default);
        var fields = (await database.HashGetAllAsync(Keys.Partition(0))).Where(field => field.Name.StartsWith("r"))
            .OrderBy(field => field.Name).ToDictionary(field => field.Name.ToString(), field => Convert.ToHexString((byte[])field.Value!));

        await Capture.HoldsAsync("store-retired-lives", 2, JsonSerializer.Serialize(fields), async captured =>
        {
            partition++;
            foreach (var (name, value) in JsonSerializer.Deserialize<Dictionary<string, string>>(captured)!)
                await database.HashSetAsync(Keys.Partition(partition), name, Convert.FromHexString(value));
            var retired = await store.ReadRetiredAsync(partition);
            return (retired.Version, Convert.ToHexString(retired.Lives.Encode()));
        }, (2L, Convert.ToHexString(Lives(1, 2, 9).Encode())));
    }

    private static LifeSet Lives(params int[] numbers) => LifeSet.Of(numbers.Select(n => new GrainLife(SiteId.Parse("a"), "a0", (ulong)n)));
}
