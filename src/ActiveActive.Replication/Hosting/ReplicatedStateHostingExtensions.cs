using ActiveActive;
using ActiveActive.EventHubs;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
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
        AddParts(services);
        services.AddSingleton<IStateKinds>(provider => provider.GetRequiredService<StateKinds>());
        services.AddSiteLinkHandler<UndeclaredStatesHandler>(UndeclaredStatesHandler.Name);
        services.AddSingleton<IGrainPropertiesProvider, ClassFormatProperty>();
        services.AddSiteLinkHandler<ClassFormatHandler>(ClassFormatHandler.Name);
        services.AddSingleton<IGrainPropertiesProvider, OperationsVote.Property>();
        services.AddSiteLinkHandler<OperationsVote>(OperationsVote.Name);
        builder.AddIncomingGrainCallFilter<RememberedStateFilter>();
        SiloStop.AddTo(services);
        services.AddSingleton<ReplicationRuntime>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<ReplicationRuntime>());
        services.TryAddSingleton(StateCodec.Of);
        services.AddSingleton<IAttributeToFactoryMapper<ReplicatedStateAttribute>>(
            provider => provider.GetRequiredService<ReplicatedStateMapper>());
        services.AddSingleton<IGrainPropertiesProvider, PartitionPlacementProperties>();
        services.AddPlacementDirector<PartitionPlacement, PartitionPlacementDirector>();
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

    /// <summary>The classes that do the work, by feature. Each is created when something first needs it.</summary>
    internal static void AddParts(IServiceCollection services)
    {
        services.AddSingleton<StoreConnection>().AddSingleton<PartitionAssignment>().AddSingleton<StopSignal>();
        services.AddSingleton<ReplicationPeers>().AddSingleton<SiteRegistry>();

        services.AddSingleton(provider => LimitsOf(OptionsOf(provider)));
        services.AddSingleton(provider => new ReplicaDirectory(OptionsOf(provider).Store.Keys));
        services.AddSingleton<FacetDependencies>().AddSingleton<ReplicatedStateMapper>().AddSingleton<MergedClass>();
        services.AddSingleton<RememberedStates>().AddSingleton<MemoryKeeper>().AddSingleton<LifeNumbers>();
        services.AddSingleton<BothSitesWarnings>().AddSingleton<MergeReporter>();

        services.AddSingleton<StateKinds>().AddSingleton<UndeclaredStates>().AddSingleton<ClassFormats>().AddSingleton<SiteVotes>();
        services.AddSingleton<OperationsVote>().AddSingleton<OlderOperations>();
        // Resolved late: the arbiter may be the application's own, and need the site link, whose handlers need the notes.
        services.AddSingleton(
            provider => ActivatorUtilities.CreateInstance<NoteKeeper>(provider, new Lazy<IDataNotes?>(provider.GetService<IDataNotes>)));

        services.AddSingleton(provider => CodecOf(OptionsOf(provider), provider.GetRequiredService<ReplicaLimits>()));
        services.AddSingleton(
            provider => new SignedEvents(provider.GetRequiredService<EnvelopeCodec>(), provider.GetService<IInstallation>()));
        services.AddSingleton<RelayAgent>().AddSingleton<RelayServiceClient>().AddSingleton<RemoteAcks>();
        services.AddSingleton<GrainMerger>().AddSingleton<StandIns>().AddSingleton<SilentGrains>().AddSingleton<ParkedReplay>();

        services.AddSingleton(provider => PaceOf(OptionsOf(provider).AntiEntropy, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<AntiEntropyAgent>().AddSingleton<PartitionRepairFactory>().AddSingleton<BackgroundReads>();
        services.AddSingleton<DigestKeeper>().AddSingleton<MissingStates>().AddSingleton<DamagedStates>();
        services.AddSingleton<LocalTombstones>().AddSingleton<RetiredLivesCache>().AddSingleton<CollectionPace>();

        services.AddSingleton<ReplicationMetrics>().AddSingleton<ReplicationLags>().AddSingleton<ShippedTotals>();
        services.AddSingleton<ReplicationWatch>().AddSingleton<ReportReader>().AddSingleton<ConflictLedger>();
        services.AddTransient<WatermarkReader>();
    }

    private static ReplicationOptions OptionsOf(IServiceProvider provider) =>
        provider.GetRequiredService<IOptions<ReplicationOptions>>().Value;

    private static ReplicaLimits LimitsOf(ReplicationOptions options) => ReplicaLimits.Default with
    {
        MaxStateBytes = options.MaxStateBytes,
        ArchivesOperations = true,
        MaxClockAhead = options.MaxClockAhead,
        MaxQueue = options.MaxChangesPerGrain,
    };

    private static EnvelopeCodec CodecOf(ReplicationOptions options, ReplicaLimits limits) =>
        new(options.Keys!, limits.Decoding.MaxBytes) { Partitions = options.Store.Keys.Count };

    private static RepairPace PaceOf(AntiEntropyOptions options, TimeProvider time) =>
        new(options.PartitionsAtOnce, options.GrainsPerSecond, options.BytesPerSecond, time);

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
            builder.Services.AddKeyedSingleton<ICheckpointStore>(
                name, (provider, _) => ActivatorUtilities.CreateInstance<InboxCheckpoints>(provider, peer));
            builder.Services.AddKeyedSingleton<IHubFailurePolicy>(
                name, (provider, _) => ActivatorUtilities.CreateInstance<HubFailurePolicy>(provider, peer));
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
