using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>S7: silos with a new name on every start leave no records at the arbiter, and never strand a group.</summary>
public sealed class ForgottenSiloTests
{
    private static readonly LeaseTimings Timings = new() { ForgetSilosAfter = TimeSpan.FromSeconds(60) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Session_OfASiloThatIsLongGone_IsRemoved(bool endedInGoodOrder)
    {
        var arbiter = NewArbiter();
        for (var pod = 0; pod < 3; pod++) PutOldSession(arbiter, $"pod-{pod}", endedInGoodOrder);
        var bench = new OwnershipBench(Self, arbiter, Timings);

        bench.Run(Timings.ForgetSilosAfter - TimeSpan.FromSeconds(5));
        Assert.Equal(4, Sessions(arbiter).Length);
        bench.Run(TimeSpan.FromSeconds(20));

        Assert.Equal([OwnershipKeys.Session(A, "a-1")], Sessions(arbiter));
        Assert.True(bench.Serves);
        Assert.Empty(bench.Closed);
    }

    /// <summary>The session is what proves that the group may be taken over.</summary>
    [Fact]
    public void Session_OfTheHolderOfAGroupThatNobodyHasTaken_Stays()
    {
        var arbiter = NewArbiter();
        PutOldSession(arbiter, "pod-0", hasEnded: false);
        var key = OwnershipKeys.Group(Group);
        var held = OwnershipRecords.DecodeGroup(
            arbiter.Read(key).Value.Span) with
        { Epoch = new Epoch(1), Holder = new SiloIncarnation(A, "pod-0", "old") };
        // Only the other site's store has everything: this silo cannot take it.
        Apply(arbiter, ArbiterTransaction.Empty.Put(key, arbiter.Read(key).Revision, OwnershipRecords.Encode(held.With([new(B, "b0")]))));
        var bench = new OwnershipBench(Self, arbiter, Timings);

        bench.Run(3 * Timings.ForgetSilosAfter);

        Assert.Contains(OwnershipKeys.Session(A, "pod-0"), Sessions(arbiter));
    }

    [Fact]
    public void Silo_WhoseSessionWasRemovedWhileItSlept_EndsAndItsNextRunBeginsAtOnce()
    {
        var arbiter = NewArbiter();
        var sleeper = new OwnershipBench(new(A, "pod-0", "old"), arbiter, Timings);
        sleeper.Run(TimeSpan.FromSeconds(1));
        var bench = new OwnershipBench(Self, arbiter, Timings);
        bench.Run(2 * Timings.ForgetSilosAfter);
        Assert.DoesNotContain(OwnershipKeys.Session(A, "pod-0"), Sessions(arbiter));

        sleeper.Sleep(2 * Timings.ForgetSilosAfter);
        sleeper.Run(TimeSpan.FromSeconds(3));
        var next = new OwnershipBench(new(A, "pod-0", "new"), arbiter, Timings);
        next.Run(TimeSpan.FromSeconds(1));

        Assert.True(sleeper.Ownership.HasEnded);
        Assert.False(sleeper.Serves);
        Assert.Equal("new", OwnershipRecords.DecodeSession(arbiter.Read(OwnershipKeys.Session(A, "pod-0")).Value.Span).Nonce);
    }

    [Fact]
    public void Session_ThatIsTheNewestOfItsSite_Stays()
    {
        var arbiter = NewArbiter();
        foreach (var pod in new[] { "pod-2", "pod-0", "pod-1" }) PutSession(arbiter, B, pod, new("old", 7, true));
        var bench = new OwnershipBench(Self, arbiter, Timings);

        bench.Run(2 * Timings.ForgetSilosAfter);

        Assert.Equal([OwnershipKeys.Session(A, "a-1"), OwnershipKeys.Session(B, "pod-1")], Sessions(arbiter));
    }

    [Fact]
    public void Notes_BeyondTheLastEightOfAGroup_AreRemoved()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        // As text, 1000 comes before 200.
        string[] notes = [.. Enumerable.Range(1, 11).Select(n => OwnershipKeys.Audit(Group, new(100 * n)))];
        var ofAnother = OwnershipKeys.Audit(new(1), new(1));
        foreach (var key in notes.Append(ofAnother))
            Apply(arbiter, ArbiterTransaction.Empty.Put(
                key, ArbiterRevision.Absent, OwnershipRecords.Encode(new ForcedTakeOverNote("otto", "a drill", bench.Record))));

        bench.Run(TimeSpan.FromSeconds(20));

        Assert.Equal(
            notes[3..].Append(ofAnother).Order(StringComparer.Ordinal), arbiter.List("ownership/audit/").Entries.Select(e => e.Key));
        Assert.Equal(1100, bench.Ownership.NoteOf(Group)!.Value.Epoch.Value);
        Assert.True(bench.Serves);
        Assert.Empty(bench.Closed);
    }

    private static void PutOldSession(ArbiterRegister arbiter, string silo, bool hasEnded) =>
        PutSession(arbiter, A, silo, new("old", 7, hasEnded));

    private static void Apply(ArbiterRegister arbiter, ArbiterTransaction transaction) =>
        Assert.Equal(ArbiterCommitStatus.Committed, arbiter.Apply(transaction).Status);

    private static string[] Sessions(ArbiterRegister arbiter) => [.. arbiter.List("ownership/session/").Entries.Select(e => e.Key)];
}
