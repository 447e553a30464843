using ActiveActive.Tests.Merging;
using ActiveActive.Tests.Silo;
using StackExchange.Redis;

namespace ActiveActive.Tests.Export;

/// <summary>O11 with Orleans' own providers, and with each kind of server as the store of the site that owns the strong state.</summary>
public sealed class ExportCommandTests(PrivateRedis redis, PrivatePostgreSql postgres)
    : IClassFixture<PrivateRedis>, IClassFixture<PrivatePostgreSql>
{
    [Fact]
    public async Task Export_FromRedisToOrleansTablesInPostgreSql_GivesPlainOrleansEverything()
    {
        var database = await postgres.NewDatabaseAsync();
        await OrleansTables.MakeAsync(database, TestContext.Current.CancellationToken);
        await using (var admin = await ConnectionMultiplexer.ConnectAsync($"{redis.ConnectionString()},allowAdmin=true"))
        {
            await admin.GetServers()[0].ConfigSetAsync("appendfsync", "always");
            await admin.GetServers()[0].ConfigSetAsync("appendonly", "yes");
        }

        await using var application = new MovingOut((silo, name) => silo.AddAdoNetGrainStorage(
            name, options => (options.Invariant, options.ConnectionString) = ("Npgsql", $"{database};Maximum Pool Size=30")));
        application.Options.Stores["a"] = redis.ConnectionString();

        await application.RequireRoundTripAsync();
    }
}
