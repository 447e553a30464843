using ActiveActive.Transactions;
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
        lock (_gate) return _departure?.TryAdmit(activation.Context.GrainId) != false && _active.Add(activation);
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
    /// <returns>The one under way now.</returns>
    public Departure BeginDeparture(Departure departure)
    {
        lock (_gate)
        {
            _departing++;
            return _departure ??= departure;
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

    /// <summary>Adds the grains that are still active to a list.</summary>
    /// <returns>Whether nothing of the group is left to wait for.</returns>
    public bool IsEmpty(List<StrongActivation> active)
    {
        lock (_gate)
        {
            active.AddRange(_active);
            return _active.Count == 0 && _ticks == 0;
        }
    }
}

/// <summary>
/// One attempt to move a group, or all groups of a stopping silo, from the first deactivation until the handover has ended. Thread-safe.
/// </summary>
/// <param name="since">When it began, in ticks of UTC.</param>
internal sealed class Departure(long since)
{
    private readonly Lock _gate = new();
    private readonly HashSet<GrainId> _wanted = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _admitted;
    private bool _isSealed;
    private volatile bool _isOver;
    private volatile HashSet<GrainId>? _openExcept;

    public long Since => since;

    public bool IsOver => _isOver;

    /// <summary>Whether leaving grains are stuck (<see cref="Open"/>).</summary>
    public bool IsOpen => _openExcept is not null;

    /// <summary>How many grains were activated since it began.</summary>
    public long Admitted => Interlocked.Read(ref _admitted);

    /// <summary>Completes when another grain is wanted, or the departure opens or is over.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Whether a call is served before the group leaves, because the departure may be waiting for it.</summary>
    public bool Serves(ArrivedCall call) =>
        TransactionCalls.IsOfProtocol(call.Request) || WorkAge.BeganBefore(call.Request, since)
        || (call.KeepsOthersBusy && (_openExcept?.Contains(call.Context.TargetId) == false || IsWanted(call.Context.TargetId)));

    /// <summary>Serves later calls that keep others busy (<see cref="StuckGrains"/>).</summary>
    /// <param name="except">The grains whose calls still wait. It is not changed afterwards.</param>
    public void Open(HashSet<GrainId> except)
    {
        _openExcept = except;
        Pulse();
    }

    public void Close() => _openExcept = null;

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

    /// <summary>Whether a grain may be activated.</summary>
    public bool TryAdmit(GrainId grain)
    {
        lock (_gate) return _wanted.Contains(grain) && Interlocked.Increment(ref _admitted) > 0;
    }

    /// <summary>Earlier work has reached a grain, which may now deactivate again.</summary>
    public void OnServed(GrainId grain)
    {
        lock (_gate) _wanted.Remove(grain);
    }

    /// <summary>From now on no grain is activated here.</summary>
    /// <param name="admitted">Seals it only if <see cref="Admitted"/> is still that; null for in any case.</param>
    public bool TrySeal(long? admitted)
    {
        lock (_gate)
        {
            if (admitted is not null && admitted != _admitted) return false;
            _wanted.Clear();
            return _isSealed = true;
        }
    }

    public void End()
    {
        _isOver = true;
        Pulse();
    }

    private void Pulse() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
}
