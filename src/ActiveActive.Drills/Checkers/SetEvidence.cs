using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>What a history says about which removal saw which addition of an observed-remove set.</summary>
internal sealed class SetEvidence
{
    private readonly Dictionary<(string Site, string Key, string Item), long> _seen = [];

    public SetEvidence(IReadOnlyCollection<ReplicatedOperation> history)
    {
        foreach (var read in history.Where(o => o is { Action: ReplicatedAction.ReadSet, Outcome: RecordedOutcome.Applied }))
            foreach (var item in read.Items ?? [])
            {
                var name = (read.Site, read.Key, item);
                if (!_seen.TryGetValue(name, out var earliest) || read.ReturnedAt < earliest) _seen[name] = read.ReturnedAt;
            }

        Elements = [.. ReplicatedEffect.Of(history).Where(e => e.First.Action is ReplicatedAction.AddItem or ReplicatedAction.RemoveItem)
            .GroupBy(e => (e.First.Key, Item: e.First.Item ?? throw new ArgumentException($"{e} names no element.", nameof(history))))
            .Select(g => new Element(
                g.Key.Key, g.Key.Item, [.. g.Where(e => e.First.Action == ReplicatedAction.AddItem)],
                [.. g.Where(e => e.First.Action == ReplicatedAction.RemoveItem)]))];
    }

    public IReadOnlyList<Element> Elements { get; }

    /// <summary>
    /// Whether an acknowledged removal definitely saw the addition: its site had already acknowledged it, or had shown an element added
    /// only once.
    /// </summary>
    public bool IsSurelyRemoved(Element element, ReplicatedEffect add) => element.Removals.Any(removal => removal.IsAcknowledged && (
        (add.IsAcknowledged && add.First.Site == removal.First.Site && add.AcknowledgedAt < removal.InvokedAt)
        || (element.Adds.Count(a => a.IsPossible) == 1
            && _seen.TryGetValue((removal.First.Site, element.Key, element.Item), out var seenAt) && seenAt < removal.InvokedAt)));

    /// <summary>Whether any removal may have seen the addition: any that did not finish before it began.</summary>
    public static bool IsPossiblyRemoved(Element element, ReplicatedEffect add) =>
        element.Removals.Any(removal => removal.IsPossible && !(removal.IsAcknowledged && removal.AcknowledgedAt < add.InvokedAt));

    /// <summary>One element of one set with everything that was done to it.</summary>
    internal sealed record Element(string Key, string Item, IReadOnlyList<ReplicatedEffect> Adds, IReadOnlyList<ReplicatedEffect> Removals);
}
