using ActiveActive.Gateway.Load;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>What silos and gateways say of themselves. Pure.</summary>
internal static class ProcessSymptoms
{
    /// <summary>Clocks that are kept by NTP differ by milliseconds.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromSeconds(5);

    public static IEnumerable<Symptom> Of(Examination found)
    {
        foreach (var site in found.Checkups.Where(site => site.Unknown is not null))
            yield return new(Sign.NotReported, site.Site, $"the silos of site {site.Site} do not say how they are: {site.Unknown}",
                "check their logs");
        var ofSilos = found.Checkups.SelectMany(site => site.Silos.SelectMany(
            silo => silo.Concerns.Concat(Clock(site, silo.At)).Select(concern => new Told(site.Site, silo.Name, concern))));
        var ofGateways = found.Gateways().SelectMany(
            gateway => gateway.Concerns?.Select(concern => new Told(gateway.Site, gateway.Name, concern))
                ?? [new(gateway.Site, gateway.Name, Concern.OfEarlierRelease)]);
        string[] sites = [.. found.Views().Select(view => view.Site).Distinct()];
        // One cause usually strikes all processes of a site: it is said once, in the words of the first.
        foreach (var same in ofSilos.Concat(ofGateways).GroupBy(t => (t.Site, t.Concern.Kind, t.Concern.Subject, t.Concern.IsCurrent)))
        {
            Told[] all = [.. same.OrderBy(t => t.Process, StringComparer.Ordinal)];
            var (site, process, concern) = all[0];
            string[] others = [.. all.Select(t => t.Process).Distinct().Skip(1)];
            var who = (process.Length == 0 ? $"site {site}" : process) + (others.Length > 0 ? $" (like {string.Join(", ", others)})" : "");
            yield return new(SignOf(concern.Kind), site, $"{who} {concern.What}", concern.Remedy)
            {
                Kind = concern.Kind, IsNote = !concern.IsCurrent, Process = process,
                Since = all.Max(t => t.Concern.Age) is { Ticks: > 0 } age ? found.At - age : null,
                About = Array.Find(sites, other => concern.Subject == other || concern.Subject == $"replication-in-{other}") ?? site,
            };
        }
    }

    private static Sign SignOf(string kind) => kind switch
    {
        "SiloLost" or "SiloSilent" => Sign.SiloAway,
        "Failsafe" or "ArbiterMemberAway" or "ArbiterUnanswered" or "LeaseLate" => Sign.ArbiterSlow,
        "LinkDown" => Sign.LinkDown,
        "HubNotRead" or "HubNotWritten" or "HubThrottled" => Sign.HubFails,
        FailedCalls.Kind => Sign.CallsFail,
        _ => Sign.Concern,
    };

    /// <summary>A silo read its clock between the question and the answer.</summary>
    private static IEnumerable<Concern> Clock(SiteCheckup site, DateTimeOffset? at)
    {
        if (at is not { } read || (read >= site.Asked - Skew && read <= site.Answered + Skew)) yield break;
        var (by, way) = read < site.Asked ? (site.Asked - read, "behind") : (read - site.Answered, "ahead of");
        yield return new(
            "ClockSkew", way, $"has a clock that is {Watches.Count(Math.Round(by.TotalSeconds), "second")} {way} this gateway's",
            "synchronize the clocks: the later one wins conflicts. Leases do not depend on them", IsCurrent: true, TimeSpan.Zero);
    }

    private sealed record Told(string Site, string Process, Concern Concern);
}
