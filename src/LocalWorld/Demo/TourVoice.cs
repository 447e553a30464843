using System.Globalization;
using System.Text.Json.Nodes;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>Reports the tour: as plain text, or as one JSON object for each <c>step</c> and one for the <c>tour</c>.</summary>
internal sealed class TourVoice(TextWriter output, bool json)
{
    /// <summary>A step begins.</summary>
    public void Begin(int number, int count, IDemoStep step)
    {
        if (!json) Say($"\n== {number}/{count}  {step.Title}\n   {step.Expectation}");
    }

    /// <summary>A step is over.</summary>
    public void End(StepResult result)
    {
        if (json)
        {
            Say($"{Facts(result).ToJsonString()}");
            return;
        }

        var load = result.Load;
        var (median, p99, slowest) = (load.P50.TotalMilliseconds, load.P99.TotalMilliseconds, load.Slowest.TotalMilliseconds);
        var calls = $"{load.Calls} made, {load.Failed} failed, {load.Retried} retried";
        Say($"   calls      {calls}; median {median:0} ms, p99 {p99:0} ms, slowest {slowest:0} ms");
        var effects = string.Join(", ", result.WritesChecked.Select(w => $"{w.Value} acknowledged writes in site {w.Key}"));
        if (effects.Length > 0) Say($"   effects    {effects}: none lost, none applied twice by a site");
        foreach (var (name, value) in result.Measures) Say($"   measured   {name} = {value}");
        foreach (var command in result.Step.ByHand) Say($"   by hand    ./activeactive {command}");
        if (result.Failure is null) Say($"   held       after {result.Elapsed.TotalSeconds:0.0} s");
        else Say($"   DID NOT HOLD: {result.Failure}");
    }

    /// <summary>The tour is over.</summary>
    public void Finish(IReadOnlyList<StepResult> results, int planned, TimeSpan elapsed)
    {
        var held = results.Count(r => r.Failure is null);
        var facts = new JsonObject
        {
            ["event"] = "tour", ["held"] = held == planned, ["stepsHeld"] = held, ["steps"] = planned,
            ["seconds"] = Math.Round(elapsed.TotalSeconds, 2),
        };
        var (calls, failed, retried) = (results.Sum(r => r.Load.Calls), results.Sum(r => r.Load.Failed), results.Sum(r => r.Load.Retried));
        if (json) Say($"{facts.ToJsonString()}");
        else Say($"\n{held} of {planned} steps held in {elapsed.TotalSeconds:0} s: {calls} calls, {failed} failed, {retried} retried");
    }

    private static JsonObject Facts(StepResult result) => new()
    {
        ["event"] = "step",
        ["number"] = result.Number,
        ["title"] = result.Step.Title,
        ["held"] = result.Failure is null,
        ["failure"] = result.Failure,
        ["seconds"] = Math.Round(result.Elapsed.TotalSeconds, 2),
        ["calls"] = result.Load.Calls,
        ["failed"] = result.Load.Failed,
        ["retried"] = result.Load.Retried,
        ["shed"] = result.Load.Shed,
        ["p50Milliseconds"] = Math.Round(result.Load.P50.TotalMilliseconds, 1),
        ["p99Milliseconds"] = Math.Round(result.Load.P99.TotalMilliseconds, 1),
        ["slowestMilliseconds"] = Math.Round(result.Load.Slowest.TotalMilliseconds, 1),
        ["writesChecked"] = new JsonObject(result.WritesChecked.Select(w => KeyValuePair.Create(w.Key, (JsonNode?)w.Value))),
        ["measures"] = new JsonObject(result.Measures.Select(m => KeyValuePair.Create(m.Key, (JsonNode?)m.Value))),
    };

    private void Say(FormattableString text)
    {
        output.WriteLine(text.ToString(CultureInfo.InvariantCulture));
        output.Flush();
    }
}
