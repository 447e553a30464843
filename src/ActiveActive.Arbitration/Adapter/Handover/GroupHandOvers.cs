using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Planned handovers of this silo's groups. Its residents deactivate first, and all its grains if it leaves the site, while they can still
/// write: running calls and transactions end, and <c>OnDeactivateAsync</c> runs. Calls wait for the new owner. Thread-safe.
/// </summary>
internal sealed partial class GroupHandOvers(
    OwnershipEngine engine, IReadOnlyList<GroupActivations> groups, IReadOnlyList<GroupActivations> placed, ILogger logger)
{
    /// <summary>A stopping silo with more active grains moves a few groups at a time, or all its callers would wait for the last.</summary>
    private const int ManyGrains = 4_000;

    /// <summary>The group's callers wait meanwhile, for a move that need not happen now.</summary>
    private static readonly TimeSpan OptionalPatience = TimeSpan.FromSeconds(5);

    /// <summary>Residents may be waiting for the very grains that a new epoch frees. With this, it comes before a takeover would.</summary>
    private static readonly TimeSpan RenewalPatience = TimeSpan.FromMilliseconds(300);

    private static readonly DeactivationReason Moving = new(
        DeactivationReasonCode.RuntimeRequested, "its strong state is being handed over to another silo");

    private static readonly DeactivationReason Misread = new(
        DeactivationReasonCode.RuntimeRequested, "a state of its group that was served as new has been found in another store");

    /// <summary>A group has one departure at a time.</summary>
    private readonly SemaphoreSlim[] _turns = [.. groups.Select(_ => new SemaphoreSlim(1))];
    private int _underWay;
    private int _unsavedAtStop;

    /// <summary>Whether it holds a group for which it knows no successor in this site.</summary>
    public bool WouldRecallGuests => groups.Any(group => engine.FindHeld(group.Id) is not null && !KeepsGuests(group.Id, new(engine.Site)));

    /// <summary>Hands a group over, and completes once the hold has ended that way.</summary>
    /// <exception cref="ConflictException">The group stays.</exception>
    /// <exception cref="OutcomeUnknownException">It is not served here any more, and may not have arrived.</exception>
    public async Task HandOverAsync(HeldGroup held, SiteId to)
    {
        // A silo that has just joined is not known until the arbiter is read.
        if (TargetOf(held.Group, new(to)) is null) await engine.Locator.RefreshAsync().ConfigureAwait(false);
        var turn = _turns[held.Group.Value].WaitAsync(held.OwnershipLost);
        await turn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (turn.IsCanceled) throw new ConflictException($"group {held.Group} has just left silo {engine.Silo}: ask its new owner.");
        await MoveAsync(held, new(to), Moving, engine.Options.DeactivationTimeout).ConfigureAwait(false);
    }

    /// <summary>Gives a group to the silo of this site that should have it, unless that would cut work off. Never throws.</summary>
    /// <param name="group">The group.</param>
    /// <param name="suits">Whether a silo can run this one's residents.</param>
    public async Task RebalanceAsync(GroupId group, Predicate<string> suits)
    {
        if (TargetOf(group, new(engine.Site)) is not { } target || suits(target.Silo))
            await TryMoveAsync(group, [new(engine.Site)]).ConfigureAwait(false);
        else engine.Step(now => engine.Machine.PutOffRebalancing(group, now));
    }

    /// <summary>Gives a group to the first of these that can take it, unless that would cut work off. Never throws.</summary>
    public Task<bool> TryMoveAsync(GroupId group, Destination[] choices) => TryMoveAsync(group, choices, Moving);

    /// <summary>Carries out a <see cref="RenewEpoch"/>. Never throws.</summary>
    public async Task RenewEpochAsync(GroupId group)
    {
        if (await TryMoveAsync(group, [new(engine.Site) { IsThisSilo = true }], Moving, RenewalPatience).ConfigureAwait(false))
            LogEpochRenewed(logger, group);
    }

    /// <summary>Deactivates all grains of a group, and holds it anew, so that every state is loaded again. Never throws.</summary>
    public Task RestartAsync(GroupId group) =>
        TryMoveAsync(group, [new(engine.Site) { IsThisSilo = true, EndsAllGrains = true }], Misread, engine.Options.DeactivationTimeout);

    /// <summary>Under the engine's lock: begins to deactivate this silo's grains of a group that their holder has recalled.</summary>
    public void OnFollowed(GroupSublease sublease)
    {
        if (sublease.Machine.Recall?.RecalledSince is { } since && !placed[sublease.Id.Value].Admission.IsStopping
            && _turns[sublease.Id.Value].Wait(0))
            ThreadPool.UnsafeQueueUserWorkItem(recall => AnswerRecallAsync(recall.Id, recall.since).Ignore(), (sublease.Id, since), false);
    }

    /// <summary>Deactivates the grains of all groups for good, also of those that this silo is given later.</summary>
    /// <returns>How many could not save.</returns>
    public async Task<int> DeactivateAllAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        lock (engine.Gate)
            foreach (var group in placed) group.Admission.IsStopping = true;
        Destination[] anywhere = [.. engine.Options.Sites.Prepend(engine.Site).Select(site => new Destination(site))];
        await Parallel.ForEachAsync(groups, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (group, _) =>
        {
            if (groups.Concat(placed).Sum(each => each.Admission.Busy) > ManyGrains && !cancellationToken.IsCancellationRequested)
                await ((Task)TryMoveAsync(group.Id, anywhere, Deactivations.Stopping))
                    .WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }).ConfigureAwait(false);

        await Task.WhenAll(_turns.Select(turn => turn.WaitAsync(cancellationToken))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var grains =
            Begin([.. groups, .. placed], patience, groups.Select(group => group.Id).Where(id => !KeepsGuests(id, new(engine.Site))));
        await grains.RunAsync(Deactivations.Stopping, () => Deactivations.AtOnce, cancellationToken).ConfigureAwait(false);
        Report(grains, patience);
        return grains.Unsaved.Count + _unsavedAtStop;
    }

    private SiloIncarnation? TargetOf(GroupId group, Destination to)
    {
        lock (engine.Gate) return to.IsThisSilo ? engine.Machine.Self : engine.Machine.TargetOf(group, to.Site, engine.Now, to.Among);
    }

    private bool KeepsGuests(GroupId group, Destination to)
    {
        if (to.EndsAllGrains) return false;
        lock (engine.Gate)
            return to.IsThisSilo
                || (to.Site == engine.Site && engine.Machine.SiteHasSubleases(engine.Now) && TargetOf(group, to) is not null);
    }

    private int ShareOfOne() => 16 + (Deactivations.AtOnce / _underWay);

    private Deactivations Begin(GroupActivations[] leaving, TimeSpan? patience, IEnumerable<GroupId> recalled) => new(
        engine, leaving, admissions => new(admissions, engine.Clock.GetUtcNow().UtcTicks, engine.Now, patience ?? OptionalPatience)
        {
            IsOptional = patience is null,
            Recalled = [.. recalled.Where(engine.Held.ContainsKey).Select(engine.Machine.RosterOf).OfType<Roster>()],
        });

    /// <summary>Takes the group's turn from its caller, and gives it back.</summary>
    private async Task AnswerRecallAsync(GroupId group, long since)
    {
        var grains = new Deactivations(
            engine, [placed[group.Value]], admissions =>
                new(admissions, since, engine.Now, engine.Options.DeactivationTimeout) { IsOfGuest = true });
        Interlocked.Increment(ref _underWay);
        try
        {
            await grains.RunAsync(Moving, ShareOfOne, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            grains.End();
            Interlocked.Decrement(ref _underWay);
            _turns[group.Value].Release();
        }
    }

    private async Task<bool> TryMoveAsync(GroupId group, Destination[] choices, DeactivationReason reason, TimeSpan? patience = null)
    {
        if (engine.FindHeld(group) is not { } held || Array.Find(choices, choice => TargetOf(group, choice) is not null) is not { } to
            || !await _turns[group.Value].WaitAsync(0).ConfigureAwait(false))
            return false;
        try
        {
            await MoveAsync(held, to, reason, patience).ConfigureAwait(false);
            return true;
        }
        catch (ActiveActiveException error)
        {
            engine.Step(now => engine.Machine.PutOffRebalancing(group, now));
            LogNotRebalanced(logger, group, error.Message);
            return false;
        }
    }

    /// <summary>Takes the group's turn from its caller, and gives it back. Without a patience the move is optional.</summary>
    private async Task MoveAsync(HeldGroup held, Destination to, DeactivationReason reason, TimeSpan? patience)
    {
        Deactivations? grains = null;
        Interlocked.Increment(ref _underWay);
        try
        {
            if (TargetOf(held.Group, to) is null) throw Impossible(held.Group, to.Site);
            var (number, recalls) = (held.Group.Value, !KeepsGuests(held.Group, to));
            grains = Begin(
                recalls || reason.ReasonCode == DeactivationReasonCode.ShuttingDown ? [groups[number], placed[number]] : [groups[number]],
                patience, recalls ? [held.Group] : []);
            if (!await grains.RunAsync(reason, ShareOfOne, held.OwnershipLost).ConfigureAwait(false))
                throw new ConflictException("a grain of it is still at work.");
            Report(grains, patience ?? OptionalPatience);
            if (reason.ReasonCode == DeactivationReasonCode.ShuttingDown) Interlocked.Add(ref _unsavedAtStop, grains.Unsaved.Count);
            var hasBegun = false;
            engine.Step(now => hasBegun = !held.IsClosed && engine.Machine.HandOver(held.Group, TargetOf(held.Group, to), now));
            if (!hasBegun) throw Impossible(held.Group, to.Site);
            LogHandOver(logger, held.Group, to.Site);
            await WhenClosedAsync(held, to.Site).ConfigureAwait(false);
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
        : engine.IsArbiterAway ? $"group {group} cannot move while the arbiter is away: bring that back first."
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

    [LoggerMessage(EventId = 5, Level = LogLevel.Information, Message = "group {Group}: being handed over to site {Site}")]
    private static partial void LogHandOver(ILogger logger, GroupId group, SiteId site);

    [LoggerMessage(
        EventId = 32, Level = LogLevel.Warning,
        Message = "group {Group} has a new epoch: a silo that ran some of its grains was silent for a lease, or did not give one up")]
    private static partial void LogEpochRenewed(ILogger logger, GroupId group);
}

/// <summary>Where a group is to go: to any other silo of a site, or to one of some.</summary>
internal sealed record Destination(SiteId Site, Predicate<string>? Among = null)
{
    public bool IsThisSilo { get; init; }

    /// <summary>Whether grains that could stay active deactivate too.</summary>
    public bool EndsAllGrains { get; init; }
}
