using Microsoft.Extensions.Options;

namespace ActiveActive.Silo;

/// <summary>
/// Holds the application's start until grains can be called, and then runs its start-up tasks. As in Orleans, its later hosted services and
/// its web server follow. Within the silo's own start the tasks would run before it can reach the other site.
/// </summary>
internal sealed class StartupTasks(
    IEnumerable<StartupTasks.Postponed> tasks, EarlyCalls calls, StartingProbes probes, IOptions<HostOptions> host,
    IServiceProvider services) : IHostedLifecycleService
{
    /// <summary>Call it after the silo's own hosted services have been added.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<StartingProbes>().AddHealthChecks()
            .AddCheck<StartingProbes>(StartingProbes.Name, tags: [OwnHealthChecks.Tag]);
        EarlyCalls.AddTo(services);
        services.AddHostedService<StartupTasks>();
    }

    /// <summary>Says that the application may call grains at its start, even if it has no start-up task.</summary>
    public static void ExpectCalls(IServiceCollection services) => services.AddSingleton(new ExpectedCalls());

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

    /// <summary>Whether <c>AddStartupTask</c> registered it.</summary>
    private static bool IsTask(ServiceDescriptor service) =>
        !service.IsKeyedService && service.ServiceType == typeof(ILifecycleParticipant<ISiloLifecycle>)
        && service.Registrar() == typeof(SiloBuilderStartupExtensions);

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        await calls.EndAsync(areMoreExpected: tasks.Any() || services.GetService<ExpectedCalls>() is not null, cancellationToken);
        foreach (var task in tasks)
            foreach (var part in SiloParts.Of((ILifecycleParticipant<ISiloLifecycle>)task.Create(services)))
                await part.OnStart(cancellationToken);
        probes.AreTasksDue = false;
    }

    /// <summary>A task.</summary>
    /// <param name="Create">Creates it.</param>
    internal sealed record Postponed(Func<IServiceProvider, object> Create);

    private sealed class ExpectedCalls;
}
