using ActiveActive.PostgreSql;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.WorldTests.Postgres;

public sealed class PostgresGroupLogTests(SharedPostgres postgres) : GroupLogConformance(postgres.Server), IClassFixture<SharedPostgres>
{
    /// <summary>The comparison with the model must notice each rule of S3 that is taken out.</summary>
    [Theory]
    [InlineData("hold", "l.epoch < _holder.epoch", "l.epoch <> _holder.epoch")]
    [InlineData("is_held", " AND _log.nonce = _holder.nonce", "")]
    [InlineData("is_held", "_log.life = _holder.life AND ", "")]
    [InlineData("append", "aa.epoch_at(l, reach) <> l.epoch", "false")]
    [InlineData("append", "aa.contradicts(l, _append)", "false")]
    [InlineData("append", "l.last := greatest(reach, l.committed);", "")]
    [InlineData("append_all", " AND nonce = h.nonce", "")]
    [InlineData("append_all", " AND NOT is_receiving", "")]
    [InlineData("append_all", " AND last_epoch = h.epoch", "")]
    [InlineData("begin_join", "greatest(l.attempt, 1)", "1")]
    [InlineData("install", "NOT l.is_receiving", "false")]
    [InlineData("install", "reach < _at_least", "false")]
    [InlineData("read_logs", "_trim, l.trimmable,", "_trim,")]
    public async Task Execute_RuleLeftOutOfAFunction_IsNoticed(string function, string rule, string instead)
    {
        await using var store = await ConnectAsync();
        var text = (string)(await postgres.Server.ExecuteAsync($"SELECT pg_get_functiondef('aa_test.{function}'::regproc)"))!;
        var parts = text.Split(new PostgresSchema("test").Qualify(rule));
        Assert.Equal(2, parts.Length);
        await postgres.Server.ExecuteAsync(string.Join(instead, parts));

        for (var seed = 1; seed <= 20; seed++)
            if (await CompareTogetherAsync(store, seed) is not null) return;
        Assert.Fail($"nothing was noticed without '{rule}'");
    }

    [Fact]
    public async Task Fence_OfALogOfSeveralPages_ReturnsItWhole()
    {
        await using var store = await ConnectAsync();
        await CreateAsync(store, new(1), new(Life));
        var fence = new StoreRequest(1, StoreRequestKind.Fence, new(7), "n") { StoreIncarnation = Life };
        LogEntry[] entries = [.. Enumerable.Range(1, 20).Select(place => new LogEntry(fence.Epoch, place, default, new byte[500_000]))];
        await store.ExecuteAsync(new(1), fence with { Kind = StoreRequestKind.Append, Entries = entries }, Life, Cancellation);

        var found = (await store.ExecuteAsync(new(1), fence with { Epoch = new(8) }, Life, Cancellation)).Log!.Entries;

        Assert.Equal(entries.Select(entry => (entry.Sequence, entry.Body.Length)), found.Select(one => (one.Sequence, one.Body.Length)));
    }

    [Fact]
    public async Task Fence_WhoseLogCannotBeRead_IsNotCalledNotApplied()
    {
        await using var store = await ConnectAsync();
        await CreateAsync(store, new(1), new(Life));
        await postgres.Server.ExecuteAsync("DROP FUNCTION aa_test.read_logs");

        var failure = await Assert.ThrowsAsync<StoreException>(
            () => store.ExecuteAsync(new(1), new(1, StoreRequestKind.Fence, new(7), "n") { StoreIncarnation = Life }, Life, Cancellation));

        Assert.Equal((CallOutcome.Unknown, 7L), (failure.Outcome, await postgres.Server.ExecuteAsync("SELECT epoch FROM aa_test.log")));
    }
}
