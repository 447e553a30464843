using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using Microsoft.Extensions.Options;
using Orleans.Services;

namespace ActiveActive.Silo;

/// <summary>
/// Keeps a stopping silo's connections to gateways and front ends open until the calls that came over them are answered (S12). Orleans
/// waits only for those that run here. It would lose a call that is still being placed, and the answer of a silo that has just joined.
/// </summary>
internal sealed partial class ClientDrain(
    IServiceProvider services, IOptions<HostOptions> host, TimeProvider time, ILogger<ClientDrain> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>A client forgets what it was told if it still finds the silo among the members one refresh period later.</summary>
    private static readonly TimeSpan RemindEvery = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<GrainId, bool> _silent = new();

    private ISiloStatusOracle Silos => field ??= services.GetRequiredService<ISiloStatusOracle>();

    private TimeSpan Whole => host.Value.ShutdownTimeout is { Ticks: > 0 } limit ? limit : TimeSpan.MaxValue;

    /// <summary>Those that can answer, which takes an active silo.</summary>
    private IEnumerable<GrainId> Clients => Silos.GetActiveSilos().Length > 0
        ? GatewayInternals.ConnectedClients(services).Where(client => ClientIds.HasOpenCalls(client) && !_silent.ContainsKey(client))
        : [];

    public static void AddTo(ISiloBuilder silo) => silo.AddGrainService<ClientDrainService>().Services
        .AddSingleton<SiloServices<IClientDrainService>>().AddSingleton<ILifecycleParticipant<ISiloLifecycle>, ClientDrain>();

    public void Participate(ISiloLifecycle observer)
    {
        // Not in the stage in which strong state replaces the locators too.
        observer.Subscribe(nameof(ClientDrain), ServiceLifecycleStage.Active + 1, _ => Task.CompletedTask, BeginAsync);
        observer.Subscribe(nameof(ClientDrain), UnfinishedWork.AfterGrains, _ => Task.CompletedTask, EndAsync);
    }

    /// <summary>
    /// A client that misses the silo among the members before it is told closes the connection, with its calls unanswered. Orleans tells it
    /// too, but does not wait until it has heard.
    /// </summary>
    private async Task BeginAsync(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested) return;
        ConnectedClientLocator.Install(services);
        RemindAsync(cancellationToken).Ignore();
        await Task.WhenAll(Clients.Select(AnnounceAsync)).ConfigureAwait(false);

        async Task AnnounceAsync(GrainId client)
        {
            // With no silo to pass them on to, Orleans would reject the calls that have yet to begin.
            if (await TellAsync(client, cancellationToken).ConfigureAwait(false) is { IsOfSite: true })
                await OutlastCallsAsync(client, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task RemindAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(RemindEvery, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Silos.CurrentStatus != SiloStatus.Active || cancellationToken.IsCancellationRequested) return;

            // A client that is silent must not make the others forget.
            foreach (var client in Clients) TellAsync(client, cancellationToken).Ignore();
        }
    }

    private Task EndAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(Clients.Select(client => OutlastCallsAsync(client, cancellationToken)));

    private async Task OutlastCallsAsync(GrainId client, CancellationToken cancellationToken)
    {
        // A long poll must leave time for the other steps.
        var (began, patience) = (time.GetTimestamp(), Whole / 3);

        // A call that was waiting to be written during one look is counted in the next.
        for (var (quiet, isLogged) = (0, false); quiet < 2 && time.GetElapsedTime(began) < patience;)
        {
            if (await TellAsync(client, cancellationToken).ConfigureAwait(false) is not { Calls: var calls }) return;
            if (calls > 0 && !isLogged) LogWaiting(logger, patience, calls, client);
            (quiet, isLogged) = calls > 0 ? (0, true) : (quiet + 1, isLogged);
        }
    }

    /// <returns>Its open calls, after at least one <see cref="LookEvery"/>; null if it is not waited for.</returns>
    private async Task<OpenCallCount?> TellAsync(GrainId client, CancellationToken cancellationToken)
    {
        if (!MayWait()) return null;
        var (silos, began) = (services.GetRequiredService<SiloServices<IClientDrainService>>(), time.GetTimestamp());
        var calls = silos.At(silos.Self).DrainAsync(client);
        calls.Ignore();
        do await Task.Delay(LookEvery, time, CancellationToken.None).ConfigureAwait(false);
        while (!calls.IsCompleted && time.GetElapsedTime(began) < Whole / 10 && MayWait());

        if (calls.IsCompletedSuccessfully) return await calls.ConfigureAwait(false);
        if (MayWait() && _silent.TryAdd(client, true))
            LogNotTold(logger, client, calls.Exception?.InnerException?.Message ?? "it has not answered");
        return null;

        bool MayWait() => !cancellationToken.IsCancellationRequested && Clients.Contains(client);
    }

    [LoggerMessage(1, LogLevel.Information, "the stop waits up to {Limit} for {Calls} calls that {Client} has sent through this silo")]
    private static partial void LogWaiting(ILogger logger, TimeSpan limit, long calls, GrainId client);

    [LoggerMessage(2, LogLevel.Warning, "the stop does not wait for the calls of {Client}: {Reason}")]
    private static partial void LogNotTold(ILogger logger, GrainId client, string reason);
}

/// <summary>Asks for its own silo. The answer comes through another, which finds only services in a silo that is stopping.</summary>
[Alias("aa.IClientDrainService")]
internal interface IClientDrainService : IGrainService
{
    [Alias("Drain")]
    Task<OpenCallCount> DrainAsync(GrainId client);
}

internal sealed class ClientDrainService(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, IGrainFactory grains, ILocalSiloDetails details, ISiloStatusOracle silos)
    : GrainService(id, silo, loggers), IClientDrainService
{
    public Task<OpenCallCount> DrainAsync(GrainId client) => grains.GetGrain<IOpenCalls>(ClientIds.OpenCallsOf(client))
        .DrainAsync(details.SiloAddress, details.GatewayAddress, [.. silos.GetActiveSilos()]);
}
