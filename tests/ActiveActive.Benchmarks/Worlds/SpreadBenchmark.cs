using System.Diagnostics;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Operator;

namespace ActiveActive.Benchmarks.Worlds;

/// <summary>How long a site takes to move half of its data to its other store, and what callers keep of their rate meanwhile.</summary>
internal static class SpreadBenchmark
{
    private const int Grains = 100_000;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var world = await BenchmarkWorld.StartAsync("services", options.SiloSettings, "--silos", "1", "--stores", "2");
        using var http = world.NewCaller();
        progress($"writes {Grains:N0} grains");
        var fill = WorldWriteBenchmark.Write(
            "fill", http, HttpMethod.Post, "test/replicated/counter", [.. Enumerable.Range(0, Grains).Select(key => $"k{key}")], "delta");
        await Parallel.ForAsync(0, Grains, new ParallelOptions { MaxDegreeOfParallelism = 128 }, (_, _) => new(fill.Operation()));
        await world.ExchangedAsync();
        var writes = await StoresBenchmark.WritesAsync("replicated", world, http);
        var before = (await new SliceRunner(options.Callers, TimeSpan.FromSeconds(10), []).RunAsync(writes)).PerSecond;

        var (began, shares) = (Stopwatch.GetTimestamp(), new List<double>());
        var spreading = OperatorProgram.RunAsync(
            ["spread", "--world", world.Data, "--site", world.Home, "--over", "0"], Console.Error, Console.Error, _ => null, default);
        while (!spreading.IsCompleted)
            shares.Add((await new SliceRunner(options.Callers, options.Slice, []).RunAsync(writes)).PerSecond / before);
        if (await spreading != 0) throw new InvalidOperationException("the site was not spread");

        Console.WriteLine($"Half of {Grains:N0} grains, and of the groups, moved in {Stopwatch.GetElapsedTime(began).TotalSeconds:0} s.");
        Console.WriteLine($"Of {before:N0} writes a second, callers kept {shares.Average():0.00}; slices had {shares.Min():0.00} to "
            + $"{shares.Max():0.00}.");
        return [];
    }
}
