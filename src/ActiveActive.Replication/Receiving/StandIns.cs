using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Metadata;

namespace ActiveActive.Replication;

/// <summary>
/// This silo's <see cref="StandIn"/>s. Frequently used ones stay, so they need not reread their state; the others are dropped after 15 to
/// 30 s, or earlier if they are many or large. Thread-safe.
/// </summary>
internal sealed class StandIns(
    ReplicatedStateMapper mapper, GrainClassMap classes, GrainPropertiesResolver types, IServiceProvider services, TimeProvider time)
{
    /// <summary>Maximum in each of the two generations.</summary>
    private const int Most = 5_000;

    /// <summary>Maximum encoded bytes that a generation takes on. Decoded, states need several times as much.</summary>
    private const int MostBytes = 16 << 20;

    private static readonly TimeSpan Generation = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<(GrainType Type, string State), Kind> _kinds = new();
    private Dictionary<(string Grain, string State), StandIn> _young = [];
    private Dictionary<(string Grain, string State), StandIn> _old = [];
    private long _since = time.GetTimestamp();
    private int _youngBytes;

    /// <summary>How many there are.</summary>
    public int Count
    {
        get
        {
            lock (_gate) return _young.Count + _old.Count;
        }
    }

    /// <summary>Metadata of a grain type's state; null if no grain class in this silo has it.</summary>
    public Kind? KindOf(GrainType type, string state)
    {
        if (_kinds.TryGetValue((type, state), out var known)) return known;
        if (ClassOf(type) is not { } grainClass) return null;
        foreach (var (parameter, attribute) in ReplicatedParameters.Of(grainClass))
        {
            if (attribute.Name != state) continue;
            return _kinds.GetOrAdd((type, state), new Kind(mapper.Make(parameter, attribute, services), IsPlaced(type)));
        }

        return null;
    }

    /// <summary>Whether a grain has one, and so was not active a moment ago.</summary>
    public bool Has(string grain, string state)
    {
        lock (_gate) return _young.ContainsKey((grain, state)) || _old.ContainsKey((grain, state));
    }

    /// <summary>Gets or creates the stand-in of a grain's state.</summary>
    public StandIn Get(GrainId id, string grain, string state, Kind kind)
    {
        lock (_gate)
        {
            if (_young.TryGetValue((grain, state), out var found)) return found;
            if (!_old.Remove((grain, state), out found)) found = new StandIn(id, kind.Make);
            if (_young.Count >= Most) Age();
            _young[(grain, state)] = found;
            found.CountedBytes = 0;
            return found;
        }
    }

    /// <summary>After a request, when the size of its state is known: drops one for which there is no room.</summary>
    public void Weigh(string grain, string state, StandIn standIn)
    {
        lock (_gate)
        {
            var grown = Math.Max(0, standIn.StoredBytes - standIn.CountedBytes);
            if (_youngBytes + grown > MostBytes) Drop(grain, state, standIn);
            else (_youngBytes, standIn.CountedBytes) = (_youngBytes + grown, standIn.CountedBytes + grown);
        }
    }

    /// <summary>Drops a failed one: its memory may be unusable.</summary>
    public void Drop(string grain, string state, StandIn standIn)
    {
        lock (_gate)
        {
            if (_young.GetValueOrDefault((grain, state)) == standIn) _young.Remove((grain, state));
            if (_old.GetValueOrDefault((grain, state)) == standIn) _old.Remove((grain, state));
        }
    }

    /// <summary>A grain is activating here: waits until its stand-in's writes have succeeded or failed.</summary>
    public Task EndAsync(string grain, string state)
    {
        StandIn? found;
        lock (_gate)
            if (!_young.Remove((grain, state), out found) && !_old.Remove((grain, state), out found)) return Task.CompletedTask;
        return found.EndAsync();
    }

    /// <summary>Drops those unused for a while. Call it periodically.</summary>
    public void Tidy()
    {
        lock (_gate)
            if ((Count > 0 || _youngBytes > 0) && time.GetElapsedTime(_since) > Generation) Age();
    }

    private void Age() => (_old, _young, _youngBytes, _since) = (_young, [], 0, time.GetTimestamp());

    private bool IsPlaced(GrainType type) =>
        types.GetGrainProperties(type).Properties
            .GetValueOrDefault(WellKnownGrainTypeProperties.PlacementStrategy) == nameof(PartitionPlacement);

    private Type? ClassOf(GrainType type)
    {
        try
        {
            return classes.TryGetGrainClass(type, out var found) ? found : null;
        }
        catch (Exception error) when (error is ArgumentException or TypeLoadException or InvalidOperationException or FormatException)
        {
            // Closed over types that are not here, or not allowed.
            return null;
        }
    }

    /// <summary>A state of a grain type.</summary>
    /// <param name="Make">Makes one for a context.</param>
    /// <param name="IsPlaced">Whether the grains are placed by <see cref="PartitionPlacement"/>.</param>
    public sealed record Kind(Func<IGrainContext, IReplica> Make, bool IsPlaced);
}

