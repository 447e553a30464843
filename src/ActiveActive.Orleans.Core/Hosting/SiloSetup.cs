using System.Net;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using ActiveActive.Silo.InMemory;
using ActiveActive.Silo.Journals;
using ActiveActive.Silo.Streams;
using ActiveActive.SiteLink;
using ActiveActive.SiteLink.InMemory;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>Adds a silo's components to an application.</summary>
internal static class SiloSetup
{
    /// <returns>The key for dashboard and faults; null if there is none.</returns>
    public static OperationsKey? AddSilo(this SiloHostBuilder builder, SiloSettings settings, TimeProvider time)
    {
        var (services, key) = (builder.Services, ReadKey(settings.Silo));
        if (key is not null)
            PlainTextRule.RefusePlaceholder(
                "Silo:OperationsKeyFile", settings.Silo.OperationsKeyFile, key, IPAddress.IsLoopback(settings.OperationsAddress));
        settings.Security.AddTo(services);
        var hostOfOrleans = services.FirstOrDefault(IsHostOfOrleans);
        services.Apply<HostOptions>(settings.IsGiven("Silo:ShutdownTimeout"), o => o.ShutdownTimeout = settings.Silo.ShutdownTimeout);
        services.AddSingleton(time);
        services.AddSingleton<UnfinishedWork>();
        services.AddSingleton<ISiteIdentity>(new SiteIdentity(settings.Site));
        services.AddTraces(builder.Configuration).AddOperations("silo", settings.Silo.Name);
        services.AddArbiter(settings.Arbiter, settings.Memory, settings.FarSite);
        ReusedStreams.AddTo(services);
        ApplicationHealth.AddTo(services);
        QuietLogs.AddTo(services);
        VisibleLogs.AddTo(services);
        services.AddHostedService<StarvationGuard>();
        SiloStart.AddTo(services);
        SiloPages.AddTo(builder, settings, key);
        AddSiteLink(builder, settings);
        if (settings.Memory is { } memory) AddLinkInMemory(services, settings, memory);
        // Where Orleans was added first, it must still start after the link, and stop before it.
        if (hostOfOrleans is not null && services.Remove(hostOfOrleans)) services.Add(hostOfOrleans);
        var packages = SiloPackages.Load();
        builder.UseOrleans(silo =>
        {
            Configure(silo, settings, packages);
            if (OperationsTelemetry.AreTraced(builder.Configuration)) silo.AddActivityPropagation();
        });
        // Last, because the application may register more. A third-party container is filled by then, so also now.
        Cover(services);
        LinkServer.AddTo(services);
        StartupTasks.AddTo(services);
        builder.AtBuild(() =>
        {
            Cover(services);
            StrongTransactionAgent.Install(services);
            SiloStop.AddClockTo(services);
        });
        return key;
    }

    /// <summary>Applies the application's silo configuration.</summary>
    public static void Extend(this SiloHostBuilder builder, Action<ISiloBuilder>? configure)
    {
        if (configure is null) return;
        StartupTasks.Watch(builder.Services, () => builder.UseOrleans(configure));
        Cover(builder.Services);
        StrongTransactionAgent.Install(builder.Services); // an application that had transactions before says UseTransactions()
    }

    /// <summary>Applies a setting of ours to options of Orleans or the host. A default goes first, so the application wins.</summary>
    public static void Apply<TOptions>(this IServiceCollection services, bool isGiven, Action<TOptions> set) where TOptions : class =>
        services.Insert(
            isGiven ? services.Count : 0, ServiceDescriptor.Singleton<IConfigureOptions<TOptions>>(new ConfigureOptions<TOptions>(set)));

    /// <summary>Adapts what has been registered with Orleans so far. Safe to call again.</summary>
    private static void Cover(IServiceCollection services)
    {
        CallTraces.Restrict(services);
        StartupTasks.Postpone(services);
        StandIns.Install(services);
        StandInReminders.Install(services);
        StandInJournals.Install(services);
        StandInQueues.Install(services);
        SharedBroadcasts.Install(services);
        IncomingCalls.PutFirst(services);
    }

    private static bool IsHostOfOrleans(ServiceDescriptor service) =>
        service.ServiceType == typeof(IHostedService) && service.RegisteredClass() == OrleansRegistrations.SiloHost;

    private static OperationsKey? ReadKey(SiloOptions options)
    {
        if (options.OperationsKeyFile.Length == 0) return null;
        try
        {
            return OperationsKeyFile.FollowOrCreate(options.OperationsKeyFile);
        }
        catch (Exception error) when (error is FormatException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException(
                "Silo:OperationsKeyFile", options.OperationsKeyFile, $"{error.Message} Specify a file that this process can read.");
        }
    }

    private static void AddSiteLink(SiloHostBuilder builder, SiloSettings settings)
    {
        var section = new SettingsView(builder.Configuration).Ours<SiteLinkOptions>("SiteLink", new());
        builder.Services.AddSiteLink(section, link =>
        {
            (link.Site, link.Name) = (settings.Silo.Site, settings.Silo.Name);
            (link.FaultsEnabled, link.Distance) = (settings.Faults.Enabled, settings.Faults.LinkDelay);
            // If all silos of this site stop, a peer finds no other and stays until disconnected. Leave time for the rest of shutdown.
            if (string.IsNullOrWhiteSpace(section[nameof(link.DrainTimeout)])) link.DrainTimeout = settings.Silo.ShutdownTimeout / 5;
        });
        builder.Services.AddOptions<SiteLinkOptions>().Configure<SiloSettings>(
            (link, settled) => link.ServiceId = ReplicatedKeys.Qualify(settled.Silo.ServiceId, settled.Replication.Partitions));
    }

