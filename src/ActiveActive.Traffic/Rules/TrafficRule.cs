using System.Collections.Immutable;

namespace ActiveActive.Traffic;

/// <summary>
/// One rule of a <see cref="TrafficPolicy"/>: which calls it matches and what happens to them. The first matching rule wins. Exactly one of
/// <see cref="Site"/>, <see cref="Shares"/> and <see cref="ForbidsWrites"/> is set. Immutable.
/// </summary>
/// <remarks>Strong state is served by its owner, whichever site a rule names; a rule that forbids writes still applies to it.</remarks>
public sealed record TrafficRule
{
    /// <summary>Longest name.</summary>
    public const int MaxNameLength = 64;

    /// <summary>Names it in explanations and messages; unique in its policy.</summary>
    public required string Name { get; init; }

    /// <summary>The calls it matches; by default all.</summary>
    public RuleMatch Match { get; init; } = new();

    /// <summary>The site that serves them; while it is drained or down, another one does.</summary>
    public SiteId Site { get; init; }

    /// <summary>Whether only <see cref="Site"/> may serve them, even when it is unavailable.</summary>
    public bool Only { get; init; }

    /// <summary>Share of each site, 0 to <see cref="TrafficPolicy.MaxWeight"/>. A key always maps to the same site.</summary>
    public ImmutableSortedDictionary<SiteId, int> Shares { get; init; } = ImmutableSortedDictionary<SiteId, int>.Empty;

    /// <summary>Whether writes are rejected; reads then fall through to later rules.</summary>
    public bool ForbidsWrites { get; init; }

    /// <summary>Whether a shift created it, not an operator.</summary>
    public bool IsOfAShift => Name.StartsWith(TrafficShift.RulePrefix, StringComparison.Ordinal);

    /// <summary>What is wrong with it for these sites; null when nothing is.</summary>
    internal PolicyProblem? Problem(IReadOnlyCollection<SiteId> sites, IReadOnlySet<SiteId> drained)
    {
        if (Name is not { Length: > 0 and <= MaxNameLength } || Name.Any(c => char.IsControl(c) || char.IsWhiteSpace(c)))
            return new("name", $"a rule has a name of 1 to {MaxNameLength} characters without spaces.");
        var effects = (Site.IsNone ? 0 : 1) + (Shares.IsEmpty ? 0 : 1) + (ForbidsWrites ? 1 : 0);
        if (effects != 1) return new("", $"rule '{Name}' has {effects} effects; give exactly one of site, shares and forbid.");
        if (Only && Site.IsNone) return new("only", $"rule '{Name}' sets only without a site.");
        if (!Site.IsNone && !sites.Contains(Site)) return new("site", Unknown(Site, sites));
        if (Only && drained.Contains(Site))
            return new("site", $"rule '{Name}' allows no site but '{Site}', which is drained: its calls would have none.");
        foreach (var (site, share) in Shares)
        {
            if (!sites.Contains(site)) return new("shares", Unknown(site, sites));
            if (share is < 0 or > TrafficPolicy.MaxWeight)
                return new("shares", $"the share of site '{site}' in rule '{Name}' is {share}; it must be 0 to {TrafficPolicy.MaxWeight}.");
        }

        if (!Shares.IsEmpty && Shares.Values.All(s => s == 0))
            return new("shares", $"all shares of rule '{Name}' are 0; give at least one site some.");
        return Match.Problem() is { } problem ? new($"match.{problem.Field}", $"rule '{Name}': {problem.Text}") : null;
    }

    private string Unknown(SiteId site, IReadOnlyCollection<SiteId> sites) =>
        $"rule '{Name}' names site '{site}', which does not exist; the sites are {string.Join(", ", sites)}.";
}

/// <summary>What is wrong with a policy.</summary>
/// <param name="Field">Path of the value, as <c>rules[3].site</c>; empty for the whole.</param>
/// <param name="Text">A sentence that names the value and the remedy.</param>
public sealed record PolicyProblem(string Field, string Text);
