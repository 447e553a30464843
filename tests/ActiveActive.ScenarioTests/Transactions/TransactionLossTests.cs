using ActiveActive.Tests.Strong;
using static ActiveActive.Tests.Transactions.Bank;

namespace ActiveActive.Tests.Transactions;

/// <summary>S8, S10, S11: owners change in the middle of a transaction.</summary>
public sealed class TransactionLossTests
{
    /// <summary>The site that dies has the caller, the coordinator and the payer.</summary>
    [Theory]
    [InlineData("CommitAsync", false)]
    [InlineData("PrepareAsync", false)]
    [InlineData("FinishAsync", true)]
    public async Task Site_KilledAtAStepOfTheCommit_LeavesAllOrNothing(string step, bool isDecided)
    {
        await using var bank = await StartAsync(("Strong:LeaseDuration", "00:00:05"));
        var (a, b) = (bank.Sites.A, bank.Sites.B);
        var (ann, bob, id) = (bank.KeyAt(a), bank.KeyAt(b), bank.IdAt(a));
        await Retry.UntilOwnedAsync(() => TransactionsOf(a).RunAsync(
            async () =>
            {
                await Account(a, ann).Add(10);
                return 0;
            },
            OperationId.Parse("first")));
        var stop = bank.StopAt(step, step == "CommitAsync" ? null : bob, isAfter: step == "PrepareAsync");
        Retry.WhileAsync(() => TransferAsync(a, ann, bob, 7, id, stop), _ => !stop.Token.IsCancellationRequested).Ignore();
        await stop.Reached;

        await a.KillAsync();

        var found = await Retry.UntilOwnedAsync(() => BalancesAsync(b, ann, bob));
        Assert.Equal(isDecided ? (3, 7) : (10, 0), found);
        Assert.Equal(isDecided, await Retry.UntilOwnedAsync(() => TransactionsOf(b).SettleAsync(id)));
        await a.StartAsync(TestContext.Current.CancellationToken); // or writes would wait until its store counts as silent
        Assert.Equal(3, await Retry.UntilOwnedAsync(() => TransferAsync(b, ann, bob, 7, id)));
        Assert.Equal((3, 7), await Retry.UntilOwnedAsync(() => BalancesAsync(b, ann, bob)));
    }

    [Fact]
    public async Task Groups_HandedOverBetweenLockAndCommit_HaveItRepeatedByItself()
    {
        await using var bank = await StartAsync();
        var (a, b) = (bank.Sites.A, bank.Sites.B);
        var (ann, bob, id) = (bank.KeyAt(a), bank.KeyAt(b), bank.IdAt(b));
        await Account(a, ann).Add(10);
        var stop = bank.StopAt("CommitAsync");
        var transfer = TransferAsync(b, ann, bob, 7, id);
        await stop.Reached;

        await bank.MoveAsync(_ => b);
        stop.GoOn();

        Assert.Equal(3, await transfer);
        Assert.Equal((3, 7), await BalancesAsync(a, ann, bob));
    }

    [Fact]
    public async Task Transaction_TooLong_IsRefusedAndNotRepeated()
    {
        await using var bank = await StartAsync(("Strong:TransactionTimeout", "00:00:01"));
        var (a, ann, attempts) = (bank.Sites.A, bank.KeyAt(bank.Sites.B), 0);

        var refusal = await Assert.ThrowsAsync<TransactionRefusedException>(() => TransactionsOf(a).RunAsync(
            async () =>
            {
                await Account(a, ann).Add(1);
                a.Clock.Advance(TimeSpan.FromSeconds(2));
                return ++attempts;
            },
            cancellationToken: TestContext.Current.CancellationToken));

        Assert.Equal((TransactionRefusal.TooLong, 1), (refusal.Reason, attempts));
        Assert.Contains("Strong:TransactionTimeout", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(0, await Retry.UntilOwnedAsync(() => Account(a, ann).Get()));
    }
}
