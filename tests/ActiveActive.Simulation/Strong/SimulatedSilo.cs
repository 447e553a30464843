using ActiveActive.Drills.Histories;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// One silo process: the product's <see cref="SiloOwnership"/> with its holders, its own clock, and a real host's thin wiring. It can be
/// killed, or paused, which queues its input. A paused process and its successor can share a name.
/// </summary>
internal sealed partial class SimulatedSilo
{
    private readonly StrongSimulation _simulation;
    private readonly World _world;
    private readonly double _rate;
    private readonly long _offset;
    private readonly List<Action> _deferred = [];
    private readonly Dictionary<GroupId, HostedGroup> _hosted = [];
    private readonly Dictionary<GroupId, (LogCopy Log, GroupState State)> _earlyCopies = [];
    private readonly SiloOwnership _ownership;
    private readonly ArbiterMutations _mutations;
    private readonly SimulatedEvidence _evidence;
    private TimeSpan _clockShift;
    private long _pauseAfterSend;
    private bool _diesWithinWrite;

    public SimulatedSilo(StrongSimulation simulation, SiteId site, string name, int run)
    {
        (_simulation, _world) = (simulation, simulation.World);
        // Drift up to the limit the timings allow for, in either direction.
        _rate = 1 + (((_world.Random.NextDouble() * 2) - 1) * simulation.Timings.DriftRate);
        _offset = _world.Between(0, 1_000_000);
        var self = new SiloIncarnation(site, name, $"{name}.{run}");
        _evidence = new(simulation, self);
        _ownership = new SiloOwnership(self, simulation.Sites, simulation.TimingsOf(site), simulation.Limits)
        {
            AsksToRebalance = simulation.Options.HasGrains,
            HasSubleases = simulation.Options.HasGuests,
            Evidence = _evidence,
        };
        Grains = simulation.Options.HasGrains ? new(simulation, this) : null;
        _mutations = new ArbiterMutations(simulation, site, name);
        _world.At(_world.Between(0, 200), Tick);
    }

    public SiteId Site => _ownership.Self.Site;

    public string Name => _ownership.Self.Silo;

    public bool IsAlive { get; private set; } = true;

    public bool IsPaused { get; private set; }

    public SiloOwnership Ownership => _ownership;

    public SimulatedGrains? Grains { get; }

    public SimulatedGuests? Guests => Grains?.Guests;

    /// <summary>This process's monotonic clock, at this instant.</summary>
    public MonotonicTime Now => new(TimeSpan.FromMicroseconds(_offset + (_rate * _world.Now)));

    /// <summary>Whether a read that reached this process now would be answered; what I8 compares.</summary>
    public bool WouldRead(GroupId group)
    {
        if (!IsAlive || !_hosted.TryGetValue(group, out var hosted) || hosted.Holder.Phase != HolderPhase.Serving) return false;
        return _simulation.Options.Mutant switch
        {
            Mutant.ReadWithoutLease => true,
            Mutant.SiteWideLease =>
                _simulation.Processes.Any(p => p.Site == Site && p.IsAlive && !p.IsPaused && p.Now < p.Ownership.LeaseDeadline),
            _ => _ownership.Serves(group, MachineNow),
        };
    }

    /// <summary>Pauses right after sending its next transaction or write, so that it learns the outcome late.</summary>
    public void PauseAfterNextSend(long duration) => _pauseAfterSend = duration;

    /// <summary>Dies during its next write, after sending it to only one store.</summary>
    public void KillWithinNextWrite() => _diesWithinWrite = true;

    public bool Serves(GroupId group) => IsAlive && !IsPaused && WouldRead(group);

    public void Kill()
    {
        IsAlive = false;
        _world.Note("killed", 0, _ownership.Self.ToString);
    }

    public void Pause(long duration)
    {
        if (IsPaused || !IsAlive) return;
        IsPaused = true;
        _world.Note("paused", duration, () => $"{_ownership.Self} for {duration / 1000} ms");
        _world.At(duration, Wake);
    }

    public void Wake()
    {
        if (!IsPaused) return;
        IsPaused = false;
        _world.Note("woke", 0, _ownership.Self.ToString);
        // Timers, answers and requests are all due at once, and come in no particular order.
        foreach (var action in _deferred) _world.At(_world.Between(0, 30), () => Run(action));
        _deferred.Clear();
    }

