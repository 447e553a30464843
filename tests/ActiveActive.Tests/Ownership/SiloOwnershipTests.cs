using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>A silo's session and lease, one edge case at a time. The simulation covers their combinations.</summary>
public sealed class SiloOwnershipTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    [Fact]
    public void Start_UnownedGroup_IsTakenUnderEpochOneWithTheWholeSet()
    {
        var bench = Serving();

        Assert.Equal((1, Self), (bench.Record.Epoch.Value, bench.Record.Holder));
        Assert.Equal(2, bench.Record.InSync.Count);
    }

    [Fact]
    public void Renew_AnswerComesLate_LeaseCountsFromTheSending()
    {
        var bench = Serving();
        bench.Step(TimeSpan.FromSeconds(1));
        var sentAt = bench.Now;
        var commit = bench.TakeCommit();
        var outcome = bench.Arbiter.Apply(commit.Transaction);

        bench.Sleep(TimeSpan.FromMilliseconds(900));
        bench.Answer(commit, outcome);

        Assert.Equal(sentAt + bench.Timings.HolderSpan, bench.Ownership.LeaseDeadline);
    }

    [Fact]
    public void Lease_AtItsDeadline_ReadsStopBeforeAnybodyIsTold()
    {
        var bench = Serving();
        bench.Sleep(bench.Ownership.LeaseDeadline - bench.Now - Moment);
        Assert.True(bench.Serves);

        bench.Sleep(Moment);

        Assert.False(bench.Serves);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Renew_WithoutARecentDurableWriteToTheOwnStore_IsWithheld(bool refuses)
    {
        var bench = Serving();
        if (refuses) bench.Ownership.OnStoreRefused(0);
        bench.Sleep((refuses ? bench.Timings.StoreFreshness : bench.Timings.StallTolerance) + Moment);
        bench.Ownership.Tick(bench.Now);

        Assert.DoesNotContain(bench.Ownership.TakeOutput(), o => o is CommitOwnership);
    }

    [Fact]
    public void Renew_UnknownButApplied_IsAdoptedFromItsOwnSending()
    {
        var bench = Serving();
        bench.Step(TimeSpan.FromSeconds(1));
        var sentAt = bench.Now;
        var commit = bench.TakeCommit();
        bench.Arbiter.Apply(commit.Transaction);

        bench.Sleep(TimeSpan.FromSeconds(1));
        bench.Answer(commit, ArbiterCommit.Unknown("no answer in time"));
        var second = bench.TakeCommit();
        bench.Answer(second, bench.Arbiter.Apply(second.Transaction)); // conflicts with the first, and thereby shows it

        Assert.Equal(sentAt + bench.Timings.HolderSpan, bench.Ownership.LeaseDeadline);
        Assert.False(bench.Ownership.HasEnded);
    }

    [Fact]
    public void Renew_SessionWasEnded_DropsEverything()
    {
        var bench = Serving();
        PutSession(bench.Arbiter, A, "a-1", new("n1", 99, true));

        bench.Run(TimeSpan.FromSeconds(2));

        Assert.True(bench.Ownership.HasEnded);
        Assert.Equal([CloseReason.SessionEnded], bench.Closed);
    }

    /// <summary>The arbiter would reject all its writes, and its own view is newer than anything the arbiter could return.</summary>
    [Fact]
    public void Renew_ArbiterWasRestoredFromABackup_AnotherIncarnationBegins()
    {
        var bench = Serving();
        var key = OwnershipKeys.Session(A, "a-1");
        bench.Step(TimeSpan.FromSeconds(1));

        bench.Answer(bench.TakeCommit(),
            ArbiterCommit.Conflict(
                [new ArbiterEntry(key, OwnershipRecords.Encode(new SessionRecord("n1", 1, false)), new ArbiterRevision(1))]));

        Assert.True(bench.Ownership.HasEnded);
        Assert.Equal([CloseReason.ArbiterForgot], bench.Closed);
    }

    /// <summary>During an election, followers refuse at once. That must not cause a request on every tick.</summary>
    [Fact]
    public void Listing_IsRefusedAtOnceWhileCallersAskForNews_IsTriedOnceASecond()
    {
        var bench = Serving();
        var before = bench.Listings;
        for (var spent = TimeSpan.Zero; spent < TimeSpan.FromSeconds(4); spent += TimeSpan.FromMilliseconds(25))
        {
            bench.Ownership.OnHint();
            bench.Step(TimeSpan.FromMilliseconds(25));
            if (bench.Listings > before) bench.RefuseRead("an election");
        }

        Assert.InRange(bench.Listings - before, 3, 5);
    }

    /// <summary>
    /// S7: if the stale listing ended the silo, it could not restart until that session expired, leaving its new groups without a holder.
    /// </summary>
    [Fact]
    public void Start_ListingFromBeforeTheSessionComesAfterIt_IsNoNews()
    {
        var arbiter = NewArbiter();
        PutSession(arbiter, A, "a-1", new("n0", 99, true));
        var bench = new OwnershipBench(Self, arbiter);
        bench.Step(Moment);
        bench.Answer(bench.TakeRead(), arbiter.List(OwnershipKeys.Root));
        bench.Ownership.OnHint();
        bench.Step(Moment);
        var (read, listing) = (bench.TakeRead(), arbiter.List(OwnershipKeys.Root));

        var start = bench.TakeCommit();
        bench.Answer(start, arbiter.Apply(start.Transaction));
        bench.Answer(read, listing);

        Assert.False(bench.Ownership.HasEnded);
        bench.Run(TimeSpan.FromSeconds(1));
        Assert.True(bench.Serves, bench.Record.ToString());
    }
}
