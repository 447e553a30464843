namespace ActiveActive.Drills.Nemesis;

/// <summary>
/// Decides when each fault of a schedule starts. On a busy machine, recovery may take longer than planned: a fault that would exceed
/// <see cref="FaultBudget"/> when due is withheld, so at worst the run has fewer faults. Not thread-safe.
/// </summary>
/// <param name="schedule">The faults in start order.</param>
public sealed class NemesisEngine(IReadOnlyList<PlannedFault> schedule)
{
    private readonly List<PlannedFault> _standing = [];
    private readonly HashSet<int?> _begunRows = [];
    private int _next;

    /// <summary>When the next decision is due; null when the schedule is over.</summary>
    public TimeSpan? NextAt => _next < schedule.Count ? schedule[_next].At : null;

    /// <summary>Decides what is due.</summary>
    /// <param name="now">Since the beginning of the run.</param>
    /// <param name="isRecovered">Whether everything a fault affected has recovered.</param>
    /// <param name="isWhole">Whether a fault's target is healthy now.</param>
    public IReadOnlyList<NemesisOrder> Step(TimeSpan now, Func<PlannedFault, bool> isRecovered, Func<PlannedFault, bool> isWhole)
    {
        ArgumentNullException.ThrowIfNull(isRecovered);
        ArgumentNullException.ThrowIfNull(isWhole);
        var orders = new List<NemesisOrder>();
        _standing.RemoveAll(fault => fault.Ends <= now && isRecovered(fault));
        for (; NextAt <= now; _next++)
        {
            var fault = schedule[_next];
            var isFirst = fault.Row is null || ReferenceEquals(fault, schedule.First(f => f.Row == fault.Row));
            var refusal = !isFirst && !_begunRows.Contains(fault.Row) ? "the row it belongs to was withheld"
                : FaultBudget.Refusal(_standing, fault) ?? (isWhole(fault) ? null : $"{fault.Target} is not up");
            orders.Add(new NemesisOrder(fault, refusal));
            if (refusal is not null) continue;
            _standing.Add(fault);
            _begunRows.Add(fault.Row);
        }

        return orders;
    }
}

/// <summary>The decision on a planned fault.</summary>
/// <param name="Fault">The fault.</param>
/// <param name="Withheld">Why it does not begin; null when it does.</param>
public sealed record NemesisOrder(PlannedFault Fault, string? Withheld);

/// <summary>
/// How much may be broken at once. Within the budget every data guarantee holds, so a violation is a bug. Beyond it some do not: with both
/// stores or two arbiter members down nothing can be acknowledged, and a run would show nothing else.
/// </summary>
public static class FaultBudget
{
    /// <summary>Maximum concurrent faults.</summary>
    public const int MostAtOnce = 4;

    /// <summary>Says whether one more fault is within the budget.</summary>
    /// <param name="standing">Faults that have started and are still in effect.</param>
    /// <param name="next">The fault that would begin.</param>
    /// <returns>Why not; null when it is.</returns>
    public static string? Refusal(IReadOnlyCollection<PlannedFault> standing, PlannedFault next)
    {
        ArgumentNullException.ThrowIfNull(standing);
        ArgumentNullException.ThrowIfNull(next);
        if (next.Row is not null && standing.Any(other => other.Row == next.Row)) return null;
        var faults = standing.Where(other => other.Row is null).Concat(
            standing.Where(other => other.Row is not null).DistinctBy(other => other.Row)).ToArray();
        if (faults.Length >= MostAtOnce) return $"{faults.Length} faults stand";
        return faults.Select(other => Conflict(other, next)).FirstOrDefault(reason => reason is not null);
    }

    private static string? Conflict(PlannedFault other, PlannedFault next) => (other.Area, next.Area) switch
    {
        // A row leaves its site almost no silos: the other site must be up.
        (FaultArea.SiloRow, FaultArea.SiloRow or FaultArea.Site) or (FaultArea.Site, FaultArea.SiloRow) => $"{other} stands",
        _ => Conflict(other, Like(other.Area), Like(next.Area), next.Site),
    };

    private static FaultArea Like(FaultArea area) => area switch
    {
        FaultArea.SiloRow or FaultArea.SiloRestart => FaultArea.Silo,
        // A promoted replica counts as a store that lost data.
        FaultArea.StoreRole => FaultArea.StoreData,
        FaultArea.StoreFull => FaultArea.Store,
        _ => area,
    };

    private static string? Conflict(PlannedFault other, FaultArea otherArea, FaultArea nextArea, string nextSite) =>
        (otherArea, nextArea) switch
        {
            // Some grains are unavailable for a while, but nothing is lost.
            (FaultArea.Activation, FaultArea.Activation) => $"{other} stands",
            (FaultArea.Site, FaultArea.Activation) => other.Site == nextSite ? $"{other} has taken it" : null,
            (FaultArea.Activation, _) or (_, FaultArea.Activation) => null,
            // A downed site takes its store, its arbiter member and the link with it: only a silo of the other site may fail as well.
            (FaultArea.Site, FaultArea.Silo) => other.Site == nextSite ? $"{other} has taken it" : null,
            (FaultArea.Silo, FaultArea.Site) => null,
            (FaultArea.Site, _) or (_, FaultArea.Site) => $"{other} stands",
            // The lost data exists only in the other site's store: no fault may destroy it or block access to it.
            (FaultArea.StoreData, FaultArea.Gateway) or (FaultArea.Gateway, FaultArea.StoreData) => null,
            (FaultArea.StoreData, _) or (_, FaultArea.StoreData) => $"{other} stands",
            (FaultArea.Hub, FaultArea.HubData) or (FaultArea.HubData, FaultArea.Hub) => $"{other} stands",
            // A minority of the silos, so that the rest can evict it.
            (FaultArea.Silo, FaultArea.Silo) => other.Site == nextSite ? $"{other} stands in the same site" : null,
            var (one, two) => one == two ? $"{other} stands" : null,
        };
}
