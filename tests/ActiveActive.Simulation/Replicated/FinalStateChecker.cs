using ActiveActive.Crdts;

namespace ActiveActive.Simulation.Replicated;

/// <summary>Checks the stores after healing: they agree, no acknowledged write is lost, and nothing removed is back.</summary>
internal sealed class FinalStateChecker(SimulatedStore[] stores, List<RecordedChange> history)
{
    public void Check(bool collectsTombstones)
    {
        foreach (var other in stores.Skip(1)) Check(stores[0].Content, other.Content, collectsTombstones);
    }

    private void Check(StoreContent a, StoreContent b, bool collectsTombstones)
    {
        foreach (var content in new[] { a, b })
        {
            if (content.Dirty.Count > 0)
                throw new InvariantBrokenException(
                    $"G2: {content.Incarnation}: {string.Join(", ", content.Dirty)} still wait to be shipped");
            if (content.Parked.Count > 0)
                throw new InvariantBrokenException($"G7: {content.Incarnation}: {content.Parked.Count} events are still parked");
        }

        if (collectsTombstones) CheckGraves(a, b);
        foreach (var grain in a.Grains.Keys.Union(b.Grains.Keys).Union(history.Select(c => c.Grain)).Order(StringComparer.Ordinal))
        {
            var (there, here) = (b.Grains.GetValueOrDefault(grain)?.State ?? default, a.Grains.GetValueOrDefault(grain)?.State ?? default);
            if (!here.Span.SequenceEqual(there.Span) && !(IsNothing(here) && IsNothing(there)))
                throw new InvariantBrokenException(
                    $"G2: {grain} differs between the sites ({string.Join(" and ", stores.Select(DescribeRepair))}): "
                    + $"{Describe(here)} and {Describe(there)}");
            Check(grain, here.IsEmpty ? Basket.Empty : Causal<Basket>.Decode(here).Value);
        }
    }

    /// <summary>An emptied grain's tombstone may already be gone at one site, so it counts as no state.</summary>
    private static bool IsNothing(ReadOnlyMemory<byte> state) => state.IsEmpty || Causal<Basket>.Decode(state).Value.IsEmpty;

    /// <summary>Removed grains leave nothing behind: no tombstone remains, and both sites have retired the same lives.</summary>
    private static void CheckGraves(StoreContent a, StoreContent b)
    {
        foreach (var content in new[] { a, b })
            if (content.Graves.Count > 0)
                throw new InvariantBrokenException(
                    $"{content.Incarnation}: tombstones were never collected: {string.Join(", ", content.Graves.Keys)}");

        if (!a.Retired.Lives.Covers(b.Retired.Lives) || !b.Retired.Lives.Covers(a.Retired.Lives))
            throw new InvariantBrokenException(
                $"the sites retired different lives: {Convert.ToHexString(a.Retired.Lives.Encode())} and "
                + $"{Convert.ToHexString(b.Retired.Lives.Encode())}");
    }

    private static string DescribeRepair(SimulatedStore store) =>
        $"{store.Incarnation}: " + string.Join("; ", store.Content.Inboxes.Select(peer =>
            $"{peer.Key} is asked {peer.Value.Asked}, answered {peer.Value.Answered} under {peer.Value.Whole}, "
            + $"owed {peer.Value.Owed}, told {peer.Value.Told}, known as {peer.Value.PeerIncarnation}"));

    private static string Describe(ReadOnlyMemory<byte> state)
    {
        if (state.IsEmpty) return "nothing";
        var (value, context) = (Causal<Basket>.Decode(state).Value, Causal<Basket>.Decode(state).Context);
        var lives = context.Lives.ToArray().Select(life => $"{life}:{context.Contiguous(life)}..{context.Highest(life)}");
        return $"[words {string.Join(" ", value.First.Items)}, count {value.Second.First.Count}, register "
            + $"{(value.Second.Second.TryGet(out var last) ? last.ToString() : "unset")} with {value.Second.Second.Losers} losers; "
            + $"{string.Join(", ", lives)}; {context.Count} dots]";
    }

    private void Check(string grain, Basket basket)
    {
        RecordedChange[] changes = [.. history.Where(c => c.Grain == grain)];
        var removedMaybe = changes.Where(c => c.Kind is ChangeKind.Remove or ChangeKind.Clear && (c.IsAcknowledged || c.MayBeApplied))
            .SelectMany(c => c.Removed).ToHashSet(StringComparer.Ordinal);
        foreach (var add in changes.Where(c => c.Kind == ChangeKind.Add))
        {
            var isThere = basket.First.Contains(add.Id);
            if (add.IsAcknowledged && !isThere && !removedMaybe.Contains(add.Id))
                throw new InvariantBrokenException($"G3: acknowledged word {add.Id} of {grain} was lost");
            if (isThere && !add.IsAcknowledged && !add.MayBeApplied)
                throw new InvariantBrokenException($"word {add.Id} of {grain} is there, and was known not to be applied");
        }

        // Each word is added once, so a definite removal is final. A retried removal may have picked a different word each time.
        foreach (var removal in changes.Where(c => c is { IsAcknowledged: true, MayBeApplied: false }))
        {
            // A caller adds a word again if a store lost it, and the removal has not seen that second addition.
            foreach (var word in removal.LastRemoved.Where(basket.First.Contains))
                if (!changes.Any(c => c.Id == word && c.TimesLost > 0))
                    throw new InvariantBrokenException($"G3: word {word} of {grain} came back after {removal.Id} had removed it");
        }

        RecordedChange[] counts = [.. changes.Where(c => c.Kind == ChangeKind.Count)];
        var certain = counts.Where(c => c.IsAcknowledged).Sum(c => c.Amount);
        // A write that a store lost may come back from the other site, in addition to its retry.
        RecordedChange[] open = [.. counts.Where(c => c.Open > 0)];
        var total = (long)basket.Second.First.Count;
        if (total < certain + open.Where(c => c.Amount < 0).Sum(c => c.Amount * c.Open)
            || total > certain + open.Where(c => c.Amount > 0).Sum(c => c.Amount * c.Open))
            throw new InvariantBrokenException(
                $"the counter of {grain} is {total}; acknowledged are {certain}; open: {List(open)}; "
                + $"refused: {List(counts.Where(c => !c.IsAcknowledged && !c.MayBeApplied))}");

        static string List(IEnumerable<RecordedChange> some) => string.Join(", ", some.Select(c => $"{c.Id} {c.Open} x {c.Amount:+0;-0}"));
    }
}
