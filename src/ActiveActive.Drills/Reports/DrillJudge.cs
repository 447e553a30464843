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

    /// <summary>Name prefix of the figures for how long callers could not write.</summary>
    public const string Pause = "longest pause";

    private const int MostCases = 5;
    private const int MostSlices = 180;

    /// <summary>The data correctness checks. A run's other checks concern its faults, or things only a local world exposes.</summary>
    private static readonly string[] OfData =
        ["RegistersAnswer", "Linearizability", nameof(MoneyKept), TransactionChecks.Answer, nameof(EventsDelivered)];

    /// <summary>Those of replicated state. Where there is none, they would hold without having seen anything.</summary>
    private static readonly string[] OfReplicated =
        ["StatesIdentical", "AddsKept", "RemovalsStay", "NothingInvented", "CountersExact", "AppliedOnce"];

    /// <summary>Judges.</summary>
    /// <param name="run">What its callers observed, and what the sites held at the end.</param>
    /// <param name="objectives">What had to hold.</param>
    /// <param name="noticed">From the first fault until it was detected; null if it was not, or there was no fault.</param>
    /// <param name="whole">From the end of the last fault until full recovery; null if there was no fault.</param>
    public static (IReadOnlyList<DrillFigure> Figures, IReadOnlyList<DrillVerdict> Verdicts) Judge(
        RecordedRun run, DrillObjectives objectives, TimeSpan? noticed, TimeSpan? whole)
    {
        // An unreadable object proves nothing: it may be intact or lost.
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
        var isReplicated = run.Replicated.Count > 0;
        var verdicts = RunChecker.Check(known)
            .Where(v => OfData.Contains(v.Name) || (isReplicated && OfReplicated.Contains(v.Name))).ToArray();
        int Broken(string name) => verdicts.Where(v => v.Name == name).SelectMany(v => v.Violations)
            .Count(v => !v.Contains("undecided", StringComparison.OrdinalIgnoreCase));
        var doubled = Broken("AppliedOnce");
        // A counter that only a duplicate explains is wrong, but not a lost write.
        var lost = Broken("AddsKept") + Broken("Linearizability") + Math.Max(0, Broken("CountersExact") - doubled);
        var calls = Outcomes(run).ToArray();
        var figures = new List<DrillFigure>
        {
            new("writes acknowledged", Acknowledged(run), ""), new(Lost, lost, "", 0),
            new("calls that failed", calls.Length == 0 ? 0 : Math.Round(100.0 * calls.Count(c => !c.IsServed) / calls.Length, 2), "%",
                objectives.FailedPercent),
        };
        // A register that is written twice shows as not linearizable.
        if (isReplicated) figures.Insert(2, new(Doubled, doubled, "", 0));
        if (run.Ledgers.Count > 0) figures.Add(new("transfers acknowledged", TransactionChecks.Acknowledged(run), ""));
        if (run.Publishers.Count > 0) figures.Add(new("events applied", run.Publishers.Sum(one => one.Found?.Applied.Length ?? 0), ""));
        if (unread.Count > 0) figures.Add(new("objects that could not be read", unread.Count, "", 0));
        if (noticed is { } seen) figures.Add(new("noticed after", Math.Round(seen.TotalSeconds, 1), "s"));
        foreach (var site in run.Strong.Select(o => o.Client).Concat(run.Replicated.Select(o => o.Client)).Where(c => c.Contains('/'))
            .Select(SiteOf).Distinct().Order(StringComparer.Ordinal))
        {
            var (replicated, strong) = RunFigures.WritesOf(run, client => SiteOf(client) == site);
            if (isReplicated) figures.Add(Paused($"{Pause} of replicated writes, callers of site {site}", replicated));
            figures.Add(Paused($"{Pause} of strong writes, callers of site {site}", strong));
        }

        if (whole is { } again)
            figures.Add(new(
                "whole again after the last fault", Math.Round(again.TotalSeconds, 1), "s", objectives.WholeAgain?.TotalSeconds));
        return (figures, [.. verdicts.Select(v => new DrillVerdict(v.Promise, v.Violations.Count, [.. v.Violations.Take(MostCases)]))]);

        DrillFigure Paused(string name, IReadOnlyList<long> writes) => new(
            name, Math.Round(RunFigures.LongestPause(run, writes).TotalSeconds, 1), "s", objectives.LongestPause?.TotalSeconds);
    }

    /// <summary>Successful and failed calls, by completion time.</summary>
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

    /// <summary>When each call of the drill's callers ended, and whether it was served. The final reads are excluded.</summary>
    public static IEnumerable<(long At, bool IsServed)> Outcomes(RecordedRun run) =>
        run.Strong.Where(o => o.InvokedAt <= run.Header.StoppedAt).Select(o => (o.ReturnedAt, o.Outcome == RecordedOutcome.Applied))
        .Concat(run.Replicated.Select(o => (o.ReturnedAt, o.Outcome == RecordedOutcome.Applied)));

    /// <summary>The site of a drill's caller: its name up to the slash.</summary>
    private static string SiteOf(string client) => client.Split('/')[0];

    private static int Acknowledged(RecordedRun run) =>
        run.Strong.Count(o => o is { Kind: not OperationKind.Read, Outcome: RecordedOutcome.Applied, Succeeded: true })
        + run.Replicated.Where(o => o is { IsRead: false, Outcome: RecordedOutcome.Applied })
            .DistinctBy(o => (o.Client, o.Operation)).Count();
}

/// <summary>What must hold. Every drill also requires that no acknowledged write is lost or applied twice.</summary>
/// <param name="LongestPause">Longest time a site's callers may go without an acknowledged write; null to only report it.</param>
/// <param name="WholeAgain">Maximum time from the end of the last fault until full recovery; null as above.</param>
/// <param name="FailedPercent">Maximum percentage of failed calls; null as above.</param>
internal sealed record DrillObjectives(TimeSpan? LongestPause = null, TimeSpan? WholeAgain = null, double? FailedPercent = null);
