using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Timers;

namespace ActiveActive.Arbitration;

/// <summary>
/// Ends or migrates a relay: as it is ruled, or to make way for its grain. It takes the calls in its queue first, since Orleans would
/// forward those only a few times, and then drop the one-way ones.
/// </summary>
internal sealed class RelayLife : ILifecycleObserver, IGrainMigrationParticipant
{
    private static readonly DeactivationReason MakesWay = new(DeactivationReasonCode.ApplicationRequested, "it makes way for its grain");

    private readonly StrongActivation _relay;
    private readonly ActivationHost _host;
    private readonly CancellationToken _here;
    private readonly TaskCompletionSource? _started;
    private CancellationTokenRegistration _registration;
    private Task? _forgetting;
    private bool _isStopped;

    /// <param name="relay">While it is being created.</param>
    /// <param name="host">The silo's.</param>
    /// <param name="here">Cancelled when its group comes to this cluster.</param>
    public RelayLife(StrongActivation relay, ActivationHost host, CancellationToken here)
    {
        (_relay, _host, _here) = (relay, host, here);
        Context.ObservableLifecycle.Subscribe(nameof(StrongRelay), GrainLifecycleStage.Last, this);
        Context.ObservableLifecycle.AddMigrationParticipant(this);
        if (host.Stop.HasBegun) host.Stop.WaitFor(Task.WhenAny((_started = new()).Task, Context.Deactivated));
    }

    /// <inheritdoc cref="ActivationFacts.HasMigrated"/>
    public bool HasMigrated { get; private set; }

    private IGrainContext Context => _relay.Context;

    /// <summary>In its turns.</summary>
    public void Meet(ActivationFate fate)
    {
        if (_host.Stop.HasBegun) _host.Stop.WaitFor(Context.Deactivated);
        Context.Scheduler.QueueAction(() =>
        {
            if (fate == ActivationFate.Migrates && _host.Migrations.TryBegin(Context)) return;
            if (fate != ActivationFate.Ends) _forgetting ??= ForgetAddressAsync();
            Context.Deactivate(MakesWay, CancellationToken.None);
        });
    }

    public Task OnStart(CancellationToken cancellationToken = default)
    {
        _started?.SetResult();
        _registration = _here.UnsafeRegister(static life => ((RelayLife)life!).OnArrival(), this);
        return Task.CompletedTask;
    }

    public Task OnStop(CancellationToken cancellationToken = default)
    {
        _isStopped = true;
        _registration.Unregister();
        return Task.CompletedTask;
    }

    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        // It has no state.
    }

    public void OnRehydrate(IRehydrationContext rehydrationContext) => HasMigrated = true;

    /// <summary>Orleans leaves an ended activation in its own silo's cache, so that silo's calls would keep creating relays.</summary>
    private async Task ForgetAddressAsync()
    {
        var directory = SiloInternals.LocatorsOf(Context.ActivationServices)(Context.GrainId.Type);
        await Context.Deactivated.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        directory.InvalidateCache(Context.Address);
    }

    private void OnArrival() => _host.Engine.Pacer.Post(Pacer.Deactivations, () => Context.Scheduler.QueueAction(() =>
    {
        if (_relay.HasStarted) Meet(ActivationFate.Ends);
        else if (!_isStopped) EndOnceStarted();
    }));

    /// <summary>Orleans holds a tick until the relay takes calls.</summary>
    private void EndOnceStarted() => Context.ActivationServices.GetRequiredService<ITimerRegistry>().RegisterGrainTimer(
        Context,
        static (life, _) =>
        {
            life.Meet(ActivationFate.Ends);
            return Task.CompletedTask;
        },
        this, new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan) { Interleave = true });
}
