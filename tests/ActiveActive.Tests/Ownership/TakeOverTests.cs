using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>When a silo may take over another's group, and when it may not.</summary>
public sealed class TakeOverTests
{
    [Fact]
    public void TakeOver_HolderOfTheOtherSiteStandsStill_WaitsTheWholeSpanAndLeavesItsStoreOut()
    {
        var arbiter = WithHolder(new SiloIncarnation(B, "b-1", "n9"));
        var bench = new OwnershipBench(Self, arbiter) { IsPeerSilent = true };
        bench.Run(bench.Timings.ChallengerSpan - TimeSpan.FromMilliseconds(200));
        Assert.Equal("b-1", bench.Record.Holder!.Silo);

        bench.Run(TimeSpan.FromMilliseconds(700));

        Assert.Equal((6, Self), (bench.Record.Epoch.Value, bench.Record.Holder));
        Assert.Equal([new InSyncMember(A, "a0")], bench.Record.InSync);
        Assert.True(OwnershipRecords.DecodeSession(arbiter.Read(OwnershipKeys.Session(B, "b-1")).Value.Span).IsTombstone);
    }

    /// <summary>With manual takeovers, an operator's decision is necessary and sufficient.</summary>
    [Fact]
    public void TakeOver_OperatorsKeepTheDecision_WaitsForTheirWord()
    {
        var arbiter = WithHolder(new SiloIncarnation(B, "b-1", "n9"));
        Say(new TakeOverRule(false, [], 3, "gateway-a"));
        var bench = new OwnershipBench(Self, arbiter);
        bench.Run(3 * bench.Timings.ChallengerSpan);
        Assert.Equal("b-1", bench.Record.Holder!.Silo);
        Assert.Contains("only when an operator", bench.Ownership.ObstacleTo(Group, bench.Now), StringComparison.Ordinal);

        Say(new TakeOverRule(false, [B], 4, "gateway-a"));
        bench.Run(TimeSpan.FromSeconds(2));

        Assert.Equal(Self, bench.Record.Holder);

        void Say(TakeOverRule rule) => arbiter.Apply(ArbiterTransaction.Empty.Put(
            OwnershipKeys.TakeOvers, arbiter.Read(OwnershipKeys.TakeOvers).Revision, OwnershipRecords.Encode(rule)));
    }

    /// <summary>
    /// S7: callers of an unheld group keep requesting refreshes, faster than a busy arbiter replies. Its replies still count, and requests
    /// stay bounded.
    /// </summary>
    [Fact]
    public void TakeOver_CallersAskForNewsFasterThanTheArbiterAnswers_HappensAllTheSame()
    {
        var bench = new OwnershipBench(Self, WithHolder(new SiloIncarnation(B, "b-1", "n9")));
        var took = TimeSpan.FromMilliseconds(100);
        var tick = TimeSpan.FromMilliseconds(25);

        for (var spent = TimeSpan.Zero; spent < bench.Timings.ChallengerSpan + TimeSpan.FromSeconds(2); spent += tick)
        {
            bench.Ownership.OnHint();
            bench.Step(tick);
            bench.AnswerAfter(took);
        }

        Assert.Equal(Self, bench.Record.Holder);
        Assert.InRange(bench.Listings, 6, 20);
    }

    [Fact]
    public void TakeOver_HolderMoves_NeverHappens()
    {
        var arbiter = WithHolder(new SiloIncarnation(B, "b-1", "n9"));
        var bench = new OwnershipBench(Self, arbiter);
        for (var renewals = 2; renewals < 30; renewals++)
        {
            PutSession(arbiter, B, "b-1", new("n9", renewals, false));
            bench.Run(TimeSpan.FromSeconds(1));
        }

        Assert.Equal("b-1", bench.Record.Holder!.Silo);
    }

    [Fact]
    public void TakeOver_OwnStoreIsNotInTheSet_NeverHappens()
    {
        var arbiter = WithHolder(new SiloIncarnation(B, "b-1", "n9"), new InSyncMember(B, "b0"));
        var bench = new OwnershipBench(Self, arbiter);

        bench.Run(TimeSpan.FromSeconds(30));

        Assert.Equal("b-1", bench.Record.Holder!.Silo);
        Assert.Equal([Group], bench.Ownership.Unowned(bench.Now));
        Assert.Equal("the store of its site, a/a0, is not in the in-sync set [b/b0]", bench.Ownership.ObstacleTo(Group, bench.Now));
    }

    [Fact]
    public void Start_EarlierRunOfTheSameSiloMayStillLive_WaitsForItsSessionToStandStill()
    {
        var arbiter = WithHolder(new SiloIncarnation(A, "a-1", "n0"));
        var bench = new OwnershipBench(Self, arbiter);
        bench.Run(bench.Timings.ChallengerSpan - TimeSpan.FromMilliseconds(200));
        Assert.Equal("n0", OwnershipRecords.DecodeSession(arbiter.Read(OwnershipKeys.Session(A, "a-1")).Value.Span).Nonce);

        bench.Run(TimeSpan.FromSeconds(2));

        Assert.Equal((6, "n1"), (bench.Record.Epoch.Value, bench.Record.Holder!.Nonce));
        Assert.Equal(2, bench.Record.InSync.Count);
    }

    /// <summary>The group held at epoch 5 by somebody whose session stands.</summary>
    private static ArbiterRegister WithHolder(SiloIncarnation holder, params InSyncMember[] set)
    {
        var arbiter = NewArbiter();
        var entry = arbiter.Read(OwnershipKeys.Group(Group));
        var record = OwnershipRecords.DecodeGroup(entry.Value.Span);
        arbiter.Apply(ArbiterTransaction.Empty
            .Put(entry.Key, entry.Revision,
                OwnershipRecords.Encode(
                    record with { Epoch = new Epoch(5), Holder = holder, InSync = set.Length > 0 ? set : record.InSync }))
            .Put(OwnershipKeys.Session(holder.Site, holder.Silo), default,
                OwnershipRecords.Encode(new SessionRecord(holder.Nonce, 1, false))));
        return arbiter;
    }
}
