using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActiveActive;

/// <summary>
/// Owns a silo's stop (S12, S27): the order of its phases, and their shares of the host's shutdown timeout. Each part of the silo gives
/// it the steps that it has for a phase. Thread-safe.
/// </summary>
internal sealed class SiloStop(IOptions<HostOptions> host) : IHostedLifecycleService
{
    /// <summary>The first stage of a silo's lifecycle that stops after Orleans has deactivated its grains.</summary>
    private const int AfterGrains = ServiceLifecycleStage.BecomeActive - 2;

    /// <summary>What ASP.NET gives open requests by default.</summary>
    private static readonly TimeSpan UsualForRequests = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<(StopPhase Phase, StopStep Step)> _steps = [];

    /// <summary>By the system's clock, as the host times its own deadline.</summary>
    private readonly Lazy<long> _began = new(TimeProvider.System.GetTimestamp);

    private Task? _leaving;
    private bool _isGraceful;
    private bool _hasJoined;

    /// <summary>Asks whether another silo, in any site, could take this one's grains.</summary>
    public Func<Task<bool>>? HasSuccessor { get; set; }

    private TimeSpan Left
    {
        get
        {
            var whole = host.Value.ShutdownTimeout > TimeSpan.Zero ? host.Value.ShutdownTimeout : TimeSpan.FromDays(1);
            var spent = TimeProvider.System.GetElapsedTime(_began.Value);
            return spent < whole ? whole - spent : TimeSpan.Zero;
        }
    }

    /// <summary>Safe to call again.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(SiloStop))) return;
        services.AddSingleton<SiloStop>();

        // The first service is told last, so the application's own still have a whole silo when they hear of the stop.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => provider.GetRequiredService<SiloStop>()));
    }

    /// <summary>Call it after the application's own services, whose time counts too: the last service is told first.</summary>
    public static void AddClockTo(IServiceCollection services) => services.AddHostedService<Clock>();

    /// <summary>The steps of one phase begin in the order in which they were given, and run side by side.</summary>
    public void On(StopPhase phase, StopStep step) => _steps.Enqueue((phase, step));

    /// <summary>Puts the later phases between Orleans' own. Safe to call again.</summary>
    public void Join(ILifecycleObservable silo)
    {
        if (Interlocked.Exchange(ref _hasJoined, true)) return;
        Subscribe(ServiceLifecycleStage.Active + 1, token => RunAsync(StopPhase.Announcement, token));
        Subscribe(ServiceLifecycleStage.Active, BeforeMembershipEndsAsync);
        Subscribe(AfterGrains, AfterGrainsAsync);

        void Subscribe(int stage, Func<CancellationToken, Task> stop) =>
            silo.Subscribe(nameof(SiloStop), stage, _ => Task.CompletedTask, stop);
    }

    /// <summary>Runs before the host stops anything. The very last silo serves its grains for as long as it has callers.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        _ = _began.Value;
        _isGraceful = !cancellationToken.IsCancellationRequested;
        if (_isGraceful && HasSuccessor is not null && await HasSuccessor().ConfigureAwait(false))
            await (_leaving ??= LeaveAsync(cancellationToken)).ConfigureAwait(false);
        await RunAsync(StopPhase.Link, cancellationToken).ConfigureAwait(false);
        await RunAsync(StopPhase.Requests, cancellationToken).ConfigureAwait(false);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>How long a phase waits for somebody else. None can use up the time of those after it. Pure.</summary>
    internal static TimeSpan ShareOf(StopPhase phase, TimeSpan left) => phase == StopPhase.Requests
        ? TimeSpan.FromTicks(Math.Clamp(UsualForRequests.Ticks, left.Ticks / 4, left.Ticks - (left.Ticks / 3)))
        : left / 3;

    private async Task LeaveAsync(CancellationToken cancellationToken)
    {
        await RunAsync(StopPhase.Workers, cancellationToken).ConfigureAwait(false);
        await RunAsync(StopPhase.Grains, cancellationToken).ConfigureAwait(false);
        await RunAsync(StopPhase.QueuedCalls, cancellationToken).ConfigureAwait(false);
    }

    private async Task BeforeMembershipEndsAsync(CancellationToken cancellationToken)
    {
        // A stop whose time has run out by now still has to say what it leaves.
        if (_isGraceful || !cancellationToken.IsCancellationRequested)
            await (_leaving ??= LeaveAsync(cancellationToken)).ConfigureAwait(false);
        await RunAsync(StopPhase.Ownership, cancellationToken).ConfigureAwait(false);
    }

    private Task AfterGrainsAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(RunAsync(StopPhase.Callers, cancellationToken), RunAsync(StopPhase.Shipment, cancellationToken));

    private Task RunAsync(StopPhase phase, CancellationToken cancellationToken)
    {
        var share = ShareOf(phase, Left);
        return Task.WhenAll(_steps.Where(one => one.Phase == phase).Select(one => one.Step(share, cancellationToken)));
    }

    private sealed class Clock(SiloStop stop) : IHostedLifecycleService
    {
        public Task StoppingAsync(CancellationToken cancellationToken) => Task.FromResult(stop._began.Value);

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}

/// <summary>One part's work in one phase of a <see cref="SiloStop"/>.</summary>
/// <param name="share">How long it may wait for somebody else. Work that makes progress may take longer.</param>
/// <param name="cancellationToken">Cancelled at the stop's deadline.</param>
internal delegate Task StopStep(TimeSpan share, CancellationToken cancellationToken);

/// <summary>In their order. The very last silo puts off the first three until after <see cref="Announcement"/>.</summary>
internal enum StopPhase
{
    /// <summary>Stateless workers finish their queues, while the grains that they flush to can be reached.</summary>
    Workers,

    /// <summary>Grains with strong state save, and their groups are handed over.</summary>
    Grains,

    /// <summary>The calls that were queued here follow their grains.</summary>
    QueuedCalls,

    /// <summary>Other sites finish their calls, and turn to other silos.</summary>
    Link,

    /// <summary>The web server finishes its requests. The host then stops the application's services.</summary>
    Requests,

    /// <summary>Gateways and front ends are told to call other silos.</summary>
    Announcement,

    /// <summary>The silo stops speaking to the arbiter. Orleans then ends its membership, and deactivates the other grains.</summary>
    Ownership,

    /// <summary>Silos, gateways and front ends get the answers to what they have sent through this silo.</summary>
    Callers,

    /// <summary>Meanwhile a site's last silo ships its replicated writes.</summary>
    Shipment,
}