/// <summary>
/// Merges other sites' writes into one state of an inactive grain, and stores them. No application code runs except the merging of its
/// types. Takes turns, as an activation does.
/// </summary>
/// <remarks>Created on the first request; ends when the grain activates in this silo, a request fails, or it has been idle for a while. Two
/// at once, or one next to an activation, are harmless: the store rejects a write based on an older version.</remarks>
internal sealed class StandIn
{
    private readonly IdleContext _context;
    private readonly IReplica _replica;
    private int _running;
    private bool _isOver;
    private TaskCompletionSource? _resting;

    /// <param name="grain">The grain.</param>
    /// <param name="make">Makes the state, as for an activation.</param>
    public StandIn(GrainId grain, Func<IGrainContext, IReplica> make)
    {
        _context = new IdleContext(grain);
        _replica = make(_context);
    }

    public int StoredBytes => _replica.StoredBytes;

    /// <summary>How much of that its generation has counted. Under the lock of <see cref="StandIns"/>.</summary>
    public int CountedBytes { get; set; }

    /// <summary>Runs a request on the state.</summary>
    /// <returns>Whether it ran. If not, the grain has been activated meanwhile.</returns>
    public Task<(bool IsDone, TAnswer Answer)> TryAskAsync<TAnswer>(Func<IReplica, Task<TAnswer>> ask) => _context.InTurn(async () =>
    {
        if (_isOver) return (false, default!);
        _running++;
        try
        {
            return (true, await ask(_replica));
        }
        finally
        {
            if (--_running == 0) _resting?.TrySetResult();
        }
    });

    /// <summary>Stops taking requests, and completes when the current ones finish.</summary>
    public Task EndAsync() => _context.InTurn(async () =>
    {
        _isOver = true;
        if (_running > 0) await (_resting = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        await _replica.RestAsync(CancellationToken.None);
        return true;
    });
}

/// <summary>The part of an activation that a state needs: a name and a scheduler.</summary>
internal sealed class IdleContext(GrainId grain) : IGrainContext, IWorkItemScheduler
{
    private readonly TaskScheduler _turns = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;

    public GrainId GrainId => grain;

    public IWorkItemScheduler Scheduler => this;

    GrainReference IGrainContext.GrainReference => throw Nobody();

    object? IGrainContext.GrainInstance => null;

    ActivationId IGrainContext.ActivationId => throw Nobody();

    GrainAddress IGrainContext.Address => throw Nobody();

    IServiceProvider IGrainContext.ActivationServices => throw Nobody();

    IGrainLifecycle IGrainContext.ObservableLifecycle => throw Nobody();

    Task IGrainContext.Deactivated => throw Nobody();

    public Task<T> InTurn<T>(Func<Task<T>> turn) =>
        Task.Factory.StartNew(turn, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _turns).Unwrap();

    public void QueueAction(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _turns);

    public void QueueAction(Action<object> action, object state) =>
        Task.Factory.StartNew(action!, state, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _turns);

    public void QueueTask(Task task) => task.Start(_turns);

    public bool Equals(IGrainContext? other) => ReferenceEquals(this, other);

    /// <summary>An unreadable state shows only through its failure.</summary>
    void IGrainContext.Deactivate(DeactivationReason deactivationReason, CancellationToken cancellationToken)
    {
    }

    void IGrainContext.Activate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken) => throw Nobody();

    void IGrainContext.Migrate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken) => throw Nobody();

    void IGrainContext.ReceiveMessage(object message) => throw Nobody();

    void IGrainContext.Rehydrate(IRehydrationContext context) => throw Nobody();

    void IGrainContext.SetComponent<TComponent>(TComponent? value) where TComponent : class => throw Nobody();

    public object? GetComponent(Type componentType) => null;

    public object? GetTarget() => null;

    private static NotSupportedException Nobody() => new("there is no activation.");
}
