using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Tests.ReplicatedHistories;

/// <summary>
/// G8: what a site answers is what its store holds, or held a little while ago; nobody's old memory. Histories in seconds, with memory
/// trusted for 5.
/// </summary>
public sealed class AnswersTests
{
    private const int Trusted = 5;

    [Fact]
    public void Read_WithoutWhatWasAcknowledgedLongBefore_IsTooOld()
    {
        var add = Add("x", 0, 1);

        Assert.Equal(["a s: a-2 answered without 'x', which the site had acknowledged to c long before."],
            ReadsRecent.Check([add, Read(7, 8)], Trusted));
        Assert.Empty(ReadsRecent.Check([add, Read(7, 8, "x")], Trusted));
    }

    /// <summary>Counted back from the call: a silo that was paused before it answered has done nothing wrong.</summary>
    [Fact]
    public void Read_CalledWithinTheTimeThatMemoryIsTrusted_MayLackIt() =>
        Assert.Empty(ReadsRecent.Check([Add("x", 0, 1), Read(6, 30)], Trusted));

    [Fact]
    public void Read_WhatWasAcknowledgedByTheOtherSite_MayLackIt() =>
        Assert.Empty(ReadsRecent.Check([Add("x", 0, 1) with { Site = "b" }, Read(20, 21)], Trusted));

    [Theory]
    [InlineData(RecordedOutcome.Applied, 10, true)]
    [InlineData(RecordedOutcome.Unknown, 10, true)]
    [InlineData(RecordedOutcome.NotApplied, 10, false)]
    [InlineData(RecordedOutcome.Applied, 22, false)]
    public void Read_WhatARemovalMayHaveTaken_MayLackIt(RecordedOutcome removal, int at, bool may)
    {
        var remove = Add("x", at, at + 1) with { Action = ReplicatedAction.RemoveItem, Operation = "r", Outcome = removal, Site = "b" };

        Assert.Equal(may, ReadsRecent.Check([Add("x", 0, 1), remove, Read(20, 21)], Trusted).Count == 0);
    }

    /// <summary>Versions cover what elements cannot show: counters, and what came from the other site.</summary>
    [Fact]
    public void Read_AtAVersionBelowOneNamedLongBefore_IsTooOld()
    {
        var named = Read(0, 1) with { Action = ReplicatedAction.ReadNumber, Items = null, Number = 4, Version = 7 };
        var old = named with { InvokedAt = 7, ReturnedAt = 8, Version = 6, Silo = null };

        Assert.Equal(["a s: a gateway answered at version 6; the site had named 7 long before."], ReadsRecent.Check([named, old], Trusted));
        Assert.Empty(ReadsRecent.Check([named, old with { Version = 7 }], Trusted));
        Assert.Empty(ReadsRecent.Check([named, old with { InvokedAt = 6 }], Trusted));
        Assert.Empty(ReadsRecent.Check([named, old with { Site = "b" }], Trusted));
    }

    [Fact]
    public void Rest_OneSiloAnswersFromOldMemory_IsFoundThoughStoresAreIdentical()
    {
        SiteAnswer[] answers =
            [.. from site in new[] { "a", "b" } from source in new[] { SiteAnswer.Store, "gateway-a", $"{site}-1",
                $"{site}-2" } select new SiteAnswer(site, source, "s", ["x", "y"], null, 3)];
        Assert.Empty(AnswersStored.Check(answers));

        Assert.Equal(["b s: b-2 answers without 'y', at version 2; the store has it, at 3."],
            AnswersStored.Check(With("b-2", a => a with { Items = ["x"], Version = 2 })));
        Assert.Equal(["b s: b-2 answers with 'z', at version 2; the store no longer has it, at 3."],
            AnswersStored.Check(With("b-2", a => a with { Items = ["x", "y", "z"], Version = 2 })));
        Assert.Equal(["b s: b-2 answers at version 2; the store is at 3."], AnswersStored.Check(With("b-2", a => a with { Version = 2 })));
        Assert.Equal(["b s: b-2 did not answer."], AnswersStored.Check(With("b-2", a => a with { Items = null })));
        Assert.Equal(2, AnswersStored.Check(With(SiteAnswer.Store, a => a with { Items = null })).Count);

        SiteAnswer[] With(string source, Func<SiteAnswer, SiteAnswer> change) =>
            [.. answers.Select(a => a.Source == source ? change(a) : a)];
    }

    [Fact]
    public void Rest_ACounterIsAnsweredDifferently_IsFound() => Assert.Equal(
        ["a c: a-1 answers 146, at version 40; the store has 152, at 41."],
        AnswersStored.Check([new SiteAnswer("a", SiteAnswer.Store, "c", null, 152, 41), new SiteAnswer("a", "a-1", "c", null, 146, 40)]));

    private static ReplicatedOperation Add(string item, long from, long to) => new()
    {
        Client = "c", Site = "a", Key = "s", Action = ReplicatedAction.AddItem, Item = item, Operation = "o",
        Outcome = RecordedOutcome.Applied, InvokedAt = from, ReturnedAt = to,
    };

    private static ReplicatedOperation Read(long from, long to, params string[] items) => new()
    {
        Client = "r", Site = "a", Silo = "a-2", Key = "s", Action = ReplicatedAction.ReadSet, Items = items,
        Outcome = RecordedOutcome.Applied, InvokedAt = from, ReturnedAt = to,
    };
}
