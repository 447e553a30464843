using System.Diagnostics;
using System.Globalization;
using ActiveActive.Benchmarks.EventHubs;
using ActiveActive.Benchmarks.Method;
using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// B9: the own hub is away while writes go on. How fast what was written meanwhile reaches the other site once the hub is back, against how
/// fast it was written; and the 99th percentile of the writes' own latency while that goes on, against before. Writes come from an open
/// loop all the time.
/// </summary>
/// <remarks>The hub is stopped, not killed: connections stay open and carry nothing, which is the slower way to notice. It stays so for
/// <see cref="OutageSlices"/> slices. Drained is what was written before the hub came back, when every grain of the other site shows the
/// last of it or something later.</remarks>
internal static class BacklogBenchmark
{
    private const int OutageSlices = 20;
    private const int Bytes = 1024;
    private const int PerSecond = 1_000;
    private const int SpreadGrains = 4096;
    private const int HotGrains = 64;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(10);

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var services = await ReplicatedServices.StartAsync();
        using var far = await ReplicatedSilo.StartAsync("b", services.StoreB.Connection, services.HubB.Address, services.HubA.Address);
        using var home = await ReplicatedSilo.StartAsync("a", services.StoreA.Connection, services.HubA.Address, services.HubB.Address);
        var factory = home.Services.GetRequiredService<IGrainFactory>();
        var rounds = Math.Max(2, options.Pairs / 10);
        var results = new List<Comparison>();
        foreach (var (name, spread, first, worldClass) in new[] { ("spread over 4,096 grains", SpreadGrains, 0L, 2.0),
            ("on 64 hot grains", HotGrains, 1_000_000L, 5.0) })
        {
            var load = new BacklogLoad([.. Enumerable.Range(0, spread).Select(i => factory.GetGrain<IBacklogGrain>(first + i))]);
            await load.RunAsync(PerSecond, TimeSpan.FromSeconds(Math.Max(1, (double)spread / PerSecond)), Bytes);
            await load.ArrivedAsync(Patience);
            var latency = new LatencyComparison($"B9 writes while a backlog drains, {name}", PerSecond);
            var ratios = new List<double>();
            for (var round = 0; round < rounds; round++)
            {
                var before = await load.RunAsync(PerSecond, options.Slice, Bytes);
                var again = await load.RunAsync(PerSecond, options.Slice, Bytes);
                var outage = options.Slice * OutageSlices;
                var (meanwhile, drained) = await DrainAsync(services.HubA.Process, load, outage, options.Slice);
                latency.Add(before, again, meanwhile);
                ratios.Add(outage / drained);
                progress(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{name}, round {round + 1} of {rounds}: {outage.TotalSeconds:0.0} s of writes drained in "
                    + $"{drained.TotalSeconds:0.00} s"));
            }

            results.Add(new Comparison(
                $"B9 backlog drained / written, {name}", Interval.Of(ratios), null, new Interval(1, 1, 1),
                PerSecond, null, null, null, 2.0, worldClass, ratios, [.. ratios.Select(_ => 1.0)], []));
            results.AddRange(latency.Compare(("p99", 0.99, 3.0, 1.5)));
        }

        await home.StopAsync();
        await far.StopAsync();
        return results;
    }

    /// <summary>
    /// Stops the hub, goes on writing, and lets it run again. Returns the latencies of writes while the backlog drained, sorted, and how
    /// long that took.
    /// </summary>
    private static async Task<(double[] Latencies, TimeSpan Drained)> DrainAsync(
        Process hub, BacklogLoad load, TimeSpan outage, TimeSpan slice)
    {
        Signal(hub, "STOP");
        try
        {
            await load.RunAsync(PerSecond, outage, Bytes);
        }
        finally
        {
            Signal(hub, "CONT");
        }

        var since = Stopwatch.GetTimestamp();
        var arrived = load.ArrivedAsync(Patience);
        var latencies = new List<double>();
        var drained = arrived.ContinueWith(
            _ => Stopwatch.GetElapsedTime(since), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        do latencies.AddRange(await load.RunAsync(PerSecond, slice, Bytes));
        while (!arrived.IsCompleted);
        await arrived;
        latencies.Sort();
        return ([.. latencies], await drained);
    }

    private static void Signal(Process process, string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", process.Id.ToString(CultureInfo.InvariantCulture)]);
        kill.WaitForExit();
        if (kill.ExitCode != 0) throw new InvalidOperationException($"the hub could not be sent {signal}");
    }

    /// <summary>Writes to some grains in turn, and knows what of it the other site shows.</summary>
    private sealed class BacklogLoad(IBacklogGrain[] grains)
    {
        private readonly long[] _written = new long[grains.Length];
        private long _next = -1;

        /// <summary>Latencies of the writes in milliseconds, each from when it should have begun, sorted.</summary>
        public Task<double[]> RunAsync(
            int perSecond, TimeSpan length, int bytes) => OpenLoop.RunAsync(perSecond, length, bytes, async (_, payload) =>
        {
            var grain = (int)(Interlocked.Increment(ref _next) % grains.Length);
            await grains[grain].Write(new Immutable<byte[]>(payload));
            Backlog.Raise(ref _written[grain], Backlog.NumberOf(payload));
            Arrivals.Arrived(payload);
        });

        /// <summary>Waits until the other site shows what is written now, or something later.</summary>
        public async Task ArrivedAsync(TimeSpan patience)
        {
            var wanted = _written.ToArray();
            var since = Stopwatch.GetTimestamp();
            for (var grain = 0; grain < grains.Length; grain++)
            {
                while (Backlog.Shown(grains[grain].GetPrimaryKeyLong()) < wanted[grain])
                {
                    if (Stopwatch.GetElapsedTime(since) > patience)
                        throw new TimeoutException(
                            $"grain {grain} of {grains.Length} did not show its last write in the other site within {patience}");
                    await Task.Delay(Look);
                }
            }
        }
    }
}
