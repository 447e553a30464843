using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.Operations;
using ActiveActive.World;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalWorld.Supervision;

/// <summary>
/// Keeps one process running: starts it, probes it, restarts it according to its <see cref="RestartPolicy"/>, keeps it down while it is
/// held, and stops it gracefully.
/// </summary>
/// <remarks>
/// <para>Usage: <see cref="Start"/> once, then any number of <see cref="Hold"/>, <see cref="Release"/> and <see cref="StartAgain"/>, then
/// <see cref="StopAsync"/> once.</para>
/// <para>Thread-safe.</para>
/// </remarks>
internal sealed partial class SupervisedProcess(
    ProcessSpec spec, RotatingLog log, IChildRegistry registry, TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly TimeSpan ProbeWhileStarting = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ProbeWhileUp = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ProbeAfterMiss = TimeSpan.FromSeconds(1);

    /// <summary>Consecutive failed probes before a serving process counts as degraded: one may be a fluke.</summary>
    private const int MissesUntilDegraded = 2;

    private const int LastWords = 3;
    private const int LongestLine = 300;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private ProcessState _state = new(WorldStatus.Starting, null, 0, 0, "waits for its turn");
    private TaskCompletionSource _changed = NewSignal();
    private ChildProcess? _child;
    private Task _keeping = Task.CompletedTask;
    private bool _held;
    private bool _commanded;
    private bool _erased;
    private bool _everUp;

    /// <summary>Since when it has been down after an unrequested exit, and how it last exited.</summary>
    private (DateTimeOffset Since, string Why)? _ended;
    private IReadOnlyList<string> _saidBefore = [];

    /// <summary>What is run.</summary>
    public ProcessSpec Spec => spec;

    /// <summary>The state now.</summary>
    public ProcessState State
    {
        get
        {
            lock (_gate) return _state;
        }
    }

    /// <summary>Raised after every change of <see cref="State"/>, outside any lock.</summary>
    public event Action<SupervisedProcess, ProcessState>? Changed;

    /// <summary>The last lines it wrote.</summary>
    public IReadOnlyList<string> LastLines => log.Tail;

    /// <summary>Where it logs.</summary>
    public string LogPath => log.Path;

    /// <summary>How it exited on its own; null if it has not, or has served since.</summary>
    public EndedProcess? Ended
    {
        get
        {
            lock (_gate)
            {
                if (_ended is not var (since, why)) return null;
                // Its last output may arrive after its exit is reported. Stack trace lines would crowd out the error message.
                var said = (_state.Identity is null ? log.Tail : _saidBefore).Select(line => Secrets.Mask(line.Trim()))
                    .Where(line => line.Length > 0
                        && !line.StartsWith("at ", StringComparison.Ordinal) && !line.StartsWith("--- End", StringComparison.Ordinal));
                return new EndedProcess(
                    spec.Name, since, why, _state.Final, log.Path,
                    [.. said.TakeLast(LastWords).Select(line => line.Length > LongestLine ? $"{line[..LongestLine]}…" : line)]);
            }
        }
    }

    /// <summary>Resumes supervision after giving up, with a fresh restart budget. False if it was not given up.</summary>
    public bool StartAgain()
    {
        lock (_gate)
        {
            if (!_state.Final || _stopping.IsCancellationRequested) return false;
            _state = _state with { Status = WorldStatus.Starting, Detail = "started again on command", Final = false };
            _keeping = KeepAgainAsync(_keeping);
            return true;
        }

        async Task KeepAgainAsync(Task before)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await KeepAsync(_stopping.Token);
        }
    }

    /// <summary>Starts supervising it. A no-op if already started.</summary>
    public void Start()
    {
        lock (_gate)
        {
            if (_keeping.IsCompleted) _keeping = KeepAsync(_stopping.Token);
        }
    }

    /// <summary>Completes when the state satisfies a condition.</summary>
    public async Task<ProcessState> WaitAsync(Func<ProcessState, bool> condition, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                if (condition(_state)) return _state;
                changed = _changed.Task;
            }

            await changed.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Sends a signal to the incarnation that runs; false when that one is gone.</summary>
    /// <param name="incarnation">The target incarnation.</param>
    /// <param name="signal">The signal.</param>
    public bool Signal(int incarnation, Processes.PosixSignal signal)
    {
        lock (_gate) return _child is not null && _state.Incarnation == incarnation && _child.Signal(signal);
    }

    /// <summary>Kills the running incarnation; it is replaced at once. False when none runs.</summary>
    public bool Kill() => End(Processes.PosixSignal.Kill);

    /// <summary>Stops the running incarnation gracefully; it is replaced once it exits. False if none is running.</summary>
    public bool Restart() => End(spec.StopSignal);

    private bool End(Processes.PosixSignal signal)
    {
        lock (_gate)
        {
            if (_child is null || _child.Exit.IsCompleted) return false;
            _commanded = true;
            return _child.Signal(signal);
        }
    }

    /// <summary>Kills the running incarnation; its replacement starts without data. False if none is running.</summary>
    public bool Erase()
    {
        lock (_gate) return _erased = Kill();
    }

    /// <summary>Kills it and keeps it down until <see cref="Release"/>.</summary>
    public void Hold()
    {
        lock (_gate)
        {
            _held = true;
            Wake();
        }

        Kill();
    }

    /// <summary>Lets it run again.</summary>
    public void Release()
    {
        lock (_gate)
        {
            _held = false;
            Wake();
        }
    }

    /// <summary>Asks it to stop, resumes it if it is paused, and kills it if it takes too long. It is not restarted.</summary>
    /// <param name="hurry">Cancelled when the grace period is over.</param>
    public async Task StopAsync(CancellationToken hurry)
    {
        lock (_gate)
        {
            _stopping.Cancel();
            _child?.Signal(spec.StopSignal);
            _child?.Signal(Processes.PosixSignal.Continue);
        }

        // A process that is starting right now is signalled by its starter.
        var patience = Task.Delay(spec.StopWithin, time, hurry);
        if (await Task.WhenAny(_keeping, patience) != _keeping)
            lock (_gate)
                if (_child?.Signal(Processes.PosixSignal.Kill) == true) LogKilledAtStop(spec.Name, spec.StopWithin);
        await _keeping;
    }

    /// <summary>Only after <see cref="StopAsync"/>.</summary>
    public void Dispose()
    {
        _stopping.Dispose();
        log.Dispose();
    }

    private async Task KeepAsync(CancellationToken stopping)
    {
        var policy = new RestartPolicy();
        try
        {
            while (!stopping.IsCancellationRequested)
            {
                await ReleasedAsync(stopping);
                var end = await RunOnceAsync(stopping);
                if (stopping.IsCancellationRequested) break;
                var decision = policy.Decide(end, TimeSpan.FromTicks(time.GetElapsedTime(0).Ticks));
                LogEnded(spec.Name, end.ExitCode, end.Lifetime, decision.Reason, decision.Restart, decision.Delay);
                if (!end.Commanded) NoteEnd(decision.Reason);
                if (!decision.Restart)
                {
                    Finish($"given up: {decision.Reason}");
                    return;
                }

                if (decision.Delay > TimeSpan.Zero) await Task.Delay(decision.Delay, time, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Stopped while it was down.
        }
        catch (Exception error) when (error is WorldException or IOException)
        {
            LogCannotKeep(error, spec.Name);
            NoteEnd(error.Message);
            Finish(error.Message);
            return;
        }

        Finish("stopped");
    }

    private async Task ReleasedAsync(CancellationToken stopping)
    {
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                if (!_held) return;
                changed = _changed.Task;
            }

            Set(s => s with { Status = WorldStatus.Down, Identity = null, Detail = "kept down by a fault on command", IsHeld = true });
            await changed.WaitAsync(stopping);
        }
    }

    private async Task<ProcessEnd> RunOnceAsync(CancellationToken stopping)
    {
        var began = time.GetTimestamp();
        lock (_gate) _saidBefore = log.Tail;
        using var child = registry.Start(spec, log);
        lock (_gate)
        {
            _child = child;
            _commanded = false;
        }

        Set(s => new ProcessState(WorldStatus.Starting, child.Identity, s.Incarnation + 1, s.Incarnation, "started, not answering yet"));
        log.Note($"started as process {child.Identity.Pid}");

        // A hold or stop between the last check and the start found no process to act on.
        bool held;
        lock (_gate) held = _held;
        if (held) Kill();
        if (stopping.IsCancellationRequested) child.Signal(spec.StopSignal);

        using var gone = new CancellationTokenSource();
        var watching = WatchAsync(gone.Token);
        var exitCode = await child.Exit;
        await gone.CancelAsync();
        await watching;
        registry.Ended(child);
        child.Identity.RemoveRuntimeFiles();
        log.Note($"ended with exit code {exitCode}");

        bool commanded, erased;
        lock (_gate)
        {
            _child = null;
            (commanded, erased, _erased) = (_commanded, _erased, false);
        }

        if (erased)
        {
            Directory.Delete(spec.DataFolder!, recursive: true);
            if (spec.MakeDataAsync is null) Directory.CreateDirectory(spec.DataFolder!);
            log.Note($"erased {spec.DataFolder}");
        }

        Set(s => s with { Status = WorldStatus.Down, Identity = null, Detail = $"ended with exit code {exitCode}" });
        if (erased && spec.MakeDataAsync is { } make) await make();
        return new ProcessEnd(exitCode, time.GetElapsedTime(began), _everUp, commanded);
    }

    private async Task WatchAsync(CancellationToken gone)
    {
        var misses = 0;
        try
        {
            while (true)
            {
                var missing = await spec.Probe.CheckAsync(gone);
                misses = missing is null ? 0 : misses + 1;
                if (missing is null)
                    lock (_gate) (_everUp, _ended) = (true, null);
                if (missing is null) Set(s => s with { Status = WorldStatus.Up, Detail = null });
                else if (State.Status == WorldStatus.Starting) Set(s => s with { Detail = missing });
                else if (misses >= MissesUntilDegraded) Set(s => s with { Status = WorldStatus.Degraded, Detail = missing });
                var pause = State.Status != WorldStatus.Up ? ProbeWhileStarting : misses > 0 ? ProbeAfterMiss : ProbeWhileUp;
                await Task.Delay(pause, time, gone);
            }
        }
        catch (OperationCanceledException) when (gone.IsCancellationRequested)
        {
            // The process has exited; the code awaiting its exit takes over.
        }
    }

    private void NoteEnd(string why)
    {
        lock (_gate) _ended = (_ended?.Since ?? time.GetUtcNow(), why);
    }

    private void Finish(string detail) => Set(s => s with { Status = WorldStatus.Down, Identity = null, Detail = detail, Final = true });

    private void Set(Func<ProcessState, ProcessState> change)
    {
        ProcessState state;
        lock (_gate)
        {
            state = change(_state);
            if (state == _state) return;
            _state = state;
            Wake();
        }

        Changed?.Invoke(this, state);
    }

    private void Wake()
    {
        var changed = _changed;
        _changed = NewSignal();
        changed.SetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    [LoggerMessage(1, LogLevel.Information,
        "{Process} ended with exit code {ExitCode} after {Lifetime}: {Reason}; restart {Restart}, after {Delay}")]
    private partial void LogEnded(string process, int exitCode, TimeSpan lifetime, string reason, bool restart, TimeSpan delay);

    [LoggerMessage(2, LogLevel.Warning, "{Process} did not exit within {Within} and was killed")]
    private partial void LogKilledAtStop(string process, TimeSpan within);

    [LoggerMessage(3, LogLevel.Error, "{Process} will no longer be restarted")]
    private partial void LogCannotKeep(Exception error, string process);
}
