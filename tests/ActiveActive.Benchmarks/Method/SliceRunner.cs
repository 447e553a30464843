using System.Diagnostics;

namespace ActiveActive.Benchmarks.Method;

/// <summary>
/// Runs a variant for a slice of time with a fixed number of callers, each making its next call when its last has returned.
/// </summary>
internal sealed class SliceRunner(int callers, TimeSpan length, IReadOnlyList<Process> others)
{
    /// <summary>
    /// How long the callers work before a slice counts. For work that operations leave for later: the last slice's ends in that time, and
    /// as much falls into this slice as falls out of it.
    /// </summary>
    public TimeSpan Lead { get; init; }

    public TimeSpan Length => Lead + length;

    public async Task<Slice> RunAsync(Variant variant)
    {
        variant.Prepare?.Invoke();
        if (Lead > TimeSpan.Zero) await CallAsync(variant, Lead);
        var cpu = Cpu(variant);
        var allocated = GC.GetTotalAllocatedBytes();
        var start = Stopwatch.GetTimestamp();
        var counts = await CallAsync(variant, length);
        var elapsed = Stopwatch.GetElapsedTime(start);
        if (variant.Drain is { } drain) await drain();
        return new Slice(
            counts.Sum(), elapsed.TotalSeconds, [.. Cpu(variant).Zip(cpu, (after, before) => after - before)],
            GC.GetTotalAllocatedBytes() - allocated);
    }

    private Task<long[]> CallAsync(Variant variant, TimeSpan time)
    {
        var end = Stopwatch.GetTimestamp() + (long)(time.TotalSeconds * Stopwatch.Frequency);
        return Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(() => CallAsync(variant.Operation, end))));
    }

    private static async Task<long> CallAsync(Func<Task> operation, long end)
    {
        var count = 0L;
        while (Stopwatch.GetTimestamp() < end)
        {
            await operation();
            count++;
        }

        return count;
    }

    private double[] Cpu(Variant variant)
    {
        if (variant.Processes is { } own) return [own.Sum(Cpu)];
        using var self = Process.GetCurrentProcess();
        return [self.TotalProcessorTime.TotalSeconds, .. others.Select(Cpu)];
    }

    private static double Cpu(Process other)
    {
        other.Refresh();
        return other.TotalProcessorTime.TotalSeconds;
    }
}
