using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>
/// G8 under load: whichever silo answers, the answer reflects everything its site acknowledged longer ago than a grain's memory may be
/// trusted. Checked against elements nobody can have removed, and against the highest version the site had reported, which covers counters,
/// removals and changes from the other site.
/// </summary>
public static class ReadsRecent
{
    /// <summary>Checks.</summary>
    /// <param name="history">Every attempt of the run.</param>
    /// <param name="trusted">How long memory may be trusted, in units of the history's clock; counted back from a read's
    /// invocation.</param>
    /// <returns>One sentence per stale read; empty if the check passes.</returns>
    public static IReadOnlyList<string> Check(IReadOnlyCollection<ReplicatedOperation> history, long trusted)
    {
        ArgumentNullException.ThrowIfNull(history);
        var elements = new SetEvidence(history).Elements.ToLookup(e => e.Key, StringComparer.Ordinal);
        return
        [
            .. from told in history.Where(o => o.Outcome == RecordedOutcome.Applied).GroupBy(o => (o.Site, o.Key))
               let versions = new ToldVersions(told)
               from read in told
               where read.IsRead
               let problem = Missing(read, elements[read.Key], trusted) ?? versions.Problem(read, trusted)
               where problem is not null
               select $"{read.Site} {read.Key}: {(read.Silo is null ? "a gateway" : read.Silo)} answered {problem}.",
        ];
    }

    /// <summary>
    /// Whether a read must show an addition: its site acknowledged it long before, and no removal invoked by then can have seen it.
    /// </summary>
    internal static bool MustShow(ReplicatedOperation read, SetEvidence.Element element, ReplicatedEffect add, long trusted) =>
        add.First.Site == read.Site && add.IsAcknowledged && add.AcknowledgedAt < read.InvokedAt - trusted
        && !element.Removals.Any(
            r => r.IsPossible && r.InvokedAt < read.ReturnedAt && !(r.IsAcknowledged && r.AcknowledgedAt < add.InvokedAt));

    private static string? Missing(ReplicatedOperation read, IEnumerable<SetEvidence.Element> elements, long trusted)
    {
        if (read.Items is not { } items) return null;
        var shown = items.ToHashSet(StringComparer.Ordinal);
        var lacking = elements.Where(e => !shown.Contains(e.Item))
            .Select(e => e.Adds.FirstOrDefault(add => MustShow(read, e, add, trusted))).FirstOrDefault(add => add is not null);
        return lacking is null
            ? null : $"without '{lacking.First.Item}', which the site had acknowledged to {lacking.First.Client} long before";
    }

    /// <summary>The highest version a site had reported for one object, over time.</summary>
    private sealed class ToldVersions
    {
        private readonly long[] _times;
        private readonly long[] _highest;

        public ToldVersions(IEnumerable<ReplicatedOperation> told)
        {
            var all = told.Where(o => o.Version is not null).OrderBy(o => o.ReturnedAt).ToArray();
            _times = [.. all.Select(o => o.ReturnedAt)];
            _highest = new long[all.Length];
            for (var i = 0; i < all.Length; i++) _highest[i] = Math.Max(all[i].Version!.Value, i == 0 ? 0 : _highest[i - 1]);
        }

        public string? Problem(ReplicatedOperation read, long trusted)
        {
            var before = Array.BinarySearch(_times, read.InvokedAt - trusted);
            if (before < 0) before = ~before;
            // A version reported at exactly that instant does not count yet.
            while (before > 0 && _times[before - 1] == read.InvokedAt - trusted) before--;
            return before > 0 && read.Version < _highest[before - 1]
                ? $"at version {read.Version}; the site had named {_highest[before - 1]} long before" : null;
        }
    }
}
