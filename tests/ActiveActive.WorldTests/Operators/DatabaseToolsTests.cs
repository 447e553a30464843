using ActiveActive.LocalWorld.Services;
using ActiveActive.WorldTests.Postgres;

namespace ActiveActive.WorldTests.Operators;

/// <summary>O9: a site's database is moved with PostgreSQL's own tools, from the oldest installed version to the newest.</summary>
public sealed class DatabaseToolsTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("pg_dump")]
    [InlineData("pg_upgrade")]
    [InlineData("logical replication")]
    public async Task EveryKind_MovedToAnotherServer_AnswersAsBefore(string tool)
    {
        var installed = PostgresBinaries.Installed().Where(one => File.Exists(one.Program("pg_controldata")))
            .OrderBy(one => one.Major).ToArray();
        await using var old = new PostgresProcess
        {
            Binaries = installed.FirstOrDefault(), Settings = { "wal_level=logical", "max_wal_senders=10" },
        };
        await using var next = new PostgresProcess
        {
            Binaries = installed.LastOrDefault(), Settings = { "wal_retrieve_retry_interval=100", "max_logical_replication_workers=4" },
        };
        await Task.WhenAll(old.StartAsync(), next.StartAsync());
        output.WriteLine(
            $"{tool}: from {await old.ExecuteAsync("SHOW server_version")} to {await next.ExecuteAsync("SHOW server_version")}");
        await using var world = new OperatedSites(new(), ("a", old.ConnectionString), ("b", LabProvider.NewStore()));
        await world.FillAsync("ab");
        await world["a"].StopAsync();

        await (tool == "pg_upgrade" ? next.UpgradeFromAsync(old) : CopyAsync(old, next, isLogical: tool != "pg_dump"));
        world["a"].Memory.Server = next.ConnectionString;
        await world.StartAsync("a");
        await world.InSyncAsync("ab");

        await world.CheckAsync(tool);
        Assert.False((await world.CompareAsync()).HasFailed);
        Assert.Equal(true, await next.ExecuteAsync("SELECT count(*) = count(DISTINCT id) FROM aa_household.grain"));
    }

    /// <summary>O7, S28.</summary>
    [Fact]
    public async Task EveryKind_DeletedFromOneDatabase_IsRepairedAndBackedUpWithAReadingRole()
    {
        await using var server = new PostgresProcess();
        await server.StartAsync();
        await using var world = new OperatedSites(new(), ("a", server.ConnectionString), ("b", LabProvider.NewStore()));
        await world.FillAsync("ab");
        await world.CompareAsync();

        await server.ExecuteAsync("TRUNCATE aa_household.cell, aa_household.cell_patch, aa_household.result");
        Assert.False((await world.CompareAsync(repairs: true)).HasFailed);
        await world["b"].StopAsync();
        await world["a"].StopAsync();
        await world.StartAsync("a");
        await world.CheckAsync("a repair");

        await server.ExecuteAsync("CREATE ROLE reader LOGIN PASSWORD 'r' IN ROLE pg_read_all_data");
        await world.OperateAsync(
            "backup", "--to", $"{world.Folder}/backup", "--arbiter", world.Arbiter, "--store",
            $"a={server.ConnectionString};Username=reader;Password=r");
    }

    private static async Task CopyAsync(PostgresProcess old, PostgresProcess next, bool isLogical)
    {
        var dump = $"{old.Data}/dump";
        await old.RunAsync("pg_dump", ["--format=custom", $"--file={dump}", .. isLogical ? ["--schema-only"] : (string[])[]]);
        await next.RunAsync("pg_restore", "--exit-on-error", dump);
        if (!isLogical) return;
        await old.ExecuteAsync("CREATE PUBLICATION everything FOR ALL TABLES");
        await next.ExecuteAsync($"CREATE SUBSCRIPTION moving CONNECTION '{old.AdminUrl}/rented' PUBLICATION everything");
        await Until.AnswerAsync(
            "every table to be copied",
            () => next.ExecuteAsync("SELECT count(*) FROM pg_subscription_rel WHERE srsubstate <> 'r'"), left => left is 0L);
        await next.ExecuteAsync("DROP SUBSCRIPTION moving");
    }
}
