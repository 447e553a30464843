using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership;

/// <summary>S2: a holder pipelines appends and counts only those that are stored.</summary>
public sealed class GroupHolderTests
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");
    private static readonly LeaseTimings Timings = new();
    private readonly Dictionary<SiteId, GroupLog> _logs = new() { [A] = new GroupLog("a0"), [B] = new GroupLog("b0") };
    private readonly Dictionary<SiteId, List<StoreRequest>> _sent = new() { [A] = [], [B] = [] };
    private readonly List<long> _committed = [];
    private readonly GroupHolder _holder;
    private MonotonicTime _now = new(TimeSpan.FromHours(1));

    public GroupHolderTests()
    {
        _holder = new GroupHolder(
            new GroupId(0), new Epoch(2), "n", A, [A, B], [new(A, "a0"), new(B, "b0")], Timings, _now,
            AppendLimits.Default with { MaxUnderWay = 3 });
        Answer(A);
        Assert.Equal(HolderPhase.Serving, _holder.Phase);
    }

    [Fact]
    public void Submit_OtherSiteHasNotAnsweredYet_LeavesAtOnceAndCommitsInOrder()
    {
        for (var i = 1; i <= 3; i++)
        {
            Submit();
            Answer(A);
        }

        Assert.Equal([0, 1, 2], _sent[B].Select(r => r.After));
        Assert.Empty(_committed);

        Answer(B, count: 3);
        Assert.Equal([1, 2, 3], _committed);
    }

    [Fact]
    public void Submit_OwnStoreHasNotAnsweredYet_GoesWithTheNextToBoth()
    {
        Submit();
        Submit();
        Submit();
        Assert.Equal((1, 1), (_sent[A].Count, _sent[B].Count));

        Answer(A);

        Assert.Equal(2, Assert.Single(_sent[A]).Entries.Count);
        Assert.Equal([1, 2], _sent[B].Select(r => r.Entries.Count));
    }

    [Fact]
    public void Submit_AsManyUnderWayAsMayBe_SharesTheNextOne()
    {
        for (var i = 1; i <= 6; i++)
        {
            Submit();
            Answer(A);
        }

        Assert.Equal(3, _sent[B].Count);
        Answer(B);

        Assert.Equal((3, 3), (_sent[B][^1].After, _sent[B][^1].Entries.Count));
    }

    /// <summary>The second overtakes the first, at a position where an earlier holder left an entry that no other store has.</summary>
    [Fact]
    public void Append_OvertakesItsPredecessor_IsSentAgainAndCommittedOnce()
    {
        _logs[B].Append("b0", new Epoch(1), "m", 0, [new LogEntry(new Epoch(1), 1, OperationId.Parse("foreign"), new byte[1])], 0, 0);
        Submit();
        Answer(A);
        Submit();
        Answer(A);
        var (first, second) = (_sent[B][0], _sent[B][1]);
        _sent[B].Clear();

        Reply(B, second);
        Assert.Empty(_committed);
        Reply(B, first);
        Assert.Equal([1], _committed);
        Answer(B);

        Assert.Equal([1, 2], _committed);
        Assert.Equal(["op-1", "op-2"], _logs[B].Entries.Select(e => e.Operation.Value));
    }

    [Fact]
    public void Append_Lost_IsSentAgainWithAllThatFollowed()
    {
        for (var i = 1; i <= 3; i++)
        {
            Submit();
            Answer(A);
        }

        _sent[B].Clear();
        _now += Timings.ResendEvery;
        _holder.Tick(_now);
        Collect();

        var again = Assert.Single(_sent[B]);
        Assert.Equal((0, 3), (again.After, again.Entries.Count));
        Answer(B);
        Assert.Equal([1, 2, 3], _committed);
    }

    /// <summary>Otherwise a slow store would get more load the slower it is.</summary>
    [Fact]
    public void Append_StoreStaysSilent_IsSentAgainLessAndLessOften()
    {
        Submit();
        Answer(A);
        var sentAfter = new List<double>();
        for (var waited = TimeSpan.Zero; waited < 2 * Timings.PeerSilence; waited += Tick)
        {
            if (_sent[B].Count > 0) sentAfter.Add(waited.TotalMilliseconds);
            _sent[B].Clear();
            Pass(Tick);
        }

        Assert.Equal([0, 250, 750, 1750], sentAfter);
    }

    /// <summary>S7: a silo that was paused has not lost its peers. Their replies are waiting to be read.</summary>
    [Fact]
    public void WantedSet_ThisSiloStoodStillItself_KeepsTheOtherStore()
    {
        Submit();
        Answer(A);

        _now += 3 * Timings.PeerSilence;
        Assert.Null(_holder.WantedSet(_now)); // an answer of the arbiter may come before the first tick
        Pass(TimeSpan.Zero);
        Assert.Null(_holder.WantedSet(_now));

        for (var waited = TimeSpan.Zero; waited < Timings.PeerSilence; waited += Tick) Pass(Tick);
        Assert.Equal([new InSyncMember(A, "a0")], _holder.WantedSet(_now));
    }

    /// <summary>S26: load alone takes no store out of the set. But no write waits for ever.</summary>
    [Fact]
    public void WantedSet_StoreKeepsWritingForOtherGroups_KeepsItLongerAndSendsNothingAgain()
    {
        Submit();
        Answer(A);
        for (var until = _now + (4 * Timings.PeerSilence); _now < until; Pass(Tick)) _holder.OnStoreBusy(B, _now);
        Assert.Null(_holder.WantedSet(_now));
        Assert.Single(_sent[B]);

        for (var until = _now + Timings.PeerSilence; _now <= until; Pass(Tick)) _holder.OnStoreBusy(B, _now);

        Assert.Equal([new InSyncMember(A, "a0")], _holder.WantedSet(_now));
    }

    /// <summary>Failed copies back off; a store that is not up yet is polled every second.</summary>
    [Fact]
    public void Join_CopyFails_WaitsTwiceAsLongEachTime()
    {
        _holder.OnSet([new(A, "a0")], [], _now);
        var begunAt = new List<double>();
        for (var waited = TimeSpan.Zero; begunAt.Count < 4; waited += Tick)
        {
            Pass(Tick);
            Answer(A, _sent[A].Count);
            foreach (var request in _sent[B].ToArray())
            {
                _sent[B].Remove(request);
                if (request.Kind == StoreRequestKind.BeginJoin) begunAt.Add(Math.Round(waited.TotalSeconds));
                if (request.Kind == StoreRequestKind.Install)
                    _holder.OnReply(B, request, new LogReply(LogStatus.Gap, "b0", 0, default, 0, null), _now);
                else Reply(B, request);
            }
        }

        Assert.Equal([1, 2, 4, 8], begunAt);
    }

    /// <summary>A store that lacks entries it confirmed leaves the set, even if it keeps answering.</summary>
    [Fact]
    public void Append_StoreLacksWhatItConfirmed_IsWantedOutOfTheSet()
    {
        Submit();
        Answer(A);
        Answer(B);
        _logs[B] = new GroupLog("b0");

        Submit();
        Answer(A);
        Answer(B);

        Assert.Equal([new InSyncMember(A, "a0")], _holder.WantedSet(_now));
    }

    /// <summary>A store receiving a copy accepts every append, and cannot detect a gap.</summary>
    [Fact]
    public void Submit_WhileTheOtherStoreIsCopiedTo_GetsOneAppendAfterTheOther()
    {
        _holder.OnSet([new(A, "a0")], [], _now);
        _now += Timings.RejoinEvery;
        _holder.Tick(_now);
        Collect();
        Answer(A, _sent[A].Count);
        Answer(B); // it receives from here on; the copy is under way
        Assert.Equal(StoreRequestKind.Install, Assert.Single(_sent[B]).Kind);

        for (var i = 1; i <= 3; i++)
        {
            Submit();
            Answer(A);
        }

        Assert.Equal([StoreRequestKind.Install, StoreRequestKind.Append], _sent[B].Select(r => r.Kind));
    }

    /// <summary>
    /// A store receiving a copy gets the states after the log. If they were ahead of its log and the other site were lost, the next holder
    /// would assign new writes positions that the states already seem to contain.
    /// </summary>
    [Fact]
    public void Trimmable_WhileTheOtherStoreIsCopiedTo_IsNotAheadOfWhatThatOneHas()
    {
        _holder.OnSet([new(A, "a0")], [], _now);
        Submit();
        Answer(A);
        _sent[B].Clear();
        Pass(Timings.RejoinEvery);
        Answer(A, _sent[A].Count);
        Answer(B);
        var install = Assert.Single(_sent[B]);

        for (var i = 1; i <= 4; i++)
        {
            Submit();
            Answer(A);
        }

        Assert.Equal((5, 1), (_holder.Committed, _holder.Trimmable));
        Assert.True(_holder.OnCopyAdvanced(B, install.Attempt, _now));
        Reply(B, _sent[B][1]);
        Assert.Equal(2, _holder.Trimmable);

        // Abandoned: it no longer holds back trimming, and later reads are not for this attempt.
        for (var waited = TimeSpan.Zero; waited <= Timings.JoinTimeout; waited += Timings.ResendEvery)
        {
            Pass(Timings.ResendEvery);
            Answer(A, _sent[A].Count);
        }

        Assert.False(_holder.OnCopyAdvanced(B, install.Attempt, _now));
        Assert.Equal(5, _holder.Trimmable);
    }

    /// <summary>F14.</summary>
    [Fact]
    public void Join_WritesNeverPauseForARoundTrip_IsStillWantedInTheSet()
    {
        JoinAndTrail();

        Assert.Equal([new(A, "a0"), new(B, "b0")], _holder.WantedSet(_now));
        Assert.Equal(_logs[B].Last, _holder.Committed);
    }

    [Fact]
    public void Join_StoreThatWritesWaitForFallsSilent_TheyGoOnWithoutIt()
    {
        JoinAndTrail();

        for (var waited = TimeSpan.Zero; waited <= Timings.PeerSilence; waited += Tick) Pass(Tick);

        Assert.Equal(_holder.Last, _holder.Committed);
        Assert.Null(_holder.WantedSet(_now));
    }

    [Fact]
    public void Join_StoreLagsByHundredsOfMegabytes_IsGivenUp()
    {
        var (install, state) = (BeginInstall(), new byte[4 << 20]);
        for (var i = 0; i < 65; i++)
        {
            _holder.Submit(default, state, _now);
            Answer(A);
        }

        Pass(Tick);

        Assert.False(_holder.OnCopyAdvanced(B, install.Attempt, _now));
    }

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(25);

    private StoreRequest BeginInstall()
    {
        _holder.OnSet([new(A, "a0")], [], _now);
        Pass(Timings.RejoinEvery);
        Answer(A, _sent[A].Count);
        Answer(B);
        return Assert.Single(_sent[B]);
    }

    /// <summary>The other store joins, and from then on answers each write only after the next.</summary>
    private void JoinAndTrail()
    {
        BeginInstall();
        Answer(B);
        for (var i = 0; i < 40; i++)
        {
            Submit();
            Answer(A);
            Answer(B, _sent[B].Count - 1);
            Pass(Tick);
        }
    }

    private void Pass(TimeSpan time)
    {
        _now += time;
        _holder.Tick(_now);
        Collect();
    }

    private void Submit()
    {
        Assert.NotNull(_holder.Submit(OperationId.Parse($"op-{_holder.Last + 1}"), new byte[1], _now));
        Collect();
    }

    /// <summary>Has a store answer the oldest requests it was sent.</summary>
    private void Answer(SiteId site, int count = 1)
    {
        Collect();
        for (var i = 0; i < count; i++)
        {
            var request = _sent[site][0];
            _sent[site].RemoveAt(0);
            Reply(site, request);
        }
    }

    private void Reply(SiteId site, StoreRequest request)
    {
        _holder.OnReply(site, request, request.ApplyTo(_logs[site]), _now);
        Collect();
    }

    private void Collect()
    {
        foreach (var output in _holder.TakeOutput())
        {
            if (output is SendToStore send) _sent[send.Site].Add(send.Request);
            if (output is HolderCommitted committed) _committed.AddRange(committed.Entries.Select(e => e.Sequence));
        }
    }
}
