using System.Diagnostics;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>
/// Two worlds take turns, one of them with a third site. Writes go to keys that the gateway's site owns. For processor time and lag they
/// arrive at half the rate that this world sustains. Costs are given as baseline over variant, so that more is better.
/// </summary>
internal static class ThirdSiteBenchmark
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(30);

    public static Task<IReadOnlyList<Comparison>> FarAsync(BenchmarkOptions options, Action<string> progress) =>
        CompareAsync("a,b,c:far", ["strong"], options, progress);

    public static Task<IReadOnlyList<Comparison>> NearAsync(BenchmarkOptions options, Action<string> progress) =>
        CompareAsync("a,b,c", ["strong", "replicated"], options, progress);

    private static async Task<IReadOnlyList<Comparison>> CompareAsync(
        string sites, string[] kinds, BenchmarkOptions options, Action<string> progress)
    {
        progress("starts two worlds");
        using var two = await BenchmarkWorld.StartAsync("services", options.SiloSettings, "--silos", "1");
        using var three = await BenchmarkWorld.StartAsync("services", options.SiloSettings, "--silos", "1", "--sites", sites);
        using HttpClient toTwo = two.NewCaller(), toThree = three.NewCaller();
        var (comparisons, random) = (new List<Comparison>(), new Random(options.Seed));
        foreach (var kind in kinds)
        {
            progress($"warms up: {kind}");
            var (baseline, variant) =
                (await StoresBenchmark.WritesAsync(kind, two, toTwo), await StoresBenchmark.WritesAsync(kind, three, toThree));
            await PeakAsync(baseline, options.Callers, WarmUp);
            await PeakAsync(variant, options.Callers, WarmUp);
            var rate = await PeakAsync(variant, options.Callers, options.Slice) / 2;
            var (rounds, latencies, control) = (new List<Load[]>(), new List<double[]>(), new List<double>());
            foreach (var order in Turns.Of(3, options.Pairs, control, random))
            {
                progress($"round {rounds.Count + 1} of at least {options.Pairs}");
                var loads = new Load[3];
                foreach (var turn in order)
                    loads[turn] = await (turn == 2
                        ? LoadAsync(three, variant, rate, options.Slice) : LoadAsync(two, baseline, rate, options.Slice));
                rounds.Add(loads);
                control.Add(loads[0].Cpu / loads[1].Cpu);
                latencies.Add(await LatenciesAsync([baseline, baseline, variant], options.Slice, random));
            }

            long[] behind = [.. rounds.SelectMany(loads => loads[2].Behind).Order()];
            var lag = behind is [_, ..]
                ? $"; it is {behind[behind.Length / 2]} ms behind, at most {behind[^1]} ({behind.Length} looks)" : "";
            comparisons.Add(Compare($"{kind}, median latency of single writes, a,b / {sites}", latencies, 1 / 1.10));
            comparisons.Add(Compare(
                $"{kind}, processor time of the writing site, a,b / {sites}{lag}",
                [.. rounds.Select(loads => Array.ConvertAll(loads, load => load.Cpu))], 1 / 1.15));

            Comparison Compare(string name, List<double[]> costs, double pass)
            {
                double[] ratios = [.. costs.Select(cost => Math.Sqrt(cost[0] * cost[1]) / cost[2])];
                double[] controls = [.. costs.Select(cost => cost[0] / cost[1])];
                return new(
                    name, Interval.Of(ratios), null, Interval.Of(controls), rate, costs.Average(cost => cost[0]),
                    null, null, pass, 1, ratios, controls, []);
            }
        }

        return comparisons;
    }

    /// <returns>Writes a second.</returns>
    private static async Task<double> PeakAsync(Variant writes, int callers, TimeSpan length)
    {
        var (began, done) = (Stopwatch.GetTimestamp(), 0);
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            for (; Stopwatch.GetElapsedTime(began) < length; Interlocked.Increment(ref done)) await writes.Operation();
        }));
        return done / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    /// <summary>The turns change with every write: under load, two worlds on one machine mostly show who waits for a core.</summary>
    /// <returns>The median of each, in microseconds.</returns>
    private static async Task<double[]> LatenciesAsync(Variant[] turns, TimeSpan length, Random random)
    {
        var times = Array.ConvertAll(turns, _ => new List<double>());
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < length;)
        {
            foreach (var turn in Enumerable.Range(0, turns.Length).OrderBy(_ => random.Next()))
            {
                var sent = Stopwatch.GetTimestamp();
                await turns[turn].Operation();
                times[turn].Add(Stopwatch.GetElapsedTime(sent).TotalMicroseconds);
            }
        }

        return Array.ConvertAll(times, all => all.Order().ElementAt(all.Count / 2));
    }

    private static async Task<Load> LoadAsync(BenchmarkWorld world, Variant writes, double rate, TimeSpan length)
    {
        var (calls, behind) = (new List<Task>(), new List<long>());
        var (spent, began) = (Spent(), Stopwatch.GetTimestamp());
        var watching = WatchAsync();
        for (; Stopwatch.GetElapsedTime(began) < length; await Task.Delay(1))
            while (calls.Count < rate * Stopwatch.GetElapsedTime(began).TotalSeconds) calls.Add(WriteAsync());
        await Task.WhenAll([.. calls, watching]);
        // Until it has shipped and trimmed what was written.
        await Task.WhenAll(Task.Delay(TimeSpan.FromSeconds(3.2)), world.ExchangedAsync());
        return new((Spent() - spent) / calls.Count, behind);

        double Spent() => world.HomeProcesses.Sum(pid => StoresBenchmark.MicrosecondsOf($"{pid}"));

        async Task WriteAsync() => await writes.Operation();

        // Both worlds are asked, since asking costs.
        async Task WatchAsync()
        {
            while (Stopwatch.GetElapsedTime(began) < length)
            {
                await Task.Delay(1100);
                if ((await world.Admin.GetOwnershipAsync(default)).Far is { } far) behind.Add(far.BehindMs ?? long.MaxValue);
            }
        }
    }

    /// <param name="Cpu">Microseconds of the writing site for each write.</param>
    /// <param name="Behind">The ages of the far site's cut, in milliseconds.</param>
    private sealed record Load(double Cpu, List<long> Behind);
}
