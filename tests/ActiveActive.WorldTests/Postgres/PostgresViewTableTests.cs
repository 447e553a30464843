using System.Linq.Expressions;
using System.Text.Json.Nodes;
using ActiveActive.PostgreSql;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Postgres;

/// <summary>V1, step by step: no change is dropped before its row is written, and no old row replaces a new one.</summary>
public sealed class PostgresViewTableTests(SharedPostgres postgres) : StoreServerTests(postgres.Server), IClassFixture<SharedPostgres>
{
    private static readonly ViewDefinition Cells = new("v", new(IsStrong: true, 0, "t/", "|s"), ["one"]);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task View_OverStatesThatAreThere_GetsEachAndAgainForAnotherShape(bool isStrong)
    {
        await using var store = await ConnectAsync();
        await PlantAsync(10_000);
        var view = Cells with { Source = Cells.Source with { IsStrong = isStrong } };
        Assert.Equal(5_000, await RunRoundAsync(new PostgresView(store, view)));

        await EndLeaseAsync();
        var newer = new PostgresView(store, view with { Shape = ["one", "two"] });
        await newer.BeginAsync(default);
        Assert.Equal(["one"], (await newer.ReadStandingAsync(default)).Shape);
        Assert.Equal((5_000, 0), (await RunRoundAsync(newer), await RunRoundAsync(newer)));
        Assert.Equal(["one", "two"], (await newer.ReadStandingAsync(default)).Shape);

        await SqlAsync("CALL aa.drop_view('v')");
        await SqlAsync("DELETE FROM aa.cell; DELETE FROM aa.grain");
        Assert.Equal(0L, await SqlAsync("SELECT count(*) FROM aa.projection_change"));
    }

