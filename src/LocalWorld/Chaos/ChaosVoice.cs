using System.Globalization;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Runs;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>Reports a run: human-readable lines, or one JSON object per line.</summary>
internal sealed class ChaosVoice(TextWriter output, bool json, TimeProvider time)
{
    private const int MostViolations = 10;

    /// <summary>The run begins.</summary>
    public void Begin(ChaosOptions options, IReadOnlyList<PlannedFault> schedule, int clients) => Tell(
        "chaos",
        $"seed {options.Seed}: {schedule.Count} faults within {options.Length.TotalSeconds:0} s, {clients} clients",
        new JsonObject
        {
            ["seed"] = options.Seed, ["seconds"] = options.Length.TotalSeconds, ["faults"] = schedule.Count,
            ["clients"] = clients
        });

    /// <summary>A fault begins, or is withheld.</summary>
    public void Fault(PlannedFault fault, string? withheld) => Tell(
        "nemesis",
        $"nemesis {fault}{(withheld is null ? "" : $": withheld, {withheld}")}",
        new JsonObject
        {
            ["number"] = fault.Number, ["kind"] = fault.Kind, ["target"] = fault.Target,
            ["seconds"] = fault.Lasts.TotalSeconds, ["withheld"] = withheld
        });

    /// <summary>The run's progress.</summary>
    public void Say(string text) => Tell("progress", $"{text}", new JsonObject { ["text"] = text });

    /// <summary>The numbers of a run.</summary>
    public void Figures(RecordedRun run)
    {
        Outcomes("registers", run.Strong.Select(o => (o.Key, o.Outcome)));
        Outcomes("sets and counters", run.Replicated.Select(o => (o.Key, o.Outcome)));
        if (run.Transactions.Count > 0)
            Outcomes(
                "transactions", [.. run.Transactions.Select(t => t.Outcome)],
                run.Transactions.SelectMany(t => t.Writes.Keys).Distinct().Count());
        foreach (var ledger in run.Ledgers)
            Outcomes($"transfers of {ledger.Name}", [.. ledger.Transfers.Select(t => t.Told.Outcome)], ledger.Opening.Count);
        if (run.Transactions.Count + run.Ledgers.Count == 0) Say("transactions were not checked: the record has none");
        var events = run.Publishers.Any(one => one.Found?.Streamed is not null) ? "events, also through a stream" : "events";
        if (run.Publishers.Count == 0) Say("events were not checked: none was acknowledged");
        else Outcomes(events, run.Publishers.SelectMany(one => one.Calls, (one, call) => (one.Key, call.Outcome)));
        var made = run.Faults.Where(f => f.Withheld is null).ToArray();
        var kinds = string.Join(", ", made.CountBy(KindOf).OrderBy(k => k.Key, StringComparer.Ordinal).Select(k => $"{k.Value} × {k.Key}"));
        Tell(
            "faults",
            $"faults: {made.Length} made ({kinds}), {run.Faults.Count - made.Length} withheld; {run.Header.EventsRepeated} events "
            + $"delivered again out of order",
            new JsonObject
            {
                ["made"] = made.Length, ["withheld"] = run.Faults.Count - made.Length, ["kinds"] = kinds,
                ["eventsRepeated"] = run.Header.EventsRepeated
            });
        Gaps(run, made);
        var converged = run.Header.ConvergedAfterSeconds is { } seconds
            ? string.Create(CultureInfo.InvariantCulture, $"{seconds:0.0} s") : "never";
        Tell(
            "healed",
            $"every process back {run.Header.WholeAfterSeconds:0.0} s after healing; both sites identical {converged} after the last "
            + $"write; {run.States.Sum(s => s.Stored.Count)} stored states compared",
            new JsonObject
            {
                ["wholeAfterSeconds"] = Math.Round(run.Header.WholeAfterSeconds, 2),
                ["convergedAfterSeconds"] = run.Header.ConvergedAfterSeconds, ["states"] = run.States.Sum(s => s.Stored.Count)
            });
    }

