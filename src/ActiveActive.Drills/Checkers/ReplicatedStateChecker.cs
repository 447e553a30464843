using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>Runs all checks of a replicated-state history against what the sites hold at rest.</summary>
public static class ReplicatedStateChecker
{
    /// <summary>Checks.</summary>
    /// <param name="history">Every attempt of the run, in any order.</param>
    /// <param name="sites">Each site at rest.</param>
    /// <returns>Violations by the name of the check; empty if the check passes.</returns>
    public static IReadOnlyList<string> Check(IReadOnlyCollection<ReplicatedOperation> history, IReadOnlyList<SiteState> sites)
    {
        ArgumentNullException.ThrowIfNull(sites);
        return
        [
            .. sites.Skip(1).SelectMany(other => Name(nameof(StatesIdentical), StatesIdentical.Check(sites[0], other))),
            .. sites.SelectMany(site => (string[])
            [
                .. Name(nameof(AddsKept), AddsKept.Check(history, site)),
                .. Name(nameof(RemovalsStay), RemovalsStay.Check(history, site)),
                .. Name(nameof(NothingInvented), NothingInvented.Check(history, site)),
                .. Name(nameof(CountersExact), CountersExact.Check(history, site)),
                .. Name(nameof(AppliedOnce), AppliedOnce.Check(history, site)),
            ]),
        ];
    }

    private static IEnumerable<string> Name(string check, IEnumerable<string> violations) => violations.Select(v => $"{check}: {v}");
}

/// <summary>G2: the sites hold the same objects with the same bytes, and show the same values.</summary>
public static class StatesIdentical
{
    /// <summary>Compares two sites.</summary>
    /// <returns>One sentence per object that differs; empty if the check passes.</returns>
    public static IReadOnlyList<string> Check(SiteState one, SiteState other)
    {
        ArgumentNullException.ThrowIfNull(one);
        ArgumentNullException.ThrowIfNull(other);
        return
        [
            .. Compare(one, other, s => s.Stored, string.Equals, bytes => bytes),
            .. Compare(one, other, s => s.Sets, (
                a, b) => a.SetEquals(b), items => $"[{string.Join(", ", items.Order(StringComparer.Ordinal))}]"),
            .. Compare(one, other, s => s.Counters, (a, b) => a == b, value => $"{value}"),
        ];
    }

