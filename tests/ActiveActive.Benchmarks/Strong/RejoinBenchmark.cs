using System.Diagnostics;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Benchmarks.Replicated;
using ActiveActive.Protocol.Ownership;
using static System.FormattableString;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>
/// How long the store of site b takes to be in sync again with one group of 1 KB states, 50 ms away: after it missed 100 writes, and after
/// it lost everything. Format 1, which always copies everything, is the baseline.
/// </summary>
internal static class RejoinBenchmark
{
    private const int Missed = 100;
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(50);

    private static readonly LeaseTimings Timings = new()
    {
        Duration = StrongSites.Patient.Duration, StoreFreshness = StrongSites.Patient.StoreFreshness,
        SiteGrace = StrongSites.Patient.SiteGrace, RejoinEvery = TimeSpan.FromMilliseconds(100),
    };

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using (var old = await StrongSites.StartAsync(Timings, o => (o.Groups, o.Format) = (1, 1)))
        {
            await BenchmarkRedis.MakeDurableAsync(old.Stores);
            await FillAsync(old, 0, 5_000);
            progress(Invariant($"format 1, 5,000 states: {await MissAsync(old):0.00} s"));
        }

        await using var sites = await StrongSites.StartAsync(Timings, o => o.Groups = 1);
        await BenchmarkRedis.MakeDurableAsync(sites.Stores);
        var times = new List<double[]>();
        foreach (var (from, to) in new[] { (0, 5_000), (5_000, 50_000) })
        {
            await FillAsync(sites, from, to);
            times.Add(new double[5]);
            for (var i = 0; i < times[^1].Length; i++) times[^1][i] = await MissAsync(sites);
            progress(Invariant($"{to:N0} states: {times[^1].Average():0.00} s ({times[^1].Min():0.00} to {times[^1].Max():0.00})"));
        }

        var ratio = Interval.Of([.. times[1].Zip(times[0], (many, few) => many / few)]);
        Console.WriteLine($"time to rejoin, ten times the states: {ratio}");
        await LoseAsync(sites, 50_000);
        await MissUnderWritesAsync(sites);
        return [];
    }

    private static async Task MissUnderWritesAsync(StrongSites sites)
    {
        var busy = Enumerable.Range(1, 20).Select(n => sites.A.Grains.GetGrain<ILedgerGrain>(-n)).ToArray();
        foreach (var grain in busy) await grain.Fill(10_000);
        using var stop = new CancellationTokenSource();
        var writers = Task.WhenAll(busy.Chunk(10).Select(async grains =>
        {
            for (var n = 0; !stop.IsCancellationRequested; n++) await grains[n % grains.Length].Post();
        }));
        var times = new double[3];
        for (var i = 0; i < times.Length; i++) times[i] = await MissAsync(sites);
        await stop.CancelAsync();
        await writers;
        Console.WriteLine(Invariant($"while {busy.Length} states of 1 MB change all the time: {times.Min():0.0} to {times.Max():0.0} s"));
    }

    private static async Task LoseAsync(StrongSites sites, int states)
    {
        await using var store = await sites.Stores[1].InspectAsync();
        var server = store.GetServers()[0];
        await server.FlushAllDatabasesAsync();
        await server.ConfigSetAsync("slowlog-log-slower-than", "1000");
        await server.ConfigSetAsync("slowlog-max-len", "100000");
        await server.SlowlogResetAsync();
        await UntilAsync(sites, inSync: 1);
        var began = Stopwatch.GetTimestamp();
        await UntilAsync(sites, inSync: 2);
        var took = Stopwatch.GetElapsedTime(began).TotalSeconds;
        var longest = (await server.SlowlogGetAsync(100_000)).Select(call => call.Duration.TotalMilliseconds).DefaultIfEmpty(1).Max();
        Console.WriteLine(Invariant($"full copy: {states:N0} states in {took:0.0} s; the store's longest script took {longest:0} ms"));
    }

    private static async Task FillAsync(StrongSites sites, int from, int to)
    {
        sites.A.SetRoundTrip(TimeSpan.Zero);
        await Parallel.ForAsync(
            from, to, new ParallelOptions { MaxDegreeOfParallelism = 100 },
            async (n, _) => await sites.A.Grains.GetGrain<ILedgerGrain>(n).Fill(10));
        await UntilAsync(sites, inSync: 2);
    }

    /// <returns>Seconds from the link's return.</returns>
    private static async Task<double> MissAsync(StrongSites sites)
    {
        sites.A.Cut();
        await Task.WhenAll(Enumerable.Range(0, Missed).Select(n => sites.A.Grains.GetGrain<ILedgerGrain>(n).Post()));
        await UntilAsync(sites, inSync: 1);
        sites.A.SetRoundTrip(RoundTrip);
        await sites.A.WhenConnectedAsync();
        var began = Stopwatch.GetTimestamp();
        await UntilAsync(sites, inSync: 2);
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private static async Task UntilAsync(StrongSites sites, int inSync)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (sites.A.Ownership.Find(new GroupId(0))?.InSync.Count != inSync) await Task.Delay(10, limit.Token);
    }
}
