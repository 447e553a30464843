using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Transactions;
using Orleans.Concurrency;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Outbox;

/// <summary>S18 and S19 for handlers that do more than one plain write.</summary>
public sealed class HandlerTests(LedgerSites fixture) : IClassFixture<LedgerSites>
{
    private readonly ILedger _to = fixture.Sites.A.Grains.Ledger("several");

    [Theory]
    [InlineData("publish-then-transact", "within the function")]
    [InlineData("publish-in-transaction", "within the function")]
    [InlineData("publish-fail-write", "whose write has failed")]
    public async Task Handler_WhoseEventWouldMissItsChange_CommitsNeither(string habit, string reason)
    {
        await fixture.Sites.A.Grains.Ledger("changed").AddAsync(habit, _to);

        Assert.Contains(reason, await OutcomeAsync(fixture.Sites.A, _to), StringComparison.Ordinal);
        Assert.Equal("||", await _to.ReadAsync());
    }

    [Theory]
    [InlineData("abort-then-write", "||x")]
    [InlineData("transact-twice", "x||")]
    [InlineData("transact-both", "x|x|")]
    [InlineData("write-then-transact", "||x")]
    [InlineData("transact-beside-transaction", "x||")]
    [InlineData("write-beside-transaction", "x||")]
    [InlineData("abort-then-transact", "|x|")]
    public async Task Handler_WithTransactions_CommitsOnce(string habit, string states)
    {
        await fixture.Sites.A.Grains.Ledger("changed").AddAsync(habit, _to);

        Assert.Equal(states, await OutcomeAsync(fixture.Sites.A, _to));
    }

    [Fact]
    public async Task Receipt_StillPreparedWhenTheSiteIsLost_CountsForAllStates()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(silo => silo.AddIncomingFault(
            call => call.MethodName == nameof(ITransactionParticipant.FinishAsync) ? throw new TimeoutException() : call.Invoke()));
        var (to, written) = (sites.B.Grains.Ledger("several"), new Signal());
        Ledgers.Handlers[to.GetGrainId()] = async (line, _, add) =>
        {
            await add(line);
            if (written.TrySetResult()) await new Signal().Task;
        };
        await sites.B.Grains.Ledger("changed").AddAsync("first-with-room", to);
        await written.WaitAsync();

        await sites.LoseAAsync();

        Assert.Equal("x||", await OutcomeAsync(sites.B, to));
    }

    [Fact]
    public async Task Handler_PublishesIntoItsOwnFullBacklog_StillDrainsIt()
    {
        await using var sites = await Ledgers.StartAsync(("Strong:MaxOutboxBytes", "1024"));
        var to = sites.A.Grains.Ledger("several");

        await sites.A.Grains.Ledger("changed").AddAsync($"follow-up{new string('.', 1024)}", to);

        Assert.Equal("||x x", await OutcomeAsync(sites.A, to));
    }

    /// <summary>Why it fails, or else its states once it has had all events.</summary>
    private static async Task<string> OutcomeAsync(TestSite site, ILedger subscriber)
    {
        var report = await Until.AnswerAsync(
            "its events to be taken or refused", () => site.Grains.GetGrain<IOutboxGrain>(0).ListAsync($"{subscriber.GetGrainId()}"),
            found => found.Unreached is [] && found.Backlogs.All(one => one.Failure is not null));
        return report.Backlogs is [var first, ..] ? first.Failure! : await subscriber.ReadAsync();
    }
}

/// <summary>Has three states, and does what a line says.</summary>
[GrainType("test.outbox.several"), Reentrant]
public sealed class SeveralLedgers(
    [StrongState("first")] ITransactionalState<Lines> first, [StrongState("second")] ITransactionalState<Lines> second,
    [StrongState("third")] IStrongState<Lines> third, IStrongTransactions transactions, IOutbox outbox) : Grain, ILedger
{
    public Task AddAsync(string line, ILedger[] subscribers) => line.TrimEnd('.') switch
    {
        "publish-then-transact" => InTurnAsync(PublishAsync, () => TransactAsync(() => AddAsync(first))),
        "publish-in-transaction" => TransactAsync(() => AddAsync(first), PublishAsync),
        "publish-fail-write" => InTurnAsync(PublishAsync, () => TryAsync(WriteAsync("refused")), () => WriteAsync()),
        "abort-then-write" =>
            InTurnAsync(() => TryAsync(TransactAsync(() => AddAsync(first), () => WriteAsync("refused"))), () => WriteAsync()),
        "transact-twice" => InTurnAsync(() => TransactAsync(() => AddAsync(first)), () => TransactAsync(() => AddAsync(second))),
        "transact-both" => TransactAsync(() => AddAsync(first), () => AddAsync(second)),
        "write-then-transact" => InTurnAsync(() => WriteAsync(), () => TransactAsync(() => AddAsync(first))),
        "transact-beside-transaction" => BesideTransactionAsync(() => TransactAsync(() => AddAsync(second))),
        "write-beside-transaction" => BesideTransactionAsync(() => WriteAsync()),
        "abort-then-transact" => InTurnAsync(
            () => TryAsync(TransactAsync(() => AddAsync(first), () => WriteAsync("refused"))), () => TransactAsync(() => AddAsync(second))),
        "first-with-room" => TransactAsync(async () => await AddAsync(await first.PerformRead(now => now.All is []) ? first : second)),
        "follow-up" => InTurnAsync(PublishAsync, () => WriteAsync()),
        _ => WriteAsync(),
    };

    public Task<string> ReadAsync() => transactions.RunAsync(async () =>
        $"{await first.PerformRead(now => now)}|{await second.PerformRead(now => now)}|{await third.ReadAsync(now => now)}");

    public Task OnEventAsync(object item, OutboxDelivery delivery) => Ledgers.HandleAsync(this, item, delivery);

    private static async Task<bool> InTurnAsync(params Func<Task>[] steps)
    {
        foreach (var step in steps) await step();
        return true;
    }

    private static Task<ConflictException> TryAsync(Task refused) => Assert.ThrowsAsync<ConflictException>(() => refused);

    private Task<bool> BesideTransactionAsync(Func<Task> other)
    {
        var changed = new Signal();
        var beside = InTurnAsync(() => changed.Task, other);
        return TransactAsync(() => AddAsync(first), () => Task.FromResult(changed.TrySetResult()), () => Task.WhenAny(beside));
    }

    private Task<bool> TransactAsync(params Func<Task>[] steps) => transactions.RunAsync(() => InTurnAsync(steps));

    private Task<bool> AddAsync(ITransactionalState<Lines> state) => state.PerformUpdate(now => outbox.Add(now, "x", []));

    private Task<bool> WriteAsync(string line = "x") => third.UpdateAsync(now => outbox.Add(now, line, []));

    private Task<bool> PublishAsync() => Task.FromResult(outbox.Add(lines: null, "plain", [this]));
}
