using System.Diagnostics.Metrics;
using ActiveActive.Drills.Reports;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Instruments of the meter <c>ActiveActive.Drills</c>: the outcomes of the drills that this gateway ran.</summary>
internal sealed class DrillMetrics
{
    private static readonly KeyValuePair<string, object?> Practice = new("outcome", "practice");

    private readonly RareEvents _runs;
    private readonly Gauge<double> _pause;

    public DrillMetrics(IMeterFactory meters, DrillBoard board)
    {
        var meter = meters.Create("ActiveActive.Drills");
        _runs = new RareEvents(meter, "activeactive.drill.runs", "{drill}", "Finished drills, by outcome.");
        foreach (var outcome in Enum.GetValues<DrillOutcome>()) _runs.Expect(Tag(outcome));
        _runs.Expect(Practice);
        meter.CreateObservableGauge(
            "activeactive.drill.running", () => Running(board.Running), "{drill}",
            "1 for the running drill, once it has injected a fault.");
        _pause = meter.CreateGauge<double>(
            "activeactive.drill.pause", "s", "Longest time without an acknowledged write in the last drill of each name.");
    }

    /// <summary>A drill is over.</summary>
    public void Over(DrillReport report)
    {
        _runs.Add(1, report.IsPractice ? Practice : Tag(report.Outcome));
        if (report.IsPractice) return;
        var pauses = report.Figures.Where(f => f.Name.StartsWith(DrillJudge.Pause, StringComparison.Ordinal))
            .Select(f => f.Value).ToArray();
        if (pauses.Length > 0) _pause.Record(pauses.Max(), new KeyValuePair<string, object?>("drill", report.Drill));
    }

    private static IEnumerable<Measurement<int>> Running(DrillRun? run) =>
        run is { Faults.Count: > 0 } ? [new(1, new KeyValuePair<string, object?>("drill", run.Drill))] : [];

    private static KeyValuePair<string, object?> Tag(DrillOutcome outcome) => new("outcome", outcome.ToString().ToLowerInvariant());
}
