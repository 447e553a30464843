using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// Grains that run in any silo of their site, on the product's <see cref="Sublease"/> and <see cref="Roster"/>. The directory is as bad as
/// can be: each silo activates what it likes. <see cref="GuestInvariants"/> judges.
/// </summary>
internal sealed class SimulatedGuests
{
    private const int GrainsPerGroup = 3;

    private readonly StrongSimulation _simulation;
    private readonly SimulatedSilo _silo;
    private readonly World _world;
    private readonly Sublease[] _subleases;
    private readonly List<GuestActivation> _active = [];
    private long _cutOffUntil;

    public SimulatedGuests(StrongSimulation simulation, SimulatedSilo silo)
    {
        (_simulation, _silo, _world) = (simulation, silo, simulation.World);
        _subleases = [.. Enumerable.Range(0, simulation.Options.Groups).Select(group => new Sublease(new(group), simulation.Timings))];
        After(200, Act);
    }

    private SiloOwnership Ownership => _silo.Ownership;

    private GuestInvariants Invariants => _simulation.Guests;

    private Mutant Mutant => _simulation.Options.Mutant;

    /// <summary>After each step of the silo.</summary>
    public void Follow(IEnumerable<GroupAdmission> groups)
    {
        foreach (var (sublease, admission) in _subleases.Zip(groups))
        {
            sublease.Follow(Ownership, admission.Locate(Ownership, _silo.Now), _silo.Now);
            foreach (var changed in sublease.TakeChanged().Cast<GuestActivation>().Where(one => !one.HasEnded))
                Invariants.OnChanged(changed, _silo);
            if (sublease.IsDue(_silo.Now)) Renew(sublease);
        }

        foreach (var grain in _active)
        {
            var isRecalled = SubleaseOf(grain).Recall is not null || Ownership.RosterOf(grain.Group)?.Recall is not null;
            if (isRecalled || grain.IsContested || grain.State == BookingState.Lost || _silo.Grains!.IsStopping) Deactivate(grain);
            if (MayStartCall(grain)) Invariants.OnCall(grain, _silo, SubleaseOf(grain).Location!.Epoch);
        }
    }

    public int CountOf(GroupId group) => _active.Count(grain => grain.Group == group);

    /// <summary>The new holder's roll call.</summary>
    public void OnHold(GroupHolder holder)
    {
        if (Ownership.RosterOf(holder.Group) is not { } roster || roster.Holder != holder) return;
        var site = _simulation.Processes.Where(other => other.IsAlive && other.Site == _silo.Site).ToArray();
        foreach (var other in site) Send(other, other.Ownership.OnHint);
        if (site.All(other => other.Guests!._subleases[holder.Group.Value].HasReached(holder.Epoch))) roster.HasHeardAll = true;
        else After(100, () => OnHold(holder));
    }

    private Sublease SubleaseOf(GuestActivation grain) => _subleases[grain.Group.Value];

    private bool MayStartCall(GuestActivation grain) =>
        !grain.HasMigrated && SubleaseOf(grain).StandingOf(grain, Ownership, _silo.Now) == SubleaseStanding.Valid;

    private void Act()
    {
        After(200, Act);
        if (_world.Mishap(0.002)) _cutOffUntil = _world.Now + _world.Between(200, 8_000);
        if (_world.Mishap(0.002)) _silo.Pause(_world.Between(200, 8_000));
        var group = new GroupId(_world.Random.Next(_subleases.Length));
        var id = GrainId.Create("simulation.guest", $"{group}.{_world.Random.Next(GrainsPerGroup)}");
        if (_active.Find(one => one.Booking.Grain == id) is not { } grain)
        {
            if (!Invariants.IsActive(id) || _world.Mishap(0.1)) Activate(group, id, from: null);
        }
        else if (MayStartCall(grain) && !grain.IsLeaving)
        {
            if (_world.Chance(0.03)) Deactivate(grain);
            else if (_world.Chance(0.05)) Migrate(grain);
            else Write(grain);
        }
    }

    private void Activate(GroupId group, GrainId id, GuestActivation? from)
    {
        if (_silo.Grains!.IsStopping || Ownership.RosterOf(group)?.Recall is not null || _active.Exists(one => one.Booking.Grain == id)
            || Ownership.RecordOf(group)?.Holder?.Site != _silo.Site)
            return;
        _active.Add(Invariants.Create(group, id, from, _silo));
        _subleases[group.Value].Book(_active[^1]);
    }

    private void Migrate(GuestActivation grain)
    {
        var to = _world.Pick([.. _simulation.Processes.Where(other => other.Site == _silo.Site)]);
        grain.HasMigrated = true;
        Send(to, () => to.Guests!.Activate(grain.Group, grain.Booking.Grain, grain));
        Deactivate(grain);
    }

    private void Deactivate(GuestActivation grain)
    {
        if (grain.IsLeaving) return;
        grain.IsLeaving = true;
        After(_world.Mishap(0.05) ? 9_000 : 100, () =>
        {
            grain.HasEnded = true;
            _active.Remove(grain);
            SubleaseOf(grain).End(grain);
        });
    }

    private void Write(GuestActivation grain) => SendToHolder(SubleaseOf(grain), holder =>
    {
        if (!holder.Ownership.Serves(grain.Group, holder.Now)) return;
        var roster = holder.Ownership.RosterOf(grain.Group)!;
        if (Mutant == Mutant.WriteFromPausedSilo) Invariants.OnWrite(grain);
        else if (roster.TryBeginRequest(grain.Booking))
            holder.Guests!.After(50, () =>
            {
                if (roster.Holder.Phase == HolderPhase.Serving && holder.Now < holder.Ownership.LeaseOf(roster.Holder))
                    Invariants.OnWrite(grain);
                roster.EndRequest(grain.Booking);
            });
    });

    private void Renew(Sublease sublease)
    {
        var renewal = sublease.Renew(_silo.Now);
        var forgetsRefusals =
            Mutant == (_silo.Now < sublease.KeptUntil ? Mutant.TwoActivationsAcrossHandOver : Mutant.ResumesAfterAnotherHasRun);
        SendToHolder(sublease, holder =>
        {
            var roster = holder.Ownership.RosterOf(renewal.Group);
            var deadline = Mutant == Mutant.SubleaseOutlastsLease || roster is null
                ? holder.Now + _simulation.Timings.HolderSpan : holder.Ownership.LeaseOf(roster.Holder);
            var heard = Mutant == Mutant.HandOverWithoutPause ? renewal with { HasLease = false } : renewal;
            var grant = roster?.Answer(Ownership.Self.Nonce, heard, deadline, holder.Now);
            if (forgetsRefusals && grant is not null && renewal.Carried is not [])
                grant = grant with { Refused = [] };
            holder.Guests!.Send(_silo, () => sublease.OnGrant(renewal, grant, _silo.Now));
        });
    }

    private void SendToHolder(Sublease sublease, Action<SimulatedSilo> deliver)
    {
        if (_simulation.Processes.LastOrDefault(other => other.Name == sublease.Location!.Holder!.Silo) is { } holder)
            Send(holder, () => deliver(holder));
    }

    private void Send(SimulatedSilo to, Action deliver)
    {
        if (_world.Now >= Math.Max(_cutOffUntil, to.Guests!._cutOffUntil) && !_world.Mishap(0.03))
            _simulation.Links.Send(_silo.Site.Value, to.Site.Value, () => to.Run(deliver));
    }

    private void After(double mostMilliseconds, Action action) => _world.At(_world.Between(0, mostMilliseconds), () => _silo.Run(action));
}
