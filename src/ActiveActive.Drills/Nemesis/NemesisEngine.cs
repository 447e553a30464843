namespace ActiveActive.Drills.Nemesis;

/// <summary>
/// Says when which fault of a schedule begins. What the schedule takes for recovered may not be, on a busy machine: a fault that would
/// exceed <see cref="FaultBudget"/> at its time is withheld, so that a run with fewer faults is the worst that becomes of it. Not for
/// concurrent use.
/// </summary>
/// <param name="schedule">The faults in order of their beginning.</param>
public sealed class NemesisEngine(IReadOnlyList<PlannedFault> schedule)
{
    private readonly List<PlannedFault> _standing = [];
    private readonly HashSet<int?> _begunRows = [];
    private int _next;

    /// <summary>When there is something to decide; null when the schedule is over.</summary>
    public TimeSpan? NextAt => _next < schedule.Count ? schedule[_next].At : null;

    /// <summary>Decides what is due.</summary>
    /// <param name="now">Since the beginning of the run.</param>
    /// <param name="isRecovered">Whether everything that a fault hurt works again.</param>
    /// <param name="isWhole">Whether what a fault is aimed at works now.</param>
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

/// <summary>What becomes of a planned fault.</summary>
/// <param name="Fault">The fault.</param>
/// <param name="Withheld">Why it does not begin; null when it does.</param>
public sealed record NemesisOrder(PlannedFault Fault, string? Withheld);

/// <summary>
/// How much may be broken at once. Within it every promise about data holds, so that a violation is a bug; beyond it some are not given:
/// with both stores or two members of the arbiter away nothing can be acknowledged, and a run would show that and nothing else.
/// </summary>
public static class FaultBudget
{
    /// <summary>Most faults that stand at once.</summary>
    public const int MostAtOnce = 4;

    /// <summary>Says whether one more fault is within the budget.</summary>
    /// <param name="standing">Faults that have begun and whose effect is not over.</param>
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
        // A row leaves its site next to no silo: the other site has to be there.
        (FaultArea.SiloRow, FaultArea.SiloRow or FaultArea.Site) or (FaultArea.Site, FaultArea.SiloRow) => $"{other} stands",
        _ => Conflict(other, Like(other.Area), Like(next.Area), next.Site),
    };

    private static FaultArea Like(FaultArea area) => area switch
    {
        FaultArea.SiloRow or FaultArea.SiloRestart => FaultArea.Silo,
        // A promoted replica counts as a store that lacks something.
        FaultArea.StoreRole => FaultArea.StoreData,
        FaultArea.StoreFull => FaultArea.Store,
        _ => area,
    };

    private static string? Conflict(PlannedFault other, FaultArea otherArea, FaultArea nextArea, string nextSite) =>
        (otherArea, nextArea) switch
        {
            // Some grains are not served for a while, and nothing is lost by that.
            (FaultArea.Activation, FaultArea.Activation) => $"{other} stands",
            (FaultArea.Site, FaultArea.Activation) => other.Site == nextSite ? $"{other} has taken it" : null,
            (FaultArea.Activation, _) or (_, FaultArea.Activation) => null,
            // A site that is away takes its store, its member of the arbiter and the link with it: only a silo of the other site may go as
            // well.
            (FaultArea.Site, FaultArea.Silo) => other.Site == nextSite ? $"{other} has taken it" : null,
            (FaultArea.Silo, FaultArea.Site) => null,
            (FaultArea.Site, _) or (_, FaultArea.Site) => $"{other} stands",
            // What a store has lost is in the other site's only: nothing may take that, or keep anybody from it.
            (FaultArea.StoreData, FaultArea.Gateway) or (FaultArea.Gateway, FaultArea.StoreData) => null,
            (FaultArea.StoreData, _) or (_, FaultArea.StoreData) => $"{other} stands",
            (FaultArea.Hub, FaultArea.HubData) or (FaultArea.HubData, FaultArea.Hub) => $"{other} stands",
            // A minority of the silos, so that the rest can evict it.
            (FaultArea.Silo, FaultArea.Silo) => other.Site == nextSite ? $"{other} stands in the same site" : null,
            var (one, two) => one == two ? $"{other} stands" : null,
        };
}
