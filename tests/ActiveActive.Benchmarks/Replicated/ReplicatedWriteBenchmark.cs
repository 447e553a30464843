using System.Globalization;
using ActiveActive.Benchmarks.Method;
using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// B1 and B2: a replicated write of 1 KB against a write of Orleans' <c>[PersistentState]</c> to the same Redis, with Orleans' binary
/// serializer. Grains are called from within their silo, so that nothing but the write is measured.
/// </summary>
/// <remarks>While a slice runs, the far site and the hubs share a fixed quota of processor time, as if they were elsewhere; the relay is
/// part of the home silo and is not held back. What is written to a grain again before it was shipped ships once, so the processor time is
/// also measured without the quota. Processor time is that of all processes, counted until everything a slice wrote is applied at the far
/// site.</remarks>
internal static class ReplicatedWriteBenchmark
{
    private const int Bytes = 1024;
    private const int GrainsPerCaller = 16;
    private const int HotGrains = 8;
    private static readonly string[] Names = ["silo", "Redis", "far Redis", "hub", "far hub", "far silo"];
    private static readonly IReadOnlyList<int> InFlight = [1, 16, 64, 256];

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await ReplicatedSites.StartAsync();
        var (grains, quota) = (sites.Grains, sites.Quota);
        progress($"{sites.Cores}; far site and hubs: {quota.Description}");

        var results = new List<Comparison>();
        foreach (var inFlight in options.InFlight is { } only ? [only] : InFlight)
        {
            var run = new PairedRun(new SliceRunner(inFlight, options.Slice, sites.Others), options.Pairs, options.Seed);
            var spread = inFlight * GrainsPerCaller;
            var name = string.Create(CultureInfo.InvariantCulture, $"B1 replicated / plain write, {inFlight} in flight");
            List<Candidate> candidates =
                [new(name, new Variant(
                    "replicated", Writes(i => grains.GetGrain<IReplicatedValueGrain>(i), spread), sites.AppliedAsync, quota.Impose), 0.80,
                    inFlight >= 64 ? 1.00 : 0.90)];
            if (inFlight == 64)
            {
                // Eight callers to a grain: what they write while a write is under way is one write, and one delta.
                candidates.Add(new(
                    "replicated, 8 hot grains / plain write spread out",
                    new Variant("hot", Writes(i => grains.GetGrain<IReplicatedValueGrain>(1_000_000 + i), HotGrains), sites.AppliedAsync,
                        quota.Impose), 0.80, 1.00));
            }

            if (inFlight == 64)
                candidates.Add(new(
                    "replicated, far site and hubs not held back",
                    new Variant("all-in", Writes(i => grains.GetGrain<IReplicatedValueGrain>(i), spread), sites.AppliedAsync, quota.Lift),
                    0.80, 1.00));
            var compared = await run.RunAsync(
                new Variant("plain", Writes(i => grains.GetGrain<IPlainValueGrain>(i), spread)), candidates,
                line => progress($"{inFlight} in flight, {line}"));
            results.AddRange(compared);
            foreach (var comparison in compared)
                progress($"{comparison.Name}: "
                    + $"{string.Join(", ", Names.Zip(comparison.CpuOfProcesses, (process, cpu) =>
                        string.Create(CultureInfo.InvariantCulture, $"{process} {cpu.Here:0.0} / {cpu.Baseline:0.0} µs")))}");
            if (inFlight != 64) continue;
            results.Add(compared[2].OfCpu(
                "B2 processor time of a plain / replicated write, all processes, nothing held back", 1 / 3.0, 1 / 2.3));
            results.Add(compared[0].OfCpu("B2 the same, shipped and applied late", 1 / 3.0, 1 / 2.3));
            results.Add(compared[1].OfCpu("B2 the same, 8 hot grains", 1 / 3.0, 1 / 1.5));
        }

        return results;
    }

    /// <summary>Writes to so many grains in turn; each is written once before, so that making activations is not measured.</summary>
    private static Func<Task> Writes(Func<long, IValueGrain> grain, int spread)
    {
        var targets = Enumerable.Range(0, spread).Select(i => grain(i)).ToArray();
        var values = Enumerable.Range(0, 64).Select(_ => new byte[Bytes]).ToArray();
        foreach (var value in values) Random.Shared.NextBytes(value);
        var next = -1L;
        return () =>
        {
            var number = Interlocked.Increment(ref next);
            return targets[number % spread].Write(new Immutable<byte[]>(values[number % values.Length]));
        };
    }
}
