using System.Collections.Immutable;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>Finds rules that are valid but probably unintended. Pure.</summary>
/// <remarks>They are accepted anyway: a grain type may come with the next release, and a rule may be parked behind another.</remarks>
internal static class RuleWarnings
{
    private const int Most = 50;

    /// <summary>Warnings about the rules, in order.</summary>
    /// <param name="rules">The rules as they were written.</param>
    /// <param name="nulls">Their conditions that were written as null.</param>
    /// <param name="grainTypes">The silos' grain types; empty if unknown.</param>
    public static IReadOnlyList<PolicyProblem> Of(
        ImmutableArray<TrafficRule> rules, IReadOnlyList<(int Rule, string Condition)> nulls, IReadOnlySet<string> grainTypes)
    {
        var unset = nulls.ToLookup(n => n.Rule, n => n.Condition);
        return [.. rules.SelectMany((rule, i) => Of(rule, rules.Take(i), unset[i], grainTypes)
            .Select(warning => warning with { Field = $"rules[{i}]{warning.Field}" })).Take(Most)];
    }

    private static IEnumerable<PolicyProblem> Of(
        TrafficRule rule, IEnumerable<TrafficRule> before, IEnumerable<string> nulls, IReadOnlySet<string> grainTypes)
    {
        foreach (var condition in nulls)
            yield return new(
                $".match.{condition}", $"rule '{rule.Name}': {condition} is null, which is the same as leaving it out: it limits nothing.");
        // Silos know only the definition of a generic type.
        if (rule.Match.Grain is { } grain && grainTypes.Count > 0 && !grainTypes.Contains(grain.Split('[')[0]))
            yield return new(
                ".match.grain",
                $"rule '{rule.Name}' never matches: no silo has a grain type '{grain}'.{NearestName.Ask(grain, grainTypes)}");
        if (Parts(rule.Match.Route).FirstOrDefault(part => part != "*" && part.AsSpan().ContainsAny('*', '?')) is { } literal)
            yield return new(
                ".match.route", $"rule '{rule.Name}' takes '{literal}' literally: * matches a whole segment, and a route has no query.");
        if (Takers(rule, before) is [var first, .. var others])
            yield return new(
                "", $"rule '{rule.Name}' never matches: rule '{first.Name}' comes first and "
                    + $"{(others.Count == 0 ? "takes" : $"with {others.Count} more takes")} all of its calls.");
    }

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
