using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Planned handovers of this silo's groups. A group's grains deactivate first, while they can still write: running calls and transactions
/// end, and <c>OnDeactivateAsync</c> runs. Calls that come meanwhile wait for the new owner. Thread-safe.
/// </summary>
internal sealed partial class GroupHandOvers(OwnershipEngine engine, IReadOnlyList<GroupActivations> groups, ILogger logger)
{
    /// <summary>A stopping silo with more active grains moves a few groups at a time, or all its callers would wait for the last.</summary>
    private const int ManyGrains = 4_000;

    /// <summary>The group's callers wait meanwhile, for a move that need not happen now.</summary>
    private static readonly TimeSpan OptionalPatience = TimeSpan.FromSeconds(5);

    private static readonly DeactivationReason Moving = new(
        DeactivationReasonCode.RuntimeRequested, "its strong state is being handed over to another silo");

    /// <summary>A group has one departure at a time.</summary>
    private readonly SemaphoreSlim[] _turns = [.. groups.Select(_ => new SemaphoreSlim(1))];
    private int _underWay;
    private int _unsavedAtStop;

    /// <summary>Hands a group over, and completes once the hold has ended that way.</summary>
    /// <exception cref="ConflictException">The group stays.</exception>
    /// <exception cref="OutcomeUnknownException">It is not served here any more, and may not have arrived.</exception>
    public async Task HandOverAsync(HeldGroup held, SiteId to)
    {
        // A silo that has just joined is not known until the arbiter is read.
        if (!engine.MayHandOver(held.Group, to)) await engine.Locator.RefreshAsync().ConfigureAwait(false);
        var turn = _turns[held.Group.Value].WaitAsync(held.OwnershipLost);
        await turn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (turn.IsCanceled) throw new ConflictException($"group {held.Group} has just left silo {engine.Silo}: ask its new owner.");
        await MoveAsync(held, to, Moving, isOptional: false).ConfigureAwait(false);
    }

    /// <summary>Gives a group to the silo of this site that should have it, unless that would cut work off. Never throws.</summary>
    public Task RebalanceAsync(GroupId group) => TryMoveAsync(group, [engine.Site], Moving);

    /// <summary>Deactivates the grains of all groups for good, also of those that this silo is given later.</summary>
    /// <returns>How many could not save.</returns>
    public async Task<int> DeactivateAllAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        await Parallel.ForEachAsync(groups, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (group, _) =>
        {
            if (groups.Sum(each => each.Admission.Busy) > ManyGrains && !cancellationToken.IsCancellationRequested)
                await TryMoveAsync(group.Id, [engine.Site, .. engine.Options.Sites], Deactivations.Stopping)
                    .WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }).ConfigureAwait(false);

        await Task.WhenAll(_turns.Select(turn => turn.WaitAsync(cancellationToken))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var grains = new Deactivations(engine, groups, patience, isOptional: false);
        await grains.RunAsync(Deactivations.Stopping, () => Deactivations.AtOnce, cancellationToken).ConfigureAwait(false);
        Report(grains, patience);
        return grains.Unsaved.Count + _unsavedAtStop;
    }

    private async Task TryMoveAsync(GroupId group, SiteId[] sites, DeactivationReason reason)
    {
        if (engine.FindHeld(group) is not { } held || Array.Find(sites, site => engine.MayHandOver(group, site)) is not { IsNone: false } to
            || !await _turns[group.Value].WaitAsync(0).ConfigureAwait(false))
            return;

        try
        {
            await MoveAsync(held, to, reason, isOptional: true).ConfigureAwait(false);
        }
        catch (ActiveActiveException error)
        {
            engine.Step(now => engine.Machine.PutOffRebalancing(group, now));
            LogNotRebalanced(logger, group, error.Message);
        }
    }

    /// <summary>Takes the group's turn from its caller, and gives it back.</summary>
    private async Task MoveAsync(HeldGroup held, SiteId to, DeactivationReason reason, bool isOptional)
    {
        Deactivations? grains = null;
        Interlocked.Increment(ref _underWay);
        try
        {
            if (!engine.MayHandOver(held.Group, to)) throw Impossible(held.Group, to);
            var patience = isOptional ? OptionalPatience : engine.Options.DeactivationTimeout;
            grains = new(engine, [groups[held.Group.Value]], patience, isOptional);
            if (!await grains.RunAsync(reason, () => 16 + (Deactivations.AtOnce / _underWay), held.OwnershipLost).ConfigureAwait(false))
                throw new ConflictException("a grain of it is still at work.");

            Report(grains, patience);
            if (reason.ReasonCode == DeactivationReasonCode.ShuttingDown) Interlocked.Add(ref _unsavedAtStop, grains.Unsaved.Count);
            if (!engine.HandOver(held.Group, to)) throw Impossible(held.Group, to);
            await WhenClosedAsync(held, to).ConfigureAwait(false);
        }
        finally
        {
            grains?.End();
            Interlocked.Decrement(ref _underWay);
            _turns[held.Group.Value].Release();
        }

        if (held.Reason != CloseReason.HandedOver)
            throw new OutcomeUnknownException($"the hold of group {held.Group} ended during the handover: {held.Reason}.");
    }

    private void Report(Deactivations grains, TimeSpan patience)
    {
        if (grains.Unsaved is not [var first, ..]) return;
        engine.Metrics.Dropped(StrongMetrics.Deactivation, grains.Unsaved.Count);
        LogNotDeactivated(logger, grains.Unsaved.Count, patience, first);
    }

    private ConflictException Impossible(GroupId group, SiteId to) => new(engine.IsFar(to)
        ? $"site {to} is a far site, which owns strong state only after 'operator far promote'."
        : $"group {group} cannot go to site {to} now: it is not served here, the site's store is not in its in-sync set, or no live silo "
            + "is known there.");

    private async Task WhenClosedAsync(HeldGroup held, SiteId to)
    {
        while (true)
        {
            var changed = held.Changed;
            if (held.IsClosed) return;
            if (engine.Serves(held))
                throw new ConflictException($"group {held.Group} was kept: the target silo or its store became unavailable.");
            try
            {
                await changed.WaitAsync(engine.Options.HandOverTimeout, engine.Clock).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                throw new OutcomeUnknownException(
                    $"group {held.Group} stopped serving but has not reached site {to} after {engine.Options.HandOverTimeout}: its "
                    + "writes in flight have not finished, or the arbiter does not answer.");
            }
        }
    }

    [LoggerMessage(EventId = 30, Level = LogLevel.Warning,
        Message = "{Count} grains did not deactivate within {Limit} (Strong:DeactivationTimeout), or before their lease or their silo "
            + "ended, {Grain} among them; what they still write is refused")]
    private static partial void LogNotDeactivated(ILogger logger, int count, TimeSpan limit, GrainId grain);

    [LoggerMessage(EventId = 31, Level = LogLevel.Information, Message = "group {Group} was not rebalanced: {Reason}")]
    private static partial void LogNotRebalanced(ILogger logger, GroupId group, string reason);
}
