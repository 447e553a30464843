using System.Diagnostics;
using System.Globalization;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>
/// B3: how much longer than the round trip between the sites a strong write takes, against a plain one; both at the same fixed rate.
/// </summary>
internal static class StrongLatencyBenchmark
{
    private const int Grains = 1_000;
    private const int PerSecond = 100;

    /// <summary>What a strong write may take beyond the round trip, one in a hundred excepted.</summary>
    private const double Tail = 10;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await StrongSites.StartAsync();
        return await RunAsync(sites, await StrongLoad.CreateAsync(sites.A.Grains, Grains), options, progress);
    }

    public static async Task<IReadOnlyList<Comparison>> RunAsync(
        StrongSites sites, StrongLoad load, BenchmarkOptions options, Action<string> progress)
    {
        var results = new List<Comparison>();
        foreach (var roundTrip in (TimeSpan[])[TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(80)])
            results.AddRange(await RunAsync(sites, load, roundTrip, options, progress));
        return results;
    }

    /// <summary>
    /// As comparisons in which more is better: the median of plain writes over that of strong ones without what was injected, and what the
    /// slowest may take over what they do.
    /// </summary>
    private static async Task<IReadOnlyList<Comparison>> RunAsync(
        StrongSites sites, StrongLoad load, TimeSpan roundTrip, BenchmarkOptions options, Action<string> progress)
    {
        sites.A.SetRoundTrip(TimeSpan.Zero);
        var bare = await sites.A.MeasureRoundTripAsync();
        sites.A.SetRoundTrip(roundTrip);
        var (injected, ratios, control, plain, beyond, tails) =
            (new List<double>(), new List<double>(), new List<double>(), new List<double>(), new List<double>(), new List<double>());
        for (var round = 0; Turns.GoOn(round, options.Pairs, control); round++)
        {
            // In every round, because what a delay comes to depends on what else the machine does. The order is mirrored from round to
            // round.
            injected.Add((await sites.A.MeasureRoundTripAsync() - bare).TotalMilliseconds);
            var written = round % 2 == 0 ? null : await SliceAsync(load.WriteStrong, options.Slice);
            var first = await SliceAsync(load.WritePlain, options.Slice);
            written ??= await SliceAsync(load.WriteStrong, options.Slice);
            var again = await SliceAsync(load.WritePlain, options.Slice);
            plain.Add(Math.Sqrt(At(first, 0.5) * At(again, 0.5)));
            beyond.Add(At(written, 0.5) - injected[^1]);
            ratios.Add(plain[^1] / Math.Max(0.001, beyond[^1]));
            control.Add(At(again, 0.5) / At(first, 0.5));
            tails.Add(At(written, 0.99) - injected[^1]);
            progress($"B3 {roundTrip.TotalMilliseconds:0} ms, round {round + 1} of at least {options.Pairs}");
        }

        var name = $"{roundTrip.TotalMilliseconds:0} ms";
        progress(string.Create(CultureInfo.InvariantCulture,
            $"B3 {name}: injected {Median(injected):0.00} ms (bare link {bare.TotalMilliseconds:0.00} ms), plain p50 "
            + $"{Median(plain):0.00} ms, strong p50 injected + {Median(beyond):0.00} ms, p99 injected + {Median(tails):0.0} ms"));
        List<double> within = [.. tails.Zip(injected, (tail, trip) => (trip + Tail) / (trip + tail))];
        return
        [
            new($"B3 plain p50 / (strong p50 - {name} injected)", Interval.Of(ratios), null, Interval.Of(control),
                PerSecond, null, null, null, 1 / 2.0, 1 / 1.3, ratios, control, []),
            new($"B3 ({name} + {Tail} ms) / strong p99", Interval.Of(within), null, Interval.Of(control), PerSecond, null,
                null, null, 1, 1, within, control, []),
        ];
    }

    /// <summary>Calls at a fixed rate, each counted from when it should have been made; sorted milliseconds.</summary>
    private static async Task<double[]> SliceAsync(Func<Task> call, TimeSpan length)
    {
        var count = Math.Max(20, (int)(PerSecond * length.TotalSeconds));
        var start = Stopwatch.GetTimestamp();
        var calls = new Task<double>[count];
        await Task.Factory.StartNew(() =>
        {
            for (var i = 0; i < count; i++)
            {
                var due = start + (long)((double)i / PerSecond * Stopwatch.Frequency);
                PreciseClock.SleepUntil(due);
                calls[i] = TimeAsync(due);
            }
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var latencies = await Task.WhenAll(calls);
        Array.Sort(latencies);
        return latencies;

        async Task<double> TimeAsync(long due)
        {
            await call();
            return Stopwatch.GetElapsedTime(due).TotalMilliseconds;
        }
    }

    private static double At(double[] sorted, double quantile) => sorted[Math.Min(sorted.Length - 1, (int)(sorted.Length * quantile))];

    private static double Median(List<double> values) => At([.. values.Order()], 0.5);
}
