using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// One grain for each group of a process, behind the product's <see cref="GroupAdmission"/> and <see cref="Departure"/>. I14: a call runs
/// only under the hold that its grain was activated in, while that is served. I15: no grain is active while its group is handed over,
/// unless it was cut off. I16: if nothing fails, no call is refused and no grain is cut off.
/// </summary>
internal sealed class SimulatedGrains(StrongSimulation simulation, SimulatedSilo silo)
{
    private readonly World _world = simulation.World;
    private readonly Activation[] _grains = [.. Enumerable.Range(0, simulation.Options.Groups).Select(group => new Activation(new(group)))];
    private readonly List<Action> _afterListing = [];

    public SimulatedGuests? Guests { get; } = simulation.Options.HasGuests ? new(simulation, silo) : null;

    public bool IsStopping { get; private set; }

    private SiloOwnership Ownership => silo.Ownership;

    public void Take(ClientRequest request)
    {
        var call = new CallFacts(_grains[request.Group.Value].Id, _world.Pick(Enum.GetValues<Caller>()));
        Decide(request, silo.Now, call with { WorkBegan = _world.Chance(0.5) ? _world.Now - _world.Between(0, 500) : null });
    }

    public void OnStep() => Guests?.Follow(_grains.Select(grain => grain.Admission));

    public void OnListed()
    {
        foreach (var call in _afterListing) After(0, call);
        _afterListing.Clear();
    }

    public void HandOver(GroupId group, SiteId site) => Move(group, site, () => Ownership.TargetOf(group, site, silo.Now));

    public void RenewEpoch(GroupId group)
    {
        if (_grains[group.Value].Admission.Departure is null) Move(group, silo.Site, () => Ownership.Self);
    }

    public void Leave()
    {
        IsStopping = true;
        Depart(_grains, recalls: false, _ => Ownership.Leave(silo.Now));
    }

    private static void Require(bool holds, string what)
    {
        if (!holds) throw new InvariantBrokenException(what);
    }

    private void Move(GroupId group, SiteId site, Func<SiloIncarnation?> target) =>
        Depart([_grains[group.Value]], site != silo.Site, departure =>
    {
        // The group may have come here only since.
        if (site == silo.Site || Guests is null || Ownership.RosterOf(group)?.Recall == departure)
            Ownership.HandOver(group, target(), silo.Now);
        When(() => Ownership.Holders.GetValueOrDefault(group)?.Phase != HolderPhase.Draining, departure.End);
    });

    private void Decide(ClientRequest request, MonotonicTime came, CallFacts call)
    {
        var grain = _grains[request.Group.Value];
        if (grain.IsDeactivating)
        {
            When(() => !grain.IsDeactivating, () => Decide(request, silo.Now, call));
            return;
        }

        Activate(grain);
        var holder = simulation.Options.Mutant == Mutant.ActivationOutlivesHold && grain.Holder is not null
            ? Ownership.Holders.GetValueOrDefault(grain.Group, grain.Holder)
            : grain.Holder;
        var ruling = grain.Admission.Decide(Ownership, silo.Now, call with { Waited = silo.Now - came }, new(holder, grain.Running));
        _world.Note("ruling", (int)ruling.Kind, () => $"{grain.Group} {Ownership.Self}: {ruling}");
        if (ruling.Fate == ActivationFate.Ends) Deactivate(grain);
        switch (ruling.Kind)
        {
            case RulingKind.Serve or RulingKind.ServeAside:
                Serve(grain, request, ruling.Kind == RulingKind.Serve ? 1 : 0);
                break;
            case RulingKind.Wait:
                After(20, () => Decide(request, came, call));
                break;
            case RulingKind.ReadArbiter:
                Ownership.OnHint();
                _afterListing.Add(() => Decide(request, came, call with { Listings = call.Listings + 1 }));
                break;
            case RulingKind.Forward:
                if (!TryForward(request, ruling.Location!.Holder!, call))
                    Decide(request, came, call with { Unreached = ruling.Location.Epoch, Listings = 0 });
                break;
            case RulingKind.Keep:
                After(200, () => When(
                    () => grain.Admission.Destination(Ownership, silo.Now) is not null,
                    () => Decide(request, silo.Now, new(call.Grain, call.Caller))));
                break;
            default:
                Require(
                    ruling.Kind != RulingKind.Refuse || !simulation.Options.OnlyHandOvers || ruling.Location!.Epoch == default,
                    $"I16 {grain.Group}: {Ownership.Self} refuses a call, knowing {ruling.Location}");
                silo.Refuse(request);
                break;
        }
    }

