using System.Net.Sockets;
using ActiveActive.Drills.Plans;
using ActiveActive.Drills.Reports;
using ActiveActive.Drills.Runs;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Runs one drill: load, steps, restore, check, verification, cleanup, report.</summary>
internal sealed class DrillExecution(
    DrillPlan plan, IReadOnlyList<DrillFault> faults, DrillJournal journal, DrillLoad load, DrillHands hands, DrillFaults maker,
    DrillVerification verification, DrillNewKeys newKeys, DrillCleanup cleanup, ITrafficControl traffic, TimeProvider time)
    : IAsyncDisposable
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Again = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Whole = TimeSpan.FromMinutes(15);

    /// <summary>How long the restore waits for its start to be recorded.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly PlanRunner _runner = new(time, Whole, Look);

    /// <summary>Active faults, each with its timer's cancellation.</summary>
    private readonly List<(DrillFault Fault, CancellationTokenSource Ended)> _active = [];
    private readonly List<Task> _timers = [];
    private readonly List<DrillVerdict> _verdicts = [];
    private long? _firstFault;
    private long? _lastEnd;
    private TimeSpan? _noticed;
    private TimeSpan? _whole;
    private string _failure = "";

    /// <summary>Whether anything has changed since the last restore.</summary>
    private bool _isChanged;

    /// <summary>
    /// Runs the drill, and always restores everything. Null if the restore happens elsewhere: another gateway has taken over, or this one
    /// is stopping and leaves it to whichever finds the record.
    /// </summary>
    public async Task<DrillReport?> RunAsync(CancellationToken leaving)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(journal.Aborted, leaving);
        using var over = new CancellationTokenSource();
        var watching = WatchAsync(over.Token);
        var isAborted = false;
        try
        {
            _runner.StartLoad(load.Start);
            await UntilAsync("all callers to be served, before anything is done", WarmUp, Served(time.GetTimestamp()), end.Token);
            foreach (var (index, step) in plan.Steps.Index())
            {
                journal.Note(DrillEventKind.Step, step.ToString()!);
                await journal.SaveAsync(run => run with { Step = index + 1 }, end.Token);
                await DoAsync(step, end.Token);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            isAborted = true;
            Fail(journal.Why ?? "its gateway is shutting down");
        }
        catch (Exception error)
            when (error is ActiveActiveException or StepFailedException or HttpRequestException or SocketException or TimeoutException)
        {
            Fail(error.Message);
        }

        var isPutBack = await PutBackAsync(leaving);
        await over.CancelAsync();
        await watching;
        Take();
        await Task.WhenAll(_timers);
        if (!isPutBack) return null;
        var report = Begin(isAborted ? DrillOutcome.Aborted : _failure.Length > 0 ? DrillOutcome.Failed : DrillOutcome.Passed);
        return await new DrillEnding(report, journal, _runner, load, verification, cleanup, time).RunAsync(Judge, leaving);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    private (IReadOnlyList<DrillFigure>, IReadOnlyList<DrillVerdict>) Judge(RecordedRun run)
    {
        var (figures, verdicts) = DrillJudge.Judge(run, plan.Objectives, _noticed, _whole);
        return (figures, [.. verdicts, .. _verdicts]);
    }

    private async Task DoAsync(DrillStep step, CancellationToken stop)
    {
        _isChanged |= step is FaultStep or ShiftStep or GroupsStep;
        switch (step)
        {
            case WaitStep wait:
                await Task.Delay(wait.Time, time, stop);
                break;
            case FaultStep fault:
                await MakeAsync(faults[plan.Steps.OfType<FaultStep>().Index().First(f => ReferenceEquals(f.Item, fault)).Index], stop);
                break;
            case ShiftStep shift:
                await hands.ShiftAsync(shift, journal.Run.Id, stop);
                break;
            case GroupsStep groups:
                await hands.MoveAsync(null, groups.To, stop);
                break;
            case RestoreStep:
                if (await RestoreAsync(stop) is { } left) throw new StepFailedException($"not everything could be put back: {left}");
                break;
            case UntilStep { Condition: DrillCondition.Served } until:
                await UntilAsync("all callers to be served", until.Within, Served(time.GetTimestamp()), stop);
                if (await newKeys.TouchAsync(ActiveFaults(), stop) is { } verdict) _verdicts.Add(verdict);
                break;
            case UntilStep until:
                await UntilWholeAsync(until.Within, stop);
                break;
            default:
                throw new InvalidOperationException($"unknown step '{step}'.");
        }
    }

    private async Task MakeAsync(DrillFault fault, CancellationToken stop)
    {
        if (journal.Run.IsPractice)
        {
            journal.Note(DrillEventKind.Fault, $"practice: {fault.Kind} {fault.Target} is left out");
            return;
        }

        // Record it first: the gateway that restores must know about it.
        await journal.SaveAsync(run => run with { Faults = [.. run.Faults, fault] }, stop);
        journal.Note(DrillEventKind.Fault, $"{fault.Kind} {fault.Target}");
        _firstFault ??= time.GetTimestamp();
        (_lastEnd, _whole) = (time.GetTimestamp(), null);
        try
        {
            await maker.BeginAsync(fault, stop);
        }
        catch (Exception error) when (error is ActiveActiveException or OperationCanceledException)
        {
            // It may have begun. If it took so long that another gateway has already restored everything, nobody else may end it.
            await EndAsync(fault, CancellationToken.None);
            throw;
        }

        if (maker.IsInstant(fault)) return;
        var ended = new CancellationTokenSource();
        lock (_active) _active.Add((fault, ended));
        _timers.Add(EndInTimeAsync(fault, ended.Token));
    }

    private DrillFault[] ActiveFaults()
    {
        lock (_active) return [.. _active.Select(active => active.Fault)];
    }

    /// <summary>Takes the active faults and stops their timers.</summary>
    private DrillFault[] Take()
    {
        (DrillFault Fault, CancellationTokenSource Ended)[] active;
        lock (_active)
        {
            active = [.. _active];
            _active.Clear();
        }

        foreach (var (_, ended) in active) ended.Cancel();
        return [.. active.Select(a => a.Fault)];
    }

    private async Task EndInTimeAsync(DrillFault fault, CancellationToken ended)
    {
        await Task.Delay(TimeSpan.FromSeconds(fault.Seconds), time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended.IsCancellationRequested) return;
        // Still listed, so that a restore ends the wait for it.
        while (!await EndAsync(fault, ended) && !ended.IsCancellationRequested)
            await Task.Delay(Again, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_active) _active.RemoveAll(a => a.Ended.Token == ended);
    }

    private async Task<bool> EndAsync(DrillFault fault, CancellationToken stop)
    {
        try
        {
            await maker.EndAsync(fault, stop);
            Ended(fault);
            return true;
        }
        catch (Exception error)
            when (error is ActiveActiveException or OperationCanceledException or HttpRequestException or SocketException)
        {
            // A restore that has taken the fault over goes on with it.
            if (!stop.IsCancellationRequested)
                journal.Note(DrillEventKind.Trouble, $"{fault.Kind} {fault.Target} could not be ended yet: {error.Message}");
            return false;
        }
    }

    private void Ended(DrillFault fault)
    {
        journal.Note(DrillEventKind.Fault, $"{fault.Kind} {fault.Target} is over");
        (_lastEnd, _whole) = (time.GetTimestamp(), null);
    }

    /// <returns>What could not be restored; null if everything was.</returns>
    private async Task<string?> RestoreAsync(CancellationToken stop)
    {
        var active = Take();
        var left = await hands.RestoreAsync(
            journal.Run,
            fault =>
            {
                if (active.Contains(fault)) Ended(fault); // the others were over before
            }, trouble => journal.Note(DrillEventKind.Seen, $"not everything can be put back yet: {trouble}"), stop);
        if (left is not null) journal.Note(DrillEventKind.Trouble, $"strong state is not where it was: {left}");
        else if (_isChanged) journal.Note(DrillEventKind.Seen, "faults are over, traffic and strong state are where they were");
        _isChanged = false;
        return left;
    }

    /// <summary>Restores everything, however the drill went, and waits until nothing is missing.</summary>
    /// <returns>False when somebody else has to.</returns>
    private async Task<bool> PutBackAsync(CancellationToken leaving)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(journal.TakenOver, journal.GivenUp, leaving);
        try
        {
            try
            {
                using var soon = new CancellationTokenSource(Soon, time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(soon.Token, stop.Token);
                await journal.SaveAsync(run => run with { Phase = DrillPhase.Restoring }, either.Token);
            }
            catch (Exception error)
                when (error is ArbiterUnreachableException || (error is OperationCanceledException && !stop.IsCancellationRequested))
            {
                // Restore anyway; a later heartbeat records it.
            }

            if (await RestoreAsync(stop.Token) is { } left) Fail($"not everything could be put back: {left}");
            if (_firstFault is not null && _whole is null) await UntilWholeAsync(Whole, stop.Token);
        }
        catch (StepFailedException error)
        {
            Fail(error.Message);
        }
        catch (Exception error) when (error is OperationCanceledException or ConflictException)
        {
            if (!journal.GivenUp.IsCancellationRequested) return false;
            var left = $"{journal.Run.GivenUpBy ?? "somebody"} left things as they are{journal.Run.Unended()}";
            journal.Note(DrillEventKind.Trouble, left);
            _failure = _failure.Length > 0 ? $"{_failure}; {left}" : left;
        }

        return !journal.TakenOver.IsCancellationRequested && !leaving.IsCancellationRequested;
    }

    private DrillReport Begin(DrillOutcome outcome)
    {
        var run = journal.Run;
        return new DrillReport
        {
            Id = run.Id, Drill = run.Drill, About = run.About, By = run.By, Gateway = run.Gateway, IsPractice = run.IsPractice,
            BeganAt = run.BeganAt, EndedAt = time.GetUtcNow(), Outcome = outcome, Why = _failure, Events = journal.Events,
        };
    }

    private Func<Task<string?>> Served(long since) => () => Task.FromResult(load.Unserved(since));

    private async Task UntilWholeAsync(TimeSpan within, CancellationToken stop)
    {
        long? first = null;
        await UntilAsync("nothing to be missing", within, async () =>
        {
            // A process that just died may still appear alive.
            var at = time.GetTimestamp();
            if ((StillKilled() ?? await hands.MissingAsync(journal.Run.Silos, stop)) is { } missing)
            {
                first = null;
                return missing;
            }

            if (first is not null) return null;
            first = at;
            return ""; // and it has to be seen twice
        }, stop);
        if (_lastEnd is { } ended) _whole ??= time.GetElapsedTime(ended, Math.Max(first!.Value, ended));
        journal.Note(DrillEventKind.Seen, "nothing is missing");
    }

    /// <summary>Without a supervisor nobody may see that a process is gone, such as a member of the arbiter.</summary>
    private string? StillKilled()
    {
        lock (_active)
            return _active.Where(a => a.Fault.Kind == FaultKinds.Kill).Select(a => $"kill {a.Fault.Target} is not over").FirstOrDefault();
    }

    private Task UntilAsync(string what, TimeSpan within, Func<Task<string?>> missing, CancellationToken stop) =>
        _runner.UntilAsync(what, missing, stop, within, (previous, state) =>
        {
            if (previous.Length > 0 && state.Length > 0) journal.Note(DrillEventKind.Seen, state);
        });

    /// <summary>Notes what the installation notices and decides, and ends a drill that goes too far.</summary>
    private async Task WatchAsync(CancellationToken over)
    {
        var (began, health, owners) = (time.GetTimestamp(), Health(), "");
        while (!over.IsCancellationRequested)
        {
            await Task.Delay(Look, time, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (over.IsCancellationRequested) return;
            if (Health() is var now && now != health)
            {
                journal.Note(DrillEventKind.Seen, $"as this gateway sees it, {health = now}");
                if (_firstFault is { } fault) _noticed ??= time.GetElapsedTime(fault);
            }

            try
            {
                var groups = await hands.GroupsAsync(over);
                var owned = string.Join(
                    ", ", groups.OrderBy(g => g.Key, StringComparer.Ordinal).Select(g => $"site {g.Key} owns {g.Value.Length} groups"));
                if (owned != owners && owners.Length > 0 && owned.Length > 0) journal.Note(DrillEventKind.Seen, owned);
                if (owned.Length > 0) owners = owned;
            }
            catch (Exception) when (!over.IsCancellationRequested)
            {
                // Ownership is checked again.
            }
            catch (OperationCanceledException)
            {
                return;
            }

            if (time.GetElapsedTime(began) > plan.Longest) journal.Abort($"it took longer than {plan.Longest}");
            if (plan.MostFailed is { } most && time.GetElapsedTime(began) > Window
                && load.FailedPercent(time.GetTimestamp() - (long)(Window.TotalSeconds * time.TimestampFrequency)) is { } failed
                && failed > most)
                journal.Abort($"{failed:0} % of the calls failed within {Window.TotalSeconds:0} s; {most:0} % are allowed");
        }
    }

    private string Health() =>
        string.Join(", ", traffic.Snapshot.Sites.Select(s => $"site {s.Site} is {s.Health.ToString().ToLowerInvariant()}"));

    private void Fail(string why)
    {
        if (_failure.Length > 0) return;
        _failure = why;
        journal.Note(DrillEventKind.Trouble, why);
    }
}
