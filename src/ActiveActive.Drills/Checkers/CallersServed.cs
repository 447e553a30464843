using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Runs;
using ActiveActive.World;

namespace ActiveActive.Drills.Checkers;

/// <summary>
/// T6: when a site's store hangs or accepts no more writes, the other site serves its callers. Checked against writes that either site
/// could accept, once the site has had time to detect the fault.
/// </summary>
public static class CallersServed
{
    /// <summary>Time allowed for detection, with slack for a busy machine.</summary>
    private static readonly TimeSpan Noticed = TimeSpan.FromSeconds(5);

    /// <summary>How much longer the fault has to last to be judged: a write takes milliseconds.</summary>
    private static readonly TimeSpan Judged = TimeSpan.FromSeconds(3);

    /// <summary>Minimum number of attempted writes: fewer prove nothing.</summary>
    private const int Tried = 2;

    /// <summary>Checks.</summary>
    /// <returns>One sentence per fault during which nobody was served; empty if the check passes.</returns>
    public static IReadOnlyList<string> Check(RecordedRun run)
    {
        ArgumentNullException.ThrowIfNull(run);
        return [.. run.Faults.Where(fault => IsOfAStore(fault) && !run.Faults.Any(other => IsInTheWay(other, fault)))
            .Select(fault => Problem(run, fault)).OfType<string>()];
    }

    private static string? Problem(RecordedRun run, RecordedFault fault)
    {
        var (noticed, end) = (fault.BeganAt + Units(run, Noticed), Math.Min(fault.EndsAt, run.Header.StoppedAt));
        if (end - noticed < Units(run, Judged)) return null;
        var tried = run.Replicated.Where(
            o => o is { AnySite: true, IsRead: false } && o.Client.StartsWith($"{fault.Site}-", StringComparison.Ordinal)
            && o.InvokedAt >= noticed && o.ReturnedAt <= end).ToArray();
        return tried.Length < Tried || tried.Any(o => o.Outcome == RecordedOutcome.Applied) ? null
            : $"#{fault.Number} {fault.Kind} {fault.Target}: {tried.Length} writes of callers of site {fault.Site} were tried when it had "
            + $"lasted {Noticed.TotalSeconds:0} s, and no site took one.";
    }

    private static bool IsOfAStore(RecordedFault fault) =>
        fault is { Withheld: null, Site.Length: > 0 }
        && (fault.Kind == FaultKinds.Fill
            || (fault.Kind == FaultKinds.Pause && fault.Target.StartsWith("store", StringComparison.Ordinal)));

    /// <summary>
    /// Whether another fault stops the other site from serving, or callers from reaching it: faults of its silos, of gateways, or of
    /// anything the sites share.
    /// </summary>
    private static bool IsInTheWay(RecordedFault other, RecordedFault fault) =>
        other.Withheld is null && !ReferenceEquals(other, fault) && other.Site is not null && other.BeganAt < fault.EndsAt
        && (other.EndsAt > fault.BeganAt || other.EndsAt == other.BeganAt)
        && (other.Site.Length > 0 && other.Site != fault.Site || other.Target.StartsWith("gateway", StringComparison.Ordinal));

    private static long Units(RecordedRun run, TimeSpan time) => (long)(time.TotalSeconds * run.Header.UnitsPerSecond);
}
