using System.Collections.Immutable;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>Finds rules that are valid but cannot be meant. Pure.</summary>
internal static class RuleWarnings
{
    private const int Most = 50;

    /// <summary>Refuses a rule that can never match, unless it is in force: it must not hold up other changes.</summary>
    /// <param name="rules">The rules as they were written.</param>
    /// <param name="inForce">The rules that they replace.</param>
    /// <param name="grainTypes">The silos' grain types; empty if unknown.</param>
    /// <exception cref="InvalidRequestException">There is such a rule.</exception>
    public static void RequireMatching(
        ImmutableArray<TrafficRule> rules, ImmutableArray<TrafficRule> inForce, IReadOnlySet<string> grainTypes)
    {
        var known = NeverMatching(inForce, grainTypes).Select(problem => problem.Text).ToHashSet();
        if (NeverMatching(rules, grainTypes).FirstOrDefault(problem => !known.Contains(problem.Text)) is { } refused)
            throw new InvalidRequestException(refused.Field, refused.Text);
    }

    /// <summary>Warnings about rules that were accepted.</summary>
    /// <param name="rules">The rules as they were written.</param>
    /// <param name="nulls">Their conditions that were written as null.</param>
    /// <param name="grainTypes">The silos' grain types; empty if unknown.</param>
    public static IReadOnlyList<PolicyProblem> Of(
        ImmutableArray<TrafficRule> rules, IReadOnlyList<(int Rule, string Condition)> nulls, IReadOnlySet<string> grainTypes) =>
    [
        .. nulls.Select(unset => new PolicyProblem(
                $"rules[{unset.Rule}].match.{unset.Condition}",
                $"rule '{rules[unset.Rule].Name}': {unset.Condition} is null, which is the same as leaving it out: it limits nothing."))
            .Concat(NeverMatching(rules, grainTypes)).Take(Most),
    ];

    private static IEnumerable<PolicyProblem> NeverMatching(ImmutableArray<TrafficRule> rules, IReadOnlySet<string> grainTypes) =>
        rules.SelectMany((rule, i) => ObstaclesOf(rule, rules.Take(i), grainTypes)
            .Select(obstacle => new PolicyProblem($"rules[{i}]{obstacle.Field}", $"rule '{rule.Name}' never matches: {obstacle.Text}")));

    private static IEnumerable<PolicyProblem> ObstaclesOf(
        TrafficRule rule, IEnumerable<TrafficRule> before, IReadOnlySet<string> grainTypes)
    {
        var match = rule.Match;
        // Silos know only the definition of a generic type.
        if (match.Grain is { } grain && grainTypes.Count > 0 && !grainTypes.Contains(grain.Split('[')[0]))
            yield return new(".match.grain", $"no silo has a grain type '{grain}'.{NearestName.Ask(grain, grainTypes)}");
        if (Parts(match.Route).FirstOrDefault(IsInNoPath) is { } literal)
            yield return new(
                ".match.route",
                $"it takes '{literal}' literally. Write * for one whole segment, other characters without %-escapes, and no query.");
        if (IsPadded(match.Tenant)) yield return new(".match.tenant", $"the tenant '{match.Tenant}' begins or ends with a blank.");
        foreach (var (name, value) in match.Headers.Where(header => IsPadded(header.Key) || IsPadded(header.Value)))
            yield return new(".match.headers", $"the header '{name}' or its value '{value}' begins or ends with a blank.");
        if (Takers(rule, before) is [var first, .. var others])
            yield return new(
                "", $"rule '{first.Name}' comes first and {(others.Count == 0 ? "takes" : $"with {others.Count} more takes")} all of its "
                    + "calls. Change their order, or remove one.");
    }

    /// <summary>Rules see a path without its query, normalized, and decoded except for <c>%2F</c>.</summary>
    private static bool IsInNoPath(string segment)
    {
        var withoutSlashes = segment.Replace("%2F", "", StringComparison.OrdinalIgnoreCase);
        return segment is "." or ".." or [':', _, ..] || (segment != "*" && segment.AsSpan().ContainsAny("*?#{}")) || IsPadded(segment)
            || Uri.UnescapeDataString(withoutSlashes) != withoutSlashes;
    }

    private static bool IsPadded(string? text) => text?.Trim() != text;

    /// <summary>The earlier rules that together shadow it completely; empty if some calls remain. Shift rules are temporary.</summary>
    private static List<TrafficRule> Takers(TrafficRule rule, IEnumerable<TrafficRule> before)
    {
        var (left, takers) = (Hundredths(rule.Match), new List<TrafficRule>());
        foreach (var other in before)
        {
            // A rule that forbids writes lets reads pass.
            if ((left & Hundredths(other.Match)) == 0 || (other.ForbidsWrites && !rule.ForbidsWrites) || other.IsOfAShift
                || !Covers(other.Match, rule.Match)) continue;
            takers.Add(other);
            if ((left &= ~Hundredths(other.Match)) == 0) return takers;
        }

        return [];
    }

    private static UInt128 Hundredths(RuleMatch match) => (UInt128.One << match.PercentTo) - (UInt128.One << match.PercentFrom);

    /// <summary>Whether every call that meets the narrow conditions also meets the wide ones, ignoring key percentiles.</summary>
    private static bool Covers(RuleMatch wide, RuleMatch narrow) =>
        (wide.Grain is null || wide.Grain == narrow.Grain) && (wide.Tenant is null || Same(wide.Tenant, narrow.Tenant))
        && string.CompareOrdinal(wide.KeyFrom, narrow.KeyFrom) <= 0
        && (wide.KeyTo is null || (narrow.KeyTo is not null && string.CompareOrdinal(wide.KeyTo, narrow.KeyTo) >= 0))
        && wide.Headers.All(h => Same(h.Value, narrow.Headers.GetValueOrDefault(h.Key)))
        && wide.Claims.All(c => Same(c.Value, narrow.Claims.GetValueOrDefault(c.Key)))
        && (wide.Networks.IsEmpty || (!narrow.Networks.IsEmpty
            && narrow.Networks.All(n => wide.Networks.Any(w => w.PrefixLength <= n.PrefixLength && w.Contains(n.BaseAddress)))))
        && IsBelow(Parts(narrow.Route), Parts(wide.Route));

    private static bool IsBelow(string[] narrow, string[] wide) =>
        wide.Length <= narrow.Length && wide.Zip(narrow).All(parts => parts.First == "*" || Same(parts.First, parts.Second));

    private static string[] Parts(string? route) => route?.Split('/', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static bool Same(string one, string? other) => string.Equals(one, other, StringComparison.OrdinalIgnoreCase);
}
