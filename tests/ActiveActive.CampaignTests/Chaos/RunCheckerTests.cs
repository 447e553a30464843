using ActiveActive.Drills.Anomalies;
using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;
using ActiveActive.World;

namespace ActiveActive.Tests.Chaos;

/// <summary>
/// A run in which nothing went wrong is green; each anomaly that is planted in its record turns the check red that is there for it (G2 to
/// G4, G8, S1, S2, S5).
/// </summary>
public sealed class RunCheckerTests
{
    private const int Seeds = 40;

    [Fact]
    public void Check_HealthyRuns_HoldInEveryCheck()
    {
        for (var seed = 0; seed < Seeds; seed++)
            Assert.Equal("",
                string.Join(" / ",
                    RunChecker.Check(RecordedRuns.WithTransactions(seed)).Where(v => !v.Held)
                    .Select(v => $"seed {seed}, {v.Name}: {string.Join(" ", v.Violations)}")));
    }

    [Theory]
    [InlineData(Anomaly.LostAdd, nameof(AddsKept))]
    [InlineData(Anomaly.Resurrected, nameof(RemovalsStay))]
    [InlineData(Anomaly.CountedTwice, nameof(CountersExact))]
    [InlineData(Anomaly.StaleRead, "Linearizability")]
    [InlineData(Anomaly.Diverged, nameof(StatesIdentical))]
    [InlineData(Anomaly.StaleAnswer, nameof(AnswersStored))]
    [InlineData(Anomaly.OldMemory, nameof(ReadsRecent))]
    [InlineData(Anomaly.WriteSkew, nameof(StrictSerializability))]
    [InlineData(Anomaly.FracturedRead, nameof(StrictSerializability))]
    [InlineData(Anomaly.LostUpdate, nameof(StrictSerializability))]
    [InlineData(Anomaly.AbortedRead, nameof(StrictSerializability))]
    [InlineData(Anomaly.HalfTransfer, nameof(MoneyKept))]
    [InlineData(Anomaly.DoubledTransfer, nameof(MoneyKept))]
    public void Check_WithAnAnomalyPlanted_IsRedWhereItShouldBe(Anomaly anomaly, string check)
    {
        var planted = 0;
        for (var seed = 0; seed < Seeds; seed++)
        {
            if (AnomalyPlanter.Plant(RecordedRuns.WithTransactions(seed), anomaly) is not { } run) continue;
            planted++;
            var red = RunChecker.Check(run).Where(v => !v.Held).Select(v => v.Name).ToArray();
            Assert.True(red.Contains(check), $"seed {seed}: {anomaly} was planted, and what is red is [{string.Join(", ", red)}]");
        }

        Assert.True(planted > Seeds / 2, $"planted in {planted} of {Seeds} runs: too few to prove anything");
    }

    [Fact]
    public void Plant_WhereNothingHappened_FindsNoPlace()
    {
        var empty = RecordedRuns.Healthy(1) with { Strong = [], Replicated = [], States = [], Answers = [] };

        Assert.All(Enum.GetValues<Anomaly>(), anomaly => Assert.Null(AnomalyPlanter.Plant(empty, anomaly)));
    }

    [Fact]
    public void Check_NothingWasAcknowledgedAtASite_IsRed()
    {
        var run = RecordedRuns.Healthy(1);
        var silent = run with { Replicated = [.. run.Replicated.Where(o => o.Site == "a" || o.Outcome != RecordedOutcome.Applied)] };

        Assert.Contains("b: no replicated write was acknowledged.", Verdict(silent, "EnoughSeen").Violations);
        // Its callers were served, and not by it.
        var away = run with { Replicated = [.. run.Replicated.Select(o => o.IsRead ? o : o with { Site = "a" })] };
        Assert.Contains("b: no replicated write was acknowledged.", Verdict(away, "EnoughSeen").Violations);
    }

    [Fact]
    public void Check_NoTransactionWasAcknowledged_IsRed()
    {
        var run = RecordedRuns.WithTransactions(1);
        var idle = run with
        {
            Transactions = [.. run.Transactions.Select(t => t with { Outcome = RecordedOutcome.Unknown })],
            Ledgers = [.. run.Ledgers.Select(l => l with { Transfers = [] })],
        };

        Assert.Equal(
            [
                "no transaction that writes several registers was acknowledged.", "credit: no transfer was acknowledged.",
                "registers: no transfer was acknowledged.",
            ],
            Verdict(idle, "EnoughSeen").Violations);
    }

