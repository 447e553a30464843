using ActiveActive.Conformance;
using ActiveActive.Operator.Stores;
using ActiveActive.PostgreSql;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace ActiveActive.WorldTests.Postgres;

/// <summary>O7, O9: what administrators and their tools do to a database.</summary>
public sealed class PostgresUnderCareTests(SharedPostgres postgres) : StoreServerTests(postgres.Server), IClassFixture<SharedPostgres>
{
    private const string NewGrain = "INSERT INTO aa.grain VALUES ($1, DEFAULT, 0, 0, 0, 0, 0, 0, 0, 0, 0, '', '', NULL, '') RETURNING id";

    private PostgresProcess Postgres => (PostgresProcess)Server;

    [Fact]
    public async Task Sequence_BehindItsTable_IsRaisedAtAdmission()
    {
        await using var before = await ConnectAsync();
        await before.WriteAsync(NewGrain, ["a"u8.ToArray()]);
        var last = await before.WriteAsync<long>(NewGrain, ["b"u8.ToArray()]);
        await Postgres.ExecuteAsync("ALTER TABLE aa_test.grain ALTER id RESTART");

        await using var store = await ConnectAsync();

        Assert.True(await store.WriteAsync<long>(NewGrain, ["c"u8.ToArray()]) > last);
    }

    [Fact]
    public async Task Database_WhoseSessionsRunNoTriggers_IsRefused()
    {
        await Postgres.ExecuteAsync("CREATE DATABASE migrated OWNER tenant");
        await Postgres.ExecuteAsync("ALTER DATABASE migrated SET session_replication_role = replica");

        var refusal = await Assert.ThrowsAsync<StoreException>(() => ConnectAsync(to => to.ConnectionString += ";Database=migrated"));

        Assert.Contains("session_replication_role", refusal.Message);
    }

    [Fact]
    public async Task Probe_WhileRealWritesFindNoRoom_Fails()
    {
        await using var store = await ConnectAsync();
        var strong = new PostgresStrongData(store);
        await strong.ProbeAsync("a-1", default);

        await Until.HoldsAsync("a probe to fail", async () =>
        {
            await Assert.ThrowsAsync<StoreException>(() => store.WriteAsync("DO 'BEGIN RAISE disk_full; END'", []));
            return await Record.ExceptionAsync(() => strong.ProbeAsync("a-1", default)) is StoreException ? null : "it is answered";
        });
    }

    [Fact]
    public async Task Probe_WhileATableOfStatesIsLocked_Fails()
    {
        await using var store = await ConnectAsync(options => options.CallTimeout = TimeSpan.FromSeconds(2));
        await using var session = new NpgsqlConnection($"{Server.ConnectionString};Pooling=false;GSS Encryption Mode=Disable");
        await session.OpenAsync();
        await using var locking = new NpgsqlCommand("BEGIN; LOCK aa_test.cell IN SHARE MODE", session);
        await locking.ExecuteNonQueryAsync();

        await Assert.ThrowsAsync<StoreException>(() => new PostgresStrongData(store).ProbeAsync("a-1", default));
    }

    [Theory]
    [InlineData("idle_session_timeout", "2s")]
    [InlineData("default_transaction_read_only", "on")]
    public async Task Sessions_EndedOrReadOnlyInThePool_FailNoWrite(string setting, string value)
    {
        await using var store = await ConnectAsync(options => options.ConnectionString += $";Application Name={setting}");
        await Task.WhenAll(Enumerable.Range(0, 4)
            .Select(_ => store.ReadAsync<string>("SELECT set_config($1, $2, false), pg_sleep(0.2)", [setting, value])));
        await Until.AnswerAsync(
            "idle sessions to end",
            () => Postgres.ExecuteAsync("SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'idle%'"),
            count => count is 0L);

        for (byte key = 0; key < 8; key++) Assert.True(await store.WriteAsync(NewGrain, [new[] { key }]));
    }

    [Fact]
    public async Task View_WhoseTriggerWasOff_IsRefusedAndThenBuiltAnew()
    {
        await using var store = await ConnectAsync();
        var view = new PostgresView(store, new("v", new(IsStrong: false, 0, "t/", "|s"), ["one"]));
        var round = (await view.BeginAsync(default))!;
        await view.EndAsync(round, isWhole: true, round.BeganAt, null, default);
        await Postgres.ExecuteAsync(
            "ALTER TABLE aa_test.grain DISABLE TRIGGER USER; INSERT INTO aa_test.v_rows VALUES (gen_random_uuid(), 1, '', '', '1')");
        await store.WriteAsync(NewGrain, ["t/1|s"u8.ToArray()]);

        Assert.Contains("triggers", (await Assert.ThrowsAsync<StoreException>(() => view.BeginAsync(default))).Message);
        Assert.Null((await view.ReadStandingAsync(default)).AsOf);
        await Postgres.ExecuteAsync("ALTER TABLE aa_test.grain ENABLE TRIGGER USER");
        await view.BeginAsync(default);

        Assert.Single(await view.ReadChangesAsync(default, default));
        Assert.Equal(0L, await Postgres.ExecuteAsync("SELECT count(*) FROM aa_test.v_rows"));
    }

    [Fact]
    public async Task Rows_SwapTheirValuesUnderAUniqueIndex_AreWritten()
    {
        await using var store = await ConnectAsync();
        var view = new PostgresView(store, new("v", new(IsStrong: false, 0, "t/", "|s"), ["one"]));
        var round = (await view.BeginAsync(default))!;
        await Postgres.ExecuteAsync("CREATE UNIQUE INDEX ON aa_test.v_rows (state)");

        await view.WriteAsync(round, [Row("a", "1"), Row("b", "2")], default);
        await view.WriteAsync(round, [Row("a", "2"), Row("b", "1")], default);

        Assert.Equal("b", await Postgres.ExecuteAsync("SELECT key FROM aa_test.v_view WHERE state = '1'"));

        static ViewRow Row(string key, string state) => new(new(Columns.IdOf(key), key, 0, 1, default, []), key, state, true);
    }

    [Fact]
    public async Task Database_OfAnotherSiteOrWithoutTheSchema_IsLeftAsItIs()
    {
        await Assert.ThrowsAsync<EmptyStoreException>(() => ConnectAsync(options => options.OnlyReads = true));
        Assert.Equal(DBNull.Value, await Postgres.ExecuteAsync("SELECT to_regnamespace('aa_test')::text"));

        await new StoreSet(SiteId.Parse("a"), Server.ConnectionString, "test").LabelAsync(null, default);
        var refusal =
            await Assert.ThrowsAsync<StoreException>(() => ConnectAsync(options => options.Claim = new("test", SiteId.Parse("b"), 0)));
        Assert.Contains("given as b/0 is store a/0", refusal.Message);
    }

    private Task<PostgresStore> ConnectAsync(Action<ScriptedStoreOptions>? change = null)
    {
        var options = Server.Options;
        change?.Invoke(options);
        return new PostgresStore(options, "test", admission: null, NullLogger.Instance).ConnectAsync(default);
    }
}