    public void HandOver(GroupId group, SiteId site) => Run(() =>
    {
        Grains?.HandOver(group, site);
        var isBegun = Grains is not null || _ownership.HandOver(group, site, MachineNow);
        _world.Note("hand-over", group.Value, () => $"{group} {_ownership.Self} to {site}: {isBegun}");
    });

    public void Leave() => Run(() =>
    {
        _world.Note("leaves", 0, _ownership.Self.ToString);
        if (Grains is null) _ownership.Leave(MachineNow);
        else Grains.Leave();
    });

    /// <summary>A client's request as it arrives.</summary>
    public void Take(ClientRequest request) => Run(() =>
    {
        if (Grains is not null) Grains.Take(request);
        else if (WouldRead(request.Group)) Serve(request);
        else Refuse(request);
    });

    public void Refuse(ClientRequest request) => Answer(request, new ClientAnswer(RecordedOutcome.NotApplied, default));

    public void Serve(ClientRequest request)
    {
        var hosted = _hosted[request.Group];

        if (request.Kind == OperationKind.Read)
        {
            var shown = _simulation.Options.Mutant == Mutant.ReadUncommitted ? hosted.Speculative : hosted.Committed;
            Answer(request, new ClientAnswer(RecordedOutcome.Applied, new OperationResult(true, shown.Value)));
            return;
        }

        Write(hosted, request);
    }

    /// <summary>The time given to the state machine; only a mutant makes it differ from the clock.</summary>
    public MonotonicTime MachineNow => Now - _clockShift;

    private void Write(HostedGroup hosted, ClientRequest request)
    {
        var operation = request.Operation;
        if (_simulation.Options.Mutant == Mutant.NoDeduplication) operation = OperationId.Parse($"{operation}/{_world.Random.Next()}");
        if (hosted.Committed.ResultOf(operation) is { } known)
        {
            Answer(request, new ClientAnswer(RecordedOutcome.Applied, known));
            return;
        }

        if (hosted.Speculative.ResultOf(operation) is null)
        {
            var body = GroupState.Encode(request.Kind, request.Argument, request.Expected);
            if (hosted.Holder.Submit(operation, body, MachineNow) is not { } place)
            {
                Answer(request, new ClientAnswer(RecordedOutcome.NotApplied, default));
                return;
            }

            hosted.Speculative.Apply(new LogEntry(hosted.Holder.Epoch, place, operation, body));
        }

        hosted.Wait(operation, request);
    }

    /// <summary>A single timer: during a pause it fires once, not once per period.</summary>
    private void Tick() => Run(() =>
    {
        _ownership.AllowsHeartbeats =
            _simulation.Options.HasHeartbeats && _hosted.Values.All(hosted => hosted.Cells?.IsFormatTwo != false);
        _ownership.Tick(MachineNow);
        if (_ownership.IsInFailsafe && _world.Chance(0.2)) Gossip(_world.Pick(_simulation.Processes));
        _world.At(_world.Between(60, 140), Tick);
    });

    private void Gossip(SimulatedSilo other) => other.Run(() =>
    {
        var records = other.Ownership.Groups.Select(other.Ownership.NewsOf).ToArray();
        _simulation.Links.Send(other.Site.Value, Site.Value, () => Run(() => _ownership.OnGossip(records, MachineNow)));
    });

    /// <summary>Everything that happens in this process goes through here.</summary>
    public void Run(Action action)
    {
        if (!IsAlive) return;
        if (IsPaused)
        {
            _deferred.Add(action);
            return;
        }

        action();
        CarryOut();
        if (IsAlive) Grains?.OnStep();
        _simulation.Invariants.OnProcess();
    }

    private void FallAsleep()
    {
        if (_pauseAfterSend == 0) return;
        var duration = _pauseAfterSend;
        _pauseAfterSend = 0;
        _world.At(0, () => Pause(duration));
    }

