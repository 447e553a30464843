using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Merging;
using ActiveActive.Tests.Sharing;
using ActiveActive.Tests.Silo;
using Npgsql;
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

    /// <summary>In a site, such a provider writes a format that plain Orleans cannot read.</summary>
    [Fact]
    public async Task Export_FromPostgreSqlToOrleansRedisProvider_GivesPlainOrleansEverything()
    {
        var (store, server) = (await postgres.NewDatabaseAsync(), $"{redis.ConnectionString()},defaultDatabase=1");
        await RunAsync(store, "ALTER SYSTEM SET fsync = on");
        await RunAsync(store, "SELECT pg_reload_conf()");
        await Until.AnswerAsync("the server to flush", () => RunAsync(store, "SHOW fsync"), value => value is "on");
        await using var application = new MovingOut((silo, name) =>
            silo.AddRedisGrainStorage(name, options => options.ConfigurationOptions = ConfigurationOptions.Parse(server)));
        application.Options.Stores["a"] = store;

        await application.RequireRoundTripAsync();
    }

    [Fact]
    public async Task Export_SiteLocalStateInARedisProvider_NamesIt()
    {
        var server = $"{redis.ConnectionString()},defaultDatabase=2";
        await using var application = new MovingOut((silo, name) =>
            silo.AddRedisGrainStorage(name, options => options.ConfigurationOptions = ConfigurationOptions.Parse(server)));
        await application.MoveInAsync();
        await application.Sites.A.Grains.Script<LocalSum>("k").DoAsync(g => g.WriteAsync());

        var (code, text) = await application.ExportAsync();

        Assert.Equal(1, code);
        Assert.Contains("test.LocalSum, 'sum' (1, such as test.LocalSum/k)", text, StringComparison.Ordinal);
    }

    private static async Task<object?> RunAsync(string database, string statement)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(statement);
        return await command.ExecuteScalarAsync();
    }
}

[GrainType($"test.{nameof(LocalSum)}"), SiteLocal]
public sealed class LocalSum([PersistentState("sum", Paged.Provider)] IPersistentState<Sum> sum) : Scripted
{
    internal Task WriteAsync() => sum.WriteStateAsync();
}
