using ActiveActive.Drills.Runs;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>What operators can ask for, at one moment. Null is what nobody answered.</summary>
internal sealed record Examination(DateTimeOffset At)
{
    public WorldDocument? World { get; init; }

    public TrafficDocument? Traffic { get; init; }

    public ReplicationDocument? Replication { get; init; }

    public OwnershipDocument? Ownership { get; init; }

    public IReadOnlyList<FaultStatus> Faults { get; init; } = [];

    /// <summary>Processes of a local world that have ended by themselves.</summary>
    public IReadOnlyList<EndedProcess> Ended { get; init; } = [];

    /// <summary>The drill that runs; null when none is known to.</summary>
    public DrillRun? Drill { get; init; }

    /// <summary>How all gateways that answer see the sites; the one that was asked comes first.</summary>
    public IEnumerable<(string Site, string Health, SiteTrouble? Trouble)> Views() =>
        (Traffic?.Sites ?? []).Concat((Traffic?.Peers ?? []).Where(p => p.Reachable).SelectMany(p => p.Report?.Sites ?? []))
        .Select(s => (s.Site, s.Health, s.Trouble));

    /// <summary>Gateways that the one that was asked does not reach, and why.</summary>
    public IEnumerable<(string Gateway, string Error)> SilentGateways() =>
        (Traffic?.Peers ?? []).Where(p => !p.Reachable).Select(p => (p.Peer, p.Error ?? ""));

    /// <summary>What was asked for and nobody answered, and why.</summary>
    public IReadOnlyList<(string What, string Error)> Unanswered { get; init; } = [];

    /// <summary>Whether every site has said all of what would be lost with it.</summary>
    public bool IsLossKnown =>
        Replication is { Sites.Count: > 0 } said && said.Sites.All(s => s.Report is { LostIfDied.IsComplete: true, SilentSilos.Count: 0 });

    /// <summary>Why the arbiter cannot be asked; null when it can, or when that is not known.</summary>
    /// <remarks>An installation without strong state has none, and needs none.</remarks>
    public string? ArbiterTrouble =>
        Traffic?.ArbiterTrouble is { } text && !text.Contains("have no arbiter", StringComparison.Ordinal) ? text : null;

    /// <summary>What would be lost with a site, in words; empty when nothing is known to be.</summary>
    public string LossWith(string site) =>
        Replication?.Sites.FirstOrDefault(s => s.Site.Value == site)?.Report?.LostIfDied is { Total: > 0 } loss
        ? $"{Diagnosis.Count(loss.Total, "write")} would be lost if {site} died now" : "";
}
