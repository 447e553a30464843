using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <content>
/// The stop. Each group moves by itself to a silo that stays, so that none waits for another's slow grain. What is left then deactivates
/// in one departure: the grains that run here as guests, and the groups that nobody stays for.
/// </content>
internal sealed partial class GroupHandOvers
{
    /// <summary>A stopping silo with more active grains moves a few groups at a time, or all its callers would wait for the last.</summary>
    private const int ManyGrains = 4_000;

    /// <summary>Whether that last departure wants every group's turn.</summary>
    private volatile bool _isEndingAll;

    /// <summary>Deactivates the grains of all groups for good, also of those that this silo is given later.</summary>
    /// <param name="patience">How long grains may make no progress.</param>
    /// <param name="share">See <see cref="StopStep"/>.</param>
    /// <param name="beforeHandOver">Runs when the grains of a group that moves by itself have saved.</param>
    /// <param name="cancellationToken">The stop's deadline.</param>
    /// <returns>How many could not save.</returns>
    public async Task<int> DeactivateAllAsync(
        TimeSpan patience, TimeSpan share, Func<HeldGroup, Task> beforeHandOver, CancellationToken cancellationToken)
    {
        engine.Step(silo =>
        {
            foreach (var group in placed) group.Admission.IsStopping = true;
            silo.Machine.AnnounceStop(silo.Now);
        });

        // Not disposed of: grains that are still deactivating have its token.
        var late = new CancellationTokenSource();
        var stop = new Evacuation(patience, share, beforeHandOver, late.Token);
        Deactivations? rest;
        do
        {
            if (!cancellationToken.IsCancellationRequested)
                await Task.WhenAll(FindMovable(stop).Select(held => EvacuateAsync(held, stop, cancellationToken)))
                    .WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            rest = await DeactivateRestAsync(stop, cancellationToken).ConfigureAwait(false);
        }
        while (rest is null);

        late.CancelAsync().Ignore();
        Report(rest, patience);
        return rest.Unsaved.Count + stop.Unsaved;
    }

    private HeldGroup[] FindMovable(Evacuation stop) =>
        engine.Read(silo => silo.Held.Values.Where(held => !stop.HasTried(held) && FindSuccessor(held.Group) is not null).ToArray());

    /// <summary>In this site if possible.</summary>
    private Destination? FindSuccessor(GroupId group) => engine.Options.Sites.Prepend(engine.Site)
        .Select(site => new Destination(site, name => !engine.Read(silo => silo.Machine.IsStopping(site, name))))
        .FirstOrDefault(to => TargetOf(group, to) is not null);

    private async Task EvacuateAsync(HeldGroup held, Evacuation stop, CancellationToken cancellationToken)
    {
        if (!stop.TryBegin(held) || FindSuccessor(held.Group) is not { } to) return;
        var move = new Move(to, Deactivations.Stopping, stop.Patience) { Stop = stop };
        using var lull = FindLull(held, move, cancellationToken);
        try
        {
            await lull.Outcome.ConfigureAwait(false);
            if (groups.Concat(placed).Sum(each => each.Admission.Busy) > ManyGrains)
                await stop.WaitForRoomAsync(held.Group).ConfigureAwait(false);

            // The first choice may have begun to stop meanwhile.
            if (!held.IsClosed && !cancellationToken.IsCancellationRequested && FindSuccessor(held.Group) is { } now)
                await MoveInTurnAsync(held, move with { To = now }).ConfigureAwait(false);
        }
        catch (ActiveActiveException error)
        {
            LogNotEvacuated(logger, held.Group, error.Message);
        }
        finally
        {
            stop.MakeRoom(held.Group);
        }
    }

    /// <returns>Null if it has made way for a group that has come meanwhile, and would have waited for a slow grain.</returns>
    private async Task<Deactivations?> DeactivateRestAsync(Evacuation stop, CancellationToken cancellationToken)
    {
        _isEndingAll = true;
        await Task.WhenAll(_turns.Select(turn => turn.WaitAsync(cancellationToken))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var recalled = groups.Select(group => group.Id).Where(id => !KeepsGuests(id, new(engine.Site)));
        var grains = new Deactivations(engine, [.. groups, .. placed], (admissions, silo) =>
            new(admissions, engine.Clock.GetUtcNow().UtcTicks, silo.Now, stop.Patience)
            {
                Recalled = RostersOf(recalled, silo),
                SaveTimeout = engine.Options.SaveTimeout < stop.Share ? engine.Options.SaveTimeout : stop.Share,
            })
        {
            Late = stop.Late,
            Yields = departure => departure.IsHeldUp && !cancellationToken.IsCancellationRequested && FindMovable(stop) is not [],
        };
        if (await grains.RunAsync(Deactivations.Stopping, () => Deactivations.AtOnce, cancellationToken).ConfigureAwait(false))
            return grains;

        Report(grains, stop.Patience);
        stop.Count(grains);
        grains.End();
        _isEndingAll = false;
        foreach (var turn in _turns) turn.Release();
        return null;
    }

    [LoggerMessage(EventId = 33, Level = LogLevel.Information, Message = "group {Group} has not left before its silo: {Reason}")]
    private static partial void LogNotEvacuated(ILogger logger, GroupId group, string reason);
}
