using System.Diagnostics;
using ActiveActive.Benchmarks.Replicated;
using static System.FormattableString;

namespace ActiveActive.Benchmarks.Method;

/// <summary>
/// Piles operation ids on one target, and prints the cost of each tenth. Then that target and new ones take turns, because a machine's
/// speed drifts over so long a run. At last a thousand of the ids are retried.
/// </summary>
/// <param name="Write">Writes to a target under a numbered id, and tells whether that took effect. Target 0 gets the pile.</param>
/// <param name="Callers">Writes in flight.</param>
/// <param name="Others">The processes whose time counts beside this one's.</param>
/// <param name="Store">The store whose memory is shown.</param>
internal sealed record IdPile(Func<int, int, Task<bool>> Write, int Callers, IReadOnlyList<Process> Others, BenchmarkRedis Store)
{
    /// <summary>The one with the pile, a new one for each pair, and one to warm up.</summary>
    public const int Targets = Pairs + 2;

    private const int Pairs = 10;

    /// <summary>How many ids a target gets at most.</summary>
    public static int MostIds(int pile) => pile + (Pairs * SliceOf(pile));

    public async Task RunAsync(int pile, int seed, Action<string> progress)
    {
        var (tenth, slice, chance) = (pile / 10, SliceOf(pile), new Random(seed));
        await CostAsync(Targets - 1, 0, tenth);
        for (var done = 0; done < 10 * tenth; done += tenth)
        {
            var began = Stopwatch.GetTimestamp();
            var cost = await CostAsync(0, done, tenth);
            var rate = tenth / Stopwatch.GetElapsedTime(began).TotalSeconds;
            var (heap, stored) = (GC.GetTotalMemory(forceFullCollection: true) / 1e6, await Store.ReadAsync("used_memory") / 1e6);
            progress(Invariant($"{done + tenth:N0} ids: {cost:0.0} µs a write, {rate:N0}/s, heap {heap:0.0} MB, a store {stored:0} MB"));
        }

        var ratios = new List<double>();
        for (var pair = 0; pair < Pairs; pair++)
        {
            double? fresh = chance.Next(2) == 0 ? await CostAsync(1 + pair, 0, slice) : null;
            var piled = await CostAsync(0, pile + (pair * slice), slice);
            ratios.Add(piled / (fresh ?? await CostAsync(1 + pair, 0, slice)));
        }

        for (var id = 0; id < 10 * tenth; id += tenth / 100)
            if (await Write(0, id)) throw new InvalidOperationException($"the retry of operation {id} counted twice.");
        var ratio = Interval.Of(ratios);
        Console.WriteLine(Invariant($"processor time a write, after {pile:N0} ids / in the first {slice:N0}: {ratio}"));
    }

    private static int SliceOf(int pile) => pile / 200;

    /// <returns>Microseconds of processor time a write.</returns>
    private async Task<double> CostAsync(int target, int first, int count)
    {
        var before = ProcessorTime();
        await Parallel.ForAsync(first, first + count, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (id, _) =>
        {
            if (!await Write(target, id)) throw new InvalidOperationException($"operation {id} was taken for a retry.");
        });
        return (ProcessorTime() - before).TotalMicroseconds / count;
    }

    private TimeSpan ProcessorTime() => Others.Aggregate(Environment.CpuUsage.TotalTime, (sum, other) => sum + other.TotalProcessorTime);
}