    private static IEnumerable<string> Compare<T>(
        SiteState one, SiteState other, Func<SiteState, IReadOnlyDictionary<string, T>> part, Func<T, T, bool> equal, Func<T, string> show)
    {
        foreach (var key in part(one).Keys.Union(part(other).Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            var (isHere, isThere) = (part(one).TryGetValue(key, out var here), part(other).TryGetValue(key, out var there));
            if (!isHere || !isThere) yield return $"{key}: {(isHere ? one : other).Site} has it, {(isHere ? other : one).Site} has not.";
            else if (!equal(here!, there!))
                yield return $"{key}: {one.Site} has {Short(show(here!))}, {other.Site} has {Short(show(there!))}.";
        }
    }

    private static string Short(string text) => text.Length <= 400 ? text : $"{text[..400]}… ({text.Length} characters)";
}

/// <summary>
/// G3: an acknowledged addition to an add-wins set is in the final set unless a removal may have seen it. A removal that finished before
/// the addition began cannot have seen it; any other may have, at either site.
/// </summary>
public static class AddsKept
{
    /// <summary>Checks one site.</summary>
    /// <param name="history">Every attempt of the run.</param>
    /// <param name="final">The site at rest.</param>
    /// <returns>One sentence per violation; empty if the check passes.</returns>
    public static IReadOnlyList<string> Check(IReadOnlyCollection<ReplicatedOperation> history, SiteState final)
    {
        ArgumentNullException.ThrowIfNull(final);
        return
        [
            .. from element in new SetEvidence(history).Elements
               where !(final.Sets.TryGetValue(element.Key, out var items) && items.Contains(element.Item))
               let kept = element.Adds.FirstOrDefault(add => add.IsAcknowledged && !SetEvidence.IsPossiblyRemoved(element, add))
               where kept is not null
               select $"{final.Site} {element.Key}: '{element.Item}' is missing, and nobody can have removed it: {kept} was acknowledged.",
        ];
    }
}

/// <summary>
/// G3: an element is not in the final set if acknowledged removals saw all its additions. A removal has seen an addition if its site had
/// already acknowledged it, or had already shown the element to a reader and the element was added only once. Otherwise nothing is known.
/// </summary>
public static class RemovalsStay
{
    /// <inheritdoc cref="AddsKept.Check"/>
    public static IReadOnlyList<string> Check(IReadOnlyCollection<ReplicatedOperation> history, SiteState final)
    {
        ArgumentNullException.ThrowIfNull(final);
        var evidence = new SetEvidence(history);
        return
        [
            .. from element in evidence.Elements
               where final.Sets.TryGetValue(element.Key, out var items) && items.Contains(element.Item)
               let adds = element.Adds.Where(add => add.IsPossible).ToArray()
               where adds.Length > 0 && adds.All(add => evidence.IsSurelyRemoved(element, add))
               select $"{final.Site} {element.Key}: '{element.Item}' is back: removals had seen all of its {adds.Length} additions, the "
                   + $"last {adds.MaxBy(a => a.InvokedAt)}.",
        ];
    }
}

/// <summary>
/// A set holds only elements that were added: none that nobody requested, and none whose addition was reported as not applied.
/// </summary>
public static class NothingInvented
{
    /// <inheritdoc cref="AddsKept.Check"/>
    public static IReadOnlyList<string> Check(IReadOnlyCollection<ReplicatedOperation> history, SiteState final)
    {
        ArgumentNullException.ThrowIfNull(final);
        var possible = new SetEvidence(history).Elements.Where(e => e.Adds.Any(a => a.IsPossible)).Select(e => (e.Key, e.Item)).ToHashSet();
        return
        [
            .. from set in final.Sets
               from item in set.Value
               where !possible.Contains((set.Key, item))
               select $"{final.Site} {set.Key}: '{item}' is there, and every addition of it is known not to have been applied.",
        ];
    }
}

/// <summary>
/// S5 within one site: an operation retried under one id took effect once. Detected where a second effect is visible: a counter that only a
/// duplicate explains, or a removed element that reappeared when its only addition was retried.
/// </summary>
public static class AppliedOnce
{
    /// <inheritdoc cref="AddsKept.Check"/>
    public static IReadOnlyList<string> Check(IReadOnlyCollection<ReplicatedOperation> history, SiteState final)
    {
        ArgumentNullException.ThrowIfNull(final);
        return [.. CheckCounters(history, final), .. CheckSets(history, final)];
    }

    private static IEnumerable<string> CheckCounters(IReadOnlyCollection<ReplicatedOperation> history, SiteState final)
    {
        foreach (var key in CountersExact.Keys(history))
        {
            if (!final.Counters.TryGetValue(key.Key, out var value) || CountersExact.PossibleSums(key) is not { } sums
                || sums.Contains(value)) continue;
            var twice = key.FirstOrDefault(
                e => e.IsPossible && Enumerable.Range(1, e.Attempts - 1).Any(more => sums.Contains(value - (more * e.First.Delta))));
            if (twice is not null)
                yield return $"{final.Site} {key.Key}: is {value}, which {twice} explains if it took effect more than once.";
        }
    }

    private static IEnumerable<string> CheckSets(IReadOnlyCollection<ReplicatedOperation> history, SiteState final)
    {
        var evidence = new SetEvidence(history);
        return from element in evidence.Elements
               where final.Sets.TryGetValue(element.Key, out var items) && items.Contains(element.Item)
               let adds = element.Adds.Where(a => a.IsPossible).ToArray()
               where adds is [{ Attempts: > 1 }] && evidence.IsSurelyRemoved(element, adds[0])
                   && element.Removals.Any(r => r.IsAcknowledged && r.AcknowledgedAt < adds[0].LastInvokedAt)
               select $"{final.Site} {element.Key}: '{element.Item}' came back with a repetition of {adds[0]}.";
    }
}
