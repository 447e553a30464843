using ActiveActive.Drills.Runs;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Traffic;
using ActiveActive.World;
using static ActiveActive.Operations.Watches;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>A cause and its effects.</summary>
/// <param name="What">What is wrong, in a sentence.</param>
/// <param name="Since">Since when; null when nobody knows.</param>
/// <param name="Remedy">What to do.</param>
/// <param name="Follows">Effects that end with it.</param>
internal sealed record Finding(string What, DateTimeOffset? Since, string Remedy, IReadOnlyList<string> Follows)
{
    /// <summary>The stable names of the cause and then of each effect, as in <c>docs/reference/doctor.md</c>.</summary>
    public IReadOnlyList<string> Kinds { get; init; } = [];

    /// <summary>Name of the drill that is the cause; null when none is.</summary>
    public string? Drill { get; init; }

    /// <summary>The last lines of the log of a process that has ended, oldest first.</summary>
    public IReadOnlyList<string> LastWords { get; init; } = [];
}

/// <summary>Finds out what is wrong: causes first, each with its effects. Pure.</summary>
internal static class Diagnosis
{
    /// <summary>Fewer late responses are noise: a grain's first activation, a busy moment. Alerts ignore them too.</summary>
    private const int FewLateCalls = 10;

    /// <summary>How far off the beginning of an effect may be.</summary>
    private static readonly TimeSpan ClocksAndSampling = TimeSpan.FromSeconds(5);

    /// <summary>Everything that is wrong; nothing when all is well.</summary>
    public static IReadOnlyList<Finding> Of(Examination found)
    {
        Symptom[] symptoms = [.. Look(found).Where(s => !s.IsNote).OrderBy(s => s.Sign)];
        var root = new int[symptoms.Length];
        for (var i = 0; i < symptoms.Length; i++)
        {
            root[i] = i;
            for (var cause = 0; cause < i && root[i] == i && !symptoms[i].NeedsAHand; cause++)
                if (symptoms[cause].Sign < symptoms[i].Sign && symptoms[cause].Explains(symptoms[i])
                    && !IsOlder(symptoms[i], than: symptoms[root[cause]])) root[i] = root[cause];
        }

        var findings = new List<Finding>();
        foreach (var (i, cause) in symptoms.Index().Where(s => root[s.Index] == s.Index))
        {
            Symptom[] follows = [.. symptoms.Where((_, other) => other != i && root[other] == i)];
            if (cause.Sign == Sign.Drill && follows.Length == 0) continue;
            findings.Add(new Finding(cause.What, cause.Since ?? follows.Min(f => f.Since), cause.Remedy, [.. follows.Select(f => f.What)])
            {
                Drill = cause.Sign == Sign.Drill ? found.Drill!.Drill : null, LastWords = cause.LastWords,
                Kinds = [cause.Kind, .. follows.Select(f => f.Kind)],
            });
        }

        return findings;
    }

    /// <summary>What is over, or needs no action, newest first.</summary>
    public static IReadOnlyList<Finding> Notes(Examination found) =>
    [
        .. Look(found).Where(s => s.IsNote).OrderByDescending(s => s.Since)
            .Select(s => new Finding(s.What, s.Since, s.Remedy, []) { Kinds = [s.Kind] }),
    ];

    /// <summary>Only drills and injected faults have a known beginning. Other causes may be noticed after their effects.</summary>
    private static bool IsOlder(Symptom effect, Symptom than) => than.Sign switch
    {
        Sign.Drill => effect.Since < than.Since,
        Sign.Injected => effect.Since < than.Since - ClocksAndSampling,
        _ => false,
    };

    /// <summary>All symptoms, in no order.</summary>
    public static IEnumerable<Symptom> Look(Examination found) =>
    [
        .. Drilled(found), .. Injected(found), .. Sites(found), .. Lost(found), .. Gateways(found), .. Processes(found),
        .. StateSymptoms.Of(found), .. ProcessSymptoms.Of(found), .. StandbySymptoms.Of(found), .. Unknown(found),
    ];

    private static IEnumerable<Symptom> Drilled(Examination found)
    {
        if (found.Drill is not { Faults.Count: > 0 } run) yield break;
        var done = string.Join(", ", run.Faults.Select(f => $"{f.Kind} {f.Target}").Distinct());
        yield return new(
            Sign.Drill, "", $"the drill {run.Drill} of {run.By} runs: {done}",
            // A second abort would leave things as they are.
            run.AbortedBy is null ? "it puts everything back by itself; to end it now: activeactive drill abort"
                : "it was aborted and puts everything back: wait")
        { Since = run.BeganAt, Acts = [.. run.Faults.SelectMany(fault => Acts(fault.Target, found.World))] };
    }

