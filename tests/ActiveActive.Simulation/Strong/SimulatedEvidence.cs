using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// What one process hears of the others. In every second schedule with faults it is as hasty as can be, since no safety may rest on it.
/// </summary>
internal sealed class SimulatedEvidence(StrongSimulation simulation, SiloIncarnation self) : ILivenessEvidence
{
    public string Address => self.Nonce;

    public bool HasStarted => true;

    public TimeSpan MemberTolerance => simulation.Timings.StallTolerance;

    public bool IsHasty => simulation.Options.Mutant == Mutant.SlowIsDead
        || (simulation.Options is { IsCalm: false, Seed: var seed } && seed / 2 % 2 == 0);

    public bool IsDead(string address) => IsHasty || !simulation.Processes.Any(p => p.IsAlive && p.Ownership.Self.Nonce == address);

    public bool Answers(SiteId site) =>
        !simulation.Links.IsCut(self.Site.Value, site.Value) && !simulation.Links.IsCut(site.Value, self.Site.Value)
        && simulation.Processes.Any(p => p.Site == site && p is { IsAlive: true, IsPaused: false });
}
