using ActiveActive.Arbitration;
using ActiveActive.Replication;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>F12: a store in another database than the first keeps its identity there, and leaves the others to whoever uses them.</summary>
public sealed class StoreDatabaseTests() : StoreServerTests(new RedisProcess())
{
    private readonly VolatileArbiter _arbiter = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Silo_RestartsWithAnotherDatabase_FindsTheSameLifeAndTouchesNoOther(bool isStrong)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true");
        await redis.GetDatabase(0).StringSetAsync("orders:1", "an application's own");
        string before;
        await using (var silo = await ConnectAsync(isStrong)) before = await silo.WriteAsync();

        await using var again = await ConnectAsync(isStrong);

        Assert.Equal(before, await again.WriteAsync());
        Assert.Equal(["orders:1"], redis.GetServers()[0].Keys(0).Select(key => key.ToString()));
        Assert.Equal("an application's own", await redis.GetDatabase(0).StringGetAsync("orders:1"));
    }

    /// <summary>Earlier versions left an identity in the first database as well. The one beside the data counts.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Silo_FindsAnotherIdentityInTheFirstDatabase_GoesOnWithTheOneBesideTheData(bool isStrong)
    {
        string before;
        await using (var silo = await ConnectAsync(isStrong)) before = await silo.WriteAsync();
        await using (var redis = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString))
        {
            await redis.GetDatabase(0).HashSetAsync(
                new ReplicatedKeys("test").Identity, [new("run", "an earlier one"), new("i", "left behind"), new("f", "1")]);
            await redis.GetDatabase(0).HashSetAsync(new StrongKeys("test").Store, [new("i", "left behind")]);
        }

        await using var again = await ConnectAsync(isStrong);

        Assert.Equal(before, await again.WriteAsync());
    }

    private Task<SiteStoreUser> ConnectAsync(bool isStrong) =>
        SiteStoreUser.ConnectAsync(isStrong, $"{Server.ConnectionString},defaultDatabase=1", _arbiter, NullLoggerFactory.Instance);
}
