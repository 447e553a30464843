using System.Diagnostics;
using System.Globalization;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>Operation ids on one replicated grain: processor time of a write and memory of the silo, first tenth against last.</summary>
internal static class ManyIdsBenchmark
{
    private const int Callers = 512;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(int ids, Action<string> progress)
    {
        var tenth = ids / 10;
        await using var sites = await ReplicatedSites.StartAsync();
        // Another grain, until the code is compiled.
        await CountAsync(sites.Grains.GetGrain<ICountingGrain>(0), 0, 500_000);
        var grain = sites.Grains.GetGrain<ICountingGrain>(1);
        var tenths = new List<(double Cpu, double Memory)>();
        for (var i = 0; i < 10; i++)
        {
            var (silo, store, clock) = (Environment.CpuUsage.TotalTime, StoreTime(), Stopwatch.StartNew());
            await CountAsync(grain, (long)i * tenth, tenth);
            var (siloCpu, storeCpu) =
                ((Environment.CpuUsage.TotalTime - silo).TotalMicroseconds / tenth, (StoreTime() - store).TotalMicroseconds / tenth);
            var rate = tenth / clock.Elapsed.TotalSeconds;
            tenths.Add((siloCpu + storeCpu, GC.GetTotalMemory(forceFullCollection: true)));
            progress(string.Create(CultureInfo.InvariantCulture,
                $"{(i + 1L) * tenth} ids: {rate:0} writes/s; a write {siloCpu:0.0} us in the silo, {storeCpu:0.0} us in the store; "
                + $"silo heap {tenths[^1].Memory / 1e6:0.0} MB, store {sites.Services.StoreA.Process.WorkingSet64 / 1e6:0} MB"));
        }

        for (var id = 0L; id < 10L * tenth; id += 1 + (tenth / 100))
            if (await grain.Count(id)) throw new InvalidOperationException($"the retry of operation {id} counted twice.");
        return
        [
            OneRatio.Of("processor time of a write, first tenth of the ids / last", tenths[0].Cpu / tenths[^1].Cpu, 1 / 1.2, 1 / 1.1),
            OneRatio.Of("silo heap, first tenth of the ids / last", tenths[0].Memory / tenths[^1].Memory, 1 / 1.2, 1 / 1.1),
        ];

        TimeSpan StoreTime()
        {
            sites.Services.StoreA.Process.Refresh();
            return sites.Services.StoreA.Process.TotalProcessorTime;
        }
    }

    private static Task CountAsync(ICountingGrain grain, long first, int count) =>
        Task.WhenAll(Enumerable.Range(0, Callers).Select(async caller =>
        {
            for (var id = first + caller; id < first + count; id += Callers)
                if (!await grain.Count(id)) throw new InvalidOperationException($"operation {id} was taken for a retry.");
        }));
}

/// <summary>A ratio that was measured once.</summary>
internal static class OneRatio
{
    public static Comparison Of(string name, double ratio, double pass, double worldClass) =>
        new(name, new Interval(ratio, ratio, ratio), null, new Interval(1, 1, 1), 0, null, null, null, pass, worldClass, [ratio], [1], []);
}

[Alias("bench.ICountingGrain")]
public interface ICountingGrain : IGrainWithIntegerKey
{
    [Alias("Count")]
    Task<bool> Count(long id);
}

[GrainType("bench.counting"), Reentrant]
internal sealed class CountingGrain([ReplicatedState("count")] IReplicatedState<GrowOnlyCounter> state) : Grain, ICountingGrain
{
    public Task<bool> Count(long id) => state.ApplyAsync(
        (count, m) => count.Increment(m), new ReplicatedWrite(OperationId.Parse(id.ToString(CultureInfo.InvariantCulture))));
}
