using ActiveActive.Silo;
using ActiveActive.Tests.Merging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace ActiveActive.Tests.Silo;

public sealed class PostgreSqlMembershipTests(
    PrivatePostgreSql server) : MembershipConformance, IClassFixture<PrivatePostgreSql>, IAsyncLifetime
{
    private string _connectionString = "";

    protected override (string Invariant, string ConnectionString) Database => (MembershipDialect.PostgreSql, _connectionString);

    [Fact]
    public async Task Schema_UserMayUseItAndCreateNothing_IsTakenAsItIs()
    {
        await ApplyAsync(_connectionString);
        await using var owner = new NpgsqlConnection(_connectionString);
        await owner.OpenAsync(TestContext.Current.CancellationToken);
        await using var grant = new NpgsqlCommand(
            "CREATE ROLE silo LOGIN; REVOKE CREATE ON SCHEMA public FROM PUBLIC; "
            + "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO silo", owner);
        await grant.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);

        await ApplyAsync(new NpgsqlConnectionStringBuilder(_connectionString) { Username = "silo" }.ConnectionString);
    }

    /// <summary>A migrating application may keep its existing database.</summary>
    [Fact]
    public async Task Schema_DatabaseHasTheStatesOfGrains_AddsItsQueriesToTheirs()
    {
        await OrleansTables.MakeAsync(_connectionString, TestContext.Current.CancellationToken);

        await ApplyAsync(_connectionString);

        Assert.Equal(12L, await ScalarAsync("SELECT count(*) FROM OrleansQuery"));
    }

    [Fact]
    public async Task Schema_DatabaseHasTheTablesOfOrleansOwnScripts_KeepsThem()
    {
        await ApplyAsync(_connectionString);
        await ScalarAsync(
            "DROP TABLE ActiveActiveSchema; UPDATE OrleansQuery SET QueryText = 'SELECT 0' WHERE QueryKey = 'GatewaysQueryKey'");

        await ApplyAsync(_connectionString);
        await ApplyAsync(_connectionString);

        Assert.Equal("SELECT 0", await ScalarAsync("SELECT QueryText FROM OrleansQuery WHERE QueryKey = 'GatewaysQueryKey'"));
    }

    public async ValueTask InitializeAsync() => _connectionString = await server.NewDatabaseAsync();

    public ValueTask DisposeAsync()
    {
        NpgsqlConnection.ClearAllPools();
        return ValueTask.CompletedTask;
    }

    private async Task<object?> ScalarAsync(string sql)
    {
        await using var connection = new NpgsqlConnection(_connectionString);
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>No retries: a refusal is final.</summary>
    private static Task ApplyAsync(string connectionString) =>
        new MembershipSchema(
            MembershipDialect.Create(MembershipDialect.PostgreSql, connectionString), TimeProvider.System,
            NullLogger<MembershipSchema>.Instance).ApplyAsync(TimeSpan.Zero, TestContext.Current.CancellationToken);
}
