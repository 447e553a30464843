using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>Which site a call would go to right now, and why not the others. Computed by the same logic that routes calls.</summary>
public sealed record RouteExplanation
{
    /// <summary>Maximum rules in <see cref="PassedOver"/>.</summary>
    public const int MaxPassedOver = 50;

    /// <summary>The site; the default value when the call is refused.</summary>
    public SiteId Site { get; init; }

    /// <summary>Why that one.</summary>
    public RouteReason Reason { get; init; }

    /// <summary>Name of the rule that decides; null when none does.</summary>
    public string? Rule { get; init; }

    /// <summary>The decision in one sentence.</summary>
    public required string Because { get; init; }

    /// <summary>Why not the other sites: a sentence for each.</summary>
    public IReadOnlyDictionary<SiteId, string> Others { get; init; } = new Dictionary<SiteId, string>();

    /// <summary>The earlier rules that do not match, each with the first condition that the call fails.</summary>
    public IReadOnlyList<PassedOverRule> PassedOver { get; init; } = [];

    /// <param name="snapshot">The current snapshot.</param>
    /// <param name="grain">The called grain.</param>
    /// <param name="isWrite">Whether it writes.</param>
    /// <param name="wish">The caller's preferences.</param>
    /// <param name="isStrong">Whether the grain has strong state.</param>
    /// <param name="owner">Index of the site that owns it; -1 when that is not known.</param>
    internal static RouteExplanation Of(
        TrafficSnapshot snapshot, GrainId grain, bool isWrite, in RouteWish wish, bool isStrong, int owner)
    {
        var candidates = snapshot.Choose(snapshot.IndexOf(wish.Pin), owner, grain, isWrite, wish, out var rule);
        var call = new RuledCall(grain, isWrite, wish.Caller);
        var passed = new List<PassedOverRule>();
        foreach (var other in snapshot.Rules.All.TakeWhile(r => r != rule))
            if (passed.Count < MaxPassedOver && other.Miss(call) is { } condition) passed.Add(new(other.Rule.Name, condition));
        if (candidates.Length == 0)
            return new()
            {
                Rule = rule!.Rule.Name, Because = $"rule '{rule.Rule.Name}' forbids such writes", PassedOver = passed,
            };

        var first = candidates[0];
        var site = snapshot.Sites[first.Index].Site;
        var because = first.Reason switch
        {
            RouteReason.Owner => $"site {site} owns the state of this grain",
            RouteReason.Pinned => $"the caller allows site {site} only",
            RouteReason.Preferred => $"the caller prefers site {site}",
            RouteReason.Home => $"site {site} is this gateway's own",
            RouteReason.Policy when rule is not null => $"rule '{rule.Rule.Name}' gives this call to site {site}",
            RouteReason.Policy => $"the weights give this key to site {site}",
            RouteReason.Load => $"the site that would serve it is too busy, and site {site} has room",
            RouteReason.Drain => $"the site that would serve it is drained, and site {site} is next",
            _ => $"the site that would serve it is down, has a store that takes no writes, or is not given its callers back yet, and "
            + $"site {site} is next",
        };
        if (isStrong && owner < 0) because += ", which forwards it to the owner of its strong state";
        return new()
        {
            Site = site,
            Reason = first.Reason,
            Rule = first.Reason is RouteReason.Owner or RouteReason.Pinned ? null : rule?.Rule.Name,
            Because = because,
            Others = snapshot.Sites.Where(s => s.Site != site).ToDictionary(s => s.Site, s =>
                s.Health == SiteHealth.Down ? "it is down" : s.Store is { } store ? $"its store {store.What}" : s.Drained ? "it is drained"
                : s.Share < 100 ? $"it was lost, and has {s.Share} % of its callers" : because),
            PassedOver = passed,
        };
    }
}

/// <summary>A rule that a call does not match.</summary>
/// <param name="Rule">Its name.</param>
/// <param name="Condition">The first unmet condition, by its name in the policy.</param>
public sealed record PassedOverRule(string Rule, string Condition);
