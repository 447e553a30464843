using ActiveActive;
using ActiveActive.EventHubs;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Metadata;
using Orleans.Runtime;
using Orleans.Streams;

namespace Orleans.Hosting;

/// <summary>Adds replicated state to a silo.</summary>
public static class ReplicatedStateHostingExtensions
{
    /// <summary>
    /// Adds <see cref="IReplicatedState{T}"/> for grains, ships what they write to the own hub, and applies what the other sites shipped.
    /// Needs <see cref="ISiteIdentity"/> and the site link (<c>services.AddSiteLink</c>) as services.
    /// </summary>
    /// <param name="builder">The silo.</param>
    /// <param name="peers">The other sites.</param>
    /// <param name="configure">Sets the options; checked at start. Every site of <paramref name="peers"/> has its hub in
    /// <see cref="ReplicationOptions.Peers"/>.</param>
    public static ISiloBuilder UseReplicatedState(
        this ISiloBuilder builder, IReadOnlyCollection<SiteId> peers, Action<ReplicationOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(peers);
        var services = builder.Services;
        services.AddMetrics();
        services.TryAddSingleton(TimeProvider.System);
        services.AddOptions<ReplicationOptions>().Configure(configure)
            .Validate(o => peers.All(o.Peers.ContainsKey),
                "Replicated state: a peer has no hub in Peers: say how to reach the hub of every other site.");
        services.TryAddSingleton<StoreStandings>();
        services.AddOptions<ReplicationOptions>().PostConfigure<StoreStandings>((o, standings) => o.Store.Connection.Standings = standings);
        services.AddSingleton<IValidateOptions<ReplicationOptions>, ReplicationOptionsValidator>();
        services.AddSingleton<IConfigurationValidator, ReplicatedGrainsCheck>();
        services.AddSingleton<ReplicationMetrics>();
        services.AddSingleton(
            provider => new ReplicaDirectory(provider.GetRequiredService<IOptions<ReplicationOptions>>().Value.Store.Keys));
        services.AddSingleton<RememberedStates>();
        services.AddSingleton<BothSitesWarnings>();
        services.AddSingleton<StateKinds>().AddSingleton<IStateKinds>(provider => provider.GetRequiredService<StateKinds>());
        services.AddSingleton<UndeclaredStates>().AddSiteLinkHandler<UndeclaredStatesHandler>(UndeclaredStatesHandler.Name);
        services.AddSingleton<IGrainPropertiesProvider, ClassFormatProperty>();
        services.AddSiteLinkHandler<ClassFormatHandler>(ClassFormatHandler.Name);
        builder.AddIncomingGrainCallFilter<RememberedStateFilter>();
        SiloStop.AddTo(services);
        services.AddSingleton<ReplicationRuntime>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<ReplicationRuntime>());
        services.TryAddSingleton(StateCodec.Of);
        services.AddSingleton<MergedClass>();
        services.AddSingleton<ReplicatedStateMapper>();
        services.AddSingleton<IAttributeToFactoryMapper<ReplicatedStateAttribute>>(
            provider => provider.GetRequiredService<ReplicatedStateMapper>());
        services.AddSingleton<IGrainPropertiesProvider, PartitionPlacementProperties>();
        services.AddPlacementDirector<PartitionPlacement, PartitionPlacementDirector>();
        services.AddSingleton<RelayServiceClient>();
        services.AddSiteLinkHandler<ApplyHandler>(ApplyHandler.Name);
        services.AddSiteLinkHandler<CompareHandler>(CompareHandler.Name);
        services.AddSiteLinkHandler<GrainsHandler>(GrainsHandler.Name);
        services.AddSiteLinkHandler<GrainPagesHandler>(GrainPagesHandler.Name);
        services.AddSiteLinkHandler<PullHandler>(PullHandler.Name);
        services.AddSiteLinkHandler<PushHandler>(PushHandler.Name);
        services.AddSiteLinkHandler<AskAgainHandler>(AskAgainHandler.Name);
        services.AddSiteLinkHandler<ProgressHandler>(ProgressHandler.Name);
        services.AddSiteLinkHandler<ShippedHandler>(ShippedHandler.Name);
        services.AddSiteLinkHandler<SettledHandler>(SettledHandler.Name);
        services.AddSiteLinkHandler<BuryHandler>(BuryHandler.Name);
        services.AddSiteLinkHandler<RetireHandler>(RetireHandler.Name);
        services.AddSiteLinkHandler<RetiredHandler>(RetiredHandler.Name);
        services.AddSiteLinkHandler<RetiredPageHandler>(RetiredPageHandler.Name);
        services.AddSiteLinkHandler<TombstonesHandler>(TombstonesHandler.Name);
        builder.AddGrainService<RelayService>();
        builder.AddGrainExtension<IReplicaExtension, ReplicaExtension>();
        AddHubs(builder, peers);
        return builder;
    }

    private static void AddHubs(ISiloBuilder builder, IReadOnlyCollection<SiteId> peers)
    {
        AddHub(builder, ReplicationStreams.WriterName, (hub, options) =>
        {
            options.Hub?.Invoke(hub);
            hub.Direction = StreamProviderDirection.WriteOnly;
            hub.Linger = TimeSpan.Zero; // Batches form while the last one is under way.
        });
        foreach (var peer in peers)
        {
            var name = ReplicationStreams.ReaderName(peer);
            builder.Services.AddKeyedSingleton<ICheckpointStore>(name, (provider, _) => new InboxCheckpoints(
                provider.GetRequiredService<ReplicationRuntime>(), peer, provider.GetRequiredService<ILogger<InboxCheckpoints>>()));
            builder.Services.AddKeyedSingleton<IHubFailurePolicy>(
                name, (provider, _) => new HubFailurePolicy(provider.GetRequiredService<ReplicationRuntime>(), peer));
            AddHub(builder, name, (hub, options) =>
            {
                if (options.Peers.TryGetValue(peer, out var reach)) reach(hub);
                hub.Direction = StreamProviderDirection.ReadOnly;
                hub.Checkpoints = CheckpointSource.Application;
            });
        }
    }

    private static void AddHub(ISiloBuilder builder, string name, Action<EventHubStreamOptions, ReplicationOptions> configure)
    {
        builder.AddEventHubStreams(name, static _ => { });
        builder.Services.AddOptions<EventHubStreamOptions>(name).Configure<IOptions<ReplicationOptions>>((hub, options) =>
        {
            configure(hub, options.Value);
            hub.Partitioner = FoldedPartitioner.Instance;
            hub.PartitionCount ??= ReplicationOptions.DefaultHubPartitions;
        });
    }
}
