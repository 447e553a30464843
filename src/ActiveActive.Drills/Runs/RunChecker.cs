using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.World;

namespace ActiveActive.Drills.Runs;

/// <summary>Checks a recorded run against all guarantees. Needs no world.</summary>
public static class RunChecker
{
    /// <summary>Checks.</summary>
    /// <returns>A verdict per check, in a fixed order.</returns>
    public static IReadOnlyList<CheckVerdict> Check(RecordedRun run)
    {
        ArgumentNullException.ThrowIfNull(run);
        return [.. CheckOne(run), .. run.Application is { } application ? CheckOne(application).Select(OfApplication) : []];
    }

    private static CheckVerdict OfApplication(CheckVerdict verdict) => verdict with { Name = $"Application: {verdict.Name}" };

    private static CheckVerdict[] CheckOne(RecordedRun run) =>
    [
        new("EnoughSeen",
            "every site acknowledged writes of both kinds and answered reads, and faults were injected: the "
            + "other verdicts are meaningful", EnoughSeen(run)),
        new("EverythingShipped", "G3: after healing no change waits to be sent to the other site",
            run.Header.Unshipped is { } left ? [$"long after the last write {left}."] : []),
        new("StatesIdentical", "G2: both sites hold the same replicated states, byte by byte",
            [.. run.States.Skip(1).SelectMany(s => StatesIdentical.Check(run.States[0], s))]),
        PerSite(run, nameof(AddsKept), "G3: no acknowledged addition is lost", AddsKept.Check),
        PerSite(run, nameof(RemovalsStay), "G3: nothing removed has returned", RemovalsStay.Check),
        PerSite(run, nameof(NothingInvented), "no element appears that was never added, or whose add was known not to be applied",
            NothingInvented.Check),
        PerSite(run, nameof(CountersExact), "G3, G4: counters are the sum of what was acknowledged", CountersExact.Check),
        PerSite(run, nameof(AppliedOnce), "S5: retries under one id took effect once", AppliedOnce.Check),
        new(nameof(ReadsRecent),
            "G8: every silo's reads include the writes that its site acknowledged "
            + "more than MaxMemoryAge ago", ReadsRecent.Check(run.Replicated, run.Header.TrustedUnits)),
        new(nameof(AnswersStored), "G8: after healing every gateway and every silo answers what the store holds",
            AnswersStored.Check(run.Answers)),
        new(nameof(CallersServed), "T6: callers of a site whose store hangs or is full are served by the other site",
            CallersServed.Check(run)),
        new("OthersNotHeldUp", "G7: grains that fail to activate do not delay replication to others",
            run.Header.HeldUp is { } behind ? [behind] : []),
        new("RegistersAnswer", "after healing every register answers through every site", RegistersAnswer(run)),
        new("Linearizability", "S1, S2: every register's operations are linearizable; no "
            + "acknowledged write is lost", Linearizability(run)),
        .. TransactionChecks.Check(run),
        .. OfEvents(run),
    ];

    private static CheckVerdict[] OfEvents(RecordedRun run) => run.Publishers.Count == 0
        ? [] : [new(nameof(EventsDelivered), EventsDelivered.Promise, [.. run.Publishers.SelectMany(EventsDelivered.Check)])];

    private static CheckVerdict PerSite(
        RecordedRun run, string name, string promise,
        Func<IReadOnlyCollection<ReplicatedOperation>, SiteState, IReadOnlyList<string>> check) =>
        new(name, promise, [.. run.States.SelectMany(state => check(run.Replicated, state))]);

    private static List<string> EnoughSeen(RecordedRun run)
    {
        var missing = new List<string>();
        if (run.Faults.All(f => f.Withheld is not null)) missing.Add("no fault was made.");
        if (run.Header.EventsRepeated == 0 && run.Faults.Any(f => f is { Kind: FaultKinds.Disorder, Withheld: null }))
            missing.Add("disorder repeated no event.");
        foreach (var site in run.Header.Sites)
        {
            if (!run.Replicated.Any(o => o.Site == site && o is { IsRead: false, Outcome: RecordedOutcome.Applied }))
                missing.Add($"{site}: no replicated write was acknowledged.");
            if (RunFigures.WritesOf(run, site).Strong.Count == 0) missing.Add($"{site}: no strong write was acknowledged.");
            if (!run.Replicated.Any(o => o.Site == site && o is { Action: ReplicatedAction.ReadSet, Outcome: RecordedOutcome.Applied }))
                missing.Add($"{site}: no set was read.");
            if (run.States.All(s => s.Site != site)) missing.Add($"{site}: what it holds was not read.");
        }

        var silos = run.Header.Silos ?? [];
        missing.AddRange(silos.Where(silo => run.Answers.All(a => a.Source != silo)).Select(silo => $"{silo}: was not asked at the end."));
        if (silos.Count > 0 && !run.Replicated.Any(o => o is { Silo: not null, Outcome: RecordedOutcome.Applied }))
            missing.Add("no silo was read while clients worked.");
        foreach (var key in run.Replicated.Where(o => o.Action is not (ReplicatedAction.AddNumber or ReplicatedAction.ReadNumber))
            .Select(o => o.Key).Distinct(StringComparer.Ordinal))
            missing.AddRange(run.States.Where(s => !s.Sets.ContainsKey(key)).Select(s => $"{s.Site} {key}: not read at the end."));
        missing.AddRange(TransactionChecks.NotSeen(run));
        return missing;
    }

    private static string[] RegistersAnswer(RecordedRun run) =>
    [
        .. from key in run.Strong.Select(o => o.Key).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
           from site in run.Header.Sites
           where !run.Strong.Any(
               o => o.Key == key && o.Client == RecordedRun.FinalReader(site)
               && o is { Kind: OperationKind.Read, Outcome: RecordedOutcome.Applied })
           select $"{site} {key}: no answer.",
    ];

    private static string[] Linearizability(RecordedRun run) =>
    [
        .. LinearizabilityChecker.Check(run.Strong, new RegisterModel()).Keys.Where(k => k.Verdict != LinearizabilityVerdict.Linearizable)
            .Select(k => $"{k.Key}: {k.Verdict}. {k.Explanation}"),
    ];
}

/// <summary>What one check says about a run.</summary>
/// <param name="Name">Name of the check.</param>
/// <param name="Promise">The guarantee it checks, in one line.</param>
/// <param name="Violations">One sentence per violation; empty when the promise was kept.</param>
public sealed record CheckVerdict(string Name, string Promise, IReadOnlyList<string> Violations)
{
    /// <summary>Whether the promise was kept.</summary>
    public bool Held => Violations.Count == 0;
}
