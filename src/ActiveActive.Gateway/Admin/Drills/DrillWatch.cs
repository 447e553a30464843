using ActiveActive.Drills.Reports;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Hosting;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Begins drills that are due, and restores the installation after a drill whose gateway was lost.</summary>
/// <remarks>It logs under the desk's category, so that one filter shows everything about drills.</remarks>
internal sealed partial class DrillWatch(
    DrillDesk desk, DrillBoard board, DrillLibrary library, DrillHands hands, DrillCleanup cleanup, GatewaySettings settings,
    PolicyExchange exchange, TimeProvider time, ILogger<DrillDesk> logger) : BackgroundLoop
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>Extra wait for each next gateway, in name order.</summary>
    private static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait for recovery after the restore.</summary>
    private static readonly TimeSpan Recovering = TimeSpan.FromMinutes(5);

    private readonly ILogger _logger = logger;
    private readonly string _name = settings.Gateway.Name;

    /// <summary>The last heartbeat of another gateway's drill, and when it was first seen.</summary>
    private (string? Id, long Beat, long At) _seen;

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                var state = (await board.ReadAsync(stoppingToken)).State;
                if (state.Run is { Phase: not DrillPhase.Over } run) await LookAfterAsync(run, stoppingToken);
                await BeginDueAsync(state, stoppingToken);
            }
            catch (Exception error) when (!stoppingToken.IsCancellationRequested)
            {
                _seen = default; // nobody's silence counts while nobody can be heard
                LogLater(error.Message);
            }
        }
    }

    private async Task LookAfterAsync(DrillRun run, CancellationToken stop)
    {
        if (desk.Own.ContainsKey(run.Id)) return;
        if ((_seen.Id, _seen.Beat) != (run.Id, run.Beat)) _seen = (run.Id, run.Beat, time.GetTimestamp());
        // A drill of this gateway that it is not running was lost in a restart.
        if (run.Gateway != _name && time.GetElapsedTime(_seen.At) < DrillJournal.DeadAfter + Turn(run.Gateway)) return;

        desk.Own[run.Id] = true;
        try
        {
            var state = await board.ChangeAsync(state => state.Run is { } there && there.Id == run.Id && there.Beat == run.Beat
                ? state with { Run = there with { Gateway = _name, Beat = there.Beat + 1 } }
                : throw new ConflictException("its gateway lives"), stop);
            LogTakenOver(run.Drill, run.Id, run.Gateway);
            await using var journal = new DrillJournal(board, state.Run!, time);
            if (run.Phase == DrillPhase.Checking && (await board.ReportsAsync(stop)).FirstOrDefault(r => r.Id == run.Id) is { } known)
            {
                await desk.FinishAsync(known, journal, stop); // it had only not been closed
                return;
            }

            journal.Note(
                DrillEventKind.Trouble, $"{run.Gateway}, which ran the drill, is gone at step {run.Step}; {_name} puts everything back");
            // By the check phase it was already restored or given up, and somebody may have moved things since.
            var left = run.Phase == DrillPhase.Checking ? null : await TakeBackAsync(state.Run!, journal, stop);
            var own = await cleanup.RemoveAsync(journal, stop);
            await desk.FinishAsync(new DrillReport
            {
                Id = run.Id, Drill = run.Drill, About = run.About, By = run.By, Gateway = _name, IsPractice = run.IsPractice,
                BeganAt = run.BeganAt, EndedAt = time.GetUtcNow(), Outcome = DrillOutcome.Aborted,
                Events = [.. run.Events, .. journal.Events], Left = own,
                Verdicts = [DataVerdicts.NotVerified(DataVerdicts.All, "the drill's gateway was lost; run 'activeactive verify'")],
                Why = $"{run.Gateway}, which ran it, was lost; "
                    + $"{_name} put {(left is null ? "everything back" : $"back what it could: {left}")}. "
                    + "What it had recorded was lost with it.",
            }, journal, stop);
        }
        finally
        {
            desk.Own.TryRemove(run.Id, out _);
        }
    }

    /// <summary>Undoes what a lost gateway did, without waiting for what is missing for other reasons.</summary>
    /// <returns>What was not restored; null if all was.</returns>
    private async Task<string?> TakeBackAsync(DrillRun run, DrillJournal journal, CancellationToken leaving)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(leaving, journal.TakenOver, journal.GivenUp);
        try
        {
            await journal.SaveAsync(run => run with { Phase = DrillPhase.Restoring }, stop.Token);
            var left = await hands.RestoreAsync(
                run, fault => journal.Note(DrillEventKind.Fault, $"{fault.Kind} {fault.Target} is over"),
                trouble => journal.Note(DrillEventKind.Seen, trouble), stop.Token);
            var missing = await new Polling(time, Recovering, Look).WhileAsync(() => hands.MissingAsync(run.Silos, stop.Token), stop.Token);
            return left ?? missing;
        }
        catch (OperationCanceledException) when (journal.GivenUp.IsCancellationRequested)
        {
            return $"somebody left things as they are{run.Unended()}";
        }
    }

    private async Task BeginDueAsync(DrillState state, CancellationToken stop)
    {
        var now = time.GetUtcNow();
        foreach (var drill in settings.Drills.Schedule)
        {
            if (drill.Due(now) is not { } at || (state.Scheduled.TryGetValue(drill.Name, out var last) && last >= at)) continue;
            if (now - at < Turn(null)) continue;
            try
            {
                var asked = new DrillRequest(
                    library.Find(drill.Drill), drill.Site is { } site ? SiteId.Parse(site) : null, drill.IsPractice, IsForced: false,
                    (drill.Name, at));
                var (plan, made) = await desk.CheckAsync(asked, stop);
                if (desk.Elsewhere(plan, made, drill.IsPractice) is not null) continue; // the next gateway begins it
                if (state.Run is { Phase: not DrillPhase.Over } other) throw new ConflictException($"the drill {other.Drill} ran");
                await desk.BeginAsync(asked, $"schedule:{drill.Name}", stop);
                return;
            }
            catch (ActiveActiveException refused) when (refused is ConflictException or InvalidRequestException)
            {
                // It is not retried until it is next due, and people can read why it was skipped.
                await board.ChangeAsync(there => there with { Scheduled = DrillDesk.Dealt(there, (drill.Name, at)) }, stop);
                await board.AddAsync(new DrillReport
                {
                    Id = Guid.NewGuid().ToString("N")[..8], Drill = drill.Drill, By = $"schedule:{drill.Name}", Gateway = _name,
                    BeganAt = now, EndedAt = now, IsPractice = drill.IsPractice, Outcome = DrillOutcome.Aborted,
                    Why = $"it did not begin: {refused.Message}",
                }, stop);
                LogNotBegun(drill.Drill, drill.Name, refused.Message);
            }
        }
    }

    /// <summary>Time allowed for the gateways ahead of this one, in name order.</summary>
    private TimeSpan Turn(string? lost) => TurnTime * exchange.Peers.Count(
        p => p is { Reachable: true, Report: { } report } && report.Name != lost && string.CompareOrdinal(report.Name, _name) < 0);

    [LoggerMessage(4, LogLevel.Warning, "drill {Drill} ({Id}) is being restored here: {Gateway}, which ran it, has gone silent")]
    private partial void LogTakenOver(string drill, string id, string gateway);

    [LoggerMessage(5, LogLevel.Warning, "drill {Drill} of schedule {Schedule} did not begin: {Reason}")]
    private partial void LogNotBegun(string drill, string schedule, string reason);

    [LoggerMessage(6, LogLevel.Debug, "drills will be checked again later: {Reason}")]
    private partial void LogLater(string reason);
}
