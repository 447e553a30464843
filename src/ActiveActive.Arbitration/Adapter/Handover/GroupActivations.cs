using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// The residents of one group that are active in this silo, or its other grains. Puts their questions to its <see cref="GroupAdmission"/>.
/// </summary>
/// <remarks>Thread-safe: it takes the engine's lock, so that no ruling sees half a step.</remarks>
internal sealed class GroupActivations(GroupSublease sublease, GroupAdmission admission, IOwnershipSteps engine)
{
    private readonly HashSet<StrongActivation> _active = [];
    private readonly HashSet<RunningTick> _ticks = [];
    private TaskCompletionSource? _changed;
    private long _writes;

    public GroupId Id => sublease.Id;

    public MonotonicTime Now => engine.Now;

    public GroupSublease Sublease => sublease;

    public GroupAdmission Admission => admission;

    /// <summary>Without the lock: a departure waits for a call that has just missed its beginning.</summary>
    public bool IsLeaving => Admission.Departure is not null;

    /// <summary>Without the lock, like <see cref="IsLeaving"/>.</summary>
    public bool ServesAll => Admission is { Departure: null, Lull: null };

    /// <summary>The age of what its grains do now (<see cref="WorkAge"/>): all that they still do is older than their departure.</summary>
    public long WorkBegan => Admission.Departure is { } departure ? departure.Since - 1 : engine.Clock.GetUtcNow().UtcTicks;

    /// <summary>Read them under the engine's lock.</summary>
    public IReadOnlyCollection<StrongActivation> Active => _active;

    /// <summary>Read them under the engine's lock.</summary>
    public IEnumerable<RunningCall> RunningCalls =>
        _active.Where(one => one.Running > 0).SelectMany(one => one.Calls).Concat(_ticks.SelectMany(tick => tick.Calls));

    /// <summary>How many writes its grains have begun while they were leaving, at whichever holder.</summary>
    public long Writes => Interlocked.Read(ref _writes);

    public void OnWrite()
    {
        if (IsLeaving) Interlocked.Increment(ref _writes);
    }

    /// <inheritdoc cref="GroupAdmission.TryActivate"/>
    public bool TryAdd(StrongActivation activation)
    {
        lock (engine.Gate) return Admission.TryActivate(engine.Machine, activation.Context.GrainId, engine.Now) && _active.Add(activation);
    }

    public StrongActivation[] Find(Func<StrongActivation, bool> which)
    {
        lock (engine.Gate) return [.. _active.Where(which)];
    }

    public void Remove(StrongActivation activation)
    {
        lock (engine.Gate)
        {
            if (_active.Remove(activation)) Admission.OnEnded();
            activation.IsGone = true;
        }
    }

    /// <inheritdoc cref="GroupAdmission.TryBeginTick"/>
    /// <returns>Null if it may not.</returns>
    public RunningTick? TryBeginTick()
    {
        lock (engine.Gate)
        {
            if (!Admission.TryBeginTick()) return null;
            var tick = new RunningTick(engine.Now);
            _ticks.Add(tick);
            return tick;
        }
    }

    public void EndTick(RunningTick tick)
    {
        lock (engine.Gate)
        {
            _ticks.Remove(tick);
            Admission.OnEnded();
        }
    }

    /// <inheritdoc cref="Departure.Releases"/>
    public bool Releases(GrainId grain, bool isQuiet)
    {
        lock (engine.Gate) return Admission.Departure?.Releases(grain, isQuiet) == true;
    }

    /// <returns>The ruling, and for <see cref="RulingKind.Wait"/> what to wait for.</returns>
    public (Ruling Ruling, Task? Changed) Decide(in CallFacts call, StrongActivation activation)
    {
        lock (engine.Gate)
        {
            var before = Admission.Departure?.Version;
            var ruling = Admission.Decide(engine.Machine, engine.Now, call, FactsOf(activation));
            if (Admission.Departure?.Version != before) Wake();
            if (ruling.Kind != RulingKind.Wait) return (ruling, null);

            _changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return (ruling, Task.WhenAny(_changed.Task, engine.FindHeld(Id)?.Changed ?? _changed.Task, sublease.Changed));
        }
    }

    /// <summary>Has the calls that wait ask again. Under the engine's lock.</summary>
    public void Wake()
    {
        _changed?.SetResult();
        _changed = null;
    }

    /// <summary>Under the engine's lock.</summary>
    public void OnHoldEnded()
    {
        foreach (var activation in _active) activation.Lease?.OnHoldEnded();
    }

    private ActivationFacts FactsOf(StrongActivation activation)
    {
        var facts = new ActivationFacts(null, activation.Running, activation.WaitsForOthers, activation.Relay?.HasMigrated == true);
        return activation.Lease is not { } lease ? facts
            : lease is { IsResident: true, State: BookingState.Admitted } ? facts with { Holder = lease.Held.Holder }
            : facts with { Sublease = (sublease.Machine.StandingOf(lease, engine.Machine, engine.Now), sublease.Machine.Location) };
    }
}

/// <summary>A reminder that is firing. Its grain may run in any silo.</summary>
internal sealed class RunningTick(MonotonicTime since)
{
    /// <summary>Its key in the <see cref="ReminderTable"/>; null until it has been taken from there. Only a move parses it.</summary>
    public string? Key { get; set; }

    public IEnumerable<RunningCall> Calls => Key is { } key ? [new(ReminderTable.Read(key).Grain, "a reminder", since)] : [];
}