    private void Activate(Activation grain)
    {
        if (grain.Holder is not null || !grain.Admission.TryActivate(Ownership, grain.Id, silo.Now)) return;
        grain.Holder = Ownership.Holders[grain.Group];
        Require(grain.Holder.Phase != HolderPhase.Draining, $"I15 {grain.Group}: {Ownership.Self} activates a grain as it hands over");
    }

    private void Serve(Activation grain, ClientRequest request, int counted)
    {
        Require(
            grain.Holder?.Phase == HolderPhase.Serving && silo.Now < Ownership.LeaseOf(grain.Holder),
            $"I14 {grain.Group}: {Ownership.Self} runs a call in a grain of {grain.Holder?.Epoch}");
        silo.Serve(request);
        grain.Running += counted;
        After(150, () => grain.Running -= counted);
    }

    private bool TryForward(ClientRequest request, SiloIncarnation owner, CallFacts call)
    {
        if (simulation.Links.IsCut(silo.Site.Value, owner.Site.Value)
            || simulation.Processes.Where(other => other.IsAlive && other.Site == owner.Site).ToArray() is not [_, ..] there)
            return false;

        var to = _world.Pick(there);
        var forwarded = new CallFacts(call.Grain, Caller.Router) { WorkBegan = call.WorkBegan };
        _world.At(_world.Between(0.5, 5), () => to.Run(() => to.Grains!.Decide(request, to.Now, forwarded)));
        return true;
    }

    private void Deactivate(Activation grain)
    {
        if (grain.Holder is null || grain.IsDeactivating) return;
        grain.IsDeactivating = true;
        When(() => grain.Running == 0, () => After(100, () =>
        {
            (grain.Holder, grain.IsDeactivating) = (null, false);
            grain.Admission.OnEnded();
        }));
    }

    private void Depart(Activation[] grains, bool recalls, Action<Departure> handOver) =>
        When(() => grains.All(g => g.Admission.Departure is null), () =>
    {
        var departure = new Departure([.. grains.Select(grain => grain.Admission)], _world.Now, silo.Now, TimeSpan.FromSeconds(5))
        {
            Recalled = recalls ? [.. grains.Select(grain => Ownership.RosterOf(grain.Group)).OfType<Roster>()] : [],
        };
        When(() => HasDeactivated(departure, grains), () =>
        {
            if (simulation.Options.Mutant == Mutant.DepartureEndsBeforeHandOver) departure.End();
            handOver(departure);
        });
    });

    private bool HasDeactivated(Departure departure, Activation[] grains)
    {
        var active = grains.Count(grain => grain.Holder is not null);
        var step = departure.Look(silo.Now, active, committed: 0, waiting: []);
        Require(step != DepartureStep.Done || active == 0, $"I15 {Ownership.Self} hands over with {active} grains active");
        Require(step != DepartureStep.CutOff || !simulation.Options.OnlyHandOvers, $"I16 {Ownership.Self} cuts {active} grains off");
        foreach (var grain in grains.Where(grain => departure.Releases(grain.Id, isQuiet: grain.Running == 0))) Deactivate(grain);
        var takesAll = IsStopping || departure.Recalled.Any(roster => roster.Holder.Phase != HolderPhase.Closed);
        return step != DepartureStep.GoOn && !(takesAll && grains.Any(grain => Guests?.CountOf(grain.Group) > 0));
    }

    private void After(double mostMilliseconds, Action action) => _world.At(_world.Between(0, mostMilliseconds), () => silo.Run(action));

    private void When(Func<bool> holds, Action action)
    {
        if (holds()) action();
        else After(40, () => When(holds, action));
    }

    /// <summary>A group's grain; a relay while it has no holder.</summary>
    private sealed class Activation(GroupId group)
    {
        public GroupId Group { get; } = group;

        public GrainId Id { get; } = GrainId.Create("simulation.grain", $"{group.Value}");

        public GroupAdmission Admission { get; } = new(group, TimeSpan.FromSeconds(2));

        public GroupHolder? Holder { get; set; }

        public int Running { get; set; }

        public bool IsDeactivating { get; set; }
    }
}
