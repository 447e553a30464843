using System.Text.Json;
using ActiveActive.Traffic;
using Orleans.Runtime;

namespace ActiveActive.Tests.Traffic;

/// <summary>Failover and failback decisions need two witnesses, never fewer.</summary>
public sealed class FailoverDecisionTests
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");
    private static readonly DateTimeOffset Begin = DateTimeOffset.UnixEpoch.AddYears(50);
    private static readonly FailoverPolicy Automatic = new() { Mode = FailoverMode.Automatic };
    private static readonly FailoverPolicy Assisted = Automatic with { Mode = FailoverMode.Assisted };
    private static readonly FailoverPolicy Manual = Automatic with { Mode = FailoverMode.Manual };
    private static readonly SiteFailover Serving = new() { Site = B };
    private static readonly SiteFailover Lost = Serving.Lose("it is gone", Begin);

    private static readonly FailoverSight Well = new()
    {
        IsReached = true, IsHeard = true, CanOthersServe = true,
        Calls = new ShiftSight(true, 100, 0, TimeSpan.FromMilliseconds(5), TimeSpan.Zero, true),
    };

    private static readonly FailoverSight Gone = Well with { IsReached = false, IsHeard = false, GoneFor = TimeSpan.FromSeconds(10) };

    [Fact]
    public void BothWitnesses_LongEnough_TheSiteIsLostAndTheReasonSaysWhatWasSeen()
    {
        Assert.Same(Serving, Next(Automatic, Serving, Gone with { GoneFor = TimeSpan.FromSeconds(9.9) }));

        var lost = Next(Automatic, Serving, Gone);

        Assert.Equal((FailoverPhase.Lost, 0, 1), (lost.Phase, lost.Share, lost.Losses));
        Assert.Equal("for 10 s no gateway has reached it, and the arbiter has heard none of its silos", lost.Why);
    }

    /// <summary>
    /// A cut between the sites, a site without its store or its arbiter, an arbiter that is away, a gateway that has just started.
    /// </summary>
    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, null)]
    [InlineData(null, false)]
    [InlineData(null, null)]
    public void OneWitnessOrNone_HoweverLong_DecidesNothing(bool? isReached, bool? isHeard)
    {
        var seen = Gone with { IsReached = isReached, IsHeard = isHeard, GoneFor = TimeSpan.FromDays(1) };

        Assert.Same(Serving, Next(Automatic, Serving, seen));
        Assert.Same(Serving, Next(Assisted, Serving, seen));
        var returning = Lost.GiveBack(Automatic, "", Begin);
        if (isReached != true) Assert.Same(returning, Next(Automatic, returning, seen with { Calls = default }));
    }

    /// <summary>Both sites reach the arbiter: whichever gateway looks, and whatever else it sees, both go on serving.</summary>
    [Fact]
    public void CutOf43Seconds_BothSitesReachTheArbiter_NothingIsDecidedOnEitherSide()
    {
        var (seenFromA, seenFromB) = (Serving, new SiteFailover { Site = A });
        for (var second = 0; second <= 43; second++)
        {
            var cut = Well with { IsReached = false, Calls = default, CanOthersServe = true };
            seenFromA = Next(Automatic, seenFromA, cut, second);
            seenFromB = Next(Automatic, seenFromB, cut, second);
        }

        Assert.Equal((100, 100), (seenFromA.Share, seenFromB.Share));
        Assert.Equal("gateways do not reach it, but it is alive: the arbiter hears its silos",
            FailoverDecision.Waits(Automatic, seenFromA, Well with { IsReached = false }));
    }

    [Fact]
    public void NobodyCouldTakeItsPlace_NothingIsDecided() =>
        Assert.Same(Serving, Next(Automatic, Serving, Gone with { CanOthersServe = false }));

    [Fact]
    public void Manual_DecidesNothingByItself()
    {
        Assert.Same(Serving, Next(Manual, Serving, Gone));
        Assert.Same(Lost, Next(Manual, Lost, Well with { WholeFor = TimeSpan.FromDays(1) }));
        Assert.Same(Serving, Next(FailoverPolicy.Off, Serving, Gone));
    }

    [Fact]
    public void Assisted_ProposesAndTakesItBackWhenTheSiteAnswers()
    {
        var proposed = Next(Assisted, Serving, Gone);
        Assert.Equal((FailoverPhase.LossProposed, 100), (proposed.Phase, proposed.Share));
        Assert.Same(proposed, Next(Assisted, proposed, Gone));

        Assert.Equal(FailoverPhase.Serving, Next(Assisted, proposed, Well).Phase);
        var whole = Next(Assisted, Lost, Well with { WholeFor = TimeSpan.FromMinutes(1) });
        Assert.Equal((FailoverPhase.ReturnProposed, 0), (whole.Phase, whole.Share));
        Assert.Equal(FailoverPhase.Lost, Next(Assisted, whole, Well with { Missing = "its store lacks 3 groups" }).Phase);
    }

    [Fact]
    public void Return_WaitsUntilTheSiteLacksNothing_AndGoesInSteps()
    {
        Assert.Same(Lost, Next(Automatic, Lost, Well with { Missing = "its store lacks 3 groups", WholeFor = TimeSpan.FromDays(1) }));
        Assert.Same(Lost, Next(Automatic, Lost, Well with { WholeFor = TimeSpan.FromSeconds(59) }));

        var (site, shares) = (Next(Automatic, Lost, Well with { WholeFor = TimeSpan.FromMinutes(1) }), new List<(int, int)>());
        for (var second = 0; second <= 120; second++)
        {
            var next = Next(Automatic, site, Well, second);
            if (next != site) shares.Add((second, next.Share));
            site = next;
        }

        Assert.Equal([(0, 10), (30, 50), (60, 100), (90, 100)], shares);
        Assert.Equal((FailoverPhase.Serving, "it has all its callers again"), (site.Phase, site.Why));
    }

    [Fact]
    public void Return_SiteFailsItsCalls_LeavesItAgainAndWaitsLonger()
    {
        var half = Next(Automatic, Lost.GiveBack(Automatic, "", Begin), Well);

        var again = Next(Automatic, half, Well with { Calls = Well.Calls with { FailuresPerSecond = 50 } }, 5);

        Assert.Equal((FailoverPhase.Lost, 0, 2), (again.Phase, again.Share, again.Losses));
        Assert.Contains("of its calls", again.Why, StringComparison.Ordinal);
        Assert.Same(again, Next(Automatic, again, Well with { WholeFor = TimeSpan.FromSeconds(119) }, 200));
        Assert.Equal(FailoverPhase.Returning, Next(Automatic, again, Well with { WholeFor = TimeSpan.FromSeconds(120) }, 200).Phase);
    }

    /// <summary>A flapping site waits longer before each failback; a quiet day resets the wait.</summary>
    [Fact]
    public void Flapping_WaitsTwiceAsLongEachTime_UpToTheMost()
    {
        var (site, waits) = (Serving, new List<double>());
        for (var loss = 0; loss < 9; loss++)
        {
            site = (site with { Phase = FailoverPhase.Serving }).Lose("", Begin.AddHours(loss));
            waits.Add(Automatic.BackAfterLosses(site.Losses).TotalMinutes);
        }

        Assert.Equal([1, 2, 4, 8, 16, 32, 60, 60, 60], waits);
        Assert.Equal(1, site.Lose("", Begin.AddHours(8 + 24)).Losses);
    }

    [Fact]
    public void OperatorTookItsCallers_OnlyAnOperatorGivesThemBack()
    {
        var held = Serving.Lose("an operator took its callers away", Begin, isHeld: true);

        Assert.Same(held, Next(Automatic, held, Well with { WholeFor = TimeSpan.FromDays(1) }));
        Assert.Equal("an operator gives its callers back: activeactive failover back", FailoverDecision.Waits(Automatic, held, Well));
    }

    [Fact]
    public void LostSite_ThatIsUp_GetsNoCallsAndThenAGrowingShareOfItsOwn()
    {
        Assert.Equal(0, CallsAtB(Lost));
        var returning = Lost.GiveBack(Automatic, "", Begin);
        Assert.Equal(0, CallsAtB(returning));
        Assert.InRange(CallsAtB(returning with { Return = returning.Return! with { Step = 0 } }), 60, 140);
        Assert.InRange(CallsAtB(returning with { Return = returning.Return! with { Step = 1 } }), 450, 550);
        Assert.Equal(1000, CallsAtB(Serving));
        // With no other site left, it is better than none.
        Assert.Equal(1000, CallsAtB(Lost, SiteHealth.Down));
    }

    [Fact]
    public void Policy_OfTheFirstRelease_IsReadAndWrittenAsItWas()
    {
        const string First = """{"version":{"counter":3,"origin":"gateway-a"},"weights":{"a":1},"drained":["b"]}""";

        var policy = JsonSerializer.Deserialize(First, PolicyJson.Default.PolicyDocument)!.ToPolicy()!;

        Assert.Same(FailoverPolicy.Off, policy.Failover);
        Assert.Equal(First, JsonSerializer.Serialize(PolicyDocument.From(policy), PolicyJson.Default.PolicyDocument));
    }

    [Fact]
    public void Policy_Written_SaysAllOfIt()
    {
        var policy = TrafficPolicy.Initial with
        {
            Failover = (Automatic with { LostAfter = TimeSpan.FromSeconds(7) }).With(Lost.GiveBack(Automatic, "whole", Begin)),
        };

        var read = JsonSerializer.Deserialize(
            JsonSerializer.Serialize(PolicyDocument.From(policy), PolicyJson.Default.PolicyDocument),
            PolicyJson.Default.PolicyDocument)!.ToPolicy()!;

        Assert.True(PolicyDocument.AreAlike(policy, read));
        Assert.Equal((TimeSpan.FromSeconds(7), FailoverPhase.Returning, "whole"),
            (read.Failover.LostAfter, read.Failover.Of(B).Phase, read.Failover.Of(B).Why));
    }

    [Fact]
    public void Policy_ThatCannotWork_IsRefusedWithItsField()
    {
        Assert.Equal("failover.share", FieldOf(Automatic with { Steps = [10, 50] }));
        Assert.Equal("failover.lostAfterSeconds", FieldOf(Automatic with { LostAfter = TimeSpan.Zero }));
        Assert.Equal("failover.backAfterAtMostSeconds", FieldOf(Automatic with { BackAfterAtMost = TimeSpan.FromSeconds(1) }));
        Assert.Equal("failover.sites", FieldOf(Automatic.With(Lost).With(Lost with { Site = A })));
        Assert.Null(FieldOf(Automatic.With(Lost)));
        Assert.Equal("failover.sites", FieldOf(Automatic.With(Lost with { Site = SiteId.Parse("gone") })));
        Assert.Null(FieldOf(Automatic.With(new SiteFailover { Site = SiteId.Parse("gone") })));
        Assert.Equal(
            "failover.sites", (TrafficPolicy.Initial with { Failover = Automatic.With(Lost), Drained = [A] }).FindProblem([A, B])?.Field);
    }

    /// <summary>Silos take over automatically, except in manual mode, where they take over only from a site declared lost.</summary>
    [Fact]
    public void TakeOvers_FollowTheMode()
    {
        Assert.True(FailoverPolicy.Off.TakeOvers(default).Allows(B));
        Assert.True(Automatic.TakeOvers(default).Allows(B));
        Assert.False(Assisted.With(Next(Assisted, Serving, Gone)).TakeOvers(default).Allows(B));
        Assert.True(Assisted.With(Lost).TakeOvers(default).Allows(B));
        Assert.False(Manual.With(Lost.GiveBack(Manual, "", Begin)).TakeOvers(default).Allows(B));
    }

    private static string? FieldOf(FailoverPolicy policy) => (TrafficPolicy.Initial with { Failover = policy }).FindProblem([A, B])?.Field;

    private static SiteFailover Next(FailoverPolicy policy, SiteFailover site, FailoverSight seen, int second = 0) =>
        FailoverDecision.Next(policy, site, seen, Begin.AddSeconds(second));

    /// <summary>How many of a thousand calls that come to site b are served there.</summary>
    private static int CallsAtB(SiteFailover state, SiteHealth healthOfA = SiteHealth.Up)
    {
        var snapshot = new TrafficSnapshot(
            1, TrafficPolicy.Initial with { Failover = Automatic.With(state) }, [A, B], home: 1, [healthOfA, SiteHealth.Up]);
        return Enumerable.Range(0, 1000).Count(i => snapshot.OrderFor(GrainId.Create("shop.cart", $"{i}"), isWrite: true)[0] == B);
    }
}
