using ActiveActive.Traffic;
using static ActiveActive.Operations.Watches;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>What the sites' reports on strong and replicated state show. Pure.</summary>
internal static class StateSymptoms
{
    /// <summary>Writes that have waited less are just in flight.</summary>
    private const long PatientMilliseconds = 10_000;

    public static IEnumerable<Symptom> Of(Examination found) => [.. Owned(found), .. Far(found.Ownership?.Far), .. Replicated(found)];

    private static IEnumerable<Symptom> Owned(Examination found)
    {
        if (found.Ownership is not { Groups.Count: > 0 } ownership) yield break;
        var unowned = ownership.Groups.Count(g => !g.IsLive);
        if (unowned > 0)
            yield return new(
                Sign.GroupsUnowned, "",
                $"{unowned} of {ownership.Groups.Count} groups of strong state have no live owner, and take no calls",
                found.Traffic?.Policy.Failover is { Mode: FailoverMode.Manual or FailoverMode.Assisted }
                    ? "if their site is lost, have another one take them over: activeactive failover to"
                    : "another silo takes them over within seconds; if not, see: activeactive ownership show");
        if (ownership.Groups.Select(g => g.FullState).OfType<string>().ToArray() is [var full, .. var others])
            yield return new(
                Sign.StateFull, "",
                $"the strong state {full} remembers too many results, and refuses operations with an id"
                + (others.Length > 0 ? $"; so do states of {Count(others.Length, "other group")}" : ""),
                "remove Strong:MaxResultsPerState, and give every silo Strong:Format=2; or shorten Strong:ResultRetention");
        string[] sites = [.. ownership.Groups.SelectMany(g => g.InSync).Concat(found.Views().Select(v => v.Site)).Distinct()];
        foreach (var site in sites.Except(ownership.Far is { } far ? far.IsPromoted ? far.Fenced : [far.Site] : []))
            if (ownership.Groups.Count(g => !g.InSync.Contains(site)) is > 0 and var missing)
                yield return new(
                    Sign.GroupsAlone, site,
                    $"the store of site {site} lacks {Count(missing, "group")} of strong state, which another loss would stop",
                    "bring back that store, or the site link; it is refilled automatically. "
                    + "If you have removed the site, take it out of the settings");
    }

    private static IEnumerable<Symptom> Far(FarSiteReport? far)
    {
        if (far is { IsPromoted: true })
            yield return new(
                Sign.FarSitePromoted, far.Site, $"the far site {far.Site} was promoted, and its arbiter decides about strong state",
                "once the city runs again: activeactive far return");
        else if (far is { BehindMs: null or > PatientMilliseconds })
            yield return new(
                Sign.FarSiteBehind, far.Site,
                $"the far site {far.Site} "
                + (far.BehindMs is { } behind ? $"is {behind / 1000} s behind" : "is not known to have a consistent copy of strong state")
                + (far.Trouble is { } why ? $": {why}" : ""),
                "check the site link, and the far site's store and arbiter. If the city is lost: activeactive far promote");
    }

    private static IEnumerable<Symptom> Replicated(Examination found)
    {
        // A site without replication has nothing to report.
        foreach (var (id, report, unknown) in (found.Replication?.Sites ?? []).Where(site => !site.IsOff))
        {
            var site = id.Value;
            if (report is null)
            {
                yield return new(
                    Sign.NotReported, site, $"site {site} does not report its replication status: {unknown}", "check its silos");
                continue;
            }

            if (report.Outbox.OldestMilliseconds > PatientMilliseconds)
                yield return new(
                    Sign.WritesWait, site, $"site {site} cannot send its writes: {found.LossWith(site)}",
                    "check its hub, and its silos' logs for the hub's error")
                { Since = report.At.AddMilliseconds(-report.Outbox.OldestMilliseconds) };
            if (report.LostIfDied.UnconfirmedMilliseconds > PatientMilliseconds)
                yield return new(
                    Sign.WritesUnconfirmed, site, $"no other site confirms the writes that site {site} has sent: {found.LossWith(site)}",
                    "check that the other site reads this site's hub (its silos' logs have the error), and the site link")
                { Since = report.At.AddMilliseconds(-report.LostIfDied.UnconfirmedMilliseconds) };
            if (report.Parked.Events > 0)
                yield return new(
                    Sign.EventsParked, site, $"site {site} could not apply {Count(report.Parked.Events, "event")}, so the sites differ",
                    "see why with: activeactive replication parked, then retry: activeactive replication replay");
            if (report.SilentGrains.Count > 0)
                yield return new(
                    Sign.GrainsSilent, site,
                    $"grains of site {site} are active and do not answer, such as {report.SilentGrains[0]}; what the other site writes is "
                    + "stored without them",
                    "check what their code waits for: a blocked thread, a lock, a hung store or service");
            foreach (var received in report.Received.Where(r => r.StatePending > 0))
                yield return new(
                    Sign.StateMissing, site,
                    $"site {site} is still fetching missing state from site {received.Origin}: {Count(received.StatePending, "partition")}",
                    "wait; if the number does not fall, check the site link");
            if (Durability(site, report.Store) is { } store) yield return store;
        }
    }

    /// <summary>What an operator has declared is a choice, and cannot be checked: it is only recalled.</summary>
    private static Symptom? Durability(string site, ReplicationStoreFigures store) => store.Durability switch
    {
        "unknown" => new(
            Sign.DurabilityUnknown, site, $"whether the store of site {site} keeps acknowledged writes is unknown: it hides its settings",
            "allow CONFIG GET, or declare what its provider promises: Store:Durability"),
        var name when name.StartsWith("declared-", StringComparison.Ordinal) => new(
            Sign.DurabilityDeclared, site,
            $"the store of site {site} is declared to {(store.IsPowerSafe ? "keep" : "lose")} its last writes in a power failure",
            "nothing, if that is still what its provider says: Store:Durability")
        { IsNote = true },
        _ when !store.IsPowerSafe => new(
            Sign.NotPowerSafe, site, $"the store of site {site} acknowledges before it flushes: a power failure loses writes",
            "set appendfsync always (Redis), or have Garnet wait for commits"),
        _ => null,
    };
}
