using ActiveActive.Tests.Strong;
using ActiveActive.Tests.Transactions;
using Orleans.Transactions;

namespace ActiveActive.Tests.Documentation;

/// <summary>What "Transactions during a cut" in <c>docs/guarantees.md</c> says (S8, S11, F6).</summary>
public sealed class TransactionCutTests
{
    [Fact]
    public async Task State_PreparedForACoordinatorBeyondTheCut_IsRefusedUntilTheCutHeals()
    {
        await using var bank = await Bank.StartAsync(("Strong:TransactionTimeout", "00:00:01"));
        var (a, b) = (bank.Sites.A, bank.Sites.B);
        var (ann, id) = (bank.KeyAt(a), bank.IdAt(b));
        var account = Bank.Account(a, ann);
        var decision = bank.StopAt("FinishAsync", ann);
        Retry.WhileAsync(DepositAsync, _ => !decision.Token.IsCancellationRequested).Ignore();
        await decision.Reached;

        bank.Sites.Cut();

        // The second call shows that the first one's timeout has freed nothing.
        foreach (var call in (Func<Task>[])[account.Get, () => account.Add(1)])
        {
            var refusal = await Assert.ThrowsAnyAsync<OrleansTransactionAbortedException>(call);
            var cause = Assert.IsType<OwnerUnreachableException>(refusal.InnerException);
            Assert.Contains("coordinator", cause.Message, StringComparison.Ordinal);
        }

        bank.Sites.Heal();
        Assert.Equal(7, await Retry.WhileAsync(account.Get, error => error is OrleansTransactionException));

        Task<int> DepositAsync() => Bank.TransactionsOf(a).RunAsync(
            async () =>
            {
                await account.Add(7);
                return 0;
            },
            id, decision.Token);
    }
}
