using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Combines the store's and the silos' figures into one report. Pure.</summary>
internal static class ReportComposer
{
    /// <summary>The name for waiting grains that were not examined individually.</summary>
    public const string Uncounted = "(more)";

    /// <summary>What would be lost with the site: outbox and unconfirmed shipments.</summary>
    /// <param name="outbox">Grains that wait, by type; every one is counted, if only under <see cref="Uncounted"/>.</param>
    /// <param name="silos">The silos' figures.</param>
    /// <param name="everyoneAnswered">Whether they cover all partitions.</param>
    /// <param name="durability">What the store's acknowledged writes survive.</param>
    public static LossFigures Loss(
        IReadOnlyDictionary<string, long> outbox, IReadOnlyCollection<SiloFigures> silos, bool everyoneAnswered, StoreDurability durability)
    {
        var unconfirmed = Sum(silos.SelectMany(s => s.Unconfirmed), StringComparer.Ordinal);
        var types = outbox.Keys.Union(unconfirmed.Keys).Order(StringComparer.Ordinal)
            .Select(type => new LossOfType(type, outbox.GetValueOrDefault(type), unconfirmed.GetValueOrDefault(type)))
            .Where(type => type.OutboxGrains + type.UnconfirmedEvents > 0).ToArray();
        var (grains, events) = (types.Sum(t => t.OutboxGrains), types.Sum(t => t.UnconfirmedEvents));
        return new LossFigures
        {
            Total = grains + events, OutboxGrains = grains, UnconfirmedEvents = events,
            IsComplete = everyoneAnswered && silos.All(s => s.IsComplete),
            PowerLossTakesMore = durability < StoreDurability.PowerLoss, ConfirmedMillisecondsAgo = silos.Max(s => s.ConfirmedAgo),
            UnconfirmedMilliseconds = silos.Select(s => s.UnconfirmedMilliseconds).DefaultIfEmpty().Max(), Types = types,
        };
    }

    /// <summary>A silent silo may be shipping partitions that the others still take for theirs.</summary>
    /// <param name="answers">Of each active silo; null if it has not answered.</param>
    /// <param name="partitions">How many the site has.</param>
    public static bool HasHeardAll(IReadOnlyCollection<SiloFigures?> answers, int partitions) =>
        !answers.Contains(null) && answers.SelectMany(silo => silo?.Owned ?? []).Distinct().Count() == partitions;

    /// <summary>What arrived, by origin; percentiles over what all silos remember.</summary>
    public static IReadOnlyList<ReceivedFigures> Received(IEnumerable<SiteId> peers, IReadOnlyCollection<SiloFigures> silos)
    {
        var gaps = Sum(silos.SelectMany(s => s.Gaps));
        var pending = Sum(silos.SelectMany(s => s.StatePending.Select(p => KeyValuePair.Create(p.Key, (long)p.Value))));
        return
        [
            .. peers.Order().Select(
                origin => new ReceivedFigures(origin, gaps.GetValueOrDefault(origin), (int)pending.GetValueOrDefault(origin),
            [
                .. silos.SelectMany(s => s.Arrived).Where(a => a.Origin == origin).GroupBy(a => a.Type, StringComparer.Ordinal)
                .OrderBy(g => g.Key, StringComparer.Ordinal).Select(Of),
            ],
            silos.Select(s => s.Repairs.GetValueOrDefault(origin, RepairProgress.None))
            .Aggregate(RepairProgress.None, static (sum, next) => sum + next))),
        ];
    }

    /// <summary>What was shipped, by type.</summary>
    public static IReadOnlyList<ShippedFigures> Shipped(IEnumerable<SiloFigures> silos) =>
    [
        .. silos.SelectMany(s => s.Shipped).GroupBy(s => s.Type, StringComparer.Ordinal).OrderBy(g => g.Key, StringComparer.Ordinal)
            .Select(g => new ShippedFigures(g.Key, g.Sum(s => s.Events), g.Sum(s => s.Bytes))),
    ];

    private static ReceivedOfType Of(IGrouping<string, ArrivedEvents> type)
    {
        long[] lags = [.. type.SelectMany(a => a.Lags)];
        Array.Sort(lags);
        return new ReceivedOfType(
            type.Key, type.Sum(a => a.Applied), type.Sum(a => a.Duplicates), type.Sum(a => a.Bytes), Percentile(lags, 0.5),
            Percentile(lags, 0.99),
            type.Sum(a => a.Conflicts));
    }

    /// <summary>Nearest-rank percentile; 0 if empty.</summary>
    private static long Percentile(long[] sorted, double share) =>
        sorted.Length == 0 ? 0 : sorted[(int)Math.Ceiling(sorted.Length * share) - 1];

    private static Dictionary<T, long> Sum<T>(
        IEnumerable<KeyValuePair<T, long>> counts, IEqualityComparer<T>? comparer = null) where T : notnull
    {
        var sums = new Dictionary<T, long>(comparer);
        foreach (var (key, count) in counts) sums[key] = sums.GetValueOrDefault(key) + count;
        return sums;
    }
}
