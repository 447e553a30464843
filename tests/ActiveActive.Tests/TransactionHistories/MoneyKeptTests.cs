using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Tests.TransactionHistories;

/// <summary>The check of accounts finds money that is made or lost, and allows a transfer of unknown outcome to happen or not.</summary>
public sealed class MoneyKeptTests
{
    private static readonly TransferAnswer Done = new(RecordedOutcome.Applied, 2, new(7, 2), new(13, 2));

    [Theory]
    [InlineData(RecordedOutcome.Applied, 7, 13, null)]
    [InlineData(RecordedOutcome.Unknown, 7, 13, null)]
    [InlineData(RecordedOutcome.Unknown, 10, 10, null)]
    [InlineData(RecordedOutcome.NotApplied, 10, 10, null)]
    [InlineData(RecordedOutcome.Applied, 7, 10, "found 17 in all accounts, which began with 20")]
    [InlineData(RecordedOutcome.Unknown, 7, 10, "found 17 in all accounts")]
    [InlineData(RecordedOutcome.Applied, 4, 16, "found x=4. Acknowledged transfers make it 7.")]
    [InlineData(RecordedOutcome.Unknown, 4, 16, "no choice of the 1 that were under way or unknown")]
    [InlineData(RecordedOutcome.Applied, 10, 10, "found x=10. Acknowledged transfers make it 7.")]
    [InlineData(RecordedOutcome.NotApplied, 7, 13, "found x=7. Acknowledged transfers make it 10.")]
    public void Check_AnAuditAfterATransfer_IsWhatItsOutcomeAllows(RecordedOutcome outcome, long x, long y, string? expected)
    {
        var found = MoneyKept.Check(Ledger(null, [Transfer(new(outcome, 2))], Audit(3, new(x), new(y))));

        if (expected is null) Assert.Empty(found);
        else Assert.Contains(expected, found[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Check_ATransferShowsBeforeItBegan_IsRed() =>
        Assert.NotEmpty(MoneyKept.Check(Ledger(null, [Transfer(new(RecordedOutcome.Unknown, 2))], Audit(-5, new(7), new(13)))));

    [Fact]
    public void Check_BelowZero_IsRedWhereThatIsNotAllowed()
    {
        var ledger = Ledger(null, [Transfer(new(RecordedOutcome.Applied, 2)) with { Amount = 11 }], Audit(3, new(-1), new(21)));

        Assert.Contains("found x below zero", Assert.Single(MoneyKept.Check(ledger)), StringComparison.Ordinal);
        Assert.Empty(MoneyKept.Check(ledger with { MayOverdraw = true }));
    }

    [Fact]
    public void Check_FoundOtherwiseThanItWasTold_IsRed()
    {
        var never = new TransferAnswer(RecordedOutcome.NotApplied, 2);

        Assert.All([(never, Done), (Done, never), (Done, Done with { To = new(13, 3) })], pair => Assert.Contains(
            "under its id is found", MoneyKept.Check(Ledger(1, [Transfer(pair.Item1) with { Found = pair.Item2 }]))[0],
            StringComparison.Ordinal));
    }

    [Fact]
    public void Check_UnknownAndNotFoundButApplied_IsRed()
    {
        var transfer = Transfer(new(RecordedOutcome.Unknown, 2)) with { Found = new(RecordedOutcome.NotApplied, 3) };

        Assert.NotEmpty(MoneyKept.Check(Ledger(1, [transfer], Audit(4, new(7, 2), new(13, 2)))));
    }

    [Fact]
    public void Check_TwoTransfersMadeTheSameVersion_IsRed() => Assert.Contains(
        "x went from 7 (version 2) to 7 (version 2)", MoneyKept.Check(Ledger(1, [Transfer(Done), Transfer(Done) with { Id = "u" }]))[0],
        StringComparison.Ordinal);

    /// <summary>Each read alone is explained by the transfer under way; only their order shows that it happened in two steps.</summary>
    [Fact]
    public void Check_OneAccountChangedBeforeTheOther_IsACycle()
    {
        var ledger = Ledger(
            1, [Transfer(Done with { At = 20 })], new("r", new Dictionary<string, Balance> { ["x"] = new(7, 2) }, 3, 4),
            new("r", new Dictionary<string, Balance> { ["y"] = new(10, 1) }, 5, 6));

        Assert.StartsWith("cycle of 3", Assert.Single(MoneyKept.Check(ledger)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Check_SerialHistories_Hold(bool hasVersions)
    {
        for (var seed = 0; seed < 50; seed++)
            Assert.True(
                MoneyKept.Check(SerialHistories.Ledger(new Random(seed), 5 * seed, hasVersions)) is var found && found is [],
                $"seed {seed}: {string.Join(" ", found)}");
    }

    private static RecordedTransfer Transfer(TransferAnswer told) => new("t", "x", "y", 3, 1, told);

    private static RecordedAudit Audit(long at, Balance x, Balance y) =>
        new("auditor", new Dictionary<string, Balance> { ["x"] = x, ["y"] = y }, at, at + 1);

    private static RecordedLedger Ledger(long? version, RecordedTransfer[] transfers, params RecordedAudit[] audits) =>
        new("test", new Dictionary<string, Balance> { ["x"] = new(10, version), ["y"] = new(10, version) }, transfers, audits);
}
