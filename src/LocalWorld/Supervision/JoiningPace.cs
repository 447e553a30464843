using System.Globalization;

namespace ActiveActive.LocalWorld.Supervision;

/// <summary>
/// When the next silo of a world that serves already is started. One that starts takes a processor for seconds; callers who keep the
/// machine busy meanwhile get it to themselves for as long, before the next one does.
/// </summary>
internal sealed class JoiningPace(TimeProvider time, Func<ProcessorTimes?> read)
{
    /// <summary>Part of the processors that is idle beside a silo that starts, when there are few other calls.</summary>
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

    /// <summary>How long callers are left alone after a silo that took so long to join.</summary>
    public static TimeSpan PauseAfter(TimeSpan took, double idle) =>
        idle >= LeastIdle ? TimeSpan.Zero : took < Longest ? took : Longest;
}

/// <summary>What the processors of this machine have done since it started, in ticks.</summary>
/// <param name="Idle">Nothing, or waiting for a disk.</param>
/// <param name="All">Anything.</param>
internal readonly record struct ProcessorTimes(long Idle, long All)
{
    /// <summary>The part that was idle between a moment before and this one; 1 when no time has passed.</summary>
    public double IdleSince(ProcessorTimes before) =>
        All > before.All ? (double)(Idle - before.Idle) / (All - before.All) : 1;

    /// <summary>As the kernel tells it; null where it does not.</summary>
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
        // Guests come last, and are counted as users before.
        var ticks = counts.Take(8).Select(c => long.TryParse(c, CultureInfo.InvariantCulture, out var value) ? value : 0).ToArray();
        return new ProcessorTimes(ticks[idle] + ticks[idle + 1], ticks.Sum());
    }
}