    private void CarryOut()
    {
        bool isQuiet;
        do
        {
            isQuiet = true;
            foreach (var output in _ownership.TakeOutput())
            {
                isQuiet = false;
                CarryOut(output);
            }

            foreach (var hosted in _hosted.Values.ToArray())
            {
                foreach (var output in hosted.Holder.TakeOutput())
                {
                    isQuiet = false;
                    CarryOut(hosted, output);
                }

                if (_simulation.Options.Mutant == Mutant.AcknowledgeBeforeShrink) AcknowledgeEarly(hosted);
            }
        }
        while (!isQuiet);
    }

    private void CarryOut(OwnershipOutput output)
    {
        switch (output)
        {
            case ReadOwnership read:
                _simulation.Arbiter.Read(Site, answer => Run(() =>
                {
                    _ownership.OnRead(read.Request, _mutations.Doctor(answer), MachineNow);
                    Grains?.OnListed();
                }));
                break;
            case RebalanceGroup wanted:
                Grains!.HandOver(wanted.Group, Site);
                break;
            case RenewEpoch spent:
                Grains!.RenewEpoch(spent.Group);
                break;
            case CommitOwnership commit:
                Commit(commit);
                FallAsleep();
                break;
            case ProbeStore:
                var sentAt = Now;
                for (var store = 0; store < _simulation.Options.Stores; store++)
                    _simulation.Store(Site, store).Probe(
                        incarnation => Run(() => _ownership.OnStoreWritten(incarnation, sentAt - _clockShift)));
                break;
            case LookAtLog look when !_evidence.IsHasty:
                _simulation.Deliver(
                    Site, Site, look.Group, look.Request, null, reply => Run(() => _ownership.OnLogSeen(look.Group, reply, MachineNow)));
                break;
            case HoldGroup hold:
                _hosted[hold.Holder.Group] = new HostedGroup(hold.Holder)
                {
                    Cells = _simulation.Cells is null ? null : new(_simulation, this, new(hold.Holder, hold.Holder.OwnStoreIncarnation, 0)),
                };
                _simulation.Invariants.OnHold();
                Guests?.OnHold(hold.Holder);
                _world.Note("holds", hold.Holder.Group.Value, () => $"{hold.Holder.Group} {_ownership.Self} {hold.Holder.Epoch}");
                break;
            case IncarnationEnded ended:
                _world.Note("ended", (int)ended.Reason, () => $"{_ownership.Self}: {ended.Reason}");
                foreach (var hosted in _hosted.Values.ToArray())
                    foreach (var rest in hosted.Holder.TakeOutput()) CarryOut(hosted, rest);
                IsAlive = false;
                _simulation.Restart(this);
                break;
        }
    }

    private SimulatedStore OwnStore(HostedGroup hosted) => _simulation.Store(new InSyncMember(Site, hosted.Holder.OwnStoreIncarnation));

    private void Commit(CommitOwnership commit)
    {
        var transaction = _mutations.Tamper(commit.Transaction);
        foreach (var write in transaction.Writes) _simulation.Invariants.OnClaim(_ownership.Self, write);
        var sentAt = Now;
        var isAnswered = false;
        void Finish(ArbiterCommit outcome) => Run(() =>
        {
            if (isAnswered) return;
            isAnswered = true;
            if (_simulation.Options.Mutant == Mutant.BlindRetry && outcome.Status == ArbiterCommitStatus.Unknown)
                outcome = _simulation.Arbiter.Apply(_simulation.Arbiter.Rebase(transaction));
            // Mutant: set the clock back by the round trip, so that the lease counts from the reply.
            if (_simulation.Options.Mutant == Mutant.DeadlineFromAnswer && outcome.Status == ArbiterCommitStatus.Committed)
                _clockShift = Now - sentAt;
            _ownership.OnCommit(commit.Request, _mutations.Doctor(outcome), MachineNow);
        });
        if (_simulation.Links.IsCut(Site.Value, Links.Arbiter) && _world.Chance(0.5))
        {
            _world.At(_world.Between(1, 400), () => Finish(ArbiterCommit.Unavailable("no member could be reached")));
            return;
        }

        _simulation.Arbiter.Commit(Site, transaction, Finish);
        _world.At((long)(_simulation.Timings.ArbiterTimeout.TotalMicroseconds / _rate),
            () => Finish(ArbiterCommit.Unknown("no answer in time")));
    }

    private void Answer(ClientRequest request, ClientAnswer answer) =>
        _world.At(_world.Between(0.1, 3), () => request.Client.Take(request, answer));
}
