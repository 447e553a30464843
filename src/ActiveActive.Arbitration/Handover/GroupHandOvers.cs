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
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(5);

    private static readonly DeactivationReason Moving = new(
        DeactivationReasonCode.RuntimeRequested, "its strong state is being handed over to another silo");

    private static readonly DeactivationReason Stopping = new(DeactivationReasonCode.ShuttingDown, "this silo is stopping");

    private int _forwarded;

    /// <summary>Hands a group over, and completes once the hold has ended that way.</summary>
    /// <exception cref="ConflictException">The group stays.</exception>
    /// <exception cref="OutcomeUnknownException">It is not served here any more, and may not have arrived.</exception>
    public async Task HandOverAsync(HeldGroup held, SiteId to)
    {
        // A silo that has just joined is not known until the arbiter is read.
        if (!engine.MayHandOver(held.Group, to)) await engine.Locator.RefreshAsync().ConfigureAwait(false);
        if (!engine.MayHandOver(held.Group, to)) throw Impossible(held.Group, to);
        var group = groups[held.Group.Value];
        var departure = group.BeginDeparture(new(engine.Clock.GetUtcNow().UtcTicks));
        try
        {
            await DeactivateAsync([group], departure, Moving, engine.Options.DeactivationTimeout, held.OwnershipLost).ConfigureAwait(false);
            if (!engine.HandOver(held.Group, to)) throw Impossible(held.Group, to);
            await WhenClosedAsync(held, to).ConfigureAwait(false);
        }
        finally
        {
            group.EndDeparture();
            // The relays make way for the grains again.
            if (!held.IsClosed) engine.Step(_ => engine.Locator.TellArrival(held.Group));
        }

        if (held.Reason != CloseReason.HandedOver)
            throw new OutcomeUnknownException($"the hold of group {held.Group} ended during the handover: {held.Reason}.");
    }

    /// <summary>Gives a group to the silo of this site that should have it, unless it is leaving already. Never throws.</summary>
    public async Task RebalanceAsync(GroupId group)
    {
        if (groups[group.Value].Departure is not null || engine.FindHeld(group) is not { } held) return;
        try
        {
            await HandOverAsync(held, engine.Site).ConfigureAwait(false);
        }
        catch (ActiveActiveException error)
        {
            LogNotRebalanced(logger, group, error.Message);
        }
    }

    /// <summary>Deactivates the grains of all groups for good, also of those that this silo is given later.</summary>
    public Task DeactivateAllAsync(CancellationToken cancellationToken)
    {
        var limit = TimeSpan.FromTicks(Math.Min(engine.Options.DeactivationTimeout.Ticks, engine.Options.HandOverTimeout.Ticks));
        // One for all: they leave together, so each stays open for as long as another's grains may call it.
        var departure = new Departure(engine.Clock.GetUtcNow().UtcTicks);
        foreach (var group in groups) group.BeginDeparture(departure);
        return DeactivateAsync(groups, departure, Stopping, limit, cancellationToken);
    }

    /// <summary>Counts a call of another site in (1) and out (-1).</summary>
    public void OnForwarded(int change) => Interlocked.Add(ref _forwarded, change);

    /// <summary>Lets the other site's calls hear that their groups have left, before Orleans stops under them.</summary>
    public async Task WhenAnsweredAsync(CancellationToken cancellationToken)
    {
        var began = engine.Clock.GetTimestamp();
        while (Volatile.Read(ref _forwarded) > 0 && engine.Clock.GetElapsedTime(began) < engine.Options.ServingWait)
            await Task.Delay(LookEvery, engine.Clock, cancellationToken).ConfigureAwait(false);
    }

    private ConflictException Impossible(GroupId group, SiteId to) => new(engine.IsFar(to)
        ? $"site {to} is a far site, which owns strong state only after 'operator far promote'."
        : $"group {group} cannot go to site {to} now: it is not served here, the site's store is not in its in-sync set, or no live silo "
            + "is known there.");

    private async Task DeactivateAsync(
        IReadOnlyList<GroupActivations> leaving, Departure departure, DeactivationReason reason, TimeSpan limit, CancellationToken stop)
    {
        var (began, active, stuck) = (engine.Clock.GetTimestamp(), new List<StrongActivation>(), new StuckGrains(departure));
        // Not disposed of: grains that are still deactivating have its token.
        var late = new CancellationTokenSource();
        while (engine.Clock.GetElapsedTime(began) is var took && !stop.IsCancellationRequested)
        {
            active.Clear();
            var (admitted, isEmpty) = (departure.Admitted, true);
            foreach (var group in leaving) isEmpty &= group.IsEmpty(active);
            if (isEmpty && departure.TrySeal(admitted)) return;
            if (took >= limit) break;
            // What is let in needs time to leave again.
            if (took < limit / 2) stuck.Look(active, took);
            else stuck.Close();
            // A grain that is never quiet gets the second half of the time to end its calls and save.
            foreach (var activation in active) activation.Deactivate(reason, whenQuiet: took < limit / 2, late.Token);
            await Task.Delay(LookEvery, engine.Clock, CancellationToken.None).ConfigureAwait(false);
        }

        departure.TrySeal(admitted: null);
        foreach (var activation in active) activation.Context.Deactivate(reason, late.Token);
        if (active is [var first, ..] && !stop.IsCancellationRequested)
            LogNotDeactivated(logger, active.Count, limit, first.Context.GrainId);
        late.CancelAsync().Ignore();
    }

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
        Message = "{Count} grains did not deactivate within {Limit} (Strong:DeactivationTimeout), {Grain} among them; their "
            + "state is handed over, and what they still write is refused")]
    private static partial void LogNotDeactivated(ILogger logger, int count, TimeSpan limit, GrainId grain);

    [LoggerMessage(EventId = 31, Level = LogLevel.Information, Message = "group {Group} was not rebalanced: {Reason}")]
    private static partial void LogNotRebalanced(ILogger logger, GroupId group, string reason);
}
