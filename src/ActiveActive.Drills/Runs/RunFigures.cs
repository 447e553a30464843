using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Runs;

/// <summary>A run's results in numbers.</summary>
public static class RunFigures
{
    /// <summary>How long after the end of a fault a gap in the writes still counts as its effect.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(5);

    /// <summary>When writes of a site's clients were acknowledged, in order.</summary>
    public static (IReadOnlyList<long> Replicated, IReadOnlyList<long> Strong) WritesOf(RecordedRun run, string site)
    {
        ArgumentNullException.ThrowIfNull(run);
        return WritesOf(run, client => client.StartsWith($"{site}-", StringComparison.Ordinal));
    }

    /// <summary>When writes of some clients were acknowledged, in order.</summary>
    internal static (IReadOnlyList<long> Replicated, IReadOnlyList<long> Strong) WritesOf(RecordedRun run, Func<string, bool> isClient) => (
        [.. run.Replicated.Where(o => isClient(o.Client) && o is { IsRead: false, Outcome: RecordedOutcome.Applied })
            .Select(o => o.ReturnedAt).Order()],
        [.. run.Strong.Where(o => o is { Kind: not OperationKind.Read, Succeeded: true, Outcome: RecordedOutcome.Applied })
            .Where(o => isClient(o.Client)).Select(o => o.ReturnedAt).Order()]);

    /// <summary>
    /// The longest gap between acknowledged writes that overlaps a fault or its aftermath. Overlapping faults share their gaps.
    /// </summary>
    /// <param name="run">The run; its clients' start and stop times bound every gap.</param>
    /// <param name="fault">The fault.</param>
    /// <param name="writes">When writes were acknowledged, in order.</param>
    public static TimeSpan LongestGap(RecordedRun run, RecordedFault fault, IReadOnlyList<long> writes)
    {
        ArgumentNullException.ThrowIfNull(run);
        ArgumentNullException.ThrowIfNull(fault);
        ArgumentNullException.ThrowIfNull(writes);
        var units = run.Header.UnitsPerSecond;
        var (from, to) = (fault.BeganAt, Math.Min(fault.EndsAt + (long)(Aftermath.TotalSeconds * units), run.Header.StoppedAt));
        long longest = 0;
        var before = run.Header.BeganAt;
        foreach (var write in writes.Append(Math.Max(run.Header.StoppedAt, writes.Count > 0 ? writes[^1] : 0)))
        {
            if (write > from && before < to) longest = Math.Max(longest, write - before);
            before = write;
        }

        return TimeSpan.FromSeconds((double)longest / units);
    }

    /// <summary>The longest time without an acknowledged write while the clients worked.</summary>
    /// <param name="run">The run; its clients' start and stop times bound every gap.</param>
    /// <param name="writes">When writes were acknowledged, in order.</param>
    public static TimeSpan LongestPause(RecordedRun run, IReadOnlyList<long> writes)
    {
        ArgumentNullException.ThrowIfNull(run);
        ArgumentNullException.ThrowIfNull(writes);
        long[] times = [run.Header.BeganAt, .. writes.Where(w => w < run.Header.StoppedAt), run.Header.StoppedAt];
        return TimeSpan.FromSeconds((double)times.Zip(times.Skip(1)).Max(pair => pair.Second - pair.First) / run.Header.UnitsPerSecond);
    }

    /// <summary>Counts operations by outcome, e.g. all recorded ones.</summary>
    public static IReadOnlyDictionary<RecordedOutcome, int> ByOutcome(IEnumerable<RecordedOutcome> outcomes)
    {
        var counted = outcomes.CountBy(o => o).ToDictionary();
        return Enum.GetValues<RecordedOutcome>().ToDictionary(o => o, o => counted.GetValueOrDefault(o));
    }
}
