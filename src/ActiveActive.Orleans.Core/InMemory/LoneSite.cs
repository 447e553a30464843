using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.SiteLink;
using Orleans.Storage;

namespace ActiveActive.Silo.InMemory;

/// <summary>
/// An application without site settings, in development: a single site whose own stores are in memory. Once any site setting is given,
/// a missing one is an error.
/// </summary>
internal sealed partial class LoneSite(InMemoryWorld world, SiloSettings settings, ILogger<LoneSite> logger) : IHostedLifecycleService
{
    private static readonly SiteId Id = SiteId.Parse("a");

    /// <summary>Whether no setting of a site or its storage is given.</summary>
    public static bool IsMeant(IConfiguration application)
    {
        // 'activeactive deploy' examines an application that may have some of them, and gets the rest from its deployment.
        if (CheckHook.FactsFile is not null) return true;
        var settings = new SettingsView(application);
        return (settings["Silo:Site"] ?? settings["Silo:ClusterId"] ?? settings["Streams:Hub"]) is null
            && !settings.Has<MembershipOptions>("Membership") && !settings.Has<StoreOptions>("Store")
            && !settings.Has<ArbiterOptions>("Arbiter") && !settings.Has<ReplicationSection>("Replication")
            && !settings.Has<SiteLinkOptions>("SiteLink");
    }

    /// <summary>Creates one.</summary>
    /// <param name="services">Get its start and stop.</param>
    public static InMemorySite Add(IServiceCollection services)
    {
        var world = new InMemoryWorld([Id], TimeProvider.System);
        // Use a factory: the container disposes only what it creates.
        services.AddSingleton(_ => world);
        services.AddHostedService<LoneSite>();
        services.AddOptions<SharingOptions>().PostConfigure<IHostEnvironment, Registrations>(KeepOwnProviders);
        return world.Sites[Id];
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        LogInMemory(settings.Site);
        return world.CreateGroupsAsync(settings, cancellationToken);
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Strong state in memory would forget what the application's providers keep. A check reports on two sites.</summary>
    private static void KeepOwnProviders(SharingOptions sharing, IHostEnvironment environment, Registrations registered)
    {
        if (!environment.IsDevelopment() || CheckHook.IsChecking) return;
        sharing.UsesOwnProviders = true;
        var databases = registered.Storage.Where(provider => IsDatabase(provider.Value)).Select(provider => provider.Key);
        foreach (var name in databases.Union(registered.TransactionalStorage)) sharing.KeepProviders.Add(name);
    }

    private static bool IsDatabase(Type? provider) =>
        provider is not null && provider != typeof(StrongGrainStorage) && !provider.IsAssignableTo(typeof(MemoryGrainStorage));

    [LoggerMessage(1, LogLevel.Warning,
        "No site is configured: running as the single site {Site}, on the application's own providers. What has no provider, such as "
        + "[StrongState] and [ReplicatedState], is in memory until the process exits")]
    private partial void LogInMemory(SiteId site);
}
