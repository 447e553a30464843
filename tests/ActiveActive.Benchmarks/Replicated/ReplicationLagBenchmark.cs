using ActiveActive.Benchmarks.EventHubs;
using ActiveActive.Benchmarks.Method;
using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// B8: from the instant a write of 1 KB should have been made in one site to the instant the other site's grain shows it, against the same
/// bytes produced to and consumed from the same hub by its client alone. Half of the load that the slower of the two reached, from an open
/// loop. Beside it, the same against a hop that is as durable (<see cref="DurableHop"/>): what is left of the ratio is what replication
/// itself takes.
/// </summary>
internal static class ReplicationLagBenchmark
{
    public const int Grains = 4096;

    private const int Partitions = ReplicatedSilo.HubPartitions;
    private const int Bytes = 1024;
    private const string RawTopic = "raw";

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var services = await ReplicatedServices.StartAsync($"{RawTopic}:{Partitions}");
        // As replication does, the client waits for nothing before it sends.
        using var raw = new RawLog(services.HubA.Address, RawTopic, Partitions, TimeSpan.Zero);
        var (hubA, hubB) = options.OverAmqp
            ? (services.HubA.ConnectionString, services.HubB.ConnectionString) : (services.HubA.Address, services.HubB.Address);
        using var far = await ReplicatedSilo.StartAsync("b", services.StoreB.Connection, hubB, hubA);
        using var home = await ReplicatedSilo.StartAsync(
            "a", services.StoreA.Connection, hubA, hubB, replication => replication.BusyShipInterval = TimeSpan.Zero);
        var factory = home.Services.GetRequiredService<IGrainFactory>();
        var grains = Enumerable.Range(0, Grains).Select(i => factory.GetGrain<IReplicatedValueGrain>(i)).ToArray();
        Task SendRaw(long number, byte[] payload) => raw.SendAsync((int)(number % Partitions), payload);
        await using var durable = await DurableHop.StartAsync(services.StoreA.Connection, services.StoreB.Connection, SendRaw);
        Task Write(long number, byte[] payload) => grains[number % Grains].Write(new Immutable<byte[]>(payload));

        progress("every grain once, in both sites");
        await ActivateAsync(far);
        await Parallel.ForAsync(
            0, Grains, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, _) => await RoundTripAsync(i, Write));
        var run = new PairedRun(
            new SliceRunner(options.Callers, options.Slice, services.Processes), Math.Max(2, options.Pairs / 5), options.Seed);
        var throughput = await run.RunAsync(
            new Variant("raw", Turns(SendRaw)),
            [new Candidate("replicated write to merge / raw produce to consume, closed loop", new Variant("replicated", Turns(Write)), 0,
                0)], progress);

        var rate = options.Rate ?? (int)(throughput[0].BaselinePerSecond * Math.Min(1, throughput[0].Throughput.Mean) / 2);
        var latency = new LatencyComparison("B8 replication lag / raw produce to consume", rate);
        var beside = new LatencyComparison("replication lag / the same hop between two plain Redis writes", rate);
        for (var round = 0; Method.Turns.GoOn(round, options.Pairs, beside.Control); round++)
        {
            // The order is mirrored from round to round, as that of the slices is.
            var written = round % 2 == 0 ? null : await OpenLoop.RunAsync(rate, options.Slice, Bytes, Write);
            var first = await OpenLoop.RunAsync(rate, options.Slice, Bytes, SendRaw);
            written ??= await OpenLoop.RunAsync(rate, options.Slice, Bytes, Write);
            latency.Add(first, await OpenLoop.RunAsync(rate, options.Slice, Bytes, SendRaw), written);
            beside.Add(await OpenLoop.RunAsync(rate, options.Slice, Bytes, durable.SendAsync),
                await OpenLoop.RunAsync(rate, options.Slice, Bytes, durable.SendAsync), written);
            progress($"latency round {round + 1} of at least {options.Pairs}");
        }

        var table = latency.Table() + beside.Table();
        Console.WriteLine(table);
        Directory.CreateDirectory(options.Folder);
        await File.WriteAllTextAsync(Path.Combine(options.Folder, "b8-latency.md"), table);
        await home.StopAsync();
        await far.StopAsync();
        (string, double, double, double)[] marks = [("p50", 0.50, 2.0, 1.3), ("p99", 0.99, 3.0, 1.5)];
        return [.. latency.Compare(marks), .. beside.Compare(marks)];
    }

    public static Task ActivateAsync(IHost site) => Parallel.ForAsync(
        0, Grains, new ParallelOptions { MaxDegreeOfParallelism = 64 },
        async (i, _) => await site.Services.GetRequiredService<IGrainFactory>().GetGrain<IReplicatedValueGrain>(i).Activate());

    public static Func<Task> Turns(Func<long, byte[], Task> send)
    {
        var next = -1L;
        return () => RoundTripAsync(Interlocked.Increment(ref next), send);
    }

    /// <summary>Sends and waits until it has arrived.</summary>
    private static async Task RoundTripAsync(long number, Func<long, byte[], Task> send)
    {
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await send(number, Arrivals.Expect(Bytes, arrived.SetResult));
        await arrived.Task;
    }
}