    [Fact]
    public async Task State_WrittenAfterItWasRead_StaysChangedAndAnEarlierRoundWritesNothing()
    {
        await using var store = await ConnectAsync();
        var (table, other) = (new PostgresView(store, Cells), new PostgresView(store, Cells));
        var round = (await table.BeginAsync(default))!;
        await PlantAsync(2);
        ViewRow[] rows = [.. (await table.ReadChangesAsync(default, default)).Select(RowOf)];

        await SqlAsync("UPDATE aa.cell SET state = 'later', place = 9");
        await table.WriteAsync(round, rows, default);
        Assert.Equal(9, Assert.Single(await table.ReadChangesAsync(default, default)).Version);

        await EndLeaseAsync();
        await RunRoundAsync(other);
        await Assert.ThrowsAsync<StoreException>(() => table.WriteAsync(round, rows, default));
        Assert.Equal(9L, await SqlAsync("SELECT version FROM aa.v_view"));

        round = (await other.BeginAsync(default))!;
        await Server.KillAsync();
        await Server.StartAsync();
        await store.ReadmitAsync(default);
        Assert.Contains(
            "another round", (await Assert.ThrowsAsync<StoreException>(() => other.WriteAsync(round, rows, default))).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cell_ThatAFullCopyLacks_IsChangedBeforeItsGroupCountsAsShown()
    {
        await using var store = await ConnectAsync();
        var table = new PostgresView(store, Cells);
        await PlantAsync(2);
        await SqlAsync("UPDATE aa.cell_head SET copy = 'new'");
        await table.BeginAsync(default);
        Assert.True(Assert.Single(await table.ReadChangesAsync(default, default)).IsBeingCopied);
        Assert.Equal(-1, Assert.Single(await table.ReadHeadsAsync(default)).Shown);
        await RunRoundAsync(table);

        await SqlAsync("UPDATE aa.cell_head SET copy = '', generation = 'new'; INSERT INTO aa.generation VALUES (0, 'g')");

        Assert.Equal(0, Assert.Single(await table.ReadHeadsAsync(default)).Shown);
        Assert.True(Assert.Single(await table.ReadChangesAsync(default, default)).State.IsEmpty);
    }

    /// <summary>The two that the manual shows.</summary>
    [Fact]
    public async Task Queries_OfAUserWhoOwnsNothing_FollowTheOwnersIndexes()
    {
        await postgres.Server.ExecuteAsync(
            $"CREATE ROLE guest LOGIN PASSWORD 'p'; {new PostgresSchema("test").ScriptFor("guest", version: 0)}");
        await using var store = await ConnectAsync(";Username=guest;Password=p");
        await PlantAsync(20_000);
        await RunRoundAsync(new PostgresView(store, Cells));
        await SqlAsync("""
            CREATE INDEX by_all ON aa.v_rows USING gin (state jsonb_path_ops); CREATE INDEX by_total ON aa.v_rows ((state -> 'total'));
            ANALYZE aa.v_rows
            """);

        await AssertFollowsAsync("by_all", new ViewFilter.Any(["lines"], new ViewFilter.Equal(["sku"], JsonValue.Create(8))));
        await AssertFollowsAsync("by_total", new ViewFilter.Ordered(["total"], ExpressionType.LessThan, JsonValue.Create(3)));

        async Task AssertFollowsAsync(string index, ViewFilter filter)
        {
            var (text, arguments) = FilterSql.Page("aa_test.v_rows", filter, default, 101);
            var plan = await store.SendAsync<string>(
                new($"EXPLAIN {text}", arguments, row => row.GetString(0), false) { IsAdHoc = true }, default);
            Assert.Contains(plan, line => line.Contains(index, StringComparison.Ordinal));
            Assert.Single(await new PostgresView(store, Cells).FindAsync(filter, default, 101, default));
        }
    }

    [Fact]
    public async Task Schema_OfVersionOne_IsMigratedByItsOwnerWithItsData()
    {
        await postgres.Server.ExecuteAsync(
            $"CREATE ROLE other LOGIN PASSWORD 'p'; SET ROLE tenant; {new PostgresSchema("test").ScriptOf(1)}");
        await SqlAsync("GRANT USAGE ON SCHEMA aa TO other; GRANT ALL ON ALL TABLES IN SCHEMA aa TO other");
        await PlantAsync(2);

        var refused = await Assert.ThrowsAsync<StoreException>(() => ConnectAsync(";Username=other;Password=p"));
        await using var store = await ConnectAsync();

        Assert.Contains("activeactive schema --from 1", refused.Message, StringComparison.Ordinal);
        Assert.Equal(1, await RunRoundAsync(new PostgresView(store, Cells)));
        await SqlAsync("UPDATE aa.format SET version = version + 1");
        await store.ReadmitAsync(default);
    }

    private static ViewRow RowOf(ChangedState state) =>
        new(state, state.Name, $$"""{"total":{{state.Version}},"lines":[{"sku":{{state.Version}}}]}""", IsFinal: true);

    /// <returns>How many rows it has written.</returns>
    private static async Task<int> RunRoundAsync(PostgresView table)
    {
        var (round, count) = ((await table.BeginAsync(default))!, 0);
        for (var after = Guid.Empty; await table.ReadChangesAsync(after, default) is [.., var last] page; after = last.Id)
        {
            await table.WriteAsync(round, [.. page.Select(RowOf)], default);
            count += page.Count;
        }

        await table.EndAsync(round, isWhole: true, round.BeganAt, trouble: null, default);
        return count;
    }

    /// <summary>States of both kinds, of which every second is the view's.</summary>
    private Task<object?> PlantAsync(int count) => SqlAsync($"""
        INSERT INTO aa.log (grp, life) VALUES (0, 'life'); INSERT INTO aa.cell_head (grp, generation) VALUES (0, 'g');
        INSERT INTO aa.cell SELECT 0, 'g', encode(substr(sha256(name), 1, 16), 'hex')::uuid, n, 0, false, name, 'state'
        FROM generate_series(1, {count}) n, convert_to('t/' || n || CASE n % 2 WHEN 0 THEN '|s' ELSE '|s|other' END, 'UTF8') name;
        INSERT INTO aa.grain OVERRIDING USER VALUE SELECT name, 0, place, 0, 0, 0, 0, 0, 0, 1, 0, '', '', NULL, state FROM aa.cell
        """);

    private Task<object?> EndLeaseAsync() => SqlAsync("UPDATE aa.projection SET kept_until = '-infinity'");

    private Task<object?> SqlAsync(string statements) => postgres.Server.ExecuteAsync(new PostgresSchema("test").Qualify(statements));

    private Task<PostgresStore> ConnectAsync(string user = "") =>
        new PostgresStore(TestStore.OptionsOf(Server.ConnectionString + user), "test", admission: null, NullLogger.Instance)
            .ConnectAsync(default);
}