    /// <summary>Replaces the real link, with its listener and certificates.</summary>
    private static void AddLinkInMemory(IServiceCollection services, SiloSettings settings, InMemorySite memory)
    {
        services.AddSingleton(provider => new VolatileLink(
            settings.Site, settings.Silo.Name, memory.Others, memory.World.Links, provider.GetRequiredService<HandlerRegistry>(),
            provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<IOptions<SiteLinkOptions>>().Value,
            provider.GetRequiredService<ILogger<VolatileLink>>()));
        services.AddHostedService(provider =>
        {
            var link = provider.GetRequiredService<VolatileLink>();
            provider.GetRequiredService<SiloStop>().On(StopPhase.Link, link.DrainAsync);
            return link;
        });
        services.Replace(ServiceDescriptor.Singleton<ISiteLink>(provider => provider.GetRequiredService<VolatileLink>()));
    }

    private static void UseSockets(ISiloBuilder silo, SiloSettings settings)
    {
        var options = settings.Silo;
        silo.ConfigureEndpoints(settings.Address, options.SiloPort!.Value, options.GatewayPort!.Value, listenOnAnyHostAddress: false);
        silo.Configure<EndpointOptions>(o =>
        {
            o.SiloListeningEndpoint = new IPEndPoint(settings.ListenAddress, options.SiloPort!.Value);
            o.GatewayListeningEndpoint = new IPEndPoint(settings.ListenAddress, options.GatewayPort!.Value);
        });
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, CrashDetector>();
    }

    private static void Configure(ISiloBuilder silo, SiloSettings settings, ISiloPackage[] packages)
    {
        var options = settings.Silo;
        ServiceIdChoice.AddTo(silo.Services, settings);
        silo.Configure<Orleans.Configuration.SiloOptions>(o => o.SiloName = options.Name);
        if (!settings.HasOwnTransport) UseSockets(silo, settings);
        silo.Services.Apply<GrainDirectoryOptions>(settings.IsGiven("Silo:RememberedPlaces"), o => o.CacheSize = options.RememberedPlaces);
        silo.Services.Apply<SiloMessagingOptions>(
            settings.IsGiven("Silo:ResponseTimeout"), o => o.ResponseTimeout = o.SystemResponseTimeout = options.ResponseTimeout);
        // Gateways probe their connections through 32 stateless Orleans grains; by default each checks for idle workers twice a second.
        silo.Services.Apply<StatelessWorkerOptions>(isGiven: false, o => o.IdleWorkersInspectionPeriod = TimeSpan.FromSeconds(10));
        silo.UseSiteMembership(settings.Membership, settings.Memory);
        InstallationGuard.AddTo(silo.Services, settings);
        silo.AddSiteStore(settings.Store).AddStateClasses(settings.Store);
        silo.AddReplication(settings);
        silo.AddStrong(settings).AddSharing(settings.Sharing);
        silo.AddShards(settings);
        silo.AddImport();
        silo.AddFaults(settings.Faults);
        SiloPackages.AddTo(silo, settings, packages);
        silo.AddStreamsInMemory(settings);
        Views.StateViews.AddTo(silo.Services);
        SiteCheckup.AddTo(silo);
        ClientDrain.AddTo(silo);
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, RequestDrain>();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, HookCheck>();
        if (settings.Arbiter.Kind.Length > 0) PeerSubscribers.AddTo(silo.Services);
        if (settings.Arbiter.Kind.Length > 0) SharingAgreement.AddTo(silo.Services);
        if (settings.Arbiter.Kind.Length > 0) Export.PauseCopy.AddTo(silo.Services);
    }
}

/// <summary>The site this silo was configured for.</summary>
internal sealed class SiteIdentity(SiteId site) : ISiteIdentity
{
    public SiteId Site => site;
}

/// <summary>Log levels that keep a silo's log readable. The application's own settings take precedence.</summary>
internal static class QuietLogs
{
    private static readonly Dictionary<string, LogLevel> Levels = new()
    {
        ["Orleans"] = LogLevel.Warning,
        ["Orleans.Runtime.MembershipService"] = LogLevel.Information,
        ["Orleans.Runtime.Watchdog"] = LogLevel.Error,
        // These errors are also thrown, with a message that names the remedy.
        ["Orleans.Persistence.RedisGrainStorage"] = LogLevel.None,
        ["ActiveActive.Silo.GuardedGrainStorage"] = LogLevel.None,
        ["Microsoft.Extensions.Diagnostics.HealthChecks"] = LogLevel.None,
        ["Polly"] = LogLevel.Warning,
    };

    /// <summary>Inserts them first: of two rules for a category, the later one wins.</summary>
    public static void AddTo(IServiceCollection services) => services.Configure<LoggerFilterOptions>(options =>
    {
        foreach (var (category, level) in Levels) options.Rules.Insert(0, new LoggerFilterRule(null, category, level, null));
    });
}
