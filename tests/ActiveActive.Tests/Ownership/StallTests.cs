using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>S34: when a silent holder is taken over, on default timings, and which silos get groups.</summary>
public sealed class StallTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly SessionRecord Silent = new("n2", 1, false) { Address = "theirs" };

    private readonly ScriptedEvidence _evidence = new();

    [Theory]
    [InlineData(true, 6)]
    [InlineData(false, 21)]
    public void TakeOver_InTheSite_WaitsUnlessTheHolderIsVotedOut(bool isDead, int seconds)
    {
        _evidence.AllAreDead = isDead;

        Assert.Equal(seconds, SecondsUntilServed(Watching(A, Silent)));
    }

    [Theory]
    [InlineData(false, 6)]
    [InlineData(true, 21)]
    public void TakeOver_FromAnotherSite_WaitsUnlessNothingOfItAnswers(bool answers, int seconds)
    {
        _evidence.AllAnswer = answers;

        Assert.Equal(seconds, SecondsUntilServed(Watching(B, Silent)));
    }

    [Fact]
    public void TakeOver_HolderHasLostItsStore_DoesNotWait() =>
        Assert.Equal(6, SecondsUntilServed(Watching(B, Silent with { IsGivingUp = true })));

    [Fact]
    public void TakeOver_HolderOfAnOlderRelease_DoesNotWait() =>
        Assert.Equal(6, SecondsUntilServed(Watching(B, Silent with { Address = null })));

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 21)]
    public void TakeOver_ByASiloThatWasStalledItself_WaitsUntilItHasWatchedAgain(bool answers, int seconds)
    {
        _evidence.AllAnswer = answers;
        var bench = Watching(B, Silent);
        bench.Run(Second);

        bench.Sleep(60 * Second);

        Assert.Equal(seconds, SecondsUntilServed(bench));
    }

    [Fact]
    public void Lease_OwnStoreIsSilent_LastsUntilTheSiloHasSaidThatItGivesUp()
    {
        var bench = Serving();
        bench.IsOwnStoreSilent = true;

        bench.Run(12 * Second);
        Assert.True(bench.Serves);
        Assert.False(OwnSession(bench).IsGivingUp);

        bench.Run(8 * Second);
        Assert.False(bench.Serves);
        Assert.True(OwnSession(bench).IsGivingUp);
    }

    [Fact]
    public void Session_BeforeTheLinkIsUp_SaysThatTheSiloIsStarting()
    {
        _evidence.AllAnswer = false;
        var bench = Watching(B, Silent);
        bench.Run(Second);
        Assert.True(OwnSession(bench).IsStarting);

        _evidence.AllAnswer = true;
        bench.Run(Second);

        Assert.False(OwnSession(bench).IsStarting);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rebalance_GoesOnlyToASiloThatIsReady(bool areStarting)
    {
        var bench = Serving();

        for (var renewal = 1; renewal < 15; renewal++)
        {
            // So many that one ranks before this silo.
            for (var silo = 2; silo < 30; silo++)
                PutSession(bench.Arbiter, A, $"a-{silo}", Silent with { Renewals = renewal, IsStarting = areStarting });
            bench.Run(Second);
        }

        Assert.Equal(areStarting, bench.Record.Holder == Self);
    }

    private static SessionRecord OwnSession(OwnershipBench bench) =>
        OwnershipRecords.DecodeSession(bench.Arbiter.Read(OwnershipKeys.Session(A, Self.Silo)).Value.Span);

    private static int SecondsUntilServed(OwnershipBench bench)
    {
        var seconds = 0;
        for (; !bench.Serves && seconds < 60; seconds++) bench.Run(Second);
        return seconds;
    }

    /// <summary>A silo beside a holder that never renews.</summary>
    private OwnershipBench Watching(SiteId site, SessionRecord session)
    {
        var bench = new OwnershipBench(Self, NewArbiter()) { Ownership = new(Self, [A, B], new()) { Evidence = _evidence } };
        var group = bench.Arbiter.Read(OwnershipKeys.Group(Group));
        var held = bench.Record with { Epoch = new(1), Holder = new(site, "holder", session.Nonce) };
        bench.Arbiter.Apply(ArbiterTransaction.Empty.Put(group.Key, group.Revision, OwnershipRecords.Encode(held)));
        PutSession(bench.Arbiter, site, "holder", session);
        return bench;
    }
}
