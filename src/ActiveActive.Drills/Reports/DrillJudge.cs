using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Drills.Reports;

/// <summary>Turns the record of a drill into figures and verdicts. Pure.</summary>
internal static class DrillJudge
{
    /// <summary>Name of the figure that counts lost writes.</summary>
    public const string Lost = "acknowledged writes lost";

    /// <summary>Name of the figure that counts doubled writes.</summary>
    public const string Doubled = "writes that count twice";

    /// <summary>What the names of the figures begin with that say how long callers could not write.</summary>
    public const string Pause = "longest pause";

    private const int MostCases = 5;
    private const int MostSlices = 180;

    /// <summary>
    /// Checks that say whether data are right. The others of a run are about its faults, or about what only a local world lets itself be
    /// asked.
    /// </summary>
    private static readonly string[] OfData =
    [
        "StatesIdentical", "AddsKept", "RemovalsStay", "NothingInvented", "CountersExact", "AppliedOnce", "RegistersAnswer", "Linearizability",
        nameof(MoneyKept), TransactionChecks.Answer,
    ];

    /// <summary>Judges.</summary>
    /// <param name="run">What its callers were told, and what the sites held at the end.</param>
    /// <param name="objectives">What had to hold.</param>
    /// <param name="noticed">From the first fault until the installation noticed; null when it did not, or there was none.</param>
    /// <param name="whole">From the end of the last fault until nothing was missing; null when there was no fault.</param>
    public static (IReadOnlyList<DrillFigure> Figures, IReadOnlyList<DrillVerdict> Verdicts) Judge(
        RecordedRun run, DrillObjectives objectives, TimeSpan? noticed, TimeSpan? whole)
    {
        // What nobody could read proves nothing, neither that it is there nor that it is lost.
        var unread = run.Replicated.Select(o => o.Key).Distinct(StringComparer.Ordinal)
            .Where(key => run.States.Any(s => !s.Sets.ContainsKey(key) && !s.Counters.ContainsKey(key))).ToHashSet(StringComparer.Ordinal);
        var known = unread.Count == 0 ? run : run with
        {
            Replicated = [.. run.Replicated.Where(o => !unread.Contains(o.Key))],
            States =
            [
                .. run.States.Select(s => s with
                {
                    Sets = s.Sets.Where(set => !unread.Contains(set.Key)).ToDictionary(),
                    Counters = s.Counters.Where(counter => !unread.Contains(counter.Key)).ToDictionary(),
                }),
            ],
        };
        var verdicts = RunChecker.Check(known).Where(v => OfData.Contains(v.Name)).ToArray();
        int Broken(string name) =>
            verdicts.Single(v => v.Name == name).Violations.Count(v => !v.Contains("undecided", StringComparison.OrdinalIgnoreCase));
        var doubled = Broken("AppliedOnce");
        // A counter that only a repeated operation explains is wrong, and has lost nothing.
        var lost = Broken("AddsKept") + Broken("Linearizability") + Math.Max(0, Broken("CountersExact") - doubled);
        var calls = Outcomes(run).ToArray();
        var figures = new List<DrillFigure>
        {
            new("writes acknowledged", Acknowledged(run), ""), new(Lost, lost, "", 0), new(Doubled, doubled, "", 0),
            new("calls that failed", calls.Length == 0 ? 0 : Math.Round(100.0 * calls.Count(c => !c.IsServed) / calls.Length, 2), "%",
                objectives.FailedPercent),
        };
        if (run.Ledgers.Count > 0) figures.Add(new("transfers acknowledged", TransactionChecks.Acknowledged(run), ""));
        if (unread.Count > 0) figures.Add(new("objects that could not be read", unread.Count, "", 0));
        if (noticed is { } seen) figures.Add(new("noticed after", Math.Round(seen.TotalSeconds, 1), "s"));
        foreach (var site in run.Strong.Select(o => o.Client).Concat(run.Replicated.Select(o => o.Client)).Where(c => c.Contains('/'))
            .Select(SiteOf).Distinct().Order(StringComparer.Ordinal))
        {
            long[] replicated =
            [
                .. run.Replicated.Where(o => SiteOf(o.Client) == site && o is { IsRead: false, Outcome: RecordedOutcome.Applied })
                    .Select(o => o.ReturnedAt).Order(),
            ];
            long[] strong =
            [
                .. run.Strong.Where(o => SiteOf(o.Client) == site
                    && o is { Kind: not OperationKind.Read, Outcome: RecordedOutcome.Applied, Succeeded: true }).Select(o => o.ReturnedAt).Order(),
            ];
            figures.Add(Paused($"{Pause} of replicated writes, callers of site {site}", replicated));
            figures.Add(Paused($"{Pause} of strong writes, callers of site {site}", strong));
        }

        if (whole is { } again)
            figures.Add(new("whole again after the last fault", Math.Round(again.TotalSeconds, 1), "s", objectives.WholeAgain?.TotalSeconds));
        return (figures, [.. verdicts.Select(v => new DrillVerdict(v.Promise, v.Violations.Count, [.. v.Violations.Take(MostCases)]))]);

        DrillFigure Paused(string name, IReadOnlyList<long> writes) => new(
            name, Math.Round(RunFigures.LongestPause(run, writes).TotalSeconds, 1), "s", objectives.LongestPause?.TotalSeconds);
    }

