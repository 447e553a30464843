using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Options;

namespace ActiveActive.Silo;

/// <summary>
/// Holds the application's start until grains can be called, and then runs its start-up tasks. As in Orleans, its later hosted services and
/// its web server follow. Within the silo's own start the tasks would run before it can reach the other site.
/// </summary>
internal sealed partial class StartupTasks(
    IEnumerable<StartupTasks.Postponed> tasks, SiloSettings settings, ISiteLink link, StartingProbes probes, IOptions<HostOptions> host,
    IServiceProvider services, TimeProvider time, ILogger<StartupTasks> logger) : IHostedLifecycleService
{
    /// <summary>The other site may be down.</summary>
    private static readonly TimeSpan ForSites = TimeSpan.FromSeconds(20);

    /// <summary>Its groups then get a new owner, which takes a lease.</summary>
    private static readonly TimeSpan ForOwners = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    /// <summary>Call it after the silo's own hosted services have been added.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<StartingProbes>().AddHealthChecks().AddCheck<StartingProbes>(StartingProbes.Name);
        services.AddHostedService<StartupTasks>();
    }

    /// <summary>Says that the application may call grains at its start, even if it has no start-up task.</summary>
    public static void ExpectCalls(IServiceCollection services) => services.AddSingleton(new EarlyCalls());

    /// <summary>Runs the application's registrations, and expects calls if they add a hosted service.</summary>
    public static void Watch(IServiceCollection services, Action register)
    {
        var before = services.Count(service => service.ServiceType == typeof(IHostedService));
        register();
        if (services.Count(service => service.ServiceType == typeof(IHostedService)) > before) ExpectCalls(services);
    }

    /// <summary>Takes over the tasks that were added to a silo. Safe to call again.</summary>
    /// <param name="services">The application's services.</param>
    public static void Postpone(IServiceCollection services)
    {
        foreach (var task in services.Where(IsTask).ToArray())
        {
            services.Remove(task);
            services.AddSingleton(new Postponed(task.ImplementationFactory!));
        }
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        probes.AreTasksDue = true;
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) =>
        host.Value.ServicesStartConcurrently ? Task.CompletedTask : RunAsync(cancellationToken);

    /// <summary>Services that start concurrently have no order, so only now is the silo known to run.</summary>
    public Task StartedAsync(CancellationToken cancellationToken) =>
        host.Value.ServicesStartConcurrently ? RunAsync(cancellationToken) : Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static bool IsOwned(OwnershipSnapshot known) =>
        known.Groups.Count > 0
        && known.Groups.All(g => g.IsServedHere || (g.IsOwnerLive && (g.OwnerSite, g.OwnerSilo) != (known.Site, known.Silo)));

    /// <summary>Whether <c>AddStartupTask</c> registered it.</summary>
    private static bool IsTask(ServiceDescriptor service) =>
        !service.IsKeyedService && service.ServiceType == typeof(ILifecycleParticipant<ISiloLifecycle>)
        && service.Registrar() == typeof(SiloBuilderStartupExtensions);

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        if (tasks.Any() || services.GetService<EarlyCalls>() is not null)
        {
            if (settings.Memory is null && !host.Value.ServicesStartConcurrently) await probes.OpenAsync(cancellationToken);
            await UntilCallableAsync(cancellationToken);
        }

        foreach (var task in tasks)
            foreach (var part in SiloParts.Of((ILifecycleParticipant<ISiloLifecycle>)task.Create(services)))
                await part.OnStart(cancellationToken);
        probes.AreTasksDue = false;
    }

    /// <summary>A site that is down, and that no call needs, does not hold up the start.</summary>
    private async Task UntilCallableAsync(CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var ownership = settings.Arbiter.Kind.Length > 0 ? services.GetRequiredService<IGroupOwnership>() : null;
        var inventories = services.GetService<PeerInventories>();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var connections = link.Peers.ToDictionary(peer => peer.Site, peer => peer.WaitForConnectionAsync(over.Token));
        try
        {
            var needed = new HashSet<SiteId>();
            foreach (var site in connections.Keys)
                if (await HasDataForUsAsync(site, cancellationToken)) needed.Add(site);
            while (true)
            {
                var (known, waited) = (ownership?.Snapshot(), time.GetElapsedTime(began));
                var areOwned = known is null || IsOwned(known);
                var areReached = connections.All(one => one.Value.IsCompleted
                    || !(needed.Contains(one.Key) || known?.LiveSites?.Contains(one.Key) == true || inventories?.AreKnown == false));
                if ((areOwned || waited >= ForOwners) && (areReached || waited >= ForSites))
                {
                    if (!areOwned || !areReached) LogImpatient(logger, areOwned ? "another site is not reached" : "groups have no owner");
                    return;
                }

                await Task.Delay(LookEvery, time, cancellationToken);
            }
        }
        finally
        {
            await over.CancelAsync();
        }
    }

    /// <summary>A store that lacks a site's data serves no replicated grain alone.</summary>
    private async Task<bool> HasDataForUsAsync(SiteId site, CancellationToken cancellationToken)
    {
        if (!settings.Replication.Enabled) return false;
        var store = services.GetRequiredService<ReplicationRuntime>().Store;
        try
        {
            for (var partition = 0; partition < store.Keys.Count; partition++)
                if ((await store.Inbox.ReadAsync(partition, site, cancellationToken)).NeedsState) return true;
            return false;
        }
        catch (Exception error) when (error is not OutOfMemoryException && !cancellationToken.IsCancellationRequested)
        {
            return true; // without its own store, this site needs the other all the more
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Starting the application although {Obstacle}: its first grain calls may fail")]
    private static partial void LogImpatient(ILogger logger, string obstacle);

    /// <summary>A task.</summary>
    /// <param name="Create">Creates it.</param>
    internal sealed record Postponed(Func<IServiceProvider, object> Create);

    private sealed class EarlyCalls;
}
