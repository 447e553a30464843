using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Tests.ReplicatedHistories;

/// <summary>The checkers of replicated state (G2 to G4) see what is planted, and nothing where nothing is.</summary>
public sealed class ReplicatedStateCheckerTests
{
    private const string Set = "set";
    private const string Counter = "counter";
    private readonly List<ReplicatedOperation> _history = [];
    private int _now;

    [Fact]
    public void HealthyRuns_OfManySeeds_HaveNoViolation()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var run = new HealthyRun(seed, 150);
            Assert.True(ReplicatedStateChecker.Check(run.History, [run.State("a"), run.State("b")]) is [],
                $"seed {seed}: {string.Join(" / ", ReplicatedStateChecker.Check(run.History, [run.State("a"), run.State("b")]))}");
        }
    }

    [Fact]
    public void HealthyRuns_WithAnAnomalyPlanted_AreFound()
    {
        var (lost, back, sums) = (0, 0, 0);
        for (var seed = 0; seed < 100; seed++)
        {
            var run = new HealthyRun(seed, 150);
            var state = run.State("a");
            var elements = new SetEvidence(run.History);
            foreach (var element in elements.Elements)
            {
                if (element.Adds.Any(a => a.IsAcknowledged && !SetEvidence.IsPossiblyRemoved(element, a)))
                {
                    Assert.NotEmpty(AddsKept.Check(run.History, With(state, element.Key, items => items.Remove(element.Item))));
                    lost++;
                }

                if (element.Adds.Any(a => a.IsPossible)
                    && element.Adds.Where(a => a.IsPossible).All(a => elements.IsSurelyRemoved(element, a)))
                {
                    Assert.NotEmpty(RemovalsStay.Check(run.History, With(state, element.Key, items => items.Add(element.Item))));
                    back++;
                }
            }

            foreach (var key in CountersExact.Keys(run.History))
            {
                var off = CountersExact.PossibleSums(key)!.Max() + 1;
                Assert.NotEmpty(
                    CountersExact.Check(
                        run.History, state with { Counters = new Dictionary<string, long>(state.Counters) { [key.Key] = off } }));
                sums++;
            }
        }

        Assert.True(lost > 100 && back > 100 && sums > 100, $"{lost} lost, {back} back, {sums} sums: too few to prove anything");
    }

    [Fact]
    public void AddAcknowledged_Missing_IsFound()
    {
        Add("a", "x");

        Assert.Contains("'x' is missing", Assert.Single(AddsKept.Check(_history, Holding())), StringComparison.Ordinal);
        Assert.Empty(AddsKept.Check(_history, Holding("x")));
    }

    [Theory]
    [InlineData(RecordedOutcome.Unknown)]
    [InlineData(RecordedOutcome.NotApplied)]
    public void AddNotAcknowledged_Missing_IsFine(RecordedOutcome outcome)
    {
        Add("a", "x", outcome);

        Assert.Empty(AddsKept.Check(_history, Holding()));
    }

    [Fact]
    public void AddAfterARemovalWasOver_Missing_IsFound()
    {
        Add("a", "x");
        Remove("b", "x");
        Add("a", "x");

        Assert.Single(AddsKept.Check(_history, Holding()));
    }

    [Fact]
    public void AddBesideARemovalOfUnknownEnd_Missing_IsFine()
    {
        Remove("b", "x", RecordedOutcome.Unknown);
        Add("a", "x");

        Assert.Empty(AddsKept.Check(_history, Holding()));
    }

    [Fact]
    public void RemovedWhereItWasAdded_Back_IsFound()
    {
        Add("a", "x");
        Remove("a", "x");

        Assert.Single(RemovalsStay.Check(_history, Holding("x")));
        Assert.Empty(RemovalsStay.Check(_history, Holding()));
    }

    [Fact]
    public void RemovedAtTheOtherSite_ThatHadShownIt_Back_IsFound()
    {
        Add("a", "x", RecordedOutcome.Unknown);
        Read("b", "x");
        Remove("b", "x");

        Assert.Single(RemovalsStay.Check(_history, Holding("x")));
    }

    [Fact]
    public void RemovedAtTheOtherSite_ThatHadNotShownIt_Stays_IsFine()
    {
        Add("a", "x");
        Read("a", "x");
        Remove("b", "x");

        Assert.Empty(RemovalsStay.Check(_history, Holding("x")));
        Assert.Empty(AddsKept.Check(_history, Holding()));
    }

    [Fact]
    public void RemovalOfUnknownOutcome_ElementStays_IsFine()
    {
        Add("a", "x");
        Remove("a", "x", RecordedOutcome.Unknown);

        Assert.Empty(RemovalsStay.Check(_history, Holding("x")));
        Assert.Empty(AddsKept.Check(_history, Holding()));
    }

    [Fact]
    public void ElementNobodyAdded_OrNotApplied_IsFound()
    {
        Add("a", "refused", RecordedOutcome.NotApplied);
        Add("a", "unknown", RecordedOutcome.Unknown);

        Assert.Equal(2, NothingInvented.Check(_history, Holding("refused", "nobody", "unknown")).Count);
    }

    [Theory]
    [InlineData(12, true)] // 5 + 7
    [InlineData(9, true)] // and -3
    [InlineData(14, true)] // and 2
    [InlineData(11, true)] // and both
    [InlineData(10, false)] // within the bounds, and no sum
    [InlineData(19, false)] // 7 twice
    [InlineData(5, false)] // 7 lost
    public void Counter_IsExactlyWhatWasAcknowledgedAndSomeOfTheUnknown(long value, bool possible)
    {
        Count("a", 5);
        Count("b", 7);
        Count("a", -3, RecordedOutcome.Unknown);
        Count("b", 2, RecordedOutcome.Unknown);
        Count("b", 1_000, RecordedOutcome.NotApplied);

        Assert.Equal(possible, CountersExact.Check(_history, Counting(value)) is []);
    }

    [Fact]
    public void Counter_NoValueOrTooManySums_AreFailuresToDecide()
    {
        Count("a", 1);
        Assert.Single(CountersExact.Check(_history, Counting(1) with { Counters = new Dictionary<string, long>() }));

        for (var i = 0; i < 40; i++) Count("a", 1L << i, RecordedOutcome.Unknown);
        Assert.Contains("undecided", Assert.Single(CountersExact.Check(_history, Counting(1))), StringComparison.Ordinal);
    }

    [Fact]
    public void RepeatedAddition_CountedTwice_IsFoundAndNamed()
    {
        Count("a", 5);
        Count("a", 7, RecordedOutcome.Unknown, "op");
        Count("a", 7, RecordedOutcome.Applied, "op");
        Count("b", 7, RecordedOutcome.Applied, "op"); // another site, another operation

        Assert.Empty(CountersExact.Check(_history, Counting(19)));
        Assert.Single(CountersExact.Check(_history, Counting(26)));
        Assert.Contains("(op, 2 attempts)", Assert.Single(AppliedOnce.Check(_history, Counting(26))), StringComparison.Ordinal);
    }

    [Fact]
    public void RepeatedAddition_BringsARemovedElementBack_IsFound()
    {
        Add("a", "x", RecordedOutcome.Applied, "op");
        Remove("a", "x");
        Add("a", "x", RecordedOutcome.Applied, "op");

        Assert.Contains("came back", Assert.Single(AppliedOnce.Check(_history, Holding("x"))), StringComparison.Ordinal);
        Assert.Empty(AppliedOnce.Check(_history, Holding()));
        Assert.Single(RemovalsStay.Check(_history, Holding("x")));
    }

    [Fact]
    public void States_ThatDiffer_AreNamed()
    {
        var a = Holding("x") with { Stored = new Dictionary<string, string> { ["one"] = "01", ["two"] = "02" } };
        var b = Holding("y") with { Site = "b", Stored = new Dictionary<string, string> { ["one"] = "03" } };

        Assert.Equal(["one: a has 01, b has 03.", "two: a has it, b has not.", "set: a has [x], b has [y]."], StatesIdentical.Check(a, b));
        Assert.Empty(StatesIdentical.Check(a, a with { Site = "b" }));
    }

    [Fact]
    public async Task HistoryFile_OfReplicatedState_IsReadBack()
    {
        Add("a", "x", RecordedOutcome.Unknown, "op");
        Read("b", "x");
        Count("b", -3);
        var file = Path.GetTempFileName();
        await HistoryFile.WriteAsync(file, _history, TestContext.Current.CancellationToken);

        Assert.Equivalent(_history, await HistoryFile.ReadReplicatedAsync(file, TestContext.Current.CancellationToken), strict: true);
        File.Delete(file);
    }

    private static SiteState With(SiteState state, string key, Action<HashSet<string>> change)
    {
        var items = state.Sets[key].ToHashSet();
        change(items);
        return state with { Sets = new Dictionary<string, IReadOnlySet<string>>(state.Sets) { [key] = items } };
    }

    private static SiteState Holding(params string[] items) =>
        new("a", new Dictionary<string, IReadOnlySet<string>> { [Set] = items.ToHashSet() }, new Dictionary<string, long>(),
            new Dictionary<string, string>());

    private static SiteState Counting(long value) =>
        new("a", new Dictionary<string, IReadOnlySet<string>>(), new Dictionary<string, long> { [Counter] = value },
            new Dictionary<string, string>());

    private void Add(string site, string item, RecordedOutcome outcome = RecordedOutcome.Applied, string? name = null) =>
        Note(site, Set, ReplicatedAction.AddItem, outcome, name, item);

    private void Remove(string site, string item, RecordedOutcome outcome = RecordedOutcome.Applied) =>
        Note(site, Set, ReplicatedAction.RemoveItem, outcome, null, item);

    private void Read(string site, params string[] items) =>
        Note(site, Set, ReplicatedAction.ReadSet, RecordedOutcome.Applied, null, items: items);

    private void Count(string site, long delta, RecordedOutcome outcome = RecordedOutcome.Applied, string? name = null) =>
        Note(site, Counter, ReplicatedAction.AddNumber, outcome, name, delta: delta);

    private void Note(
        string site, string key, ReplicatedAction action, RecordedOutcome outcome, string? name,
        string? item = null, long delta = 0, string[]? items = null) =>
        _history.Add(new ReplicatedOperation
        {
            Client = "c", Site = site, Key = key, Action = action, Item = item, Delta = delta, Operation = name, Items = items,
            Outcome = outcome,
            InvokedAt = _now++, ReturnedAt = _now++,
        });
}
