using ActiveActive.Arbitration;
using ActiveActive.Transactions;

namespace ActiveActive.Tests.Transactions;

/// <summary>S10: what a fence ends, and that a ledger always has room for one.</summary>
public sealed class TransactionLedgerTests
{
    private const int MostBytes = 8 << 10;

    [Theory]
    [InlineData("t", 1, false)]
    [InlineData("another", 16, true)]
    [InlineData("another", 17, false)]
    public void Attempt_ThatBeganBeforeFences_CommitsOnlyWhenNoneOfThemCanBeItsOwn(string fenced, int times, bool commits)
    {
        var ledger = Enumerable.Range(0, times).Aggregate(new TransactionLedger(), (now, _) => now.Fence(fenced));

        Assert.Equal(commits, Record.Exception(() => ledger.Commit(Request(round: 0, "k"), MostBytes)) is null);
        Assert.Single(ledger.Commit(Request(ledger.Round, "k"), MostBytes).Unfinished);
    }

    /// <summary>An unnamed transaction learns its round at commit, and may have been settled before that.</summary>
    [Fact]
    public void Attempt_FencedBeforeItsRound_DoesNotCommit()
    {
        var request = Request(round: 1, "k");
        var ledger = new TransactionLedger().Fence($"{request.Record.Attempt}");

        Assert.Throws<TransactionRefusedException>(() => ledger.Commit(request, MostBytes));
    }

    [Theory, InlineData("k"), InlineData("\"ä<\U0001F600")]
    public void Ledger_FullOfCommits_StillFitsWithAllItsFences(string key)
    {
        var ledger = new TransactionLedger();
        var refusal = Assert.Throws<TransactionRefusedException>(void () =>
        {
            while (true) ledger = ledger.Commit(Request(0, key), MostBytes);
        });
        for (var i = 0; i < 20; i++) ledger = ledger.Fence($"{i}");

        Assert.True(refusal.IsTransient);
        Assert.InRange(new JsonStrongStateCodec().Encode(ledger).Length, MostBytes / 2, MostBytes);
    }

    private static CommitRequest Request(long round, string key) =>
        new(OperationId.Parse("t"), round, new(Guid.NewGuid(), 0, []), TimeSpan.Zero, [new(new("account", key, "balance"), 1, 1, true)]);
}
