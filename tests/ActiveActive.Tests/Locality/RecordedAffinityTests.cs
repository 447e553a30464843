using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Locality;

/// <summary>S32: a silo that has passed the check at its start still holds no group under another rule.</summary>
public sealed class RecordedAffinityTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData("key", "none")]
    [InlineData("none", "key")]
    public void FirstClaims_OfSilosWithDifferentRules_LeaveOneWithAllGroups(string first, string second)
    {
        var arbiter = new ArbiterRegister();
        arbiter.Apply(OwnershipOperations.Create([new(0), new(1)], [new(A, "a0"), new(B, "b0")], group => group.Value == 0 ? A : B));
        var (winner, loser) = (Start(arbiter, A, first), Start(arbiter, B, second));
        loser.Step(TimeSpan.FromMilliseconds(100));
        loser.Answer(loser.TakeRead(), arbiter.List(OwnershipKeys.Root));
        var session = loser.TakeCommit();
        loser.Answer(session, arbiter.Apply(session.Transaction));
        loser.Step(TimeSpan.FromMilliseconds(100));
        var claim = loser.TakeCommit();

        winner.Run(TimeSpan.FromSeconds(1));
        loser.Answer(claim, arbiter.Apply(claim.Transaction));
        winner.Run(Long);

        Assert.Empty(loser.Ownership.Holders);
        Assert.Contains($"is '{second}', but this installation's grains are grouped by '{first}'", loser.Refusal, StringComparison.Ordinal);
        Assert.All(winner.Ownership.Groups, group => Assert.Equal(A, winner.Ownership.RecordOf(group)?.Holder?.Site));
    }

    [Theory]
    [InlineData("key", false)]
    [InlineData("none", true)]
    public void Groups_ThatAnEarlierReleaseHasHeld_AreServedOnlyWithoutARule(string rule, bool serves)
    {
        var silo = Start(Serving().Arbiter, B, rule);

        silo.Run(Long);

        Assert.Equal((serves, serves), (silo.Serves, silo.Refusal is null));
        Assert.False(silo.Arbiter.Read(OwnershipKeys.Affinity).Exists);
    }

    [Fact]
    public void Groups_WhoseRuleWasDeleted_AreNotServedWithoutOne()
    {
        var arbiter = NewArbiter();
        Start(arbiter, A, "key").Run(Long);
        arbiter.Apply(ArbiterTransaction.Empty.Delete(OwnershipKeys.Affinity, arbiter.Read(OwnershipKeys.Affinity).Revision));
        var silo = Start(arbiter, B, "none");

        silo.Run(Long);

        Assert.False(silo.Serves);
        Assert.Contains("has lost its key ownership/affinity", silo.Refusal, StringComparison.Ordinal);
    }

    private static OwnershipBench Start(ArbiterRegister arbiter, SiteId site, string rule) => new(Self, arbiter)
    {
        Ownership = new(new(site, $"{site}-1", "n"), [A, B], new()) { Affinity = AffinityRule.Parse(rule) },
        OwnStore = $"{site}0",
    };
}
