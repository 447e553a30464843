using System.Diagnostics;
using System.Globalization;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>
/// What a whole world costs over its life: while nobody calls, in its first minute, and while it grows to a million grains. These compare
/// a world with itself at another time, so they cannot take turns.
/// </summary>
internal static class WorldLifeBenchmark
{
    private const int Busy = 10_000;
    private const int BusyPerSecond = 250;

    /// <summary>A million in half an hour.</summary>
    private const int NewPerSecond = 556;

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    public static async Task<IReadOnlyList<Comparison>> IdleAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var world = await BenchmarkWorld.StartAsync("services", options.SiloSettings);
        var nobody = new SliceRunner(0, Minute, world.Processes);
        Say($"| minute | processor, % of a core | memory, MB |\n|---|---|---|");
        for (var minute = 1; minute <= (options.Minutes ?? 5); minute++)
        {
            var slice = await nobody.RunAsync(new Variant("idle", () => Task.CompletedTask, Drain: () => Task.Delay(Minute)));
            Say($"| {minute} | {100 * slice.CpuOfProcesses.Skip(1).Sum() / Minute.TotalSeconds:0} | {Megabytes(world.Processes):N0} |");
        }

        return [];
    }

    public static async Task<IReadOnlyList<Comparison>> ColdAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var world = await BenchmarkWorld.StartAsync("services", options.SiloSettings);
        using var http = world.NewCaller();
        var writes = Writes(http, "cold", 2_000);
        progress($"three minutes of {options.Callers} callers");
        var rates = new List<double>();
        for (var i = 0; i < 18; i++)
            rates.Add((await new SliceRunner(options.Callers, Minute / 6, world.Processes).RunAsync(writes)).PerSecond);
        var warm = rates.TakeLast(6).Average();
        Say($"Of the third minute's {warm:N0} writes a second, the first 10 s have {rates[0] / warm:0.00}.");
        Say($"The first minute has {rates.Take(6).Average() / warm:0.00}.");
        return [];
    }

    public static async Task<IReadOnlyList<Comparison>> GrowthAsync(BenchmarkOptions options, Action<string> progress)
    {
        // With three silos a site, two cores do not keep up with the rate.
        using var world = await BenchmarkWorld.StartAsync("services", options.SiloSettings, "--silos", "1");
        using var http = world.NewCaller();
        var minutes = options.Minutes ?? 30;
        var failed = 0;
        var mixed = Paced(Writes(http, "busy", Busy), Writes(http, "once", NewPerSecond * 60 * minutes), failure =>
        {
            if (Interlocked.Increment(ref failed) == 1) progress(failure.Message);
        });
        Say($"| minute | grains | writes/s | processor, µs a write | lag p50, p99, ms | memory, MB | failed |");
        Say($"|---|---|---|---|---|---|---|");
        for (var minute = 1; minute <= minutes; minute++)
        {
            var slice = await new SliceRunner(options.Callers, Minute, world.Processes).RunAsync(mixed);
            var other = (await world.Admin.GetReplicationAsync(default)).Sites.Single(site => site.Site.Value != world.Home).Report;
            var lag = other?.Received.SelectMany(from => from.Types).MaxBy(type => type.Applied);
            var cpu = slice.CpuOfProcesses.Skip(1).Sum() * 1e6 / slice.Operations;
            var (grains, memory) = (other?.Store.Grains, Megabytes(world.Processes));
            var failures = Interlocked.Exchange(ref failed, 0);
            Say($"| {minute} | {grains:N0} | {slice.PerSecond:N0} | {cpu:N0} | {lag?.LagP50}, {lag?.LagP99} | {memory:N0} | {failures} |");
        }

        return [];
    }

    private static Variant Writes(HttpClient http, string name, int grains) => WorldWriteBenchmark.Write(
        name, http, HttpMethod.Post, "test/replicated/counter", [.. Enumerable.Range(0, grains).Select(k => $"{name}{k}")], "delta");

    /// <summary>At a fixed rate, so that every minute has the same share of what an idle world costs.</summary>
    private static Variant Paced(Variant busy, Variant once, Action<Exception> onFailure)
    {
        const int PerSecond = BusyPerSecond + NewPerSecond;
        var (began, made) = (Stopwatch.GetTimestamp(), 0L);
        return new Variant("mixed", async () =>
        {
            var number = Interlocked.Increment(ref made);
            var early = TimeSpan.FromSeconds(number / (double)PerSecond) - Stopwatch.GetElapsedTime(began);
            if (early > TimeSpan.Zero) await Task.Delay(early);
            try
            {
                await (number * BusyPerSecond % PerSecond < BusyPerSecond ? busy : once).Operation();
            }
            catch (InvalidOperationException failure)
            {
                onFailure(failure); // a result, and no reason to lose half an hour of them
            }
        });
    }

    /// <summary>Resident, so that what processes share counts for each of them. As of the end of the last slice.</summary>
    private static long Megabytes(IEnumerable<Process> processes) => processes.Sum(process => process.WorkingSet64) >> 20;

    private static void Say(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));
}
