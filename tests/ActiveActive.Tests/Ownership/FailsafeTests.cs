using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>S6: a holder without the arbiter, and the silos that could take over, on default timings.</summary>
public sealed class FailsafeTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly ScriptedEvidence _evidence = new();
    private readonly List<OwnershipBench> _running = [];
    private readonly OwnershipBench _holder;

    public FailsafeTests()
    {
        _holder = new(Self, NewArbiter()) { Ownership = Machine(Self) };
        _running.Add(_holder);
        Run(seconds: 2);
    }

    [Fact]
    public void Holder_TenMinutesWithoutTheArbiter_ServesThroughout()
    {
        var other = Start(B);
        _holder.IsArbiterSilent = other.IsArbiterSilent = true;

        Run(seconds: 600, () =>
        {
            Assert.True(_holder.Serves);
            Assert.Equal(_holder.Submit(), _holder.Holder.Committed);
            Assert.Equal(Self, other.Ownership.Locate(Group, other.Now).Holder);
            Assert.Equal([A, B], _holder.Ownership.SitesWithSilos(_holder.Now));
        });

        Assert.InRange(_holder.Logs[B].Entries.Count, 1, 30);
        _holder.IsArbiterSilent = other.IsArbiterSilent = false;
        Run(seconds: 30, () => Assert.True(_holder.Serves));
    }

    [Fact]
    public void Silo_StartsMeanwhileAndReachesTheArbiter_TakesOverOnlyOnceTheHeartbeatsEnd()
    {
        LoseArbiter();
        var other = Start(B);

        Run(seconds: 60, () => Assert.True(_holder.Serves));
        _running.Remove(_holder);
        Run(seconds: 30);

        Assert.True(other.Serves);
    }

    /// <summary>The holder is paused at the worst moment, and could answer a read from memory when it wakes.</summary>
    [Fact]
    public void Successor_FindsAHeartbeat_WaitsForItsLease()
    {
        LoseArbiter();
        var other = Start(B);
        _running.Remove(_holder);
        PutSession(_holder.Arbiter, A, Self.Silo, new(Self.Nonce, 99, IsTombstone: true));

        Run(seconds: 8, () =>
        {
            _holder.Sleep(Tick);
            Assert.False(_holder.Serves && other.Serves);
        });

        Assert.True(other.Serves);
    }

    [Fact]
    public void Heartbeat_ThatALeaseRestsOn_IsNotTrimmed()
    {
        LoseArbiter();

        Run(seconds: 5, () =>
        {
            _holder.Submit();
            Assert.NotNull(Heartbeat.FindUnreleased(_holder.Logs[B].Entries));
        });
    }

    [Fact]
    public void Holder_AStoreIsSilentToo_IsSuspendedUntilThatAnswers()
    {
        LoseArbiter();
        _holder.IsPeerSilent = true;
        Run(seconds: 5);
        var last = _holder.Holder.Last;

        Run(seconds: 60, () => Assert.False(_holder.Serves));
        Assert.Equal(last, _holder.Holder.Last);
        _holder.IsPeerSilent = false;
        Run(seconds: 2);

        Assert.True(_holder.Serves);
    }

    /// <summary>An operator could force a takeover from that store.</summary>
    [Fact]
    public void Holder_ASiteIsOutOfTheSet_GetsNoLeaseFromHeartbeats()
    {
        _holder.IsPeerSilent = true;
        _holder.Submit();
        Run(seconds: 3);
        Assert.Single(_holder.Record.InSync);

        LoseArbiter();

        Assert.False(_holder.Serves);
    }

    [Fact]
    public void Holder_BesideASiloOfAnOlderRelease_WritesNoHeartbeat()
    {
        PutSession(_holder.Arbiter, B, "b-1", new("old", 1, IsTombstone: false));
        Run(seconds: 1);

        LoseArbiter();

        Assert.Equal((false, 0), (_holder.Serves, _holder.Holder.Last));
    }

    [Fact]
    public void HandOver_AfterTheArbitersReturn_WaitsForNoLease()
    {
        var other = Start(B);
        LoseArbiter();
        _holder.IsArbiterSilent = false;
        Run(seconds: 2);

        Assert.True(_holder.Ownership.HandOver(Group, B, _holder.Now));
        Run(seconds: 2);

        Assert.True(other.Serves);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void HandOver_OfUnknownOutcome_IsTakenBackUntilItsTargetHearsOfIt(bool isApplied)
    {
        var other = Start(B);
        _holder.IsArbiterSilent = other.IsArbiterSilent = true;
        _holder.Ownership.HandOver(Group, B, _holder.Now);
        _holder.Step(Tick);
        var commit = _holder.TakeCommit();
        if (isApplied) _holder.Arbiter.Apply(commit.Transaction);
        _holder.Answer(commit, ArbiterCommit.Unknown(""));

        Run(seconds: 16);
        Assert.True(_holder.Serves);
        other.IsArbiterSilent = false;
        Run(seconds: 30, () => Assert.False(_holder.Serves && other.Serves));

        Assert.Equal((!isApplied, isApplied), (_holder.Serves, other.Serves));
    }

    [Fact]
    public void HandOver_ItsTargetHasLostTheArbiter_IsCompletedByGossip()
    {
        var other = Start(B);
        other.IsArbiterSilent = true;
        _holder.Ownership.HandOver(Group, B, _holder.Now);
        Run(seconds: 1);
        LoseArbiter();
        Assert.False(_holder.Serves || other.Serves);

        other.Ownership.OnGossip([_holder.Ownership.NewsOf(Group)], other.Now);
        Run(seconds: 1);
        Assert.True(other.Serves);
        _holder.IsArbiterSilent = other.IsArbiterSilent = false;

        Run(seconds: 10, () => Assert.True(other.Serves));
    }

    [Fact]
    public void HandOver_ToASiloThatABystanderHasNeverListed_IsFoundByGossip()
    {
        var bystander = Start(B);
        bystander.IsArbiterSilent = true;
        var successor = Start(A);
        _holder.Ownership.HandOver(Group, A, _holder.Now);
        Run(seconds: 1);
        successor.IsArbiterSilent = true;
        LoseArbiter();
        Assert.True(successor.Serves);

        bystander.Ownership.OnGossip([_holder.Ownership.NewsOf(Group)], bystander.Now);

        Run(seconds: 30, () => Assert.Equal(successor.Ownership.Self, bystander.Ownership.Locate(Group, bystander.Now).Holder));
    }

    [Fact]
    public void Renewal_IsAppliedLongAfterItWasForgotten_KeepsTheSession()
    {
        LoseArbiter();
        _holder.Step(TimeSpan.FromSeconds(1));
        var straggler = _holder.TakeCommit();
        _holder.Answer(straggler, ArbiterCommit.Unknown(""));
        Run(seconds: 60);

        _holder.Arbiter.Apply(straggler.Transaction);
        _holder.IsArbiterSilent = false;

        Run(seconds: 10, () => Assert.True(_holder.Serves));
    }

    private SiloOwnership Machine(SiloIncarnation self) => new(self, [A, B], new()) { Evidence = _evidence, AllowsHeartbeats = true };

    private OwnershipBench Start(SiteId site)
    {
        var self = new SiloIncarnation(site, $"{site}-2", "n2");
        _running.Add(new(self, _holder.Arbiter) { Ownership = Machine(self), Logs = _holder.Logs, OwnStore = $"{site}0" });
        Run(seconds: 2);
        return _running[^1];
    }

    private void LoseArbiter()
    {
        _holder.IsArbiterSilent = true;
        Run(seconds: 10);
    }

    /// <summary>Every log is trimmed as early as its holder allows.</summary>
    private void Run(int seconds, Action? afterEachTick = null)
    {
        for (var ticks = 0; ticks < 10 * seconds; ticks++)
        {
            foreach (var silo in _running)
            {
                foreach (var site in (SiteId[])[A, B]) silo.Ownership.Holders.GetValueOrDefault(Group)?.OnCheckpointed(site, long.MaxValue);
                silo.Run(Tick);
            }

            afterEachTick?.Invoke();
        }
    }
}
