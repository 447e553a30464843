using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>How a silo gives up groups voluntarily: on request, to rebalance, and when it leaves.</summary>
public sealed class HandOverTests
{
    [Fact]
    public void HandOver_ToALiveSiloOfTheSet_NamesItAndStopsServingFirst()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        PutSession(arbiter, B, "b-1", new("n9", 1, false));
        bench.Run(TimeSpan.FromSeconds(1.5));

        Assert.True(bench.Ownership.HandOver(Group, B, bench.Now));
        bench.Collect();
        Assert.False(bench.Serves);
        Assert.Null(bench.Submit());
        bench.AnswerAll();

        Assert.Equal((2, new SiloIncarnation(B, "b-1", "n9")), (bench.Record.Epoch.Value, bench.Record.Holder));
        Assert.Equal(2, bench.Record.InSync.Count);
        Assert.Equal([CloseReason.HandedOver], bench.Closed);
    }

    /// <summary>S12: only the arbiter can say where waiting calls go, so the hold lasts until it has.</summary>
    [Fact]
    public void HandOver_FencedBeforeTheArbiterAnswers_EndsAsHandedOver()
    {
        var bench = HandingOver();
        var commit = bench.TakeCommit();
        var applied = bench.Arbiter.Apply(commit.Transaction);

        bench.Fence();
        Assert.False(bench.Serves);
        bench.Answer(commit, applied);

        Assert.Equal([CloseReason.HandedOver], bench.Closed);
    }

    /// <summary>S3: whoever has fenced it, a holder that knows of it never serves again.</summary>
    [Fact]
    public void HandOver_FencedAndThenCancelled_EndsTheHoldInsteadOfServingAgain()
    {
        var bench = HandingOver();

        bench.Fence();
        bench.Holder.Resume();
        bench.Collect();

        Assert.False(bench.Serves);
        Assert.Equal([CloseReason.Fenced], bench.Closed);
    }

    /// <summary>So a caller has the arbiter read, and is not told to wait for this silo.</summary>
    [Fact]
    public void Locate_RightAfterAFence_IsNotHere()
    {
        var bench = Serving();

        bench.Fence();

        Assert.Equal([CloseReason.Fenced], bench.Closed);
        Assert.Equal(GroupWhereabouts.Nobody, bench.Ownership.Locate(Group, bench.Now).Whereabouts);
    }

    [Fact]
    public void HandOver_NobodyThere_IsRefusedAndTheGroupGoesOn()
    {
        var bench = Serving();

        Assert.False(bench.Ownership.HandOver(Group, B, bench.Now));
        Assert.True(bench.Serves);
    }

    /// <summary>
    /// S7: a group moves to its preferred silo in the site once that silo has been stable for a while, and never to a flapping one.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rebalance_AnotherSiloOfTheSiteHasStayed_GetsTheGroupsItComesFirstFor(bool stays)
    {
        var arbiter = NewArbiterWithOwnStoreOnly(groups: 16);
        var bench = new OwnershipBench(Self, arbiter);
        bench.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(16, bench.Ownership.Holders.Count);

        for (var i = 0; i < 60; i++)
        {
            var nonce = stays ? "n5" : $"n{i / 15}"; // three runs of less than ten seconds each, or one
            PutSession(arbiter, A, "a-2", new(nonce, i, false));
            bench.Run(TimeSpan.FromMilliseconds(600));
        }

        if (stays) Assert.InRange(bench.Ownership.Holders.Count, 3, 13);
        else Assert.Equal(16, bench.Ownership.Holders.Count);
    }

    /// <summary>Silos that stop together hand groups to each other: a group that arrives during shutdown is passed on too.</summary>
    [Fact]
    public void Leave_AGroupArrivesMeanwhile_GoesToWhoeverStays()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        bench.Ownership.Leave(bench.Now); // nobody is there yet
        PutSession(arbiter, A, "a-2", new("n5", 1, false));

        bench.Run(TimeSpan.FromSeconds(2));

        Assert.Equal("a-2", bench.Record.Holder!.Silo);
        Assert.True(bench.Ownership.HasEnded);
    }

    /// <summary>So whoever sees the group arrive also sees that it must not go back.</summary>
    [Fact]
    public void Leave_HandsAGroupOver_SaysInTheSameTransactionThatItIsLeaving()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        PutSession(arbiter, B, "b-1", new("n9", 1, false));
        bench.Run(TimeSpan.FromSeconds(1.5));

        bench.Ownership.Leave(bench.Now);
        bench.Collect();
        arbiter.Apply(bench.TakeCommit().Transaction);

        Assert.Equal("b-1", bench.Record.Holder!.Silo);
        Assert.True(OwnershipRecords.DecodeSession(arbiter.Read(OwnershipKeys.Session(A, "a-1")).Value.Span).IsLeaving);
    }

    /// <summary>Both sites' only silos stop together: a group that is handed over would be handed back.</summary>
    [Fact]
    public void Leave_OnlyOtherSiloIsLeavingToo_KeepsTheGroupAndEnds()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        PutSession(arbiter, B, "b-1", new("n9", 1, false) { IsLeaving = true });
        bench.Run(TimeSpan.FromSeconds(1.5));

        bench.Ownership.Leave(bench.Now);
        bench.Run(TimeSpan.FromSeconds(2));

        Assert.Equal(Self, bench.Record.Holder);
        Assert.True(bench.Ownership.HasEnded);
    }

    /// <summary>With no successor, it waits briefly for one, not for its lease to expire.</summary>
    [Fact]
    public void Leave_NobodyIsLeft_EndsItsSessionAndTheNextRunServesAtOnce()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);

        bench.Ownership.Leave(bench.Now);
        bench.Run(bench.Timings.RenewEvery / 2);
        Assert.True(bench.Serves);
        bench.Run(bench.Timings.RenewEvery);
        Assert.True(bench.Ownership.HasEnded);

        var next = new OwnershipBench(new SiloIncarnation(A, "a-1", "n9"), arbiter);
        next.Run(TimeSpan.FromSeconds(1));
        Assert.True(next.Serves);
    }

    /// <summary>S1: a silo that sees the session end takes its groups at once, and the old holder only finds out later.</summary>
    [Fact]
    public void Leave_EndOfItsSessionIsUnderWay_ServesNothingAgainWhoeverComes()
    {
        // The newcomer is in the other site, whose store is still empty, so it cannot be handed anything.
        var arbiter = NewArbiterWithOwnStoreOnly(groups: 1);
        var bench = new OwnershipBench(Self, arbiter) { IsPeerSilent = true };
        bench.Run(TimeSpan.FromSeconds(1));
        Assert.True(bench.Serves);
        bench.Ownership.Leave(bench.Now);
        CommitOwnership? ending = null;
        while (ending is null)
        {
            bench.Step(TimeSpan.FromMilliseconds(100));
            if (bench.Ownership.Holders.Values.All(h => h.IsDrained)) ending = bench.TakeCommit();
            else bench.AnswerAll();
        }

        PutSession(arbiter, B, "b-1", new("n5", 1, false));
        for (var i = 0; i < 20; i++)
        {
            bench.Run(TimeSpan.FromMilliseconds(100));
            Assert.False(bench.Serves);
        }

        bench.Answer(ending, arbiter.Apply(ending.Transaction));
        Assert.True(bench.Ownership.HasEnded);
    }

    [Fact]
    public void Leave_LastSilo_EndsItsSession()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        PutSession(arbiter, A, "a-2", new("n5", 1, false));
        bench.Run(TimeSpan.FromSeconds(1.5));

        bench.Ownership.Leave(bench.Now);
        bench.Collect();
        bench.AnswerAll();

        Assert.Equal("a-2", bench.Record.Holder!.Silo);
        Assert.True(bench.Ownership.HasEnded);
        Assert.True(OwnershipRecords.DecodeSession(arbiter.Read(OwnershipKeys.Session(A, "a-1")).Value.Span).IsTombstone);
    }

    private static OwnershipBench HandingOver()
    {
        var bench = Serving();
        PutSession(bench.Arbiter, B, "b-1", new("n9", 1, false));
        bench.Run(TimeSpan.FromSeconds(1.5));
        Assert.True(bench.Ownership.HandOver(Group, B, bench.Now));
        bench.Collect();
        return bench;
    }
}
