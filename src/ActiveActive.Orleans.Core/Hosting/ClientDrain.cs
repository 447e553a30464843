using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using Orleans.Services;

namespace ActiveActive.Silo;

/// <summary>
/// Keeps a stopping silo's connections to gateways and front ends open until the calls that came over them are answered (S12). Orleans
/// waits only for those that run here. It would lose a call that is still being placed, and the answer of a silo that has just joined.
/// </summary>
internal sealed partial class ClientDrain(
    IServiceProvider services, SiloStop stop, TimeProvider time, ILogger<ClientDrain> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>A client forgets what it was told if it still finds the silo among the members one refresh period later.</summary>
    private static readonly TimeSpan RemindEvery = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<GrainId, bool> _silent = new();

    private ISiloStatusOracle Silos => field ??= services.GetRequiredService<ISiloStatusOracle>();

    /// <summary>Those that can answer, which takes an active silo.</summary>
    private IEnumerable<GrainId> Clients => Silos.GetActiveSilos().Length > 0
        ? GatewayInternals.ConnectedClients(services).Where(client => ClientIds.HasOpenCalls(client) && !_silent.ContainsKey(client))
        : [];

    public static void AddTo(ISiloBuilder silo) => silo.AddGrainService<ClientDrainService>().Services
        .AddSingleton<SiloServices<IClientDrainService>>().AddSingleton<ILifecycleParticipant<ISiloLifecycle>, ClientDrain>();

    public void Participate(ISiloLifecycle observer)
    {
        stop.Join(observer);
        var hooks = OptionalHooks.Of(services);
        if (!hooks.Has(typeof(GatewayInternals)) || !hooks.Has(typeof(StopInternals))) return;
        stop.On(StopPhase.Announcement, BeginAsync);
        stop.On(StopPhase.Callers, (share, token) => Task.WhenAll(Clients.Select(client => OutlastCallsAsync(client, share, token))));
    }

    /// <summary>
    /// A client that misses the silo among the members before it is told closes the connection, with its calls unanswered. Orleans tells it
    /// too, but does not wait until it has heard.
    /// </summary>
    private async Task BeginAsync(TimeSpan share, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested) return;
        ConnectedClientLocator.Install(services);
        RemindAsync(share, cancellationToken).Ignore();
        await Task.WhenAll(Clients.Select(AnnounceAsync)).ConfigureAwait(false);

        async Task AnnounceAsync(GrainId client)
        {
            // With no silo to pass them on to, Orleans would reject the calls that have yet to begin.
            if (await TellAsync(client, share, cancellationToken).ConfigureAwait(false) is { IsOfSite: true })
                await OutlastCallsAsync(client, share, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task RemindAsync(TimeSpan share, CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(RemindEvery, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Silos.CurrentStatus != SiloStatus.Active || cancellationToken.IsCancellationRequested) return;

            // A client that is silent must not make the others forget.
            foreach (var client in Clients) TellAsync(client, share, cancellationToken).Ignore();
        }
    }

    private async Task OutlastCallsAsync(GrainId client, TimeSpan share, CancellationToken cancellationToken)
    {
        var isLogged = false;
        await CallerDrain.AskAsync(AskAsync, share, time).ConfigureAwait(false);

        async Task<long?> AskAsync()
        {
            var calls = (await TellAsync(client, share, cancellationToken).ConfigureAwait(false))?.Calls;
            if (calls > 0 && !isLogged) LogWaiting(logger, share, calls.Value, client);
            isLogged |= calls > 0;
            return calls;
        }
    }

    /// <returns>Its open calls; null if it has gone, or is silent for a third of the share.</returns>
    private async Task<OpenCallCount?> TellAsync(GrainId client, TimeSpan share, CancellationToken cancellationToken)
    {
        if (!MayWait()) return null;
        var (silos, began) = (services.GetRequiredService<SiloServices<IClientDrainService>>(), time.GetTimestamp());
        var calls = silos.At(silos.Self).DrainAsync(client);
        calls.Ignore();
        do await Task.Delay(LookEvery, time, CancellationToken.None).ConfigureAwait(false);
        while (!calls.IsCompleted && time.GetElapsedTime(began) < share / 3 && MayWait());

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
