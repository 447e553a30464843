using System.Globalization;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>
/// Writes through the gateway of two worlds that take turns, one on Redis and one on PostgreSQL. Processor time is that of the
/// stores alone, until they have shipped and trimmed what was written.
/// </summary>
internal static class StoresBenchmark
{
    /// <summary>Entries of strong state are trimmed two to three seconds after their commit.</summary>
    private static readonly TimeSpan Trimming = TimeSpan.FromSeconds(3.2);

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        progress("starts two worlds");
        using var redis = await BenchmarkWorld.StartAsync("services", options.SiloSettings, "--silos", "1");
        using var other = await BenchmarkWorld.StartAsync("services", options.SiloSettings, "--silos", "1", "--store", "postgres");
        using HttpClient toRedis = redis.NewCaller(), toOther = other.NewCaller();
        var run = new PairedRun(new SliceRunner(options.Callers, options.Slice, []), options.Pairs, options.Seed)
        {
            WarmUp = TimeSpan.FromSeconds(20),
        };
        var comparisons = new List<Comparison>();
        foreach (var kind in (string[])["replicated", "strong"])
        {
            var (before, after) = (new List<double>(), new List<double>());
            var compared = await run.RunAsync(
                await WritesAsync(kind, redis, toRedis, before),
                [new($"{kind}, PostgreSQL / Redis", await WritesAsync(kind, other, toOther, after), 0.8, 1)],
                progress);
            var rounds = compared[0].Ratios.Count;
            double[] baseline = [.. before.TakeLast(2 * rounds).Chunk(2).Select(both => Math.Sqrt(both[0] * both[1]))];
            double[] ratios = [.. after.TakeLast(rounds).Zip(baseline, (here, there) => here / there)];
            comparisons.Add(compared[0] with
            {
                Cpu = Interval.Of(ratios),
                CpuRatios = ratios,
                BaselineCpu = baseline.Average(),
                CpuOfProcesses = [],
            });
        }

        return comparisons;
    }

    public static async Task<Variant> WritesAsync(string kind, BenchmarkWorld world, HttpClient http) => kind == "strong"
        ? WorldWriteBenchmark.Write(kind, http, HttpMethod.Put, "test/strong", await WorldWriteBenchmark.OwnedAsync(world, http), "value")
        : WorldWriteBenchmark.Write(
            kind, http, HttpMethod.Post, "test/replicated/counter", [.. Enumerable.Range(0, 2000).Select(key => $"k{key}")], "delta");

    /// <summary>Adds the stores' microseconds per write to a list after each slice.</summary>
    private static async Task<Variant> WritesAsync(string kind, BenchmarkWorld world, HttpClient http, List<double> costs)
    {
        var (writes, count, began) = (await WritesAsync(kind, world, http), 0, Spent());
        return new($"{kind} on {world.Stores[0].Kind}", WriteAsync, DrainAsync, () => (count, began) = (0, Spent()));

        double Spent() => world.Stores.Sum(store => MicrosecondsOf($"{store.Pid}"));

        Task WriteAsync()
        {
            Interlocked.Increment(ref count);
            return writes.Operation();
        }

        async Task DrainAsync()
        {
            await (kind == "strong" ? Task.Delay(Trimming) : world.ExchangedAsync());
            costs.Add((Spent() - began) / count);
        }
    }

    /// <summary>With its children, running or ended: PostgreSQL has a process for each connection.</summary>
    public static double MicrosecondsOf(string pid) => Directory.EnumerateDirectories("/proc", "*").Sum(folder =>
    {
        try
        {
            var fields = char.IsAsciiDigit(folder[^1]) ? File.ReadAllText($"{folder}/stat").Split(") ")[^1].Split(' ') : ["", ""];
            return fields[1] == pid || folder == $"/proc/{pid}"
                ? fields[11..15].Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture)) : 0;
        }
        catch (IOException)
        {
            return 0; // it has just ended
        }
    }) * 10_000.0;
}
