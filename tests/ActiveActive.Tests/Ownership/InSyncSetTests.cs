using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>How a holder shrinks and restores the in-sync set, and what its writes wait for meanwhile.</summary>
public sealed class InSyncSetTests
{
    [Fact]
    public void Write_BothStoresHaveIt_IsCommittedWithoutTheArbiter()
    {
        var bench = Serving();
        var revision = bench.Arbiter.Revision;

        Assert.Equal(1, bench.Submit());

        Assert.Equal([1L], bench.Committed);
        Assert.Equal(revision, bench.Arbiter.Revision);
    }

    [Fact]
    public void Write_PeerSilent_WaitsUntilTheShrinkIsConfirmed()
    {
        var bench = Serving();
        bench.IsPeerSilent = true;
        bench.Submit();
        for (var waited = TimeSpan.Zero; waited <= bench.Timings.PeerSilence; waited += TimeSpan.FromMilliseconds(100))
        {
            bench.Step(TimeSpan.FromMilliseconds(100));
            if (waited < bench.Timings.PeerSilence - TimeSpan.FromMilliseconds(200)) bench.AnswerAll();
        }

        var shrink = bench.TakeCommit();
        Assert.Empty(bench.Committed); // asked for, not confirmed

        bench.Answer(shrink, bench.Arbiter.Apply(shrink.Transaction));

        Assert.Equal([new InSyncMember(A, "a0")], bench.Record.InSync);
        Assert.Equal([1L], bench.Committed);
    }

    [Fact]
    public void Write_ShrinkOfUnknownOutcome_StillNeedsTheUnion()
    {
        var bench = Serving();
        bench.IsPeerSilent = true;
        bench.Submit();
        CommitOwnership? shrink = null;
        while (shrink is null)
        {
            bench.Step(TimeSpan.FromMilliseconds(50));
            if (bench.Holder.WantedSet(bench.Now) is null) bench.AnswerAll();
            else shrink = bench.TakeCommit();
        }

        bench.Answer(shrink, ArbiterCommit.Unknown("no answer in time"));
        Assert.Empty(bench.Committed);
        Assert.Equal(2, bench.Holder.Required.Count);

        bench.Run(TimeSpan.FromMilliseconds(300)); // a later transaction settles it
        Assert.Equal([1L], bench.Committed);
    }

    [Fact]
    public void Rejoin_PeerIsBack_IsRecordedAgainAndRequired()
    {
        var bench = Serving();
        bench.IsPeerSilent = true;
        bench.Submit();
        bench.Run(TimeSpan.FromSeconds(3));
        Assert.Single(bench.Record.InSync);

        bench.IsPeerSilent = false;
        bench.Run(TimeSpan.FromSeconds(5));

        Assert.Equal(2, bench.Record.InSync.Count);
        Assert.Equal(2, bench.Holder.Required.Count);
    }

    /// <summary>Copying all groups at once would starve writers of link and store capacity.</summary>
    [Fact]
    public void Rejoin_ManyGroups_AreCopiedAFewAtATime()
    {
        var arbiter = NewArbiterWithOwnStoreOnly(groups: 16);
        var bench = new OwnershipBench(Self, arbiter) { IsPeerSilent = true };
        var most = 0;
        for (var i = 0; i < 50; i++)
        {
            bench.Run(TimeSpan.FromMilliseconds(100));
            most = Math.Max(most, bench.Ownership.Holders.Values.Count(h => h.IsCopying));
        }

        Assert.Equal(16, bench.Ownership.Holders.Count);
        Assert.Equal(AppendLimits.Default.MaxCopies, most);
    }

    /// <summary>
    /// F12: the hold ends even though no write detects the loss. The other store is complete, so its site may take the group.
    /// </summary>
    [Fact]
    public void OwnStore_IsAnotherLifeWhileNothingIsWritten_EndsTheHoldAndFreesTheGroup()
    {
        var bench = Serving();

        bench.OwnStore = "a1";
        bench.Run(TimeSpan.FromSeconds(1.5));

        Assert.Equal([CloseReason.OwnStoreLost], bench.Closed);
        Assert.Null(bench.Record.Holder);
        Assert.Equal([new InSyncMember(B, "b0")], bench.Record.InSync);
    }

    /// <summary>
    /// This site's store has a new incarnation, which the other silos know and the set contains. A silo that has not heard from the store
    /// since must not remove it: losing the other site would then lose the only member.
    /// </summary>
    [Fact]
    public void OwnStore_IsAnotherLifeThanThisSiloKnows_KeepsItsPlaceInTheSet()
    {
        var arbiter = NewArbiter();
        var bench = Serving(arbiter);
        PutSession(arbiter, B, "b-1", new("n9", 1, false));
        bench.Run(TimeSpan.FromSeconds(1.5));
        Assert.True(bench.Ownership.HandOver(Group, B, bench.Now));
        bench.Collect();
        bench.AnswerAll();

        bench.IsOwnStoreSilent = true;
        InSyncMember[] set = [new(A, "a1"), new(B, "b0")];
        var handedBack = bench.Record.With(set) with { Epoch = bench.Record.Epoch.Next, Holder = Self };
        arbiter.Apply(ArbiterTransaction.Empty.Put(
            OwnershipKeys.Group(Group), arbiter.Read(OwnershipKeys.Group(Group)).Revision, OwnershipRecords.Encode(handedBack)));
        bench.Run(TimeSpan.FromSeconds(1.5));
        Assert.Equal(set, bench.Record.InSync);

        (bench.IsOwnStoreSilent, bench.OwnStore) = (false, "a1");
        bench.Run(TimeSpan.FromSeconds(1));
        Assert.Equal(set, bench.Record.InSync);
    }
}
