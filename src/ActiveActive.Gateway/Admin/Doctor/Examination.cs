using ActiveActive.Drills.Runs;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Operations;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>A snapshot of what operators can query. Null means nobody answered.</summary>
internal sealed record Examination(DateTimeOffset At)
{
    public WorldDocument? World { get; init; }

    public TrafficDocument? Traffic { get; init; }

    public ReplicationDocument? Replication { get; init; }

    public OwnershipDocument? Ownership { get; init; }

    /// <summary>What each site's silos say of themselves.</summary>
    public IReadOnlyList<SiteCheckup> Checkups { get; init; } = [];

    public IReadOnlyList<ServerCheckup> Servers { get; init; } = [];

    /// <summary>The gateway that was asked; null if only its traffic is known.</summary>
    public GatewayReport? Own { get; init; }

    public IReadOnlyList<FaultStatus> Faults { get; init; } = [];

    /// <summary>Local world processes that exited on their own.</summary>
    public IReadOnlyList<EndedProcess> Ended { get; init; } = [];

    /// <summary>The running drill; null if none is known.</summary>
    public DrillRun? Drill { get; init; }

    /// <summary>How all gateways that answer see the sites; the one that was asked comes first.</summary>
    public IEnumerable<(string Site, string Health, SiteTrouble? Trouble)> Views() =>
        (Traffic?.Sites ?? []).Concat((Traffic?.Peers ?? []).Where(p => p.Reachable).SelectMany(p => p.Report?.Sites ?? []))
        .Select(s => (s.Site, s.Health, s.Trouble));

    /// <summary>The gateways that answer, the one that was asked first.</summary>
    public IEnumerable<GatewayReport> Gateways() =>
        (Traffic?.Peers ?? []).Where(p => p.Reachable).Select(p => p.Report).Prepend(Own).OfType<GatewayReport>();

    /// <summary>Queries that nobody answered, and why.</summary>
    public IReadOnlyList<(string What, string Error)> Unanswered { get; init; } = [];

    /// <summary>Whether every site has fully reported what would be lost with it.</summary>
    public bool IsLossKnown =>
        Replication is { Sites.Count: > 0 } said && said.Sites.All(s => s.Report is { LostIfDied.IsComplete: true, SilentSilos.Count: 0 });

    /// <summary>Why the arbiter cannot be asked; null when it can, or when that is not known.</summary>
    /// <remarks>An installation without strong state has none, and needs none.</remarks>
    public string? ArbiterTrouble =>
        Traffic?.ArbiterTrouble is { } text && !text.Contains("have no arbiter", StringComparison.Ordinal) ? text : null;

    /// <summary>The first to end of all certificates that are in sight; null if none is.</summary>
    public CertificateEnd? FirstCertificate() =>
        Checkups.SelectMany(site => site.Silos).Select(silo => (silo.Name, End: silo.FirstCertificate))
            .Concat(Gateways().Select(gateway => (gateway.Name, End: gateway.FirstCertificate))).Where(one => one.End is not null)
            .Select(one => one.Name is "" ? one.End! : one.End! with { Of = $"{one.Name} ({one.End.Of})" }).MinBy(end => end.At);

    public BackupStanding Backup() =>
        new(Checkups.Any(site => site.Facts?.KnowsBackups == true), Checkups.Max(site => site.Facts?.LastBackup));

    /// <summary>What would be lost with a site, in words; empty when nothing is known to be.</summary>
    public string LossWith(string site) =>
        Replication?.Sites.FirstOrDefault(s => s.Site.Value == site)?.Report?.LostIfDied is { Total: > 0 } loss
        ? $"{Watches.Count(loss.Total, "write")} would be lost if {site} died now" : "";
}
