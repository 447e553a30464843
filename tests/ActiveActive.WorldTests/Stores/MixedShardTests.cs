using ActiveActive.Testing;
using ActiveActive.Tests.Shards;
using ActiveActive.WorldTests.Postgres;

namespace ActiveActive.WorldTests.Stores;

/// <summary>Store 0 on Redis, and store 1 on PostgreSQL.</summary>
public sealed class MixedShardTests(SharedPostgres postgres) : ShardConformance, IClassFixture<SharedPostgres>, IAsyncDisposable
{
    private readonly RedisProcess _redis = new();

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    protected override async Task<string> ChooseStoresAsync(TwoSitesOptions options)
    {
        if ((postgres.Server.Missing ?? _redis.Missing) is { } reason) Assert.Skip(reason);
        await _redis.StartAsync();
        options.Stores["a"] = _redis.ConnectionString;
        return postgres.Server.ConnectionString;
    }
}