    /// <summary>What a fault looks like. Its target is a process of a local world, or a part of a site.</summary>
    private static IEnumerable<Symptom> Acts(string target, WorldDocument? world)
    {
        yield return new(Sign.Injected, "", "", "") { Targets = [target] };
        var parts = new (string Name, Sign Sign, IReadOnlyList<WorldProcess>? Processes)[]
        {
            ("site", Sign.SiteDown, null), ("store", Sign.StoreDown, world?.Stores), ("hub", Sign.HubDown, world?.Hubs),
            ("silo", Sign.SiloDown, world?.Silos), ("gateway", Sign.GatewayDown, world?.Gateways),
        };
        foreach (var (name, sign, processes) in parts)
        {
            if (target.StartsWith($"{name}:", StringComparison.Ordinal)) yield return new(sign, target[(name.Length + 1)..], "", "");
            if (processes?.FirstOrDefault(p => p.Name == target) is { } hit) yield return new(sign, hit.Site, "", "") { Process = target };
        }
    }

    private static IEnumerable<Symptom> Injected(Examination found) => found.Faults.Where(f => f.State == "active").Select(
        f => new Symptom(
            Sign.Injected, "", $"a fault is injected: {f.Kind} {f.Target}, until {f.Until.ToLocalTime():HH:mm:ss}",
            $"it ends automatically, or with: activeactive heal {f.Id}")
        { Since = f.Since, Targets = [f.Target, .. f.Processes] });

    private static IEnumerable<Symptom> Sites(Examination found)
    {
        foreach (var site in found.Views().GroupBy(v => v.Site))
        {
            var others = string.Join("; ", found.Views().Select(v => v.Site).Distinct().Where(s => s != site.Key)
                .Select(found.LossWith).Where(l => l.Length > 0));
            if (site.All(v => v.Health == "down"))
                yield return new(
                    Sign.SiteDown, site.Key, $"no gateway reaches site {site.Key}{(others.Length > 0 ? $"; {others}" : "")}",
                    "find out whether the site or only its network is gone; it catches up automatically when it is back");
            else if (site.Any(v => v.Health == "down"))
                yield return new(
                    Sign.SiteUnreached, site.Key, $"some gateways do not reach site {site.Key}, and others do",
                    "a link is down: check the network between them");
            else if (site.All(v => v.Health == "unknown"))
                yield return new(
                    Sign.SiteUnreached, site.Key, $"no gateway has heard of site {site.Key} yet", "wait a moment, then check its silos");
            if (site.Select(v => v.Trouble).FirstOrDefault(t => t is { Remedy: not null }) is { } store)
                yield return new(
                    Sign.StoreUnwell, site.Key,
                    $"site {site.Key}'s {store.Detail.Replace("its store", "store", StringComparison.Ordinal)}; the other sites take "
                    + "its calls",
                    store.Remedy!)
                { Since = store.Since, Process = found.World?.Stores.FirstOrDefault(s => s.Site == site.Key)?.Name ?? "" };
            else if (Unserved(site.Key, [.. site.Select(v => v.Trouble).OfType<SiteTrouble>()]) is { } unserved)
                yield return unserved;
        }

        if (found.ArbiterTrouble is { } arbiter)
            yield return new(
                Sign.ArbiterAway, "", $"the arbiter is unreachable: {arbiter}",
                "bring back a majority of its members: no owner can change, so a second fault would now stop strong state");
    }

    /// <summary>Calls that reached a site and were served by another one, as all gateways have counted them.</summary>
    private static Symptom? Unserved(string site, SiteTrouble[] troubles)
    {
        var calls = troubles.Sum(t => t.Calls);
        var told = troubles.FirstOrDefault(t => t.Reason != "unanswered");
        if (told is null && calls < FewLateCalls) return null;
        var (what, remedy) = told switch
        {
            null => ($"answered {Count(calls, "call")} too late, which others took", "see how busy it is: activeactive traffic show"),
            { Reason: "overloaded" } =>
                ($"was overloaded for {Count(calls, "call")}, which others took", "add silos, or move traffic: activeactive traffic shift"),
            _ => ($"is reachable but did not serve {Count(calls, "call")}, which others took: {told.Detail}",
                "check its silos' logs and its store"),
        };
        return new(Sign.NotServing, site, $"site {site} {what}", remedy) { Since = troubles.Min(t => t.Since) };
    }

    /// <summary>What was decided about lost sites, or waits for an operator.</summary>
    private static IEnumerable<Symptom> Lost(Examination found)
    {
        foreach (var site in found.Traffic?.Policy.Failover?.Sites ?? [])
        {
            var (sign, what, remedy) = site.Phase switch
            {
                FailoverPhase.LossProposed =>
                    (Sign.Asked, "seems to be lost", "fail over to the other sites: activeactive failover approve"),
                FailoverPhase.ReturnProposed =>
                    (Sign.Asked, "has recovered but gets no callers yet", "fail back: activeactive failover approve"),
                FailoverPhase.Lost => (Sign.SiteLost, "was lost and gets no callers", "see what it waits for: activeactive failover"),
                _ => default,
            };
            if (what is not null) yield return new(sign, site.Site, $"site {site.Site} {what}: {site.Why}", remedy) { Since = site.Since };
        }
    }

