using ActiveActive.EventHubs;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Services that replicated state shares within one silo. Connects to the store before the first grain activates; follows membership and
/// ships while the silo is active.
/// </summary>
internal sealed partial class ReplicationRuntime : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Longer than silos take to learn of each other.</summary>
    private static readonly TimeSpan MembershipSpread = TimeSpan.FromSeconds(15);

    private readonly ReplicationOptions _options;
    private readonly Lazy<ISiteLink> _link;
    private readonly Lazy<ISiteList?> _siteList;
    private readonly IClusterMembershipService _membership;
    private readonly ILoggerFactory _loggers;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<SiteId, (string Name, int Partitions)> _hubs = [];
    private readonly List<StoreAuditor> _auditors = [];
    private ReplicatedStore? _store;
    private volatile PartitionMap _map = PartitionMap.Empty;
    private long _dealtAt;
    private volatile IReadOnlyDictionary<SiloAddress, string> _active = new Dictionary<SiloAddress, string>();
    private Task _following = Task.CompletedTask;
    private Task _watching = Task.CompletedTask;
    private Task _comparing = Task.CompletedTask;
    private Task _keeping = Task.CompletedTask;
    private Task _agreeing = Task.CompletedTask;
    private Task _auditing = Task.CompletedTask;
    private readonly SiloStop _stop;
    private long _clockWarnedAt;

    public ReplicationRuntime(
        IOptions<ReplicationOptions> options, ISiteIdentity site, IClusterMembershipService membership, ILocalSiloDetails silo,
        IGrainFactory grains,
        IServiceProvider services, ReplicaDirectory directory, RememberedStates remembered, ReplicationMetrics metrics, TimeProvider time,
        ILoggerFactory loggers)
    {
        _options = options.Value;
        _stop = services.GetRequiredService<SiloStop>();
        Stopping = _stopping.Token;
        (Site, _link, _membership, Silo, Grains, Time, Metrics, _loggers) =
            (site.Site, new Lazy<ISiteLink>(services.GetRequiredService<ISiteLink>), membership, silo.SiloAddress, grains, time, metrics,
                loggers);
        _siteList = new(services.GetService<ISiteList>);
        Notes = new(this, new(services.GetService<IDataNotes>), loggers.CreateLogger<NoteKeeper>());
        Keys = _options.Store.Keys;
        (Directory, Remembered) = (directory, remembered);
        Memory = new MemoryAge((long)(_options.MaxMemoryAge.TotalSeconds * time.TimestampFrequency));
        Limits = ReplicaLimits.Default with
        {
            MaxStateBytes = _options.MaxStateBytes,
            ArchivesOperations = true,
            MaxClockAhead = _options.MaxClockAhead,
            MaxQueue = _options.MaxChangesPerGrain
        };
        Codec = new EnvelopeCodec(_options.Keys!, Limits.Decoding.MaxBytes) { Partitions = Keys.Count };
        Events = new(Codec, services.GetService<IInstallation>());
        _hubs[Site] = Describe(_options.Hub!);
        foreach (var (peer, hub) in _options.Peers) _hubs[peer] = Describe(hub);
        Lives = new LifeNumbers(() => Store, Site);
        Merging = new GrainMerger(this, services);
        (StandIns, Silent) = (new StandIns(this, services), new SilentGrains(time, metrics, loggers.CreateLogger<SilentGrains>()));
        (Retired, Tombstones, Sites) =
            (new RetiredLivesCache(this), new LocalTombstones(this), new SiteRegistry(this, loggers.CreateLogger<SiteRegistry>()));
        Parked = new ParkedReplay(this, loggers.CreateLogger<ParkedReplay>());
        Relay = new RelayAgent(this, services, loggers.CreateLogger<RelayAgent>());
        PageBytes = Math.Min(PullHandler.PageBytes, services.GetRequiredService<IOptions<SiteLinkOptions>>().Value.MaxPayloadBytes / 2);
        Collecting = new CollectionPace(_options.AntiEntropy, time);
        Background = new BackgroundReads(_options.AntiEntropy, metrics, time);
        Digests = new DigestKeeper(this, loggers.CreateLogger<DigestKeeper>());
        Missing = new MissingStates(this, loggers.CreateLogger<MissingStates>());
        AntiEntropy = new AntiEntropyAgent(this, loggers.CreateLogger<AntiEntropyAgent>());
        Watch = new ReplicationWatch(this, loggers.CreateLogger<ReplicationWatch>());
        Reports = new ReportReader(this, silo, services);
        Keeper = new MemoryKeeper(this);
        (Formats, Kinds) =
            (new ClassFormats(this, services, loggers.CreateLogger<ClassFormats>()), services.GetRequiredService<StateKinds>());
        metrics.Observe(this);
    }

    public SiteId Site { get; }
    public SiloAddress Silo { get; }

    /// <summary>Resolved lazily: it holds the handlers, which hold this.</summary>
    public ISiteLink Link => _link.Value;

    public IGrainFactory Grains { get; }
    public TimeProvider Time { get; }
    public ReplicatedKeys Keys { get; }
    public ReplicaLimits Limits { get; }
    public EnvelopeCodec Codec { get; }

    /// <summary>What is written to a hub and read from one.</summary>
    public SignedEvents Events { get; }
    public LifeNumbers Lives { get; }
    public ReplicaDirectory Directory { get; }
    public RememberedStates Remembered { get; }

    /// <summary>In the clock's own units.</summary>
    public MemoryAge Memory { get; }

    public MemoryKeeper Keeper { get; }
    public ClassFormats Formats { get; }
    public StateKinds Kinds { get; }
    public NoteKeeper Notes { get; }
    public GrainMerger Merging { get; }
    public StandIns StandIns { get; }
    public SilentGrains Silent { get; }
    public RetiredLivesCache Retired { get; }
    public LocalTombstones Tombstones { get; }
    public SiteRegistry Sites { get; }
    public RelayAgent Relay { get; }
    public ReplicationMetrics Metrics { get; }
    public ReplicationLags Lags { get; } = new();
    public ShippedTotals Shipped { get; } = new();
    public ParkedReplay Parked { get; }
    public CollectionPace Collecting { get; }
    public BackgroundReads Background { get; }
    public DigestKeeper Digests { get; }
    public MissingStates Missing { get; }
    public AntiEntropyAgent AntiEntropy { get; }
    public ReplicationWatch Watch { get; }
    public ReportReader Reports { get; }
    public ReplicationOptions Options => _options;
    public IEnumerable<SiteId> Peers => _options.Peers.Keys;
    public PartitionMap Map => _map;

    /// <summary>Null without an arbiter.</summary>
    public ISiteList? SiteList => _siteList.Value;

    /// <summary>The peers that take part. Nothing waits for the others.</summary>
    public SiteId[] Members => SiteList.Members(Peers);

    /// <summary>The members, and any other peer that is connected, and so may have writes.</summary>
    public IEnumerable<SiteId> MembersAndConnected => _options.Peers.Count < 2 ? Peers : Members.Union(Peers.Where(IsConnected));

    /// <summary>Bytes of one page for another site. Leaves room in a message for the entry that fills the page, and for encoding.</summary>
    public int PageBytes { get; }

    /// <summary>
    /// Whether all silos place a partition's grains on this one. Each decides independently after membership changes, so they may briefly
    /// disagree.
    /// </summary>
    public bool IsPlacedHere(int partition) =>
        Silo.Equals(_map.OwnerOf(partition)) && Time.GetElapsedTime(Volatile.Read(ref _dealtAt)) > _options.SlowStart + MembershipSpread;

    /// <summary>Cancelled when the silo stops.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>The silos of this site that take part, with their names.</summary>
    public IReadOnlyDictionary<SiloAddress, string> ActiveSilos => _active;

    /// <summary>The site's store.</summary>
    public ReplicatedStore Store => _store ?? throw new InvalidOperationException("the silo has not started");

    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(
            nameof(ReplicationRuntime), ServiceLifecycleStage.RuntimeStorageServices, ConnectAsync, _ => Task.CompletedTask);
        // Again once it is joining: from then on, a move to a store that it lacks waits for it.
        lifecycle.Subscribe(nameof(LayoutNotes), ServiceLifecycleStage.ApplicationServices, RequireLayoutAsync);
        lifecycle.Subscribe(nameof(RelayAgent), ServiceLifecycleStage.Active, _ => StartAsync(), _ => StopAsync());
        _stop.Join(lifecycle);
        _stop.On(StopPhase.Shipment, (_, cancellationToken) => Relay.FinishAsync(cancellationToken));
    }

    /// <summary>True at most once a minute: a wrong clock stamps every write of its site.</summary>
    public bool IsClockWarningDue()
    {
        var last = Volatile.Read(ref _clockWarnedAt);
        return (last == 0 || Time.GetElapsedTime(last) >= TimeSpan.FromMinutes(1))
            && Interlocked.CompareExchange(ref _clockWarnedAt, Time.GetTimestamp(), last) == last;
    }

    public bool IsConnected(SiteId peer) => Link.Peers.Any(other => other.Site == peer && other.Status.IsConnected);

    /// <summary>Name of a site's hub, under which its events are signed.</summary>
    public string HubName(SiteId site) => _hubs[site].Name;

    /// <summary>Number of partitions of a site's hub.</summary>
    public int HubPartitions(SiteId site) => _hubs[site].Partitions;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Relay.Dispose();
        AntiEntropy.Dispose();
        Collecting.Dispose();
        Background.Dispose();
        Lives.Dispose();
        Reports.Dispose();
        Keeper.Dispose();
        if (_store is { } store) await store.DisposeAsync();
        _stopping.Dispose();
    }

    private (string Name, int Partitions) Describe(Action<EventHubStreamOptions> configure)
    {
        var hub = new EventHubStreamOptions();
        configure(hub);
        const string EntityPath = "EntityPath=";
        var name = hub.Hub
            ?? hub.ConnectionString?.Split(';').FirstOrDefault(
                p => p.StartsWith(EntityPath, StringComparison.OrdinalIgnoreCase))?[EntityPath.Length..] ?? "";
        return (ReplicatedKeys.Qualify(name, Keys.Count), hub.PartitionCount ?? ReplicationOptions.DefaultHubPartitions);
    }

    private async Task ConnectAsync(CancellationToken cancellationToken)
    {
        var logger = _loggers.CreateLogger<ReplicationRuntime>();
        var started = Time.GetTimestamp();
        while (_store is null)
        {
            try
            {
                _store = await ReplicatedStore.ConnectAsync(
                    _options.Store, () => Guid.NewGuid().ToString("n"), Time, _loggers.CreateLogger<ReplicatedStore>(), cancellationToken);
            }
            catch (StoreException error) when (error.InnerException is not null && Time.GetElapsedTime(started) < _options.StartTimeout)
            {
                // The store is not up yet; one that is up but unusable is refused at once.
                LogStoreAway(logger, Site, error.Message);
                await Task.Delay(RetryPause, Time, cancellationToken);
            }
        }

        await RequireLayoutAsync(cancellationToken);
        foreach (var shard in _store.Stores.Shards)
        {
            var auditor = new StoreAuditor(this, shard, _loggers.CreateLogger<StoreAuditor>());
            _auditors.Add(auditor);
            // Not awaited here: the site link starts after the silo.
            shard.Vouched = new Lazy<Task>(() => Task.Run(auditor.AskOtherSitesAsync));
        }

        await Formats.ReadAsync(await _store.ReadClassNotesAsync(cancellationToken), cancellationToken);
        await Notes.StartAsync(cancellationToken);
        await Sites.RegisterConfiguredAsync(Silo.ToString(), cancellationToken);
        if (_store.Durability < StoreDurability.PowerLoss) LogWeakStore(logger, Site, _store.DurabilityName);
    }

    private async Task RequireLayoutAsync(CancellationToken cancellationToken) =>
        await (await LayoutNotes.ReadAsync(Store.Data, cancellationToken)).RequireAsync(Store.Data, Site, _options.Store);

    private Task StartAsync()
    {
        _following = Task.Run(FollowAsync);
        Relay.Start();
        _watching = Task.Run(() => Watch.RunAsync(_stopping.Token));
        _comparing = Task.Run(() => AntiEntropy.RunAsync(_stopping.Token));
        _keeping = Task.Run(() => Keeper.RunAsync(_stopping.Token));
        _agreeing = Task.Run(() => Task.WhenAll(Formats.RunAsync(_stopping.Token), Notes.RunAsync(_stopping.Token)));
        _auditing = Task.Run(() => Task.WhenAll(_auditors.Select(auditor => auditor.RunAsync(_stopping.Token))));
        return Task.CompletedTask;
    }

    private async Task StopAsync()
    {
        if (_stopping.IsCancellationRequested) return;
        await _stopping.CancelAsync();
        await Relay.StopAsync();
        await Task.WhenAll(_following, _watching, _comparing, _keeping, _agreeing, _auditing, Collecting.Ended)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task FollowAsync()
    {
        var (started, joining) = (Time.GetTimestamp(), new SlowStart(Silo, _options.SlowStart));
        await using var updates = _membership.MembershipUpdates.GetAsyncEnumerator(_stopping.Token);
        var next = updates.MoveNextAsync().AsTask();
        var now = TimeSpan.Zero;
        while (true)
        {
            // From the map's own time: a timer may fire early, and a step that has passed since would never be taken.
            if (joining.UntilNextStep(now) is not { } wait
                || await Task.WhenAny(next, Task.Delay(wait, Time, _stopping.Token)) == next
                || _stopping.IsCancellationRequested)
            {
                if (!await next) return;
                _active = updates.Current.Members.Values.Where(m => m.Status == SiloStatus.Active)
                    .ToDictionary(m => m.SiloAddress, m => m.Name);
                joining.Follow([.. _active.Keys], Time.GetElapsedTime(started));
                next = updates.MoveNextAsync().AsTask();
            }

            now = Time.GetElapsedTime(started);
            var map = PartitionMap.Of([.. _active.Keys], HubPartitions(Site), silo => joining.ShareOf(silo, now), Keys.Count);
            if (!map.IsDealtAs(_map)) Volatile.Write(ref _dealtAt, Time.GetTimestamp());
            _map = map;
            Relay.OnMapChanged();
            AntiEntropy.Wake();
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "site {Site}: the store's durability is {Durability}; a power failure may lose writes that were acknowledged "
        + "but not yet shipped")]
    private static partial void LogWeakStore(ILogger logger, SiteId site, string durability);

    [LoggerMessage(2, LogLevel.Warning, "site {Site}: waiting for the store: {Reason}")]
    private static partial void LogStoreAway(ILogger logger, SiteId site, string reason);
}
