using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// I17: once another activation of a grain has run, no earlier one starts a call, and no migrated one has missed it. I18: neither does an
/// earlier one write. I19: an activation that follows one which may still be running has a higher fencing token. I20: a call starts only
/// in the current epoch. I21: if nothing fails, or things only stall, no activation is lost.
/// </summary>
internal sealed class GuestInvariants(StrongSimulation simulation)
{
    private readonly Dictionary<GrainId, List<GuestActivation>> _ran = [];
    private readonly Dictionary<GrainId, (GuestActivation Activation, SimulatedSilo Silo)> _directory = [];
    private int _created;

    /// <summary>How many activations have run under more than one holder.</summary>
    public int Carried => _ran.Values.Sum(all => all.Count(one => one.WasCarried));

    public bool IsActive(GrainId grain) => _directory.GetValueOrDefault(grain) is ({ HasEnded: false }, { IsAlive: true });

    public GuestActivation Create(GroupId group, GrainId grain, GuestActivation? from, SimulatedSilo silo)
    {
        var id = new ActivationId(new Guid(++_created, 0, 0, new byte[8]));
        return (_directory[grain] = (new(group, new(grain, id, from?.Booking.Activation ?? default)), silo)).Activation;
    }

    public void OnChanged(GuestActivation grain, SimulatedSilo silo)
    {
        simulation.World.Note("booking", (int)grain.State, () => $"{grain} {grain.State} at {silo.Ownership.Self}");
        if (simulation.Options.IsCalm && grain is { State: BookingState.Lost, HasRun: true, HasMigrated: false })
            throw new InvariantBrokenException($"I21 {grain} is lost at {silo.Ownership.Self}");
    }

    public void OnCall(GuestActivation grain, SimulatedSilo silo, Epoch under)
    {
        var recorded = simulation.Invariants.Record(grain.Group);
        if (!simulation.Invariants.IsCurrent(grain.Group, under))
            throw new InvariantBrokenException($"I20 {silo.Ownership.Self} runs {grain} in {under}; recorded {recorded}");
        grain.WasCarried |= under.Value != grain.Token.Epoch;
        if (!_ran.TryGetValue(grain.Booking.Grain, out var all)) _ran.Add(grain.Booking.Grain, all = []);
        if (grain.HasRun
            ? all[^1] != grain : !grain.Booking.Predecessor.IsDefault && all[^1].Booking.Activation != grain.Booking.Predecessor)
            throw new InvariantBrokenException($"I17 {silo.Ownership.Self} runs {grain} after {all[^1]}");
        if (grain.HasRun) return;
        if (all.Find(earlier => earlier.Token.Epoch - grain.Token.Epoch >= (earlier.HasEnded || earlier.HasMigrated ? 1 : 0))
            is { } unfenced)
            throw new InvariantBrokenException($"I19 {grain} does not fence {unfenced}");
        grain.HasRun = true;
        all.Add(grain);
    }

    public void OnWrite(GuestActivation grain)
    {
        if (_ran.GetValueOrDefault(grain.Booking.Grain) is [.., var last] && last != grain && grain.HasRun)
            throw new InvariantBrokenException($"I18 {grain} writes after {last} has run");
    }
}

internal sealed class GuestActivation(GroupId group, Booking booking) : BookedActivation(booking, isResident: false)
{
    public GroupId Group => group;

    public bool HasRun { get; set; }

    public bool WasCarried { get; set; }

    public bool IsLeaving { get; set; }

    public bool HasMigrated { get; set; }

    public bool HasEnded { get; set; }

    public override string ToString() => $"{Booking.Grain.Key}{$"{Booking.Activation}"[..9]} of {Token}";
}
