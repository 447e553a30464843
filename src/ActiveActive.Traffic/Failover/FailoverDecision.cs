using System.Globalization;

namespace ActiveActive.Traffic;

/// <summary>What is known about a site at decision time.</summary>
internal readonly record struct FailoverSight
{
    /// <summary>The first witness: whether any gateway reaches the site's cluster; null when none has found out yet.</summary>
    public required bool? IsReached { get; init; }

    /// <summary>
    /// The second witness: whether any of its silos renews its session at the arbiter; null when the arbiter cannot be asked, or has never
    /// seen the site.
    /// </summary>
    public required bool? IsHeard { get; init; }

    /// <summary>How long both have continuously reported it gone.</summary>
    public TimeSpan GoneFor { get; init; }

    /// <summary>Whether another site is up and takes calls.</summary>
    public bool CanOthersServe { get; init; }

    /// <summary>What it lacks before it may serve again, as a sentence; null when nothing.</summary>
    public string? Missing { get; init; }

    /// <summary>How long it has continuously lacked nothing.</summary>
    public TimeSpan WholeFor { get; init; }

    /// <summary>Its call statistics, for the failback steps.</summary>
    public ShiftSight Calls { get; init; }
}

/// <summary>Decides whether a site is lost, and when to fail back. Pure: the caller acts on the result.</summary>
/// <remarks>
/// Two witnesses that reach a site by different paths must agree that it is gone. A partition between the sites silences only the first, a
/// site that lost its store or the arbiter only the second. If a witness cannot be asked, nothing is decided.
/// </remarks>
internal static class FailoverDecision
{
    /// <summary>The site's next status; the same object when nothing changes.</summary>
    public static SiteFailover Next(FailoverPolicy policy, SiteFailover site, in FailoverSight seen, DateTimeOffset now) =>
        policy.Mode == FailoverMode.Off ? site : site.Phase switch
        {
            FailoverPhase.Serving => WhenServing(policy, site, seen, now),
            FailoverPhase.LossProposed => WhenLossProposed(policy, site, seen, now),
            FailoverPhase.Lost => WhenLost(policy, site, seen, now),
            FailoverPhase.ReturnProposed => WhenReturnProposed(policy, site, seen, now),
            _ => WhenReturning(policy, site, seen, now),
        };

    /// <summary>What the next decision about the site is waiting for, as a sentence; null if nothing.</summary>
    public static string? Waits(FailoverPolicy policy, SiteFailover site, in FailoverSight seen) => site.Phase switch
    {
        FailoverPhase.LossProposed or FailoverPhase.ReturnProposed => "an operator has to approve it: activeactive failover approve",
        FailoverPhase.Lost when seen.Missing is { } missing => missing,
        FailoverPhase.Lost when policy.Mode == FailoverMode.Manual || site.IsHeld =>
            "an operator gives its callers back: activeactive failover back",
        FailoverPhase.Lost => Text(
            $"it has been healthy for {seen.WholeFor.TotalSeconds:0} s of {policy.BackAfterLosses(site.Losses).TotalSeconds:0} s"),
        FailoverPhase.Returning => Text($"it has {site.Share} % of its callers"),
        _ when policy.Mode is FailoverMode.Off => null,
        _ when seen.IsHeard is null => "the arbiter is unreachable, so it cannot be declared lost",
        _ when seen is { IsReached: false, IsHeard: true } => "gateways do not reach it, but it is alive: the arbiter hears its silos",
        _ when seen is { IsReached: true, IsHeard: false } => "the arbiter hears none of its silos, but gateways reach it",
        _ when seen is { IsReached: false, IsHeard: false, CanOthersServe: false } => "it seems to be lost, and no other site takes calls",
        _ when seen is { IsReached: false, IsHeard: false } => policy.Mode == FailoverMode.Manual
            ? "it seems to be lost: an operator decides, with activeactive failover to"
            : Text($"it seems to be lost, for {seen.GoneFor.TotalSeconds:0} s"),
        _ => null,
    };

    private static SiteFailover WhenServing(FailoverPolicy policy, SiteFailover site, in FailoverSight seen, DateTimeOffset now) =>
        policy.Mode == FailoverMode.Manual || Loss(policy, seen) is not { } loss ? site
        : policy.Mode == FailoverMode.Automatic ? site.Lose(loss, now)
        : site with { Phase = FailoverPhase.LossProposed, Since = now, Why = loss };

    private static SiteFailover WhenLossProposed(FailoverPolicy policy, SiteFailover site, in FailoverSight seen, DateTimeOffset now)
    {
        if (policy.Mode == FailoverMode.Manual || seen.IsReached == true || seen.IsHeard == true)
            return site with
            {
                Phase = FailoverPhase.Serving,
                Since = now,
                Why = policy.Mode == FailoverMode.Manual ? "failover is manual now" : "it answers again, and nobody had approved",
            };
        return policy.Mode == FailoverMode.Automatic && Loss(policy, seen) is { } loss ? site.Lose(loss, now) : site;
    }

    private static SiteFailover WhenLost(FailoverPolicy policy, SiteFailover site, in FailoverSight seen, DateTimeOffset now)
    {
        if (policy.Mode == FailoverMode.Manual || site.IsHeld || seen.Missing is not null
            || seen.WholeFor < policy.BackAfterLosses(site.Losses)) return site;
        var why = Text($"it has caught up, and has been healthy for {seen.WholeFor.TotalSeconds:0} s");
        return policy.Mode == FailoverMode.Automatic ? site.GiveBack(policy, why, now)
            : site with { Phase = FailoverPhase.ReturnProposed, Since = now, Why = why };
    }

    private static SiteFailover WhenReturnProposed(FailoverPolicy policy, SiteFailover site, in FailoverSight seen, DateTimeOffset now) =>
        seen.Missing is { } missing ? site with { Phase = FailoverPhase.Lost, Since = now, Why = missing }
        : policy.Mode == FailoverMode.Manual ? site with { Phase = FailoverPhase.Lost, Since = now, Why = "failover is manual now" }
        : policy.Mode == FailoverMode.Automatic ? site.GiveBack(policy, site.Why ?? "", now) : site;

    private static SiteFailover WhenReturning(FailoverPolicy policy, SiteFailover site, in FailoverSight seen, DateTimeOffset now)
    {
        if (Loss(policy, seen) is { } loss) return site.Lose(loss, now, site.IsHeld);
        // One witness alone reverses nothing either: calls are routed by health meanwhile.
        if (seen.IsReached != true || site.Return is not { } back) return site;
        var next = ShiftDecision.Next(back, seen.Calls, now);
        return next.Phase switch
        {
            _ when next == back => site,
            ShiftPhase.WentBack => site.Lose(next.Why ?? "", now, site.IsHeld, handsOver: true),
            ShiftPhase.Done => site with
            {
                Phase = FailoverPhase.Serving,
                Since = now,
                Why = "it has all its callers again",
                IsHeld = false,
                Return = null,
            },
            _ => site with { Return = next, Why = Text($"its calls succeed: it gets {next.Share} % of its callers") },
        };
    }

    /// <summary>The evidence that the site is lost; null when that is not certain, or no site could take over.</summary>
    private static string? Loss(FailoverPolicy policy, in FailoverSight seen) =>
        seen is { IsReached: false, IsHeard: false, CanOthersServe: true } && seen.GoneFor >= policy.LostAfter
        ? Text($"for {seen.GoneFor.TotalSeconds:0} s no gateway has reached it, and the arbiter has heard none of its silos") : null;

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
