using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Starts and stops the parts of replication in order: connects to the store before the first grain activates, and runs the background
/// work while the silo is active. No part knows this class.
/// </summary>
internal sealed partial class ReplicationRuntime(
    StoreConnection connection, ClassFormats formats, NoteKeeper noteKeeper, StateKinds kinds, SiteRegistry registry,
    PartitionAssignment assignment, RelayAgent relayAgent, ReplicationWatch watch, AntiEntropyAgent antiEntropy, MemoryKeeper keeper,
    RepairPace repairPace, CollectionPace collectionPace, BackgroundReads background, LifeNumbers lives, ReportReader reports,
    OperationsVote vote, OlderOperations older, ReplicationMetrics metrics, StopSignal stop, SiloStop siloStop, IServiceProvider services,
    IOptions<ReplicationOptions> options, TimeProvider time, ILogger<ReplicationRuntime> logger)
    : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
{
    private readonly List<StoreAuditor> _auditors = [];
    private Task[] _loops = [];

    public void Participate(ISiloLifecycle lifecycle)
    {
        metrics.Observe(watch, antiEntropy, keeper, options.Value, time);
        lifecycle.Subscribe(
            nameof(ReplicationRuntime), ServiceLifecycleStage.RuntimeStorageServices, ConnectAsync, _ => Task.CompletedTask);
        // Again once it is joining: from then on, a move to a store that it lacks waits for it.
        lifecycle.Subscribe(nameof(LayoutNotes), ServiceLifecycleStage.ApplicationServices, connection.RequireLayoutAsync);
        lifecycle.Subscribe(nameof(RelayAgent), ServiceLifecycleStage.Active, _ => StartAsync(), _ => StopAsync());
        siloStop.Join(lifecycle);
        siloStop.On(StopPhase.Shipment, (_, cancellationToken) => relayAgent.FinishAsync(cancellationToken));
    }

    /// <summary>The container disposes this class before its parts. Its own order for them would depend on who asked first.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        relayAgent.Dispose();
        repairPace.Dispose();
        collectionPace.Dispose();
        background.Dispose();
        lives.Dispose();
        reports.Dispose();
        keeper.Dispose();
        await connection.CloseAsync();
        stop.Dispose();
    }

    private async Task ConnectAsync(CancellationToken cancellationToken)
    {
        await connection.OpenAsync(logger, cancellationToken);
        await connection.RequireLayoutAsync(cancellationToken);
        var store = connection.Store;
        foreach (var shard in store.Stores.Shards)
        {
            var auditor = ActivatorUtilities.CreateInstance<StoreAuditor>(services, shard);
            _auditors.Add(auditor);
            // Not awaited here: the site link starts after the silo.
            shard.Vouched = new Lazy<Task>(() => Task.Run(auditor.AskOtherSitesAsync));
        }

        await formats.ReadAsync(await store.ReadClassNotesAsync(cancellationToken), cancellationToken);
        await vote.ReadAsync(cancellationToken);
        await noteKeeper.StartAsync(kinds, cancellationToken);
        await registry.RegisterConfiguredAsync(cancellationToken);
        if (store.Durability < StoreDurability.PowerLoss) LogWeakStore(logger, connection.Site, store.DurabilityName);
    }

    private Task StartAsync()
    {
        var following = Task.Run(() => assignment.FollowAsync(OnMapChanged, stop.Token));
        relayAgent.Start();
        _loops =
        [
            following,
            Task.Run(() => watch.RunAsync(stop.Token)),
            Task.Run(() => antiEntropy.RunAsync(stop.Token)),
            Task.Run(() => keeper.RunAsync(stop.Token)),
            Task.Run(() => Task.WhenAll(formats.RunAsync(stop.Token), noteKeeper.RunAsync(kinds, stop.Token))),
            Task.Run(() => Task.WhenAll(vote.RunAsync(stop.Token), older.RunAsync(stop.Token))),
            Task.Run(() => Task.WhenAll(_auditors.Select(auditor => auditor.RunAsync(stop.Token)))),
        ];
        return Task.CompletedTask;
    }

    private void OnMapChanged()
    {
        relayAgent.OnMapChanged();
        antiEntropy.Wake();
    }

    private async Task StopAsync()
    {
        if (stop.Token.IsCancellationRequested) return;
        await stop.CancelAsync();
        await relayAgent.StopAsync();
        await Task.WhenAll([.. _loops, collectionPace.Ended]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(1, LogLevel.Warning,
        "site {Site}: the store's durability is {Durability}; a power failure may lose writes that were acknowledged "
        + "but not yet shipped")]
    private static partial void LogWeakStore(ILogger logger, SiteId site, string durability);
}
