namespace ActiveActive.LocalWorld.Supervision;

/// <summary>
/// Decides whether and when to restart a process that exited. Pure: time and exits are inputs. One per process; not thread-safe.
/// </summary>
/// <remarks>
/// A silo that its cluster declared dead aborts itself, and a process ended by a fault was healthy: both are replaced at once. Anything
/// else backs off, doubling each time, until it has run for <see cref="Stable"/>. Whatever the reason, more than <see cref="MaxRestarts"/>
/// unrequested exits within <see cref="Window"/> mean that restarting does not help.
/// </remarks>
internal sealed class RestartPolicy
{
    /// <summary>Exit code of a process that aborted itself (SIGABRT): an Orleans silo does so when it finds itself declared dead.</summary>
    public const int Aborted = 134;

    /// <summary>The same on Windows, where <see cref="Environment.FailFast(string)"/> ends a process with COR_E_FAILFAST.</summary>
    public const int FailedFast = unchecked((int)0x80131623);

    /// <summary>Exit code of a host whose configuration cannot work.</summary>
    public const int ConfigurationError = 2;

    /// <summary>Delay before the first restart of a series.</summary>
    public static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Longest wait.</summary>
    public static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(15);

    /// <summary>A process that ran this long has recovered from whatever ended its predecessors.</summary>
    public static readonly TimeSpan Stable = TimeSpan.FromSeconds(30);

    /// <summary>The window for counting exits.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(2);

    /// <summary>Most restarts within <see cref="Window"/>.</summary>
    public const int MaxRestarts = 8;

    private readonly Queue<TimeSpan> _ends = new();
    private int _row;

    /// <summary>Records an exit and decides.</summary>
    /// <param name="end">How it ended.</param>
    /// <param name="now">Monotonic time of the end.</param>
    public RestartDecision Decide(ProcessEnd end, TimeSpan now)
    {
        if (end.Commanded) return RestartDecision.After(TimeSpan.Zero, "ended by a fault on command");
        if (end is { ExitCode: ConfigurationError, WasUp: false })
            return RestartDecision.GiveUp("its configuration cannot work (exit code 2)");

        while (_ends.TryPeek(out var oldest) && now - oldest > Window) _ends.Dequeue();
        _ends.Enqueue(now);
        if (_ends.Count > MaxRestarts)
            return RestartDecision.GiveUp(
                $"ended {_ends.Count} times within {Window.TotalMinutes:0} minutes, last with exit code {end.ExitCode}");

        if (end.ExitCode is Aborted or FailedFast && end.WasUp)
            return RestartDecision.After(TimeSpan.Zero, $"declared dead by its cluster (exit code {end.ExitCode})");

        _row = end.Lifetime >= Stable ? 1 : _row + 1;
        return RestartDecision.After(new Backoff(FirstDelay, LongestDelay).After(_row), $"ended with exit code {end.ExitCode}");
    }
}

/// <summary>What follows the end of a process.</summary>
/// <param name="Restart">False: give up.</param>
/// <param name="Delay">How long to wait before the restart.</param>
/// <param name="Reason">For display.</param>
internal readonly record struct RestartDecision(bool Restart, TimeSpan Delay, string Reason)
{
    public static RestartDecision After(TimeSpan delay, string reason) => new(true, delay, reason);

    public static RestartDecision GiveUp(string reason) => new(false, TimeSpan.Zero, reason);
}
