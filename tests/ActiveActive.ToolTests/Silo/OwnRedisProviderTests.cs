using ActiveActive.Silo;
using Orleans.Storage;
using StackExchange.Redis;

namespace ActiveActive.Tests.Silo;

/// <summary>The name <c>redis</c> is the site's store only for an application that has no provider of that name.</summary>
public sealed class OwnRedisProviderTests(PrivateRedis redis) : IClassFixture<PrivateRedis>
{
    [Theory, InlineData(0), InlineData(1)]
    public async Task ProviderNamedRedis_OfTheApplicationOrNot_UsesItsOwnDatabaseOrTheStore(int database)
    {
        var key = $"{Guid.NewGuid():N}";
        using var silo = new TestSilo(store: redis.ConnectionString());
        await using var host = silo.Build(builder =>
        {
            if (database == 0) return;
            builder.Services.AddRedisGrainStorage("redis", (Orleans.Persistence.RedisStorageOptions own) =>
                own.ConfigurationOptions = ConfigurationOptions.Parse($"{redis.ConnectionString()},defaultDatabase={database}"));
        });
        await host.App.StartAsync(TestContext.Current.CancellationToken);

        await host.App.Services.GetRequiredService<IGrainFactory>().GetGrain<INoteGrain>(key).Write(1);
        await host.App.Services.GetRequiredKeyedService<IGrainStorage>("redis").WriteStateAsync(
            "named", GrainId.Create("test.named", key), new GrainState<NoteState>(new()), TestContext.Current.CancellationToken);

        await using var connection = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString());
        Assert.Single(connection.GetServers()[0].Keys(0, $"*/{key}/note"));
        Assert.Single(connection.GetServers()[0].Keys(database, $"*/{key}/named"));
    }
}
