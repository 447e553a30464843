using System.Security.Cryptography;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Strong;

namespace ActiveActive.WorldTests.Postgres;

public sealed class PostgresStrongStoreTests(SharedPostgres postgres) : StrongStoreConformance, IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task Cells_ReplacedByACopy_LeaveNoRow()
    {
        var (history, side) = (new CellHistory(1), await CellSide.HoldAsync(new VolatileStrongStore(SiteId.Parse("b"))));
        await using var store = TestStore.OpenStrong(
            TestStore.OptionsOf(postgres.Server.ConnectionString), "a", new(new VolatileArbiter(), SiteId.Parse("a"), 4, () => "life"));
        var joiner = await CellSide.HoldAsync(store);
        var abandoned = history.Fork(2);
        abandoned.Fill("lost", 300, results: 5);
        await joiner.FollowAsync(abandoned);
        history.Write($"any\0key of any length {Convert.ToHexString(RandomNumberGenerator.GetBytes(9_000))}", [1]);
        await side.FollowAsync(history);

        Assert.True(await new CellRejoin(side, joiner, 1).RunAsync());

        await joiner.AssertHoldsAsync(history);
        await Until.HoldsAsync("leftovers to be dropped", async () => await postgres.Server.ExecuteAsync(
            "SELECT (SELECT count(*) FROM aa_a.cell) + (SELECT count(*) FROM aa_a.result) + (SELECT count(*) FROM aa_a.batch)")
            is not 1L and var rows ? $"{rows} rows" : null);
    }

    public override async ValueTask DisposeAsync()
    {
        if (Store is IAsyncDisposable store) await store.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override Task<IStrongStore> CreateAsync() => postgres.Server.OpenStrongAsync();
}