    /// <summary>The verdicts.</summary>
    public void Verdicts(IReadOnlyList<CheckVerdict> verdicts)
    {
        foreach (var verdict in verdicts)
        {
            var violations = verdict.Violations.Take(MostViolations).Select(v => $"\n      {v}");
            Tell(
                "verdict",
                $"{(verdict.Held ? "held  " : "BROKEN")} {verdict.Name}: "
                + $"{verdict.Promise}{string.Concat(violations)}"
                + $"{(verdict.Violations.Count > MostViolations ? $"\n      … {verdict.Violations.Count} in all" : "")}",
                new JsonObject
                {
                    ["check"] = verdict.Name, ["held"] = verdict.Held,
                    ["violations"] = new JsonArray([.. verdict.Violations.Take(MostViolations).Select(v => JsonValue.Create(v))]),
                    ["count"] = verdict.Violations.Count
                });
        }
    }

    /// <summary>The end.</summary>
    public void Finish(bool held, int seed, string? folder) => Tell(
        "end",
        $"{(held ? "all checks held" : "NOT ALL CHECKS HELD")}, seed "
        + $"{seed}{(folder is null ? "" : $"; history in {folder}: recheck it with chaos --check {folder}")}",
        new JsonObject { ["held"] = held, ["seed"] = seed, ["history"] = folder });

