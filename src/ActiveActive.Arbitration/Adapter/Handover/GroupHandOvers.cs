using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Planned handovers of this silo's groups. Its residents deactivate first, and all its grains if it leaves the site, while they can still
/// write: running calls and transactions end, and <c>OnDeactivateAsync</c> runs. Calls wait for the new owner. Thread-safe.
/// </summary>
internal sealed partial class GroupHandOvers(
    IOwnership engine, IReadOnlyList<GroupActivations> groups, IReadOnlyList<GroupActivations> placed, Lulls lulls, ILogger logger)
{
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

    /// <summary>How often in a row each group has stayed after its grains had begun to deactivate. Changed in its turn.</summary>
    private readonly int[] _failures = new int[groups.Count];

    /// <summary>Whether a group's last lull ended with <see cref="Lull.IsPolled"/>. Its next move to another site needs none.</summary>
    private readonly bool[] _isPolled = new bool[groups.Count];

    private int _underWay;

    /// <summary>Whether it holds a group for which it knows no successor in this site.</summary>
    public bool WouldRecallGuests => groups.Any(group => engine.FindHeld(group.Id) is not null && !KeepsGuests(group.Id, new(engine.Site)));

    /// <inheritdoc cref="GroupActivations.WaitsForUnagedCalls"/>
    public bool WaitForUnagedCalls => groups.Concat(placed).Any(group => group.WaitsForUnagedCalls);

    /// <summary>Hands a group over, and completes once the hold has ended that way.</summary>
    /// <exception cref="ConflictException">The group stays.</exception>
    /// <exception cref="OutcomeUnknownException">It is not served here any more, and may not have arrived.</exception>
    public async Task HandOverAsync(HeldGroup held, SiteId to)
    {
        // A silo that has just joined is not known until the arbiter is read.
        if (TargetOf(held.Group, new(to)) is null) await engine.Locator.RefreshAsync().ConfigureAwait(false);
        var move = new Move(new(to), Moving, engine.Options.DeactivationTimeout);
        if (TargetOf(held.Group, move.To) is null) throw Impossible(held.Group, to);
        using var lull = FindLull(held, move);
        await lull.Outcome.ConfigureAwait(false);
        await MoveInTurnAsync(held, move).ConfigureAwait(false);
    }

    /// <summary>Gives a group to the silo of this site that should have it, unless that would cut work off. Never throws.</summary>
    /// <param name="group">The group.</param>
    /// <param name="suits">Whether a silo can run this one's residents.</param>
    public async Task RebalanceAsync(GroupId group, Predicate<string> suits)
    {
        if (TargetOf(group, new(engine.Site)) is not { } target || suits(target.Silo))
            await TryMoveAsync(group, [new(engine.Site)]).ConfigureAwait(false);
        else engine.Step(silo => silo.Machine.PutOffRebalancing(group, silo.Now));
    }

    /// <summary>Gives a group to the first of these that can take it, unless that would cut work off. Never throws.</summary>
    public async Task<bool> TryMoveAsync(GroupId group, Destination[] choices)
    {
        if (engine.FindHeld(group) is not { } held || Array.Find(choices, choice => TargetOf(group, choice) is not null) is not { } to)
            return false;

        var isPolled = Interlocked.Exchange(ref _isPolled[group.Value], false) && to.Site != engine.Site;
        var move = Optional(group, to, isPolled);
        using var lull = isPolled ? null : FindLull(held, move);
        if (lull is not null)
            await ((Task)lull.Outcome).WaitAsync(Lull.SlowAfter / 2, engine.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Groups are chosen one at a time, and the next need not wait for this one.
        if (lull is not { Outcome.IsCompleted: true }) engine.Step(silo => silo.Machine.PutOffRebalancing(group, silo.Now));
        if (lull is null || await lull.Outcome.ConfigureAwait(false) is not { } obstacle)
            return await TryMoveAsync(held, move).ConfigureAwait(false);

        // Not at once: the polls that the lull has held back could not wait for a departure too.
        _isPolled[group.Value] = obstacle.IsPoll;
        PutOff(group, $"{obstacle.Description}.");
        return false;
    }

    /// <summary>Carries out a <see cref="RenewEpoch"/>. Never throws.</summary>
    public async Task RenewEpochAsync(GroupId group)
    {
        var move = new Move(new(engine.Site) { IsThisSilo = true }, Moving, RenewalPatience) { IsUrgent = true };
        if (await TryMoveNowAsync(group, move).ConfigureAwait(false)) LogEpochRenewed(logger, group);
    }

    /// <summary>Deactivates all grains of a group, and holds it anew, so that every state is loaded again. Never throws.</summary>
    public Task RestartAsync(GroupId group) => TryMoveNowAsync(
        group, new(new(engine.Site) { IsThisSilo = true, EndsAllGrains = true }, Misread, engine.Options.DeactivationTimeout));

    /// <summary>Between steps: begins to deactivate this silo's grains of a group that their holder has recalled.</summary>
    public void OnFollowed(GroupSublease sublease)
    {
        if (sublease.Machine.Recall?.RecalledSince is { } since && !_isEndingAll && _turns[sublease.Id.Value].Wait(0))
            ThreadPool.UnsafeQueueUserWorkItem(recall => AnswerRecallAsync(recall.Id, recall.since).Ignore(), (sublease.Id, since), false);
    }

    private SiloIncarnation? TargetOf(GroupId group, Destination to) =>
        engine.Read(silo => to.IsThisSilo ? silo.Machine.Self : silo.Machine.TargetOf(group, to.Site, silo.Now, to.Among));

    private bool KeepsGuests(GroupId group, Destination to) => !to.EndsAllGrains && (to.IsThisSilo
        || (to.Site == engine.Site && engine.Read(silo => silo.Machine.SiteHasSubleases(silo.Now) && TargetOf(group, to) is not null)));

    private int ShareOfOne() => 16 + (Deactivations.AtOnce / _underWay);

    /// <summary>A grain that is slow to deactivate would keep its group from another site for ever, so later tries wait longer.</summary>
    private Move Optional(GroupId group, Destination to, bool isPolled)
    {
        var planned = new Move(to, Moving, engine.Options.DeactivationTimeout);
        var longer = 2 * planned.LullPatience;
        var waitsLonger = to.Site != engine.Site && (isPolled || _failures[group.Value] > 0) && longer > OptionalPatience;
        return planned with { OptionalPatience = waitsLonger ? longer : OptionalPatience };
    }

    private static Roster[] RostersOf(IEnumerable<GroupId> recalled, SiloView silo) =>
        [.. recalled.Where(silo.Held.ContainsKey).Select(silo.Machine.RosterOf).OfType<Roster>()];

    private LullSearch FindLull(HeldGroup held, Move move, CancellationToken cancellationToken = default) => lulls.Find(
        new(held.Group, move.LullPatience, move.IsOptional), !KeepsGuests(held.Group, move.To), held.OwnershipLost, cancellationToken);

    /// <summary>Takes the group's turn from its caller, and gives it back.</summary>
    private async Task AnswerRecallAsync(GroupId group, long since)
    {
        var grains = new Deactivations(
            engine, [placed[group.Value]], (admissions, silo) =>
                new(admissions, since, silo.Now, engine.Options.DeactivationTimeout) { IsOfGuest = true })
        {
            Yields = _ => _isEndingAll,
        };
        Interlocked.Increment(ref _underWay);
        try
        {
            var reason = placed[group.Value].Admission.IsStopping ? Deactivations.Stopping : Moving;
            await grains.RunAsync(reason, ShareOfOne, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            grains.End();
            Interlocked.Decrement(ref _underWay);
            _turns[group.Value].Release();
        }
    }

    /// <summary>A move that is waited for, so it neither looks for a lull nor waits for its turn.</summary>
    private Task<bool> TryMoveNowAsync(GroupId group, Move move) =>
        engine.FindHeld(group) is { } held && TargetOf(group, move.To) is not null ? TryMoveAsync(held, move) : Task.FromResult(false);

    private async Task<bool> TryMoveAsync(HeldGroup held, Move move)
    {
        if (!await _turns[held.Group.Value].WaitAsync(0).ConfigureAwait(false)) return false;
        try
        {
            await MoveAsync(held, move).ConfigureAwait(false);
            return true;
        }
        catch (ActiveActiveException error)
        {
            PutOff(held.Group, error.Message);
            return false;
        }
    }

    private void PutOff(GroupId group, string reason)
    {
        engine.Step(silo => silo.Machine.PutOffRebalancing(group, silo.Now, _failures[group.Value]));
        LogNotRebalanced(logger, group, reason);
    }

    private async Task MoveInTurnAsync(HeldGroup held, Move move)
    {
        var turn = _turns[held.Group.Value].WaitAsync(held.OwnershipLost);
        await turn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (turn.IsCanceled) throw new ConflictException($"group {held.Group} has just left silo {engine.Silo}: ask its new owner.");
        await MoveAsync(held, move).ConfigureAwait(false);
    }

    /// <summary>Takes the group's turn from its caller, and gives it back.</summary>
    private async Task MoveAsync(HeldGroup held, Move move)
    {
        var (number, to) = (held.Group.Value, move.To);
        Deactivations? grains = null;
        Interlocked.Increment(ref _underWay);
        try
        {
            if (TargetOf(held.Group, to) is null) throw Impossible(held.Group, to.Site);
            grains = Begin(held.Group, move);
            if (!await grains.RunAsync(move.Reason, ShareOfOne, held.OwnershipLost).ConfigureAwait(false))
            {
                _failures[number]++;
                throw new ConflictException($"{(grains.Obstacle is { } grain ? $"grain {grain}" : "a reminder of it")} is still at work.");
            }

            _failures[number] = 0;
            Report(grains, move.Patience);
            if (move.Stop is { } stop) await stop.OnDeactivatedAsync(held, grains).ConfigureAwait(false);
            var hasBegun = false;
            engine.Step(silo => hasBegun = !held.IsClosed && silo.Machine.HandOver(held.Group, TargetOf(held.Group, to), silo.Now));
            if (!hasBegun) throw Impossible(held.Group, to.Site);
            LogHandOver(logger, held.Group, to.Site);
            await WhenClosedAsync(held, to.Site).ConfigureAwait(false);
        }
        finally
        {
            grains?.End();
            Interlocked.Decrement(ref _underWay);
            _turns[number].Release();
        }

        if (held.Reason != CloseReason.HandedOver)
            throw new OutcomeUnknownException($"the hold of group {held.Group} ended during the handover: {held.Reason}.");
    }

    /// <summary>A stopping silo's other grains leave with the residents, since they save fastest while it is their holder.</summary>
    private Deactivations Begin(GroupId group, Move move)
    {
        var (residents, others) = (groups[group.Value], placed[group.Value]);
        var recalls = !KeepsGuests(group, move.To);
        return new(engine, recalls || move.Stop is not null ? [residents, others] : [residents], (admissions, silo) =>
            new(admissions, engine.Clock.GetUtcNow().UtcTicks, silo.Now, move.Patience)
            {
                IsOptional = move.IsOptional,
                Limit = move.Stop?.Limit,
                SaveTimeout = move.IsUrgent ? TimeSpan.Zero : engine.Options.SaveTimeout,
                MayStay = recalls || move.Stop is null ? null : others.Admission,
                Recalled = RostersOf(recalls ? [group] : [], silo),
            })
        {
            OnHeldUp = move.Stop is { } stop ? () => stop.MakeRoom(group) : null,
            Late = move.Stop?.Late ?? default,
        };
    }

    private void Report(Deactivations grains, TimeSpan patience)
    {
        if (grains.Unsaved is not [var first, ..]) return;
        engine.Metrics.Dropped(StrongMetrics.Deactivation, grains.Unsaved.Count);
        LogNotDeactivated(logger, grains.Unsaved.Count, patience, first);
    }

    private ConflictException Impossible(GroupId group, SiteId to) => new(engine.Reports.IsFar(to)
        ? $"site {to} is a far site, which owns strong state only after 'activeactive far promote'."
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