    /// <summary>Calls by when they ended: so many succeeded, so many did not.</summary>
    public static (double Seconds, IReadOnlyList<int[]> Slices) CallsOverTime(RecordedRun run)
    {
        var (units, length) = (run.Header.UnitsPerSecond, Math.Max(1, run.Header.StoppedAt - run.Header.BeganAt));
        var seconds = Math.Max(1, Math.Ceiling((double)length / units / MostSlices));
        var slices = Enumerable.Range(0, (int)(length / (units * seconds)) + 1).Select(_ => new int[2]).ToArray();
        foreach (var (at, isServed) in Outcomes(run))
        {
            var slice = (at - run.Header.BeganAt) / (units * seconds);
            if (slice >= 0 && slice < slices.Length) slices[(int)slice][isServed ? 0 : 1]++;
        }

        return (seconds, slices);
    }

    /// <summary>When each call of the drill's callers ended, and whether it was served. What is read at the end is none.</summary>
    public static IEnumerable<(long At, bool IsServed)> Outcomes(RecordedRun run) =>
        run.Strong.Where(o => o.InvokedAt <= run.Header.StoppedAt).Select(o => (o.ReturnedAt, o.Outcome == RecordedOutcome.Applied))
        .Concat(run.Replicated.Select(o => (o.ReturnedAt, o.Outcome == RecordedOutcome.Applied)));

    /// <summary>Site of a drill's caller, whose name begins with it and a slash.</summary>
    private static string SiteOf(string client) => client.Split('/')[0];

    private static int Acknowledged(RecordedRun run) =>
        run.Strong.Count(o => o is { Kind: not OperationKind.Read, Outcome: RecordedOutcome.Applied, Succeeded: true })
        + run.Replicated.Where(o => o is { IsRead: false, Outcome: RecordedOutcome.Applied }).DistinctBy(o => (o.Client, o.Operation)).Count();
}

/// <summary>What has to hold. That no acknowledged write is lost or counts twice is an objective of every drill.</summary>
/// <param name="LongestPause">Longest time in which the callers of a site may have no write acknowledged; null: it is told, and that is
/// all.</param>
/// <param name="WholeAgain">How long it may take from the end of the last fault until nothing is missing; null as above.</param>
/// <param name="FailedPercent">Most calls that may fail, in percent; null as above.</param>
internal sealed record DrillObjectives(TimeSpan? LongestPause = null, TimeSpan? WholeAgain = null, double? FailedPercent = null);
