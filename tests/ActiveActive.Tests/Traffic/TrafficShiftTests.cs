using ActiveActive.Traffic;

namespace ActiveActive.Tests.Traffic;

/// <summary>How a shift advances and rolls back (T2).</summary>
public sealed class TrafficShiftTests
{
    private static readonly SiteId B = SiteId.Parse("b");
    private static readonly DateTimeOffset Begin = DateTimeOffset.UnixEpoch.AddYears(50);
    private static readonly ShiftSight Good = new(true, 100, 0, TimeSpan.FromMilliseconds(5), TimeSpan.Zero, true);

    private static readonly TrafficShift Begun = new()
    {
        Id = "s", To = B, Steps = [10, 50, 100], Every = TimeSpan.FromSeconds(30), Since = Begin,
    };

    private static readonly TrafficShift Shift = Begun with { Step = 0 };

    [Fact]
    public void Shift_OfAGoodSite_MakesEachStepInItsTimeAndEnds()
    {
        var (shift, shares) = (Begun, new List<int>());
        for (var second = 0; second <= 120; second++)
        {
            var next = ShiftDecision.Next(shift, Good, Begin.AddSeconds(second));
            if (next != shift) shares.Add(second * 1000 + next.Share);
            shift = next;
        }

        Assert.Equal([10, 30_050, 60_100, 90_100], shares);
        Assert.Equal(ShiftPhase.Done, shift.Phase);
    }

    public static TheoryData<ShiftSight, string> Troubles => new()
    {
        { Good with { IsUp = false }, "is down" },
        { Good with { FailuresPerSecond = 2 }, "2.0 % of its calls, more than 1 %" },
        { Good with { Latency = TimeSpan.FromSeconds(1) }, "take 1000 ms, more than 500 ms" },
    };

    [Theory, MemberData(nameof(Troubles))]
    public void Shift_SiteLeavesItsLimits_GoesBackAtOnceAndSaysWhy(ShiftSight seen, string why)
    {
        var next = ShiftDecision.Next(Shift with { Step = 1, Before = 10 }, seen, Begin.AddSeconds(1));

        Assert.Equal((ShiftPhase.WentBack, 10), (next.Phase, next.Share));
        Assert.Contains(why, next.Why!.Replace("2.0%", "2.0 %", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact]
    public void Shift_SiteIsBehind_WaitsAndGoesBackOnlyWhenItStaysSo()
    {
        var behind = Good with { Lag = TimeSpan.FromSeconds(11) };

        Assert.Same(Shift, ShiftDecision.Next(Shift, behind, Begin.AddSeconds(299)));
        Assert.Equal(1, ShiftDecision.Next(Shift, Good, Begin.AddSeconds(299)).Step);
        Assert.Equal(ShiftPhase.WentBack, ShiftDecision.Next(Shift, behind, Begin.AddSeconds(300)).Phase);
        Assert.Equal(ShiftPhase.WentBack, ShiftDecision.Next(Shift, Good with { Lag = null }, Begin.AddSeconds(300)).Phase);
        Assert.Same(Shift, ShiftDecision.Next(Shift, Good with { AreGroupsMoved = false }, Begin.AddSeconds(299)));
    }

    [Fact]
    public void FirstStep_WaitsForTheSitesAsAllOthersDo()
    {
        Assert.Same(Begun, ShiftDecision.Next(Begun, Good with { Lag = TimeSpan.FromSeconds(11) }, Begin.AddSeconds(299)));
        Assert.Equal(10, ShiftDecision.Next(Begun, Good, Begin).Share);
    }

    /// <summary>Moving traffic off a troubled site is the remedy, so the trouble is no reason to roll back.</summary>
    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    public void Shift_AwayFromASiteInTrouble_GoesOn(int step)
    {
        var away = Begun with { Steps = [10, 0], Step = step, Before = 50 };

        Assert.Equal(
            (ShiftPhase.Running, step + 1),
            ShiftDecision.Next(away, Good with { FailuresPerSecond = 50 }, Begin.AddSeconds(30)) is var next
                ? (next.Phase, next.Step) : default);
    }

    [Fact]
    public void Failures_AFewAmongFewCalls_AreNoReason() =>
        Assert.Same(Shift, ShiftDecision.Next(Shift, Good with { CallsPerSecond = 1, FailuresPerSecond = 0.4 }, Begin.AddSeconds(1)));

    /// <summary>10, 50 and 0 % leave nothing behind, and a second shift of the same calls takes the place of the first.</summary>
    [Fact]
    public void Policy_WithShifts_HasOneRuleForTheSameCalls()
    {
        var policy = TrafficPolicy.Initial with { Rules = [new TrafficRule { Name = "own", Site = B }] };

        policy = Shift.In(policy);
        Assert.Equal([("shift-to-b", 10), ("own", 100)], policy.Rules.Select(r => (r.Name, r.Match.PercentTo)));
        policy = (Shift with { Step = 1 }).In(policy);
        Assert.Equal([("shift-to-b", 50), ("own", 100)], policy.Rules.Select(r => (r.Name, r.Match.PercentTo)));
        Assert.Equal(50, TrafficShift.ShareIn(policy, B, new()));
        Assert.Equal(0, TrafficShift.ShareIn(policy, B, new() { Tenant = "acme" }));
        policy = (Shift with { Step = 2, Phase = ShiftPhase.Done }).In(policy);
        policy = (Shift with { To = SiteId.Parse("a"), Step = 2, Phase = ShiftPhase.Done }).In(policy);
        Assert.Equal(["shift-to-a", "own"], policy.Rules.Select(r => r.Name));
        policy = (Shift with { To = SiteId.Parse("a"), Steps = [0] }).In(policy);

        Assert.Equal(["own"], policy.Rules.Select(r => r.Name));
        Assert.Null(policy.Problem([SiteId.Parse("a"), B]));
    }

    /// <summary>Another gateway resumes the shift it has read, and must find the rule that the first one made.</summary>
    [Fact]
    public void Rule_OfAShiftThatWasReadAgain_IsTheSame()
    {
        var empty = new RuleMatch
        {
            Networks = [.. new List<System.Net.IPNetwork>()],
            Headers = new RuleMatch().Headers.Add("a", "b").Clear()
        };

        Assert.Equal("shift-to-b", (Shift with { Match = empty }).RuleName);
        Assert.Equal((Shift with { Match = new() { Tenant = "x" } }).RuleName,
            (Shift with { Match = empty with { Tenant = "x" } }).RuleName);
        Assert.NotEqual((Shift with { Match = new() { Tenant = "x" } }).RuleName, (Shift with { Match = new() { Grain = "x" } }).RuleName);
    }

    [Theory]
    [InlineData(0.5, 0.3, 0.8, true)]
    [InlineData(1.0, 0.3, 0.8, false)]
    [InlineData(0.1, 0.85, 0.9, false)]
    public void Headroom_BeforeTheFirstStep_IsComparedWithWhatWouldCome(double share, double busy, double other, bool isRoom) =>
        Assert.Equal(isRoom, ShiftDecision.Overload(share, busy, [other], 0.9) is null);

    [Fact]
    public void Headroom_WithTheLimitThatMeansNever_IsAlwaysThere() => Assert.Null(ShiftDecision.Overload(1, 0.8, [0.8], 1));
}
