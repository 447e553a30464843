using System.Collections.Frozen;
using System.Globalization;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Ties strong state to the silo's lifecycle: checks the store before the silo joins its cluster, drives the machine once it is active, and
/// hands its groups over when it stops. A singleton.
/// </summary>
internal sealed partial class StrongStateRuntime : IGroupOwnership, ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private readonly IArbiter _arbiter;
    private readonly IServiceProvider _services;
    private readonly ILogger _logger;
    private readonly SiteAdmission _admission;
    private readonly ClusterEvidence _evidence;
    private readonly CancellationTokenSource _stopping = new();
    private Task? _loops;

    public StrongStateRuntime(
        IServiceProvider services,
        IOptions<StrongStateOptions> options,
        TimeProvider time,
        StrongMetrics metrics,
        StrongDiagnostics diagnostics,
        ILocalSiloDetails silo,
        ILogger<StrongStateRuntime> logger)
    {
        (_services, _logger) = (services, logger);
        var site = Required<ISiteIdentity>(services, "services.AddSingleton<ISiteIdentity>(…)").Site;
        _arbiter = Required<IArbiter>(services, "services.AddSingleton<IArbiter>(…), e.g. an EtcdArbiter");
        var store = Required<IStrongStore>(services, "UseStrongState(…).AddRedisStrongStore(…) or services.AddSingleton<IStrongStore>(…)");
        var link = services.GetService<ISiteLink>();
        if (!options.Value.Sites.Contains(site))
            throw new StrongStateSetupException(
                $"StrongStateOptions.Sites is '{string.Join(", ", options.Value.Sites)}' without this silo's own site '{site}': "
                + $"name every site that has a store.");
        foreach (var other in options.Value.Sites.Where(s => s != site))
            if (link is not { IsEnabled: true } || link.Peers.All(p => p.Site != other))
                throw new StrongStateSetupException(
                    $"strong state reaches the store of site '{other}' over the site link, which has no such peer: set "
                    + $"SiteLink:ListenUrl and SiteLink:Peers:{other}, or remove the site from StrongStateOptions.Sites.");
        var stores = new GroupStores(store, site, link, options.Value.Timings.PeerSilence);
        var grains = new Lazy<IGrainFactory>(services.GetRequiredService<IGrainFactory>);
        var waiting = services.GetRequiredService<WaitingWork>();
        _evidence = new(services, stores, options.Value.Timings);
        Engine = new OwnershipEngine(
            options.Value, site, silo.Name, _arbiter, stores, _evidence, time, metrics, diagnostics, grains, waiting, logger)
        {
            ToHost = wanted => CarryOutAsync(wanted).Ignore(),
        };
        if (options.Value.Sites.Count > 1)
            Engine.Format.LinkBytes = Required<IOptions<SiteLinkOptions>>(services, "services.AddSiteLink(…)").Value.MaxPayloadBytes;
        var (engine, locator) = (Engine, Engine.Locator);
        GroupSublease[] subleases = [.. Enumerable.Range(0, Groups)
            .Select(group => new GroupSublease(new(group), engine, locator.AdmissionOf(new(group)), options.Value.Timings))];
        GroupActivations[] residents = [.. subleases.Select(one => new GroupActivations(one, locator.AdmissionOf(one.Id), engine))];
        GroupActivations[] placed = [.. subleases.Select(one => new GroupActivations(one, locator.PlacedIn(one.Id), engine))];
        (Activations, Placed) = (residents.ToFrozenDictionary(group => group.Id), placed.ToFrozenDictionary(group => group.Id));
        var silos = new Lazy<SiloServices<IGuestService>>(services.GetRequiredService<SiloServices<IGuestService>>);
        (Holders, Guests) = (new(engine, locator, subleases, silos, logger), new(engine, engine.Cells, engine.Outboxes, subleases, silos));
        Lulls = new(engine, residents, placed, silos);
        HandOvers = new(engine, residents, placed, Lulls, logger);
        Stop = new(engine, HandOvers, Holders, services, logger);
        Migrations = new(engine);
        foreach (var group in placed) Connect(group);
        _admission = new(Engine, _arbiter, logger);
    }

    public OwnershipEngine Engine { get; }

    /// <summary>The residents of each group.</summary>
    public IReadOnlyDictionary<GroupId, GroupActivations> Activations { get; }

    /// <summary>Its other grains.</summary>
    public IReadOnlyDictionary<GroupId, GroupActivations> Placed { get; }

    public HolderLink Holders { get; }

    public GuestDesk Guests { get; }

    public Lulls Lulls { get; }

    public GroupHandOvers HandOvers { get; }

    public GracefulStop Stop { get; }

    public RelayMigrations Migrations { get; }

    /// <inheritdoc/>
    public SiteId Site => Engine.Site;

    /// <inheritdoc/>
    public int Groups => Engine.Options.Groups;

    /// <summary>Registers it, and its parts for those that need one.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton<StrongStateRuntime>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(silo => silo.GetRequiredService<StrongStateRuntime>());
        Add<IGroupOwnership>(runtime => runtime);
        Add<ISiloContext>(runtime => runtime.Engine);
        Add<IOwnership>(runtime => runtime.Engine);
        Add<IStateHost>(runtime => runtime.Engine);
        Add<ISiteList>(runtime => runtime.Engine.Sites);
        Add<ActiveGroups>(runtime => new(runtime.Activations, runtime.Placed));
        Add(runtime => runtime.Holders);
        Add(runtime => runtime.Guests);
        Add(runtime => runtime.Lulls);
        Add(runtime => runtime.HandOvers);
        Add(runtime => runtime.Stop);
        Add(runtime => runtime.Migrations);

        void Add<T>(Func<StrongStateRuntime, T> part) where T : class =>
            services.TryAddSingleton(silo => part(silo.GetRequiredService<StrongStateRuntime>()));
    }

    /// <inheritdoc/>
    public OwnershipSnapshot Snapshot() => Engine.Reports.Snapshot();

    /// <inheritdoc/>
    public GroupOwnership? Find(GroupId group) => Engine.Reports.Find(group);

    /// <inheritdoc/>
    public GroupId GroupOf(GrainId grain) => Engine.GroupOf(grain);

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle observer)
    {
        // Before every check that needs the arbiter.
        var outage = new StartDuringOutage(Engine, _arbiter, _logger);
        observer.Subscribe(nameof(StartDuringOutage), ServiceLifecycleStage.RuntimeStorageServices - 5, outage.WaitAsync);
        // Before the stores are touched: a silo that is refused leaves no trace.
        observer.Subscribe(nameof(SiteAdmission), ServiceLifecycleStage.RuntimeStorageServices - 2, _admission.CheckSitesAsync);
        // Before the silo can host a grain: an unsuitable store fails startup.
        // Several stores are first told apart by replicated state, so that one with a wrong number is not marked as new.
        // A single one comes before replicated state, which must not write to a store that is refused here.
        observer.Subscribe(
            $"{nameof(StrongStateRuntime)} store", ServiceLifecycleStage.RuntimeStorageServices + (Engine.Stores.Each.Length > 1 ? 1 : -1),
            stop => Task.WhenAll(Engine.Stores.Each.Select(store => CheckStoreAsync(store, stop))));
        observer.Subscribe(nameof(StrongStateRuntime), ServiceLifecycleStage.Active, StartAsync);
        var stop = _services.GetRequiredService<SiloStop>();
        stop.Join(observer);
        stop.HasSuccessor = async () => _loops is not null && await Stop.HasSuccessorAsync().ConfigureAwait(false);
        stop.On(StopPhase.Ownership, (_, cancellationToken) => StopAsync(cancellationToken));
        Stop.TakePartIn(stop);
    }

    /// <inheritdoc/>
    public void Dispose() => _stopping.Dispose();

    private static T Required<T>(IServiceProvider services, string remedy) where T : class =>
        services.GetService<T>()
        ?? throw new StrongStateSetupException($"strong state needs an {typeof(T).Name} and none is registered: add {remedy}.");

    private void Connect(GroupActivations group)
    {
        Engine.Stepped += group.Sublease.Follow;
        group.Sublease.HoldEnded += group.OnHoldEnded;
        group.Sublease.Followed += (sublease, silo) =>
        {
            Holders.OnFollowed(sublease, silo);
            Guests.OnFollowed(sublease, silo);
            HandOvers.OnFollowed(sublease);
        };
    }

    private Task CarryOutAsync(OwnershipOutput wanted) => wanted switch
    {
        RebalanceGroup(var group, var to) when to != Site => HandOvers.TryMoveAsync(group, [new(to)]),
        RebalanceGroup(var group, _) => HandOvers.RebalanceAsync(group, _services.GetRequiredService<DeployedClasses>().RunsResidents),
        RefuseSilo(var reason) => Task.Run(() => Refuse(reason)),
        _ => HandOvers.RenewEpochAsync(((RenewEpoch)wanted).Group),
    };

    private void Refuse(string reason)
    {
        Engine.Stop();
        _services.GetRequiredService<IFatalErrorHandler>().OnFatalException(this, reason);
    }

    private async Task CheckStoreAsync(IStrongStore store, CancellationToken cancellationToken)
    {
        try
        {
            await _admission.ProbeAsync(store, cancellationToken).ConfigureAwait(false);
            await _admission.CheckFormerFollowerAsync(store, cancellationToken).ConfigureAwait(false);
        }
        catch (StrongStoreRefusedException)
        {
            throw;
        }
        catch (ActiveActiveException error)
        {
            // Down, not unfit: the silo serves what needs no strong state, and keeps probing.
            LogStoreAway(_logger, error.Message);
        }
    }

    private Task StartAsync(CancellationToken cancellationToken)
    {
        _evidence.OnJoined();
        _loops = Task.WhenAll(
            SuperviseAsync("the clock", TickAsync), SuperviseAsync("the arbiter watch", ObserveAsync),
            SuperviseAsync("the other sites' classes", () => _services.GetRequiredService<PeerClasses>().RunAsync(_stopping.Token)),
            SuperviseAsync("the gossip of owners", () => _services.GetRequiredService<OwnerGossip>().RunAsync(_stopping.Token)),
            SuperviseAsync("the check of new states", () => Engine.Cells.Presumed.RunAsync(HandOvers.RestartAsync, _stopping.Token)),
            SuperviseAsync("the directory's entries",
                () => new DirectoryEntries(new(Activations, Placed), _services).KeepAllAsync(_stopping.Token)),
            SuperviseAsync("the scrub", () => new StrongScrub(Engine, _logger).RunAsync(_stopping.Token)));
        return Task.CompletedTask;
    }

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        if (_loops is not null) await _loops.ConfigureAwait(false);
        Engine.Stop();
        await Task.WhenAll(Engine.Stores.Each.Select(store => RecordProgressAsync(store, cancellationToken))).ConfigureAwait(false);
    }

    private async Task RecordProgressAsync(IStrongStore own, CancellationToken cancellationToken)
    {
        if (DurableStrongStore.Behind(own) is not { } store || cancellationToken.IsCancellationRequested) return;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Engine.Options.Timings.ArbiterTimeout);
        try
        {
            await store.RecordProgressAsync(Engine.Silo, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is ActiveActiveException or OperationCanceledException)
        {
            LogStoreAway(_logger, error.Message);
        }
    }

    private Task TickAsync() => new Periodic(Engine.Options.TickEvery, Engine.Clock).RunAsync(Engine.Tick, _stopping.Token);

    private async Task ObserveAsync()
    {
        await foreach (var _ in _arbiter.ObserveAsync(OwnershipKeys.Groups, _stopping.Token).ConfigureAwait(false)) Engine.Locator.OnHint();
    }

    /// <summary>A loop ends only when the silo stops.</summary>
    private async Task SuperviseAsync(string what, Func<Task> loop)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await loop().ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                LogLoopFailed(_logger, error, what);
            }

            await Task.Delay(Engine.Options.TickEvery, Engine.Clock, _stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning, Message = "the store of strong state could not be checked yet: {Reason}")]
    private static partial void LogStoreAway(ILogger logger, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Error, Message = "{What} failed and is restarting")]
    private static partial void LogLoopFailed(ILogger logger, Exception error, string what);
}

/// <summary>
/// Who owns what, as this silo knows it. A service of every silo with strong state; safe for concurrent use, never waits.
/// </summary>
public interface IGroupOwnership
{
    /// <summary>This site.</summary>
    SiteId Site { get; }

    /// <summary>Number of groups of the installation.</summary>
    int Groups { get; }

    /// <summary>The group of a grain.</summary>
    GroupId GroupOf(GrainId grain);

    /// <summary>Everything recorded.</summary>
    OwnershipSnapshot Snapshot();

    /// <summary>One group; null when the arbiter has no such group, or was never heard.</summary>
    GroupOwnership? Find(GroupId group);
}
