using ActiveActive.Arbitration;

namespace ActiveActive.Silo.InMemory;

/// <summary>
/// The default for an application without site settings: a single site in memory. Once any site setting is given, a missing one is an
/// error.
/// </summary>
internal sealed partial class LoneSite(
    InMemoryWorld world, SiloSettings settings, IGroupOwnership ownership, TimeProvider time, ILogger<LoneSite> logger) : IHostedLifecycleService
{
    private static readonly SiteId Id = SiteId.Parse("a");

    /// <summary>Sections that say where a site is, or what it keeps its state in.</summary>
    private static readonly string[] Sections = ["Silo:Site", "Silo:ClusterId", "Membership", "Store", "Arbiter", "Replication", "SiteLink", "Streams"];

    /// <summary>Whether nothing is said of a site.</summary>
    public static bool IsMeant(IConfiguration configuration) => !Sections.Any(section => configuration.GetSection(section).Exists());

    /// <summary>Makes one.</summary>
    /// <param name="services">Get what starts and ends it.</param>
    public static InMemorySite Add(IServiceCollection services)
    {
        var world = new InMemoryWorld([Id], TimeProvider.System);
        // By a factory: the container ends what it makes.
        services.AddSingleton(_ => world);
        services.AddHostedService<LoneSite>();
        return world.Sites[Id];
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        LogInMemory(settings.Site);
        return world.CreateGroupsAsync(settings, cancellationToken);
    }

    /// <summary>There is nobody else to serve strong state until this silo does.</summary>
    public Task StartedAsync(CancellationToken cancellationToken) => StartupTasks.UntilOwnedAsync(ownership, time, cancellationToken);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(1, LogLevel.Warning,
        "No setting says what site this is: it runs as site {Site} on its own, and keeps everything in memory until it ends. Set Silo:Site and what the site keeps its state in "
        + "(docs/configuration.md)")]
    private partial void LogInMemory(SiteId site);
}
