using ActiveActive.Arbitration;
using ActiveActive.SiteLink;

namespace ActiveActive.Silo;

/// <summary>
/// Defers the application's start-up tasks until it has started. Otherwise they would run before the silo can reach the other site, which
/// may own a grain they call, and the two sites would wait for each other.
/// </summary>
internal sealed class StartupTasks(
    IEnumerable<StartupTasks.Postponed> tasks, IServiceProvider services, ISiteLink link, IGroupOwnership ownership, TimeProvider time)
    : IHostedLifecycleService
{
    /// <summary>Wait for the other site, which may be down, then for all groups to be owned (one lease if an owner died).</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    /// <summary>Removes the tasks that were added to a silo.</summary>
    /// <param name="services">The application's services.</param>
    public static void Postpone(IServiceCollection services)
    {
        var tasks = services.Where(IsTask).ToArray();
        if (tasks.Length == 0) return;
        foreach (var task in tasks)
        {
            services.Remove(task);
            services.AddSingleton(new Postponed(task.ImplementationFactory!));
        }

        services.AddHostedService<StartupTasks>();
    }

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        foreach (var peer in link.Peers)
            await peer.WaitForConnectionAsync(cancellationToken).WaitAsync(Patience, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await UntilOwnedAsync(ownership, time, cancellationToken);
        foreach (var task in tasks)
            foreach (var part in SiloParts.Of((ILifecycleParticipant<ISiloLifecycle>)task.Create(services)))
                await part.OnStart(cancellationToken);
    }

    /// <summary>Waits, with a timeout, for every strong state group to have an owner.</summary>
    public static async Task UntilOwnedAsync(IGroupOwnership ownership, TimeProvider time, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        while (!IsOwned(ownership.Snapshot()) && time.GetElapsedTime(began) < Patience)
            await Task.Delay(LookEvery, time, cancellationToken);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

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

    /// <summary>A task.</summary>
    /// <param name="Create">Creates it.</param>
    internal sealed record Postponed(Func<IServiceProvider, object> Create);
}
