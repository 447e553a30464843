using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Silo;

/// <summary>Moves partitions and groups until the layout is as an operator wants it. One silo of the site does so, step by step.</summary>
internal sealed partial class StoreSpreader(
    SiteLayout layout, SiteSilos silos, GroupTransfer groups, IOwnership strong, SiloSettings settings, ISiteList sites,
    TimeProvider time, ILogger<StoreSpreader> logger)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>A comparison that takes longer is reported as what the spreading waits for.</summary>
    private static readonly TimeSpan UsualComparison = TimeSpan.FromSeconds(30);

    /// <summary>Goes on until all is spread, or something is in the way. That is noted in the layout.</summary>
    /// <exception cref="StoreException">The arbiter does not answer.</exception>
    public async Task SpreadAsync(ReplicatedStore store, CancellationToken cancellationToken)
    {
        while (layout.Current is var step && !Spreading.IsDone(step) && silos.Leads)
        {
            try
            {
                await (step.Move is null ? BeginAsync(store, step, cancellationToken) : AdvanceAsync(store, step, cancellationToken));
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                var trouble = ConcernLog.Cut(error.Message);
                if (trouble == layout.Current.Trouble) return;
                LogWaiting(trouble, error is ActiveActiveException ? null : error);
                await layout.ChangeAsync(now => SiteLayout.IsSameStep(step, now) ? now with { Trouble = trouble } : null);
                return;
            }
        }
    }

    private async Task BeginAsync(ReplicatedStore store, StoreLayout step, CancellationToken cancellationToken)
    {
        var move = Spreading.NextMove(step)!;
        // It also keeps silos of earlier releases from starting, which know nothing of a layout.
        if (!strong.Format.IsTwo) throw new ConflictException("every silo of every site must have run with Strong:Format=2.");
        await silos.RequireStoreAsync(move.To);
        await Task.WhenAll(store.Stores.Leases!.RenewAsync(move.From), store.Stores.Leases.RenewAsync(move.To));
        if (move.Phase == MovePhase.Rejoining) move = await groups.PlanAsync(move, cancellationToken);
        await layout.ChangeAsync(now => now.Version == step.Version ? Spreading.Begin(now, move) : null);
    }

    private async Task AdvanceAsync(ReplicatedStore store, StoreLayout step, CancellationToken cancellationToken)
    {
        var (move, partitions) = (step.Move!, new PartitionTransfer(store.Stores, layout, step, settings.Peers));
        if (step.Trouble is null) LogStep(move, move.Phase);
        await (move.Phase switch
        {
            MovePhase.Leaving => partitions.LeaveAsync(cancellationToken),
            MovePhase.Filling => partitions.FillAsync(cancellationToken),
            MovePhase.Clearing => partitions.ClearAsync(cancellationToken),
            MovePhase.Comparing => WhenComparedAsync(store, move, cancellationToken),
            _ => groups.RunAsync(step, cancellationToken),
        });
        // Store 0 shows the move by now, so a silo that joins after this look refuses to start without the store.
        if (move.Phase == MovePhase.Leaving) await silos.RequireStoreAsync(move.To);
        await layout.ChangeAsync(now => SiteLayout.IsSameStep(step, now) ? Spreading.Advance(now) : null);
    }

    private async Task WhenComparedAsync(ReplicatedStore store, LayoutMove move, CancellationToken cancellationToken)
    {
        var polling = new Polling(time, UsualComparison, LookEvery);
        foreach (var peer in sites.Needed(settings.Peers))
            foreach (var partition in move.Numbers)
                if (!await polling.UntilAsync(
                    async () => !(await store.Inbox.ReadAsync(partition, peer, cancellationToken)).NeedsState, cancellationToken))
                    throw new SiteUnavailableException($"partition {partition} has not been compared with site {peer} yet.");
    }

    [LoggerMessage(1, LogLevel.Information, "moving {Move}: {Phase}")]
    private partial void LogStep(LayoutMove move, MovePhase phase);

    [LoggerMessage(2, LogLevel.Warning, "the spreading over the site's stores waits: {Reason}")]
    private partial void LogWaiting(string reason, Exception? unexpected);
}
