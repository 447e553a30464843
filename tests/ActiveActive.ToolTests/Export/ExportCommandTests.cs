using ActiveActive.Silo.Export;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Merging;
using ActiveActive.Tests.Sharing;
using ActiveActive.Tests.Silo;
using Npgsql;
using StackExchange.Redis;
using static ActiveActive.Tests.Export.MovingOut;

namespace ActiveActive.Tests.Export;

/// <summary>O11 with Orleans' own providers, and with each kind of server as the store of the site that owns the strong state.</summary>
public sealed class ExportCommandTests(PrivateRedis redis, PrivatePostgreSql postgres)
    : IClassFixture<PrivateRedis>, IClassFixture<PrivatePostgreSql>
{
    [Fact]
    public async Task Export_FromRedisToOrleansTablesInPostgreSql_GivesPlainOrleansEverything()
    {
        await using (var admin = await ConnectionMultiplexer.ConnectAsync($"{redis.ConnectionString()},allowAdmin=true"))
        {
            await admin.GetServers()[0].ConfigSetAsync("appendfsync", "always");
            await admin.GetServers()[0].ConfigSetAsync("appendonly", "yes");
        }

        await using var application = await OnOrleansTablesAsync();
        application.Options.Stores["a"] = redis.ConnectionString();

        await application.RequireRoundTripAsync();
    }

    [Fact]
    public async Task Export_FromPostgreSqlToOrleansRedisProvider_GivesPlainOrleansEverything()
    {
        var store = await postgres.NewDatabaseAsync();
        await RunAsync(store, "ALTER SYSTEM SET fsync = on");
        await RunAsync(store, "SELECT pg_reload_conf()");
        await Until.AnswerAsync("the server to flush", () => RunAsync(store, "SHOW fsync"), value => value is "on");
        await using var application = OnRedis(database: 1);
        application.Options.Stores["a"] = store;

        await application.RequireRoundTripAsync();
    }

    [Fact]
    public async Task Export_SiteLocalStateInARedisProvider_NamesOnlyRowsInOurEarlierFormat()
    {
        await using var application = OnRedis(database: 2);
        await application.MoveInAsync();
        foreach (var key in (string[])["k", "plain"]) await application.Sites.A.Grains.Script<LocalSum>(key).DoAsync(g => g.WriteAsync());
        await using var server = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString());
        var row = server.GetServers()[0].Keys(2, "*/test.LocalSum/k/sum").Single();
        await server.GetDatabase(2).HashSetAsync(row, "data", "\u0001\0\u0001{}");

        var (code, text) = await application.ExportAsync();

        Assert.Equal(1, code);
        Assert.Contains("test.LocalSum, 'sum' (1, such as test.LocalSum/k)", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_OfStatesThatSqlKeepsInOneRow_NamesThemAndLeavesTheRowAlone()
    {
        await using var application = await OnOrleansTablesAsync();
        await application.MoveInAsync();
        // Only the hash of a key tells the last four apart.
        string[] shared = ["012", "0012", "of two classes"], apart = ["alone", "0", $"{Guid.Empty:N}", "name", "0+name"];
        foreach (var key in shared.Concat(apart)) await IncrementAsync(application.Sites.A.Grains, key);
        await application.Sites.B.Grains.Script<PageWorker>("of two classes").DoAsync(g => g.IncrementAsync());

        var (refused, partial) = (await application.ExportAsync(), await application.ExportAsync("--partial"));

        Assert.Equal((1, 0), (refused.Code, partial.Code));
        string[] said = ["site a: test.Declared, 'page' (3,", "site a: test.PageWorker, 'page' (1,", "has one row", "Nothing was written"];
        Assert.All(said, line => Assert.Contains(line, refused.Text, StringComparison.Ordinal));
        await using var plain = await application.StartPlainAsync();
        foreach (var key in shared) Assert.Equal("False 0", await CountAsync(plain.Grains, key));
        foreach (var key in apart) Assert.Equal("True 1", await CountAsync(plain.Grains, key));
    }

    [Fact]
    public async Task Export_ToOneDatabaseUnderTwoConnectionStrings_NamesTheStatesThatShareARow()
    {
        await using var application = await OnOrleansTablesAsync();
        await application.MoveInAsync();
        await IncrementAsync(application.Sites.A.Grains, "0ab");
        await application.Sites.A.Grains.Script<PageElsewhere>("AB").DoAsync(g => g.IncrementAsync());

        var (code, text) = await application.ExportAsync("--plan");

        Assert.Equal(1, code);
        string[] said = ["site a: test.Declared, 'page' (1,", "site a: test.PageElsewhere, 'page' (1,", "has one row"];
        Assert.All(said, line => Assert.Contains(line, text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Export_OverTheSqlRowOfASiteLocalState_NamesItAndOverwritesOnlyIfToldAndOfTheSameClass()
    {
        await using var application = await OnOrleansTablesAsync();
        application.Without.Clear();
        await application.MoveInAsync();
        var a = application.Sites.A.Grains;
        string[] keys = ["both", "both", "alone"];
        foreach (var key in keys) await IncrementAsync(a, key);
        await a.Script<LocalPage>("both").DoAsync(g => g.IncrementAsync());
        await IncrementAsync(a, "of another class");
        await a.Script<LocalSumAsPage>("of another class").DoAsync(g => g.WriteAsync());

        var refused = await application.ExportAsync();

        Assert.Equal(1, refused.Code);
        string[] said =
        [
            "site a: test.LocalPage, site-local 'page' (1, such as test.LocalPage/both)",
            "site a: test.Declared, 'page', rows of another class (1, such as test.Declared/of another class)", "Nothing was written",
        ];
        Assert.All(said, line => Assert.Contains(line, refused.Text, StringComparison.Ordinal));

        Assert.Equal(0, (await application.ExportAsync("--partial")).Code);

        await using var plain = await application.StartPlainAsync();
        Assert.Equal(["True 2", "True 2", "True 1"], await Task.WhenAll(keys.Select(key => CountAsync(plain.Grains, key))));
        Assert.True((await ReadRowAsync<LocalSumAsPage>(plain.Grains.ServiceProvider, "page", "of another class")).RecordExists);
    }

    /// <summary>As when the database was away during the plan.</summary>
    [Fact]
    public async Task Write_MeetsASiteLocalRowThatNoPlanHasNamed_LeavesItAlone()
    {
        await using var application = await OnOrleansTablesAsync();
        application.Without.Clear();
        await application.MoveInAsync();
        var (a, stop) = (application.Sites.A, TestContext.Current.CancellationToken);
        foreach (var key in (string[])["both", "both"]) await IncrementAsync(a.Grains, key);
        await a.Grains.Script<LocalPage>("both").DoAsync(g => g.IncrementAsync());
        var desk = a.Services.GetRequiredService<ExportDesk>();
        await desk.PauseAsync("closed", stop);
        await desk.SweepAsync(stop);

        var pages = await Task.WhenAll(Enumerable.Range(0, desk.Describe().Parts["strong"])
            .Select(group => desk.StepAsync("write", "strong", group, after: null, [], isPartial: false, stop)));

        var line = Assert.Single(pages.SelectMany(page => page.Lines));
        Assert.Equal(("left", "test.Declared/both"), (line.Fate, line.Example));
        await using var plain = await application.StartPlainAsync();
        Assert.Equal("True 1", await CountAsync(plain.Grains, "both"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Export_ToADatabaseThatTheSitesNoLongerRead_NamesTheRowsThatWouldComeBack(bool isSql)
    {
        await using var application = isSql ? await OnOrleansTablesAsync() : OnRedis(database: 3);
        await using (var plain = await application.StartPlainAsync())
        {
            foreach (var key in (string[])["0ab", "gone", "cleared before", "cleared since"]) await IncrementAsync(plain.Grains, key);
            await plain.Grains.Script<Declared>("cleared before").DoAsync(g => g.Page.ClearStateAsync());
        }

        application.Options.Settings["Sharing:Import"] = "None";
        await application.MoveInAsync();
        await IncrementAsync(application.Sites.A.Grains, "0ab");
        await application.Sites.A.Grains.Script<Declared>("cleared since").DoAsync(g => g.Page.ClearStateAsync());

        var (code, text) = await application.ExportAsync();

        Assert.Equal(1, code);
        string[] said =
        [
            "test.Declared, 'page', old rows (1, such as test.Declared/gone)", "cannot list them",
            "test.Unnamed, undeclared states, old rows", "Nothing was written",
        ];
        Assert.All(said, line => Assert.Contains(line, text, StringComparison.Ordinal));
    }

    private MovingOut OnRedis(int database) => new((silo, name) => silo.AddRedisGrainStorage(name, options =>
        options.ConfigurationOptions = ConfigurationOptions.Parse($"{redis.ConnectionString()},defaultDatabase={database}")));

    private async Task<MovingOut> OnOrleansTablesAsync()
    {
        var database = await postgres.NewDatabaseAsync();
        await OrleansTables.MakeAsync(database, TestContext.Current.CancellationToken);
        return new((silo, name) => silo.AddAdoNetGrainStorage(name, options => (options.Invariant, options.ConnectionString) =
            ("Npgsql", $"{database};Maximum Pool Size={(name == PageElsewhere.Provider ? 4 : 30)}")))
        {
            // Nothing tells their rows from those of shared states.
            Without = { typeof(LocalPage), typeof(LocalSum) },
        };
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

[GrainType($"test.{nameof(LocalSumAsPage)}"), SiteLocal]
public sealed class LocalSumAsPage([PersistentState("page", Paged.Provider)] IPersistentState<Sum> sum) : Scripted
{
    internal Task WriteAsync() => sum.WriteStateAsync();
}

[GrainType($"test.{nameof(PageElsewhere)}")]
public sealed class PageElsewhere([PersistentState("page", PageElsewhere.Provider)] IPersistentState<Page> page) : Paged(page)
{
    internal new const string Provider = "db";
}
