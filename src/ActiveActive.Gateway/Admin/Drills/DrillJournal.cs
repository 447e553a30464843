using ActiveActive.Drills.Reports;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>
/// Records a drill's actions at the arbiter while its gateway lives, and learns there of an abort request or a takeover by another gateway.
/// Safe for concurrent use.
/// </summary>
internal sealed class DrillJournal : IAsyncDisposable
{
    /// <summary>How long a record may go without updates before its gateway is presumed dead.</summary>
    public static readonly TimeSpan DeadAfter = TimeSpan.FromSeconds(30);

    /// <summary>How long a drill continues after its last successful heartbeat: it ends before other gateways start to restore.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);
    private const int ShownEvents = 40;
    private const int MostEvents = 400;
    private const int LongestText = 300;

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationTokenSource _aborted = new();
    private readonly CancellationTokenSource _unwanted = new();
    private readonly CancellationTokenSource _takenOver = new();
    private readonly CancellationTokenSource _givenUp = new();
    private readonly CancellationTokenSource _unheard;
    private readonly DrillBoard _board;
    private readonly TimeProvider _time;
    private readonly long _began;
    private readonly List<DrillEvent> _events = [];
    private readonly Task _beating;
    private DrillRun _run;

    /// <param name="board">Where it is kept.</param>
    /// <param name="run">What is on record there.</param>
    /// <param name="time">The clock.</param>
    public DrillJournal(DrillBoard board, DrillRun run, TimeProvider time)
    {
        (_board, _run, _time, _began) = (board, run, time, time.GetTimestamp());
        if (run.GivenUpBy is not null) _givenUp.Cancel();
        _unheard = new CancellationTokenSource(Longest, time);
        _unheard.Token.Register(() => Abort($"the arbiter has not answered for {Longest.TotalSeconds:0} s"));
        _beating = BeatAsync(_ended.Token);
    }

    /// <summary>Cancelled when the drill must end and be rolled back: <see cref="Why"/> says why.</summary>
    public CancellationToken Aborted => _aborted.Token;

    /// <summary>Cancelled when an operator has aborted it, and so does not want to wait for a verification.</summary>
    public CancellationToken Unwanted => _unwanted.Token;

    /// <summary>Cancelled when another gateway takes over the restore: this one changes nothing more.</summary>
    public CancellationToken TakenOver => _takenOver.Token;

    /// <summary>Cancelled when an operator wants things left as they are.</summary>
    public CancellationToken GivenUp => _givenUp.Token;

    /// <summary>Why it was aborted; null until then.</summary>
    public string? Why { get; private set; }

    /// <summary>What is recorded, or will be with the next heartbeat.</summary>
    public DrillRun Run
    {
        get
        {
            lock (_lock) return _run;
        }
    }

    /// <summary>All that happened, up to a limit.</summary>
    public IReadOnlyList<DrillEvent> Events
    {
        get
        {
            lock (_lock) return [.. _events];
        }
    }

    /// <summary>Notes something that happened.</summary>
    public void Note(DrillEventKind kind, string text)
    {
        lock (_lock)
        {
            if (_events.Count >= MostEvents) return;
            _events.Add(new DrillEvent(
                Math.Round(_time.GetElapsedTime(_began).TotalSeconds, 1), kind,
                text.Length > LongestText ? $"{text[..LongestText]}…" : text));
            _run = _run with { Events = [.. _events.TakeLast(ShownEvents)] };
        }
    }

    /// <summary>Changes the record. On return it is at the arbiter; only then may the recorded action be taken.</summary>
    /// <exception cref="ArbiterUnreachableException">It may not be there.</exception>
    /// <exception cref="ConflictException">Another gateway has taken the drill over.</exception>
    public async Task SaveAsync(Func<DrillRun, DrillRun> change, CancellationToken stop)
    {
        await _writing.WaitAsync(stop);
        try
        {
            var sent = _time.GetTimestamp();
            DrillRun mine;
            lock (_lock) mine = _run = change(_run) with { Beat = _run.Beat + 1 };
            var kept = await _board.ChangeAsync(
                state => state.Run is { } there && there.Id == mine.Id && there.Gateway == mine.Gateway
                    ? state with { Run = mine with { AbortedBy = there.AbortedBy, GivenUpBy = there.GivenUpBy } }
                    : throw new ConflictException("another gateway puts everything back, because this one was not heard"), stop);
            if (Longest - _time.GetElapsedTime(sent) is { Ticks: > 0 } left) _unheard.CancelAfter(left);
            if (kept.Run!.AbortedBy is { } who) Abort($"{who} ended it");
            if (kept.Run.AbortedBy is not null) await _unwanted.CancelAsync();
            if (kept.Run.GivenUpBy is not null) await _givenUp.CancelAsync();
        }
        catch (ConflictException lost)
        {
            Abort(lost.Message);
            await _takenOver.CancelAsync();
            throw;
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Aborts the drill.</summary>
    public void Abort(string why)
    {
        lock (_lock)
        {
            if (Why is not null) return;
            Why = why;
        }

        _aborted.Cancel();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _beating;
        // The other sources have no timers. This one's callback may be about to cancel them, so leave them undisposed.
        _unheard.Dispose();
        _ended.Dispose();
        _writing.Dispose();
    }

    private async Task BeatAsync(CancellationToken ended)
    {
        while (!_takenOver.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(Period, _time, ended);
                await SaveAsync(run => run, ended);
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                return;
            }
            catch (Exception)
            {
                // Any failure is retried, and a drill whose heartbeats fail aborts itself.
            }
        }
    }
}
