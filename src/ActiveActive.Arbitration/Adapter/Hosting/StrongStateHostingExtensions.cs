using ActiveActive;
using ActiveActive.Arbitration;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainReferences;
using Orleans.Metadata;
using Orleans.Runtime;
using Orleans.Timers;

namespace Orleans.Hosting;

/// <summary>Adds strong state to a silo.</summary>
public static class StrongStateHostingExtensions
{
    /// <summary>
    /// Adds <c>[StrongState]</c> with its transactions, runtime and operations. Needs these services: <see cref="ISiteIdentity"/>,
    /// <see cref="IArbiter"/>, <see cref="IStrongStore"/> (see <see cref="AddRedisStrongStore"/>) and, with more than one site,
    /// <c>AddSiteLink</c>.
    /// </summary>
    /// <param name="builder">The silo.</param>
    /// <param name="configure">Sets the options; checked at start.</param>
    public static ISiloBuilder UseStrongState(this ISiloBuilder builder, Action<StrongStateOptions> configure)
    {
        var services = builder.Services;
        services.AddOptions<StrongStateOptions>().Configure(configure).ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<StrongStateOptions>, StrongStateOptionsValidator>());
        services.AddMetrics();
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<SharedGrains>();
        services.TryAddSingleton<ProviderClaims>();
        services.TryAddSingleton<StrongMetrics>();
        services.TryAddSingleton<StrongDiagnostics>();
        services.TryAddSingleton<IStrongStateCodec, JsonStrongStateCodec>();
        StrongStateRuntime.AddTo(services);
        services.AddSingleton<StrongGrains>().AddSingleton<ActivationHost>();
        services.TryAddSingleton<StrongReminders>();
        services.AddSingleton<IStrongReminders>(provider => provider.GetRequiredService<StrongReminders>());
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<StrongReminders>());
        services.TryAddSingleton<OrleansReminders>();
        services.TryAddSingleton<IReminderRegistry>(provider => provider.GetRequiredService<OrleansReminders>());
        services.AddSingleton<IAttributeToFactoryMapper<StrongStateAttribute>, StrongStateFactory>();
        services.AddSingleton<IGrainPropertiesProvider, StrongGrainProperties>();
        services.AddSingleton<IConfigureGrainTypeComponents, StrongGrainActivators>();
        services.AddKeyedTransient<IGrainExtension>(
            KeyedService.AnyKey,
            (provider, type) => StrongRelay.ExtensionOf(provider.GetRequiredService<IGrainContextAccessor>().GrainContext, (Type)type!)!);
        services.AddTransient<IConfigurationValidator, StrongStateCheck>();
        services.AddSingleton<IDataNotes, DataNotes>();
        services.AddSiteLinkHandler<StrongStoreHandler>(StrongStoreHandler.Name);
        services.AddSiteLinkHandler<CopyReadHandler>(CopyReadHandler.Name);
        services.AddSiteLinkHandler<GroupRequestHandler>(GroupRequestHandler.Name);
        services.AddSiteLinkHandler<StrongCallHandler>(StrongCallHandler.Name);
        services.AddSiteLinkHandler<SharedManagement>(SharedManagement.Name);
        services.AddSiteLinkHandler<OwnerGossip>(OwnerGossip.Name);
        services.AddGrainService<OwnerGossipService>();
        services.AddSiteLinkHandler<ReminderCalls>(ReminderCalls.Name);
        services.AddSiteLinkHandler<FormerRemindersHandler>(FormerRemindersHandler.Name);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStrongCallForwarder, SiteLinkCallForwarder>());
        services.AddHealthChecks().AddCheck<StrongStateHealthCheck>("strong-state", tags: [OwnHealthChecks.Tag]);
        builder.AddPlacement();
        services.AddSingleton<StrongRedirects>().AddSingleton<OneWayCalls>().AddSingleton<StatelessWorkers>();
        services.AddSingleton<IConfigureGrainTypeComponents>(provider => provider.GetRequiredService<StatelessWorkers>());
        services.AddGrainService<PauseService>().AddSingleton<PausedGrains>()
            .AddSingleton<IConfigureGrainTypeComponents>(provider => provider.GetRequiredService<PausedGrains>());
        builder.AddIncomingGrainCallFilter<StrongIncomingFilter>().AddCallOutcomes();
        // During a handover a waiting call passes from the grain to a relay, perhaps back, and on to the next holder.
        builder.Configure<SiloMessagingOptions>(o => o.MaxForwardCount = Math.Max(o.MaxForwardCount, 8));
        SiloStop.AddTo(services);
        builder.AddTransactionAgent().AddGrainExtension<ITransactionParticipant, ParticipantExtension>();
        services.TryAddSingleton<IStrongTransactions, StrongTransactions>();
        builder.AddGrainExtension<IEventInbox, EventInbox>();
        services.TryAddSingleton<IOutbox, StrongOutbox>();
        services.AddSingleton<RedirectedCalls>();
        builder.AddQueues(provider => provider.GetRequiredService<IOptions<StrongStateOptions>>().Value.MaxWaitingBytes);
        services.AddSingleton<SiteLinkCalls>().AddSingleton<DirectCalls>().AddSingleton<CallCrossings>();
        services.AddSingleton<OtherSiteCalls>().AddSingleton<ObserverIds>().AddSingleton<ClientLocations>();
        services.Insert(
            0, ServiceDescriptor.Singleton<IGrainReferenceActivatorProvider, StrongReferenceProvider>());
        return builder;
    }

    /// <summary>
    /// For a silo without an arbiter, where ownership cannot be proven: makes grains with <c>[StrongState]</c> refuse every call as known
    /// not applied. Other grains work normally.
    /// </summary>
    /// <param name="builder">The silo.</param>
    /// <param name="reason">Told to callers: what is missing, and what to do.</param>
    public static ISiloBuilder RefuseStrongState(this ISiloBuilder builder, string reason)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        builder.Services.AddSingleton<IAttributeToFactoryMapper<StrongStateAttribute>>(new RefusedStrongState(reason));
        builder.Services.AddSingleton<IStrongReminders>(new RefusedStrongState(reason));
        builder.Services.TryAddSingleton<IReminderRegistry>(new RefusedReminders(reason));
        builder.Services.AddSingleton<IConfigureGrainTypeComponents>(
            provider => new RefusedSingleInstances(reason, provider.GetRequiredService<GrainClassMap>()));
        builder.Services.AddSingleton<IStrongTransactions>(new RefusedStrongState(reason));
        builder.Services.AddSingleton<IOutbox>(new RefusedStrongState(reason));
        return builder.AddTransactionAgent().AddCallOutcomes().AddQueues(_ => 0);
    }

    /// <summary>Keeps strong state in the site's redis-server or Garnet, whose settings are checked when the silo starts.</summary>
    /// <param name="builder">The silo, which also uses <see cref="UseStrongState"/>.</param>
    /// <param name="configure">Where it is.</param>
    public static ISiloBuilder AddRedisStrongStore(this ISiloBuilder builder, Action<RedisStrongStoreOptions> configure)
    {
        builder.Services.AddOptions<RedisStrongStoreOptions>().Configure(configure)
            .Validate(o => o.ConnectionString.Length > 0,
                "the strong store's ConnectionString is empty: name the site's store, e.g. 127.0.0.1:6379.")
            .Validate(o => o.CallTimeout >= TimeSpan.FromMilliseconds(50) && o.CallTimeout <= TimeSpan.FromMinutes(1),
                "the strong store's CallTimeout must be 50 ms to 60 s.")
            .ValidateOnStart();
        builder.Services.TryAddSingleton<StoreStandings>();
        builder.Services.AddOptions<RedisStrongStoreOptions>().PostConfigure<StoreStandings>((o, standings) => o.Standings = standings);
        builder.Services.AddSingleton<IStrongStore>(provider => new RedisStrongStore(
            provider.GetRequiredService<IOptions<RedisStrongStoreOptions>>().Value,
            provider.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId,
            provider.GetRequiredService<ISiteIdentity>().Site,
            provider.GetRequiredService<IOptions<StrongStateOptions>>().Value.Groups,
            provider.GetRequiredService<IArbiter>(),
            () => Convert.ToHexStringLower(System.Security.Cryptography.RandomNumberGenerator.GetBytes(8)),
            provider.GetRequiredService<ILogger<RedisStrongStore>>()));
        return builder;
    }

    private static void AddPlacement(this ISiloBuilder builder)
    {
        var services = builder.AddPlacementDirector<StrongPlacement, StrongPlacementDirector>().Services;
        services.AddSingleton(typeof(SiloServices<>)).AddGrainService<GuestService>().AddGrainService<DeploymentService>();
        services.AddSingleton<DeployedClasses>().AddSingleton<PeerClasses>().AddSingleton<MissingClasses>();
        services.AddSingleton<VersionedReferences>().AddSingleton(new RegisteredExtensions(services));
        services.AddSiteLinkHandler<PeerClassesHandler>(PeerClasses.Name);
    }

    private static ISiloBuilder AddQueues(this ISiloBuilder builder, Func<IServiceProvider, long> maxBytes)
    {
        builder.Services.AddSingleton<LinkQueue>().AddSingleton(provider => new WaitingWork(
            maxBytes(provider), provider.GetRequiredService<IOptions<SiloMessagingOptions>>().Value.ResponseTimeout,
            provider.GetRequiredService<TimeProvider>()));
        return builder;
    }

    private static ISiloBuilder AddCallOutcomes(this ISiloBuilder builder)
    {
        OrleansMembers.Verify(typeof(SiloInternals));
        var services = builder.Services.AddSingleton<StrongActivations>().AddSingleton<IConfigureGrainTypeComponents, ActivationBoundary>();
        services.AddSingleton<StartGate>();
        NotedCalls.MakeReferences(services.AddKeyedSingleton(NotedCalls.Unfiltered, (silo, _) => OrleansRegistrations.CallsWith(silo)));
        IncomingCalls.PutFirst(services);
        return builder;
    }

    private static ISiloBuilder AddTransactionAgent(this ISiloBuilder builder)
    {
        StrongTransactionAgent.Install(builder.UseTransactions().Services);
        return builder;
    }
}
