using System.Diagnostics;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Benchmarks.Worlds;

namespace ActiveActive.Benchmarks.Peer;

/// <summary>
/// Replicated counters here and on Akka.NET Distributed Data, in turns. Each has one node a site, and flushes before it acknowledges.
/// </summary>
internal static class PeerBenchmark
{
    /// <summary>Longer than either system's period of sending, so that probes do not fall into step with it.</summary>
    private const int MostMillisecondsBetweenProbes = 400;

    /// <summary>For the nodes of both: they share a machine.</summary>
    private static readonly Dictionary<string, string> OneHeap = new() { ["DOTNET_gcServer"] = "0" };

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        progress("starts two sites of each system");
        List<BenchmarkProcess> silos = [], nodes = [];
        BenchmarkWorld? world = null;
        try
        {
            world = await BenchmarkWorld.StartAsync("services", options.SiloSettings, StartSilosAsync, "--own-silos", "--silos", "1");
            var (seed, other) = BenchmarkSilo.FreePorts();
            foreach (var port in (int[])[seed, other])
                nodes.Add(await BenchmarkProcess.StartAsync(
                    OneHeap, "akka-site", "--port", $"{port}", "--seed-port", $"{seed}", "--file", $"{world.Data}-peer-{port}"));

            using var http = world.NewCaller();
            Process[] ours = [.. world.Processes, .. silos.Select(silo => silo.Process)];
            return await CompareAsync(
                new("akka", http, [.. nodes.Select(node => new Uri(node.Answer))], [.. nodes.Select(node => node.Process)]),
                new("gateway", http, world.Gateways, ours), new("silo", http, [.. silos.Select(silo => new Uri(silo.Answer))], ours),
                options, progress);
        }
        finally
        {
            Parallel.ForEach(silos.Concat(nodes), process => process.Dispose());
            world?.Dispose();
        }

        async Task StartSilosAsync(string data) => silos.AddRange(await Task.WhenAll(
            BenchmarkWorld.SiloFiles(data).Select(file => BenchmarkProcess.StartAsync(OneHeap, "counter-silo", "--file", file))));
    }

    private static async Task<IReadOnlyList<Comparison>> CompareAsync(
        Counters peer, Counters gateway, Counters silo, BenchmarkOptions options, Action<string> progress)
    {
        var runner = new SliceRunner(options.Callers, options.Slice, []) { Lead = TimeSpan.FromSeconds(1) };
        var compared = await new PairedRun(runner, options.Pairs, options.Seed) { WarmUp = TimeSpan.FromSeconds(30) }.RunAsync(
            peer.Writes,
            [
                new($"through the gateway / Akka.NET, {options.Callers} callers", gateway.Writes, 0.4, 1),
                new($"from the silo / Akka.NET, {options.Callers} callers", silo.Writes, 0.7, 1),
            ],
            progress);

        var chance = new Random(options.Seed);
        foreach (var system in (Counters[])[peer, gateway, silo])
        {
            var load = new SliceRunner(options.Callers, options.Pairs * options.Slice, []).RunAsync(system.Writes);
            var lags = await LagsAsync(system, load, chance);
            Console.WriteLine(FormattableString.Invariant(
                $"{system.Name}: median lag under load {lags[lags.Length / 2]:0} ms ({lags[0]:0} to {lags[^1]:0}, {lags.Length} probes)"));
            await system.VerifyAsync();
        }

        return compared;
    }

    /// <returns>In milliseconds, shortest first.</returns>
    private static async Task<double[]> LagsAsync(Counters system, Task load, Random chance)
    {
        List<double> lags = [];
        do
        {
            await Task.Delay(chance.Next(MostMillisecondsBetweenProbes));
            lags.Add((await system.LagAsync()).TotalMilliseconds);
        }
        while (!load.IsCompleted);

        await load;
        return [.. lags.Order()];
    }
}
