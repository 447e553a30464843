using System.Diagnostics;
using System.Globalization;
using ActiveActive.Benchmarks.Method;
using StackExchange.Redis;
using static System.FormattableString;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>What strong writes cost as ids pile up on one grain, and as a state grows.</summary>
internal static class StrongGrowthBenchmark
{
    private const int Callers = 400;
    private const int Slices = 50;

    /// <summary>Ten million ids, or one million with fewer than 30 pairs; then every thousandth is retried.</summary>
    public static async Task<IReadOnlyList<Comparison>> IdsAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await StrongSites.StartAsync();
        await using var store = await sites.InspectAsync(0);
        var (ids, grain) = (options.Pairs < 30 ? 1_000_000 : 10_000_000, sites.A.Grains.GetGrain<ILedgerGrain>(1));
        var warm = sites.A.Grains.GetGrain<ILedgerGrain>(0);
        for (var (began, n) = (Stopwatch.GetTimestamp(), 0); Stopwatch.GetElapsedTime(began).TotalSeconds < 12; n += 20_000)
            await PostAsync(warm, n, n + 20_000);
        var costs = new List<double>();
        for (var done = 0; done < ids; done += ids / Slices)
        {
            var (before, began) = (Cpu(sites), Stopwatch.GetTimestamp());
            await PostAsync(grain, done, done + (ids / Slices));
            costs.Add((Cpu(sites) - before).TotalMicroseconds * Slices / ids);
            var rate = ids / Slices / Stopwatch.GetElapsedTime(began).TotalSeconds;
            if (costs.Count % 5 != 0) continue;
            var (heap, stored) = (GC.GetTotalMemory(forceFullCollection: true) >> 20, await ReadAsync(store, "used_memory") >> 20);
            var (count, cost) = (done + (ids / Slices), costs.TakeLast(5).Average());
            progress(Invariant($"{count:N0} ids: {cost:0.0} µs a write, {rate:N0}/s, silos {heap} MB, a store {stored} MB"));
        }

        for (var n = 0; n < ids; n += 1_000) await grain.Post(Id(n));
        if (await grain.Post(default) is var total && total != ids + 1)
            throw new InvalidOperationException($"{ids} ids and their retries counted {total - 1} times");
        var ratio = Interval.Of([.. costs.TakeLast(5).Zip(costs, (last, first) => last / first)], new Random(options.Seed));
        Console.WriteLine($"processor time a write, last tenth / first tenth: {ratio}");
        return [];
    }

    /// <summary>Enough changes that the large state is also written whole, which counts.</summary>
    public static async Task<IReadOnlyList<Comparison>> SizeAsync(BenchmarkOptions options, Action<string> progress)
    {
        const int Changes = 2_100;
        await using var sites = await StrongSites.StartAsync();
        await using var store = await sites.InspectAsync(1);
        await store.GetServers()[0].ConfigSetAsync("auto-aof-rewrite-percentage", "0");
        var costs = new List<(double Sent, double Logged)>();
        foreach (var lines in (int[])[10, 10_000])
        {
            var grain = sites.A.Grains.GetGrain<ILedgerGrain>(lines);
            await grain.Fill(lines);
            var before = await SettledAsync(store);
            for (var i = 0; i < Changes; i++) await grain.Post(default);
            var after = await SettledAsync(store);
            costs.Add(((after.Sent - before.Sent) / (double)Changes, (after.Logged - before.Logged) / (double)Changes));
            progress(Invariant(
                $"{lines / 10} KB: the other site's store gets {costs[^1].Sent:0} bytes a change, and logs {costs[^1].Logged:0}"));
        }

        Console.WriteLine(
            Invariant($"1 MB / 1 KB: sent {costs[1].Sent / costs[0].Sent:0.00}, logged {costs[1].Logged / costs[0].Logged:0.00}"));
        return [];
    }

    private static OperationId Id(int number) => OperationId.Parse(Invariant($"order-{number}"));

    private static Task PostAsync(ILedgerGrain grain, int from, int to) =>
        Parallel.ForAsync(from, to, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (n, _) => await grain.Post(Id(n)));

    private static TimeSpan Cpu(StrongSites sites) =>
        sites.Processes.Aggregate(Environment.CpuUsage.TotalTime, (sum, process) => sum + process.TotalProcessorTime);

    /// <summary>An idle log is trimmed to its end within some seconds, and that is logged too.</summary>
    private static async Task<(long Sent, long Logged)> SettledAsync(ConnectionMultiplexer store)
    {
        await Task.Delay(TimeSpan.FromSeconds(2));
        return (await ReadAsync(store, "total_net_input_bytes"), await ReadAsync(store, "aof_current_size"));
    }

    private static async Task<long> ReadAsync(ConnectionMultiplexer store, string field) => long.Parse(
        (await store.GetServers()[0].InfoAsync()).SelectMany(section => section).First(line => line.Key == field).Value,
        CultureInfo.InvariantCulture);
}
