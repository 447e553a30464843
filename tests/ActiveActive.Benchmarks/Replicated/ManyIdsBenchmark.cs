using System.Globalization;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>What replicated writes cost as ids pile up on one grain.</summary>
internal static class ManyIdsBenchmark
{
    private const int Callers = 400;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await BenchmarkRedis.MakeDurableAsync(sites.Services.StoreA, sites.Services.StoreB);
        sites.Quota.Lift();
        await new IdPile((key, id) => sites.Grains.GetGrain<ICountingGrain>(key).Count(id), Callers, sites.Others, sites.Services.StoreA)
            .RunAsync(options.Ids ?? 1_000_000, options.Seed, progress);
        return [];
    }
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
