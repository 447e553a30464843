using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using ActiveActive.Silo.Streams;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Options;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Silo;

/// <summary>
/// Holds the application's first calls until its grains can be called. In Orleans they can as soon as the silo is active, so a lifecycle
/// participant or a grain service may wait for one within the silo's start. Thread-safe.
/// </summary>
/// <remarks>What such a call needs would otherwise start after the silo, and two sites would wait for each other.</remarks>
internal sealed partial class EarlyCalls(
    SiloSettings settings, StartGate gate, IServiceProvider services, TimeProvider time, ILogger<StartupTasks> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The other site may be down.</summary>
    private static readonly TimeSpan ForSites = TimeSpan.FromSeconds(20);

    /// <summary>Its groups then get a new owner, which takes a lease.</summary>
    private static readonly TimeSpan ForOwners = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private Task? _callable;
    private bool _isOver;

    /// <summary>It goes first, since the participants of one stage are started in their order.</summary>
    public static void AddTo(IServiceCollection services) => services.AddSingleton<EarlyCalls>().Insert(
        0, ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<EarlyCalls>()));

    /// <summary>Before that stage no group could be found, so waiting would not help.</summary>
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(EarlyCalls), ServiceLifecycleStage.Active, starting =>
    {
        gate.Close((reference, request) => IsHeld(reference, request) ? WhenCallable(starting) : null);
        return Task.CompletedTask;
    });

    /// <summary>Called once the silo has started. It completes when the calls that were held have been let go.</summary>
    /// <param name="areMoreExpected">Whether to wait even if there were none.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    public async Task EndAsync(bool areMoreExpected, CancellationToken cancellationToken)
    {
        if (areMoreExpected) _ = WhenCallable(cancellationToken);
        lock (_gate) _isOver = true;
        await (_callable ?? Task.CompletedTask);
        gate.Open();
    }

    private static bool IsOwned(OwnershipSnapshot known) =>
        known.Groups.Count > 0
        && known.Groups.All(g => g.IsServedHere || (g.IsOwnerLive && (g.OwnerSite, g.OwnerSilo) != (known.Site, known.Silo)));

    /// <summary>Our own calls are what makes the grains callable, except those that publish and subscribe for the application.</summary>
    private bool IsHeld(GrainReference reference, IInvokable request)
    {
        if (reference.GrainId.IsSystemTarget() || reference.GrainId.IsClient()) return false;
        // A grain that runs already serves somebody else's call.
        if (services.GetRequiredService<IGrainContextAccessor>().GrainContext?.GrainId is { } caller
            && !caller.IsClient() && !caller.IsSystemTarget())
            return false;
        var called = request.GetInterfaceType();
        return called == typeof(ISharedStreamGrain) || !(OwnCalls.IsOurs(called) || OrleansRegistrations.IsOrleans(called.Assembly));
    }

    private Task? WhenCallable(CancellationToken starting)
    {
        lock (_gate)
        {
            if (_callable is not null || _isOver) return _callable;
            // It is no part of the call that happens to be the first.
            using (ExecutionContext.SuppressFlow()) return _callable = Task.Run(() => PrepareAsync(starting), CancellationToken.None);
        }
    }

    private async Task PrepareAsync(CancellationToken starting)
    {
        if (settings.Memory is null && !services.GetRequiredService<IOptions<HostOptions>>().Value.ServicesStartConcurrently)
            await services.GetRequiredService<StartingProbes>().OpenAsync(starting);
        await services.GetRequiredService<LinkServer>().StartAsync(starting);
        await services.GetRequiredService<PeerInventories>().StartAsync(starting);
        await services.GetRequiredService<PeerImports>().StartAsync(starting);
        await UntilCallableAsync(starting);
    }

    /// <summary>A site that is down, and that no call needs, does not hold up the start.</summary>
    private async Task UntilCallableAsync(CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var ownership = settings.Arbiter.Kind.Length > 0 ? services.GetRequiredService<IGroupOwnership>() : null;
        var inventories = services.GetService<PeerInventories>();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var connections = services.GetRequiredService<ISiteLink>().Peers
            .ToDictionary(peer => peer.Site, peer => peer.WaitForConnectionAsync(over.Token));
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
        var store = services.GetRequiredService<StoreConnection>().Store;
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
}
