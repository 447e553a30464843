using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>The grains of one group that are active in this silo, and whether the group is about to leave it. Thread-safe.</summary>
internal sealed class GroupActivations(GroupId id, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly HashSet<StrongActivation> _active = [];
    private volatile Departure? _departure;
    private int _departing;
    private int _ticks;

    public GroupId Id => id;

    /// <summary>Null unless the group is about to leave.</summary>
    public Departure? Departure => _departure;

    /// <summary>The age of what its grains do now (<see cref="WorkAge"/>): all that they still do is older than their departure.</summary>
    public long WorkBegan => _departure is { } departure ? departure.Since - 1 : time.GetUtcNow().UtcTicks;

    /// <summary>Adds a grain that is being created.</summary>
    /// <returns>False if the group is leaving and nothing needs the grain before that; a relay takes its place.</returns>
    public bool TryAdd(StrongActivation activation)
    {
        lock (_gate) return _departure?.IsWanted(activation.Context.GrainId) != false && _active.Add(activation);
    }

    public void Remove(StrongActivation activation)
    {
        lock (_gate) _active.Remove(activation);
    }

    /// <summary>Begins to fire reminders. The group waits for <see cref="EndTick"/>, or its next holder would fire them again.</summary>
    /// <returns>False if the group is leaving.</returns>
    public bool TryBeginTick()
    {
        lock (_gate)
        {
            if (_departure is null) _ticks++;
            return _departure is null;
        }
    }

    public void EndTick()
    {
        lock (_gate) _ticks--;
    }

    /// <summary>Begins a departure, or joins the one under way. Each call needs an <see cref="EndDeparture"/>.</summary>
    public Departure BeginDeparture()
    {
        lock (_gate)
        {
            _departing++;
            return _departure ??= new(time.GetUtcNow().UtcTicks);
        }
    }

    public void EndDeparture()
    {
        lock (_gate)
        {
            if (--_departing > 0) return;
            _departure!.End();
            _departure = null;
        }
    }

    /// <summary>Closes the departure to all grains if nothing of the group is left to wait for.</summary>
    /// <param name="departure">The departure under way.</param>
    /// <param name="active">The grains that are still active.</param>
    public bool TrySeal(Departure departure, out StrongActivation[] active)
    {
        lock (_gate)
        {
            active = [.. _active];
            if (active.Length > 0 || _ticks > 0) return false;
            departure.Seal();
            return true;
        }
    }
}

/// <summary>One attempt of a group to leave this silo, from the first deactivation until the handover has ended. Thread-safe.</summary>
/// <param name="since">When it began, in ticks of UTC.</param>
internal sealed class Departure(long since)
{
    private readonly Lock _gate = new();
    private readonly HashSet<GrainId> _wanted = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isSealed;
    private volatile bool _isOver;

    public long Since => since;

    public bool IsOver => _isOver;

    /// <summary>Completes when another grain is wanted, or the departure is over.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Lets a grain be activated once more, for work that began earlier. Has no effect once it is sealed.</summary>
    public void Want(GrainId grain)
    {
        lock (_gate)
            if (!_isSealed && _wanted.Add(grain)) Pulse();
    }

    public bool IsWanted(GrainId grain)
    {
        lock (_gate) return _wanted.Contains(grain);
    }

    /// <summary>Earlier work has reached a grain, which may now deactivate again.</summary>
    public void OnServed(GrainId grain)
    {
        lock (_gate) _wanted.Remove(grain);
    }

    /// <summary>From now on no grain of the group is activated here.</summary>
    public void Seal()
    {
        lock (_gate)
        {
            _isSealed = true;
            _wanted.Clear();
        }
    }

    public void End()
    {
        _isOver = true;
        Pulse();
    }

    private void Pulse() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
}