    /// <summary>One seed of a campaign is over.</summary>
    public void Seed(SeedResult result)
    {
        var text = result.Run is { } run
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{result.Faults.Count} faults, {result.Operations} operations, longest pause {result.Pause.TotalSeconds:0.0} s "
                + $"({result.PauseOf}), whole after {run.Header.WholeAfterSeconds:0.0} s")
            : "the world did not come back";
        Tell(
            "seed",
            $"seed {result.Seed}: {(result.Held ? "held" : "RED ")} in {result.Took.TotalSeconds:0} s: "
            + $"{text}{string.Concat(result.Problems.Take(MostViolations).Select(p => $"\n      {p}"))}",
            new JsonObject
            {
                ["seed"] = result.Seed, ["held"] = result.Held, ["seconds"] = Math.Round(result.Took.TotalSeconds, 1),
                ["faults"] = result.Faults.Count, ["operations"] = result.Operations,
                ["longestPauseSeconds"] = Math.Round(result.Pause.TotalSeconds, 2),
                ["wholeAfterSeconds"] = result.Run?.Header.WholeAfterSeconds,
                ["problems"] = new JsonArray([.. result.Problems.Take(MostViolations).Select(p => JsonValue.Create(p))]),
                ["history"] = result.History,
            });
        if (!result.Held)
            Tell("again", $"      history in {result.History}; alone: {result.Again}",
                new JsonObject { ["seed"] = result.Seed, ["command"] = result.Again });
    }

    /// <summary>A campaign is over.</summary>
    public void Campaign(IReadOnlyList<SeedResult> results, int planned)
    {
        var red = results.Where(r => !r.Held).ToArray();
        var kinds = string.Join(
            ", ", results.SelectMany(r => r.Faults).CountBy(KindOf).OrderBy(k => k.Key, StringComparer.Ordinal)
            .Select(k => $"{k.Value} × {k.Key}"));
        var operations = results.Sum(r => (long)r.Operations);
        Tell("campaignFaults", $"faults: {kinds}", new JsonObject { ["kinds"] = kinds });
        if (results.MaxBy(r => r.Pause) is { } worst)
            Tell(
                "campaignPause",
                $"longest time without an acknowledged write: {worst.Pause.TotalSeconds:0.0} s, {worst.PauseOf}, seed {worst.Seed}",
                new JsonObject { ["seconds"] = Math.Round(worst.Pause.TotalSeconds, 2), ["of"] = worst.PauseOf, ["seed"] = worst.Seed });
        Tell(
            "campaign",
            $"{results.Count} of {planned} seeds, {results.Sum(r => r.Faults.Count)} faults, {operations} operations: "
            + $"{(red.Length == 0 ? "all checks held" : $"RED: seeds {string.Join(", ", red.Select(r => r.Seed))}")}",
            new JsonObject
            {
                ["seeds"] = results.Count, ["planned"] = planned, ["operations"] = operations,
                ["red"] = new JsonArray([.. red.Select(r => JsonValue.Create(r.Seed))])
            });
    }

    private void Outcomes(string what, IEnumerable<(string Key, RecordedOutcome Outcome)> operations)
    {
        var all = operations.ToArray();
        Outcomes(what, [.. all.Select(o => o.Outcome)], all.Select(o => o.Key).Distinct(StringComparer.Ordinal).Count());
    }

    private void Outcomes(string what, RecordedOutcome[] all, int keys)
    {
        var by = RunFigures.ByOutcome(all);
        Tell(
            "operations",
            $"{what}: {all.Length} operations on {keys} keys: {by[RecordedOutcome.Applied]} acknowledged, "
            + $"{by[RecordedOutcome.NotApplied]} known not applied, {by[RecordedOutcome.Unknown]} unknown",
            new JsonObject
            {
                ["on"] = what, ["operations"] = all.Length, ["keys"] = keys,
                ["acknowledged"] = by[RecordedOutcome.Applied], ["notApplied"] = by[RecordedOutcome.NotApplied],
                ["unknown"] = by[RecordedOutcome.Unknown],
            });
    }

    private void Gaps(RecordedRun run, IReadOnlyList<RecordedFault> made)
    {
        Tell("gapsHeader", $"longest time without an acknowledged write around each fault, in s (faults that overlap share it):", []);
        var writes = run.Header.Sites.ToDictionary(s => s, s => RunFigures.WritesOf(run, s));
        foreach (var fault in made)
        {
            var gaps = writes.Select(
                w => (Site: w.Key, Replicated: RunFigures.LongestGap(run, fault, w.Value.Replicated).TotalSeconds,
                    Strong: RunFigures.LongestGap(run, fault, w.Value.Strong).TotalSeconds)).ToArray();
            var texts = gaps.Select(
                g => string.Create(CultureInfo.InvariantCulture, $"site {g.Site}: replicated {g.Replicated:0.0}, strong {g.Strong:0.0}"));
            Tell(
                "gap",
                $"  #{fault.Number,-2} {fault.Kind,-5} {fault.Target,-12} at "
                + $"{(fault.BeganAt - run.Header.BeganAt) / (double)run.Header.UnitsPerSecond,4:0.0} for "
                + $"{(fault.EndsAt - fault.BeganAt) / (double)run.Header.UnitsPerSecond:0.0}   {string.Join("   ", texts)}",
                new JsonObject
                {
                    ["number"] = fault.Number, ["kind"] = fault.Kind, ["target"] = fault.Target,
                    ["sites"] = new JsonObject(
                        gaps.Select(g => KeyValuePair.Create(
                            g.Site, (JsonNode?)new JsonObject
                            {
                                ["replicated"] = Math.Round(g.Replicated, 2),
                                ["strong"] = Math.Round(g.Strong, 2)
                            }))),
                });
        }
    }

    private static string KindOf(RecordedFault fault) => $"{fault.Kind} {Family(fault.Target)}";

    /// <summary>A target's kind: its name without the part that identifies the instance.</summary>
    private static string Family(string target) => target switch
    {
        _ when target.StartsWith("link:", StringComparison.Ordinal) =>
            target.Contains('>', StringComparison.Ordinal) ? "link one way" : "link",
        _ when target.StartsWith("site:", StringComparison.Ordinal) => "site",
        _ when target.Split('-') is [var family, { Length: 1 }, ..] && family.Length > 1 => family,
        _ => "silo",
    };

    private void Tell(string name, string text, JsonObject facts)
    {
        var line = json
            ? new JsonObject(
                [KeyValuePair.Create("event", (JsonNode?)name),
                    .. facts.Select(f => KeyValuePair.Create(f.Key, f.Value?.DeepClone()))]).ToJsonString()
            : $"{time.GetUtcNow().ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture)} {text}";
        output.WriteLine(line);
        output.Flush();
    }
}
