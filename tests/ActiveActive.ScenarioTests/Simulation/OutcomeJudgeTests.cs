using ActiveActive.Simulation.Judging;
using ActiveActive.Simulation.Outcomes;
using Orleans.Transactions;

namespace ActiveActive.Tests.Simulation;

/// <summary>S2, S5, S8 and T2 for whole call graphs: a reported outcome is true. And the proof that the checker can fail.</summary>
public sealed class OutcomeJudgeTests
{
    private const string Outer = "p.0";
    private const string OuterWrite = "p.0.0";
    private const string Inner = "p.0.1";
    private const string InnerWrite = "p.0.1.0";

    private static readonly Exception Refusal = new OwnerUnreachableException("no owner.");

    [Fact]
    public async Task CallGraphs_UnderFaults_AreToldTrueOutcomes()
    {
        await using var judge = new OutcomeJudge(new JudgeOptions(LastResort.Limit), Fault.HandOverWithLoss, Fault.StopOfSiteA);
        var campaign = new Campaign<Act>(judge);

        await campaign.RunAsync(seed: 1, programs: 400, TimeSpan.MaxValue);

        await campaign.ShrinkAsync(TimeSpan.FromSeconds(30));
        Assert.True(campaign.Failures.Count == 0, campaign.Report("outcomes --without HandOverWithLoss StopOfSiteA"));
    }

    [Fact]
    public void Checker_NestedRefusalAfterAWrite_AcceptsUnknownAndRejectsNotApplied()
    {
        Attempt[] nested = [new(OuterWrite, true), new(Inner, true, Refusal)];

        Assert.Null(Check([.. nested, new(Outer, true, new OutcomeUnknownException("half done."))], [OuterWrite]));
        Assert.Equal(
            "an ordinary call is reported as not applied, and changed something",
            Check([.. nested, new(Outer, true, Refusal)], [OuterWrite]));
    }

    [Fact]
    public void Checker_RefusedCallThatWasRepeated_MayBeApplied() =>
        Assert.Null(Check([new(Inner, true, Refusal), new(Inner, true)], [InnerWrite]));

    [Fact]
    public void Checker_TwoMarksOfOneWrite_Fails() =>
        Assert.Equal("a write is applied more than once, called by a silo", Check([new(Outer, true)], [OuterWrite, OuterWrite]));

    [Fact]
    public void Checker_CallThatEndedTwice_Fails() =>
        Assert.Equal("a call runs to its end more than once", Check([], [], completed: [Inner, Inner]));

    [Fact]
    public void Checker_AcknowledgedWriteWithoutAMark_Fails() =>
        Assert.Equal("a write is acknowledged and lost", Check([new(InnerWrite, true)], []));

    [Fact]
    public void Checker_FailureOrSilenceDuringAHandover_Fails()
    {
        Assert.Equal("a strong call fails during a planned handover", Check([new(Inner, true, Refusal)], [], Fault.HandOver));
        Assert.Equal("a strong call hangs during a planned handover", Check([new(Inner, false)], [], Fault.HandOver));
    }

    [Fact]
    public void Checker_HalfATransaction_Fails() => Assert.Equal(
        "a transaction is applied in part",
        Check([new(Outer, true, new OrleansTransactionInDoubtException("1"))], [OuterWrite], isTransaction: true));

    [Fact]
    public void Checker_TransactionWithoutAnOwner_MustFailAsTransient()
    {
        Assert.Null(Check([new(Outer, true, new OrleansTransactionTransientFailureException("1", "", Refusal))], [], isTransaction: true));
        Assert.Equal(
            "a transaction without an owner does not fail as transient",
            Check([new(Outer, true, new OrleansTransactionAbortedException("1", Refusal))], [], isTransaction: true));
    }

    /// <summary>Judges a grain that writes, and then calls another that writes.</summary>
    private static string? Check(
        Attempt[] attempts, string[] marks, Fault fault = Fault.Cut, bool isTransaction = false, string[]? completed = null)
    {
        var write = new Tree<Act>(new Act(ActOp.Write), []);
        var inner = new Tree<Act>(new Act(ActOp.Call, isTransaction ? Role.Transactional : Role.Strong), [write]);
        var outer = new Tree<Act>(new Act(ActOp.Call, isTransaction ? Role.Transactional : Role.Ordinary), [write, inner]);
        var graph = new Tree<Act>(new Act(ActOp.Graph) { Fault = fault }, [outer]);
        return new OutcomeChecker(graph, attempts, marks, attempts, completed ?? []).Check()?.Kind;
    }
}
