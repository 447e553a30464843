using System.Globalization;

namespace ActiveActive.LocalWorld.Supervision;

/// <summary>
/// Paces the start of further silos in a world that already serves. A starting silo takes a processor for seconds; if callers keep the
/// machine busy meanwhile, they get it to themselves for as long before the next silo starts.
/// </summary>
internal sealed class JoiningPace(TimeProvider time, Func<ProcessorTimes?> read)
{
    /// <summary>Idle fraction of the processors while a silo starts and there are few other calls.</summary>
    private const double LeastIdle = 0.1;

    /// <summary>A machine may stay busy, and the silos have to join anyway.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    private long _began;
    private ProcessorTimes? _before;

    /// <summary>A silo is being started.</summary>
    public void Begin() => (_began, _before) = (time.GetTimestamp(), read());

    /// <summary>Waits until the next one may be started: the one before has joined, or there was none.</summary>
    public Task RestAsync(CancellationToken cancellationToken)
    {
        var pause = PauseAfter(time.GetElapsedTime(_began), _before is { } before && read() is { } now ? now.IdleSince(before) : 1);
        return pause > TimeSpan.Zero ? Task.Delay(pause, time, cancellationToken) : Task.CompletedTask;
    }

    /// <summary>How long to leave the machine to callers, given the last silo's join time.</summary>
    public static TimeSpan PauseAfter(TimeSpan took, double idle) =>
        idle >= LeastIdle ? TimeSpan.Zero : took < Longest ? took : Longest;
}

/// <summary>This machine's processor times since boot, in ticks.</summary>
/// <param name="Idle">Idle, or waiting for a disk.</param>
/// <param name="All">Total.</param>
internal readonly record struct ProcessorTimes(long Idle, long All)
{
    /// <summary>The idle fraction since an earlier reading; 1 if no time has passed.</summary>
    public double IdleSince(ProcessorTimes before) =>
        All > before.All ? (double)(Idle - before.Idle) / (All - before.All) : 1;

    /// <summary>As reported by the kernel; null if unavailable.</summary>
    public static ProcessorTimes? Read()
    {
        const string file = "/proc/stat";
        return File.Exists(file) && File.ReadLines(file).FirstOrDefault() is { } line ? Parse(line) : null;
    }

    /// <summary>Reads <c>cpu  user nice system idle iowait …</c>; null when it is something else.</summary>
    public static ProcessorTimes? Parse(string line)
    {
        const int idle = 3;
        var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields is not ["cpu", .. var counts] || counts.Length <= idle + 1) return null;
        // Guest times come last, and are already included in user time.
        var ticks = counts.Take(8).Select(c => long.TryParse(c, CultureInfo.InvariantCulture, out var value) ? value : 0).ToArray();
        return new ProcessorTimes(ticks[idle] + ticks[idle + 1], ticks.Sum());
    }
}
