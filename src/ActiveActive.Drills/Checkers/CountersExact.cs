using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>
/// G3, G4: a counter is the sum of all acknowledged and some unknown additions, each at most once. Summands may have either sign, so all
/// possible sums are computed, not just their bounds.
/// </summary>
public static class CountersExact
{
    /// <summary>With more possible sums per key than this, the check is reported as undecided.</summary>
    public const int MostSums = 1_000_000;

    /// <inheritdoc cref="AddsKept.Check"/>
    public static IReadOnlyList<string> Check(IReadOnlyCollection<ReplicatedOperation> history, SiteState final)
    {
        ArgumentNullException.ThrowIfNull(final);
        var violations = new List<string>();
        foreach (var key in Keys(history))
        {
            if (!final.Counters.TryGetValue(key.Key, out var value)) violations.Add($"{final.Site} {key.Key}: no final value.");
            else if (PossibleSums(key) is not { } sums)
                violations.Add($"{final.Site} {key.Key}: undecided, more than {MostSums} sums are possible.");
            else if (!sums.Contains(value))
                violations.Add(
                    $"{final.Site} {key.Key}: is {value}; {Acknowledged(key)} was acknowledged in "
                    + $"{key.Count(e => e.IsAcknowledged)} operations, "
                    + $"{key.Count(IsUnknown)} are unknown, and no choice of these makes it {value}.");
        }

        return violations;
    }

    internal static IEnumerable<IGrouping<string, ReplicatedEffect>> Keys(IEnumerable<ReplicatedOperation> history) =>
        ReplicatedEffect.Of(history).Where(e => e.First.Action == ReplicatedAction.AddNumber)
        .GroupBy(e => e.First.Key, StringComparer.Ordinal);

    /// <summary>Every value the counter may have; null when there are too many.</summary>
    internal static HashSet<long>? PossibleSums(IEnumerable<ReplicatedEffect> effects)
    {
        var all = effects.ToArray();
        HashSet<long> sums = [Acknowledged(all)];
        foreach (var unknown in all.Where(IsUnknown))
        {
            sums.UnionWith(sums.Select(s => s + unknown.First.Delta).ToArray());
            if (sums.Count > MostSums) return null;
        }

        return sums;
    }

    private static long Acknowledged(IEnumerable<ReplicatedEffect> effects) => effects.Where(e => e.IsAcknowledged).Sum(e => e.First.Delta);

    private static bool IsUnknown(ReplicatedEffect effect) => effect is { IsPossible: true, IsAcknowledged: false };
}
