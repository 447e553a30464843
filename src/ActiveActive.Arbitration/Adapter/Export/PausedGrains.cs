using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;
using Orleans.Services;
using Orleans.Timers;

namespace ActiveActive.Arbitration;

/// <summary>
/// The application's grains in this silo, for an <see cref="ExportPause"/>. They deactivate before the export, so that it has what they
/// save then, and stay inactive after it, so that no timer, reminder or caller writes what it lacks. Thread-safe.
/// </summary>
internal sealed partial class PausedGrains(IServiceProvider services, ILogger<PausedGrains> logger) : IConfigureGrainTypeComponents
{
    private static readonly DeactivationReason Exporting = new(DeactivationReasonCode.RuntimeRequested, "its state is being exported");

    /// <summary>How long a pause lets grains go on by one-way calls to themselves, as a chain of steps does.</summary>
    private static readonly TimeSpan SelfCallsFor = TimeSpan.FromSeconds(10);

    /// <summary>Orleans locks an activation, and an object with both a lock and its own hash needs a sync block.</summary>
    private static readonly EqualityComparer<IGrainContext> ByIdentity =
        EqualityComparer<IGrainContext>.Create(ReferenceEquals, activation => activation.GrainId.GetHashCode());

    private readonly ConcurrentDictionary<IGrainContext, Life> _active = new(ByIdentity);
    private long _begun;
    private volatile string? _last;
    private volatile Drain? _drain;

    private enum Life
    {
        Constructing,
        Running,
        AskedToLeave,
    }

    // Resolved late: the runtime depends on this class.
    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    /// <inheritdoc/>
    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        if (services.GetRequiredService<GrainClassMap>().TryGetGrainClass(grainType, out var found) && !GrainSharing.IsOfRuntime(found)
            && shared.GetComponent<IGrainActivator>() is { } grains)
            shared.SetComponent<IGrainActivator>(new Activator(grains, this));
    }

    /// <summary>Reads the arbiter, and during a pause begins to deactivate all that are active.</summary>
    public async Task<SiloSweep> SweepAsync()
    {
        await Engine.Locator.RefreshAsync().ConfigureAwait(false);
        // In this order: an activation that the count misses has seen the pause.
        var pause = Engine.Export.Known;
        if (pause.Stage < ExportStage.Draining) _drain = null;
        else _drain ??= new(Engine.Now);
        var active = _active.Keys;
        foreach (var grain in pause.Stage >= ExportStage.Draining ? active : [])
            if (_active.TryUpdate(grain, Life.AskedToLeave, Life.Running))
                Engine.Pacer.Post(Pacer.Deactivations, () => grain.Scheduler.QueueAction(() => Deactivate(grain)));
        return new(pause, active.Count, Interlocked.Read(ref _begun), active.FirstOrDefault()?.GrainId.ToString() ?? _last);
    }

    /// <summary>
    /// Whether a one-way call is dropped, because by it the running grain would keep itself active through the pause. Orleans drops it
    /// too when its last silo stops.
    /// </summary>
    public bool KeepsItselfActive(StrongActivations activations, GrainId target)
    {
        if (_drain is not { } drain) return false;
        if (!Engine.Export.IsOn) _drain = null;
        if (_drain is null || Engine.Now - drain.Since < SelfCallsFor || activations.RunningContext?.GrainId != target) return false;
        LogDropped(logger, target);
        return true;
    }

    /// <summary>A tick waits for <c>OnActivateAsync</c> and for the calls that are queued, which deactivating at once would fail.</summary>
    private void Deactivate(IGrainContext grain)
    {
        if (!_active.ContainsKey(grain)) return;
        grain.ActivationServices.GetRequiredService<ITimerRegistry>().RegisterGrainTimer(
            grain,
            static (own, _) =>
            {
                own.Deactivate(Exporting, CancellationToken.None);
                return Task.CompletedTask;
            },
            grain, new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan));
    }

    private object Create(IGrainActivator grains, IGrainContext context)
    {
        _active[context] = Life.Constructing;
        object? grain = null;
        try
        {
            Engine.Export.RequireOpen();
            return grain = grains.CreateInstance(context);
        }
        finally
        {
            if (grain is null or StrongRelay) _active.TryRemove(context, out _);
            else OnCreated(context);
        }
    }

    private void OnCreated(IGrainContext context)
    {
        if (Engine.Export.IsOn)
        {
            Interlocked.Increment(ref _begun);
            _last = context.GrainId.ToString();
        }

        _active[context] = Life.Running;
    }

    [LoggerMessage(1, LogLevel.Warning, "a one-way call of {Grain} to itself is dropped: it would keep the grain active during the export")]
    private static partial void LogDropped(ILogger logger, GrainId grain);

    private sealed record Drain(MonotonicTime Since);

    private sealed class Activator(IGrainActivator grains, PausedGrains all) : IGrainActivator
    {
        public object CreateInstance(IGrainContext context) => all.Create(grains, context);

        public async ValueTask DisposeInstance(IGrainContext context, object instance)
        {
            try
            {
                await grains.DisposeInstance(context, instance);
            }
            finally
            {
                all._active.TryRemove(context, out _);
            }
        }
    }
}

/// <summary>One look at a silo's <see cref="PausedGrains"/>.</summary>
/// <param name="Pause">What the silo knows.</param>
/// <param name="Active">How many were active.</param>
/// <param name="Begun">How many have been activated during pauses.</param>
/// <param name="Grain">One of either.</param>
[GenerateSerializer, Immutable, Alias("aa.SiloSweep")]
internal sealed record SiloSweep(
    [property: Id(0)] PauseRecord Pause, [property: Id(1)] int Active, [property: Id(2)] long Begun, [property: Id(3)] string? Grain);

/// <summary>Reaches the <see cref="PausedGrains"/> of each silo of a site.</summary>
[Alias("aa.IPauseService")]
internal interface IPauseService : IGrainService
{
    [Alias("Sweep")]
    Task<SiloSweep> SweepAsync();
}

internal sealed class PauseService(GrainId id, Silo silo, ILoggerFactory loggers, IServiceProvider services)
    : GrainService(id, silo, loggers), IPauseService
{
    public Task<SiloSweep> SweepAsync() => Task.Run(() => services.GetRequiredService<PausedGrains>().SweepAsync());
}
