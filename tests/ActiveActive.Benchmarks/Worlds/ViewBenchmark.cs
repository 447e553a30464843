using ActiveActive.Benchmarks.Method;
using ActiveActive.Replication;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>What a view costs writers, in two sites in this process, on the PostgreSQL servers of an idle world.</summary>
internal static class ViewBenchmark
{
    private const int Grains = 2_000;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var world = await BenchmarkWorld.StartAsync("embedded", [], "--silos", "1", "--store", "postgres");
        await using var sites = await TwoSites.StartAsync(silo => silo.Configure<SharingOptions>(BenchmarkWorld.OnlyWarn), new()
        {
            Settings = { ["Silo:ServiceId"] = "views" }, Stores = { ["a"] = world.Stores[0].Endpoint, ["b"] = world.Stores[1].Endpoint },
        });
        var run = new PairedRun(new SliceRunner(options.Callers, options.Slice, []), options.Pairs, options.Seed);
        return
        [
            .. await CompareAsync<StrongViewed>("strong", typeof(StrongUnviewedGrain), typeof(StrongViewedGrain)),
            .. await CompareAsync<ReplicatedViewed>("replicated", typeof(ReplicatedUnviewedGrain), typeof(ReplicatedViewedGrain)),
        ];

        async Task<IReadOnlyList<Comparison>> CompareAsync<T>(string kind, Type without, Type with) where T : class
        {
            var (view, seconds) = (sites.B.Services.GetRequiredService<IStateView<T>>(), new List<double>());
            var compared = await run.RunAsync(Writes(without), [new($"{kind}, with a view / without", Writes(with), 0.8, 1)], progress);
            progress($"{kind}: the other site's view was {seconds.Min():0.0} to {seconds.Max():0.0} s stale at the end of a slice");
            return compared;

            Variant Writes(Type grainClass)
            {
                IViewedGrain[] grains =
                    [.. Enumerable.Range(0, Grains).Select(key => sites.A.Grains.GetGrain<IViewedGrain>(key, grainClass.FullName))];
                var next = 0;
                return new(grainClass.Name, () => grains[Interlocked.Increment(ref next) % Grains].AddAsync(), async () =>
                {
                    if (grainClass == with) seconds.Add((await view.FindAsync<IViewedGrain>(_ => false)).Staleness.TotalSeconds);
                    await view.FindAsync<IViewedGrain>(_ => false, new() { MaxStaleness = TimeSpan.Zero });
                });
            }
        }
    }
}

[Alias("bench.IViewed")]
internal interface IViewedGrain : IGrainWithIntegerKey
{
    [Alias("Add")]
    Task AddAsync();
}

internal class Unviewed
{
    [LatestWins]
    public long Count { get; set; }

    public string Text { get; set; } = new('x', 200);

    public void Add() => Count++;
}

[StateView("strong")]
internal sealed class StrongViewed : Unviewed;

[StateView("replicated")]
internal sealed class ReplicatedViewed : Unviewed;

internal sealed class StrongUnviewedGrain([StrongState("s")] IStrongState<Unviewed> state) : Grain, IViewedGrain
{
    public Task AddAsync() => state.ChangeAsync(now => now.Add());
}

internal sealed class StrongViewedGrain([StrongState("s")] IStrongState<StrongViewed> state) : Grain, IViewedGrain
{
    public Task AddAsync() => state.ChangeAsync(now => now.Add());
}

internal sealed class ReplicatedUnviewedGrain([ReplicatedState("s")] IReplicatedState<Unviewed> state) : Grain, IViewedGrain
{
    public Task AddAsync() => state.ChangeAsync(now => now.Add());
}

internal sealed class ReplicatedViewedGrain([ReplicatedState("s")] IReplicatedState<ReplicatedViewed> state) : Grain, IViewedGrain
{
    public Task AddAsync() => state.ChangeAsync(now => now.Add());
}