    [Fact]
    public void Check_TransactionsDoNotAnswerAfterHealing_IsRed()
    {
        var run = RecordedRuns.WithTransactions(1);
        var (credit, last) = (run.Ledgers[0], RecordedRun.FinalReader("b"));
        var open = credit.Transfers[0] with { Found = new TransferAnswer(RecordedOutcome.Unknown, 0) };
        var stuck = run with
        {
            Transactions = [.. run.Transactions.Where(t => t.Client != last)],
            Ledgers = [credit with { Audits = [.. credit.Audits.Where(a => a.Client != last)], Transfers = [open] }],
        };

        var violations = Verdict(stuck, TransactionChecks.Answer).Violations;

        Assert.Contains("b k0: no transaction could write it.", violations);
        Assert.Contains("b credit: not every account could be read.", violations);
        Assert.Contains($"credit: the outcome of {open} is still unknown.", violations);
    }

    [Fact]
    public void Check_EveryFaultWithheld_IsRed()
    {
        var run = RecordedRuns.Healthy(1);

        var idle = run with { Faults = [.. run.Faults.Select(f => f with { Kind = FaultKinds.Disorder })] };
        Assert.Contains("disorder repeated no event.", Verdict(idle, "EnoughSeen").Violations);
        Assert.Empty(Verdict(idle with { Header = run.Header with { EventsRepeated = 1 } }, "EnoughSeen").Violations);
        Assert.Contains(
            "no fault was made.",
            Verdict(run with { Faults = [.. run.Faults.Select(f => f with { Withheld = "x" })] }, "EnoughSeen").Violations);
    }

    /// <summary>Repair between the sites makes up for it, so that nothing else shows it.</summary>
    [Fact]
    public void Check_ASiteDoesNotShip_IsRed()
    {
        var run = RecordedRuns.Healthy(1);

        Assert.Equal(["long after the last write x."],
            Verdict(run with { Header = run.Header with { Unshipped = "x" } }, "EverythingShipped").Violations);
    }

    /// <summary>The sites' comparison makes up for it a minute later, so that nothing else shows it.</summary>
    [Fact]
    public void Check_OthersWereHeldUpByUnfitGrains_IsRed()
    {
        var run = RecordedRuns.Healthy(1);

        Assert.Equal(["x"], Verdict(run with { Header = run.Header with { HeldUp = "x" } }, "OthersNotHeldUp").Violations);
    }

    [Fact]
    public void Check_ASiloWasNotAsked_IsRed()
    {
        var run = RecordedRuns.Healthy(1);

        Assert.Contains(
            "b-2: was not asked at the end.",
            Verdict(run with { Answers = [.. run.Answers.Where(a => a.Source != "b-2")] }, "EnoughSeen").Violations);
        var unread = run with { Replicated = [.. run.Replicated.Select(o => o with { Silo = null })] };
        Assert.Contains("no silo was read while clients worked.", Verdict(unread, "EnoughSeen").Violations);
    }

    /// <summary>Histories of before silos were asked themselves can still be judged.</summary>
    [Fact]
    public void Check_AnOlderRecord_HoldsWithoutAnswers()
    {
        var run = RecordedRuns.Healthy(1);
        var old = run with
        {
            Header = run.Header with { Silos = null, MaxMemoryAgeSeconds = null },
            Answers = [],
            Replicated = [.. run.Replicated.Select(o => o with { Silo = null, Version = null })],
        };

        Assert.All(RunChecker.Check(old), verdict => Assert.True(verdict.Held, verdict.Name));
    }

    [Fact]
    public void Check_ARegisterDoesNotAnswerAtTheEnd_IsRed()
    {
        var run = RecordedRuns.Healthy(1);
        var mute = run with
        {
            Strong =
            [.. run.Strong.Select(o => o.Client == RecordedRun.FinalReader("b") ? o with { Outcome = RecordedOutcome.Unknown } : o)]
        };

        Assert.Equal(["b k: no answer."], Verdict(mute, "RegistersAnswer").Violations);
    }

    [Fact]
    public void Check_AnAcknowledgedWriteIsGoneAtTheEnd_IsRed()
    {
        var run = RecordedRuns.Healthy(1);
        var lost = run with
        {
            Strong =
            [.. run.Strong.Select(o => o.Client.StartsWith("final-", StringComparison.Ordinal) ? o with { Result = null } : o)]
        };

        Assert.False(Verdict(lost, "Linearizability").Held);
    }

    private static CheckVerdict Verdict(RecordedRun run, string name) => RunChecker.Check(run).Single(v => v.Name == name);
}