    private static IEnumerable<Symptom> Gateways(Examination found)
    {
        foreach (var peer in (found.Traffic?.Peers ?? []).Where(p => !p.Reachable || p.Error is not null))
            yield return peer.Reachable
                ? new(Sign.PolicyDiffers, "", $"{peer.Peer} has a traffic policy that the other gateway rejects: {peer.Error}",
                    "give all gateways the same Clusters and the same version")
                : new(Sign.GatewayDown, found.World?.Gateways.FirstOrDefault(g => g.Name == peer.Peer)?.Site ?? "",
                    $"{peer.Peer} does not answer the other gateway: {peer.Error}", "check its log, and restart it")
                { Process = peer.Peer };
        foreach (var site in found.Traffic?.Policy.Drained ?? [])
            yield return new(Sign.Drained, site, $"site {site} is drained", $"to give it callers again: activeactive undrain {site}")
            {
                IsNote = true,
            };
    }

    private static IEnumerable<Symptom> Processes(Examination found)
    {
        if (found.World is not { } world) yield break;
        foreach (var (sign, processes) in new[]
        {
            (Sign.StoreDown, world.Stores), (Sign.HubDown, world.Hubs), (Sign.SiloDown, world.Silos), (Sign.GatewayDown, world.Gateways),
        })
            foreach (var process in processes.Where(p => MissingParts.IsMissing(p, world)))
            {
                var store = sign == Sign.StoreDown && process.Kind != "postgres" ? $"site {process.Site}'s store does not answer: " : "";
                yield return WithItsEnd(
                    new(sign, process.Site, $"{store}{process.Name} is {process.Status}",
                        process.Status == WorldStatus.Starting ? "wait a moment" : "check its log, and restart it")
                    { Process = process.Name }, found);
            }

        var isFar = world.Arbiters.ToLookup(member => member.Name == WorldProcess.FarArbiter);
        foreach (var far in isFar[true].Where(p => MissingParts.IsMissing(p, world)))
            yield return WithItsEnd(
                new(Sign.ArbitersDown, far.Site, "the far site's arbiter is missing",
                    "restart it: without it that site records no cut, and cannot be promoted")
                { Process = far.Name }, found);
        WorldProcess[] arbiters = [.. isFar[false].Where(p => MissingParts.IsMissing(p, world))];

        // Members that run are degraded when the others are down, or when etcd is full. A restart mends neither.
        var allRun = arbiters.All(member => member.Status == WorldStatus.Degraded);
        if (!allRun) arbiters = [.. arbiters.Where(member => member.Status != WorldStatus.Degraded)];
        var state = allRun ? "degraded" : "missing";
        var remedy = allRun ? "check their network, and the silos' log for 'etcd is full'" : "restart them";
        if (arbiters.Length > 0)
            yield return WithItsEnd(
                new(Sign.ArbitersDown, "", $"{arbiters.Length} of {isFar[false].Count()} members of the arbiter "
                    + $"{(arbiters.Length == 1 ? "is" : "are")} {state}: {string.Join(", ", arbiters.Select(m => m.Name))}",
                    $"{remedy}: without a majority, a second fault would stop strong state")
                { Process = arbiters[0].Name }, found);
    }

    /// <summary>Adds what the local world knows about a process that exited on its own.</summary>
    private static Symptom WithItsEnd(Symptom missing, Examination found) =>
        found.Ended.FirstOrDefault(e => e.Name == missing.Process) is not { } ended ? missing : missing with
        {
            What = $"{missing.What} ({(ended.IsGivenUp ? "given up: " : "")}{ended.Why})",
            Since = ended.Since,
            LastWords = ended.LastWords,
            NeedsAHand = ended.IsGivenUp,
            Remedy = ended.IsGivenUp
                ? $"fix the error in its log ({ended.Log}), then: activeactive start {ended.Name}"
                : $"it restarts automatically; its log is {ended.Log}",
        };

    private static IEnumerable<Symptom> Unknown(Examination found) =>
    [
        .. found.Unanswered.Select(u => new Symptom(
            Sign.NotReported, "", $"nobody says {u.What}: {u.Error}", "retry, and check the gateway's log")),
        .. (found.Ownership?.Unknown ?? []).Select(u => new Symptom(
            Sign.NotReported,
                found.Views().Select(v => v.Site).FirstOrDefault(s => u.StartsWith($"site {s}:", StringComparison.Ordinal)) ?? "",
            $"the status of strong state is incomplete: {u}", "check that site's silos")),
    ];
}
