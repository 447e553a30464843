namespace ActiveActive.Drills.Pacing;

/// <summary>
/// Starts operations when they are due, not when earlier ones finish. An outage then shows as waiting calls, not as calls never made (no
/// coordinated omission).
/// </summary>
internal static class OpenLoop
{
    /// <summary>Runs until all operations have begun, or until it is stopped.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="startedAt">Timestamp at which the first operation is due.</param>
    /// <param name="rate">Operations per second.</param>
    /// <param name="total">How many in all.</param>
    /// <param name="begin">Receives an operation's number and due timestamp. Must not block.</param>
    /// <param name="stop">Ends it without an exception.</param>
    public static async Task RunAsync(
        TimeProvider time, long startedAt, double rate, long total, Action<long, long> begin, CancellationToken stop)
    {
        for (var next = 0L; next < total && !stop.IsCancellationRequested;)
        {
            var now = time.GetTimestamp();
            for (; next < total && DueAt(next) <= now; next++) begin(next, DueAt(next));
            if (next >= total) return;
            var wait = Math.Max(1, Math.Ceiling(time.GetElapsedTime(now, DueAt(next)).TotalMilliseconds));
            await Task.Delay(TimeSpan.FromMilliseconds(wait), time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        long DueAt(long operation) => startedAt + (long)(operation / rate * time.TimestampFrequency);
    }
}
