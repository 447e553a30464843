using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// The residents of one group that are active in this silo, or its other grains. Puts their questions to its <see cref="GroupAdmission"/>.
/// </summary>
/// <remarks>Thread-safe: it changes between the engine's steps, so that no ruling sees half of one.</remarks>
internal sealed class GroupActivations(GroupSublease sublease, GroupAdmission admission, IOwnership engine)
{
    private readonly HashSet<StrongActivation> _active = [];
    private readonly HashSet<RunningTick> _ticks = [];
    private TaskCompletionSource? _changed;
    private long _writes;
    private int _unagedCalls;

    public GroupId Id => sublease.Id;

    public MonotonicTime Now => engine.Now;

    public GroupSublease Sublease => sublease;

    public GroupAdmission Admission => admission;

    /// <summary>Without the lock: a departure waits for a call that has just missed its beginning.</summary>
    public bool IsLeaving => Admission.Departure is not null;

    /// <summary>Without the lock, like <see cref="IsLeaving"/>.</summary>
    public bool ServesAll => Admission is { Departure: null, Lull: null };

    /// <summary>Whether its grains' calls carry their <see cref="WorkAge"/>. A silo of 0.2.0 takes any other for a client's.</summary>
    public bool NeedsAges => !ServesAll || engine.Format.HasEarlierRelease;

    /// <summary>The age of what its grains do now (<see cref="WorkAge"/>): all that they still do is older than their departure.</summary>
    public long WorkBegan => Admission.Departure is { } departure ? departure.Since - 1 : engine.Clock.GetUtcNow().UtcTicks;

    /// <summary>Read them between steps.</summary>
    public IReadOnlyCollection<StrongActivation> Active => _active;

    /// <summary>Read them between steps.</summary>
    public IEnumerable<RunningCall> RunningCalls =>
        _active.Where(one => one.Running > 0).SelectMany(one => one.Calls).Concat(_ticks.SelectMany(tick => tick.Calls));

    /// <summary>How many writes its grains have begun while they were leaving, at whichever holder.</summary>
    public long Writes => Interlocked.Read(ref _writes);

    /// <summary>Whether its grains are leaving, and wait for calls that they made before, which have no <see cref="WorkAge"/>.</summary>
    public bool WaitsForUnagedCalls => IsLeaving && Volatile.Read(ref _unagedCalls) > 0;

    /// <summary>Counts such a call out (1) and back (-1).</summary>
    public void OnUnagedCall(int change) => Interlocked.Add(ref _unagedCalls, change);

    public void OnWrite()
    {
        if (IsLeaving) Interlocked.Increment(ref _writes);
    }

    /// <inheritdoc cref="GroupAdmission.TryActivate"/>
    public bool TryAdd(StrongActivation activation, SiloView silo) =>
        Admission.TryActivate(silo.Machine, activation.Context.GrainId, silo.Now) && _active.Add(activation);

    public StrongActivation[] Find(Func<StrongActivation, bool> which) => engine.Read(_ => _active.Where(which).ToArray());

    public void Remove(StrongActivation activation) => engine.Change(_ =>
    {
        if (_active.Remove(activation)) Admission.OnEnded();
        activation.IsGone = true;
    });

    /// <inheritdoc cref="GroupAdmission.TryBeginTick"/>
    /// <returns>Null if it may not.</returns>
    public RunningTick? TryBeginTick(HeldGroup held) => engine.Change(silo =>
    {
        if (!Admission.TryBeginTick(silo.Machine, held.Holder, silo.Now)) return null;
        var tick = new RunningTick(silo.Now);
        _ticks.Add(tick);
        return tick;
    });

    public void EndTick(RunningTick tick) => engine.Change(_ =>
    {
        _ticks.Remove(tick);
        Admission.OnEnded();
    });

    /// <inheritdoc cref="Departure.Releases"/>
    public bool Releases(GrainId grain, bool isQuiet) => engine.Change(_ => Admission.Departure?.Releases(grain, isQuiet) == true);

    /// <returns>The ruling, and for <see cref="RulingKind.Wait"/> what to wait for.</returns>
    public (Ruling Ruling, Task? Changed) Decide(CallFacts call, StrongActivation activation) => engine.Change<(Ruling, Task?)>(silo =>
    {
        var before = Admission.Departure?.Version;
        var ruling = Admission.Decide(silo.Machine, silo.Now, call, FactsOf(activation, silo));
        if (Admission.Departure?.Version != before) Wake();
        if (ruling.Kind != RulingKind.Wait) return (ruling, null);
        _changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        return (ruling, Task.WhenAny(_changed.Task, silo.Held.GetValueOrDefault(Id)?.Changed ?? _changed.Task, sublease.Changed));
    });

    /// <summary>Has the calls that wait ask again. Between steps.</summary>
    public void Wake()
    {
        _changed?.SetResult();
        _changed = null;
    }

    /// <summary>Between steps.</summary>
    public void OnHoldEnded()
    {
        foreach (var activation in _active) activation.Lease?.OnHoldEnded();
    }

    private ActivationFacts FactsOf(StrongActivation activation, SiloView silo)
    {
        var facts = new ActivationFacts(null, activation.Running, activation.WaitsForOthers, activation.Relay?.HasMigrated == true);
        return activation.Lease is not { } lease ? facts
            : lease is { IsResident: true, State: BookingState.Admitted } ? facts with { Holder = lease.Held.Holder }
            : facts with { Sublease = (sublease.Machine.StandingOf(lease, silo.Machine, silo.Now), sublease.Machine.Location) };
    }
}

/// <summary>A silo's activations, by group.</summary>
/// <param name="Residents">Those that run only at their holder.</param>
/// <param name="Placed">Those that Orleans places.</param>
internal sealed record ActiveGroups(
    IReadOnlyDictionary<GroupId, GroupActivations> Residents, IReadOnlyDictionary<GroupId, GroupActivations> Placed);

/// <summary>A reminder that is firing. Its grain may run in any silo.</summary>
internal sealed class RunningTick(MonotonicTime since)
{
    /// <summary>Its key in the <see cref="ReminderTable"/>; null until it has been taken from there. Only a move parses it.</summary>
    public string? Key { get; set; }

    public IEnumerable<RunningCall> Calls => Key is { } key ? [new(ReminderTable.Read(key).Grain, "a reminder", since)] : [];
}
