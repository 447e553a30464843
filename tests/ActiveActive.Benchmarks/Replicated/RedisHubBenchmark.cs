using ActiveActive.Benchmarks.EventHubs;
using ActiveActive.Benchmarks.Method;
using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// B8 with <c>--hub redis</c>: two pairs of sites take turns, one on the local broker and one on Redis, each flushing as the launcher has
/// it do: the broker at intervals, Redis before it answers. Processor time is that of all processes, the resting pair included.
/// </summary>
internal static class RedisHubBenchmark
{
    private const int Bytes = 1024;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var services = await ReplicatedServices.StartAsync();
        using BenchmarkRedis storeA = await BenchmarkRedis.StartAsync(), storeB = await BenchmarkRedis.StartAsync();
        using BenchmarkRedis hubA = await BenchmarkRedis.StartAsync(), hubB = await BenchmarkRedis.StartAsync();
        await BenchmarkRedis.MakeDurableAsync(hubA, hubB);
        await using var broker = await Sites.StartAsync(services.StoreA, services.StoreB, Reach(services.HubA), Reach(services.HubB));
        await using var redis = await Sites.StartAsync(storeA, storeB, $"redis://{hubA.Connection}", $"redis://{hubB.Connection}");
        var name = $"Redis / local broker over {(options.OverAmqp ? "AMQP" : "Kafka's protocol")}";

        var runner = new SliceRunner(
            options.Callers, options.Slice, [.. services.Processes, storeA.Process, storeB.Process, hubA.Process, hubB.Process]);
        var throughput = (await new PairedRun(runner, options.Pairs, options.Seed).RunAsync(
            new Variant("broker", ReplicationLagBenchmark.Turns(broker.WriteAsync)),
            [new($"write to merge, {name}", new Variant("redis", ReplicationLagBenchmark.Turns(redis.WriteAsync)), 0.8, 1)], progress))[0];

        var rate = options.Rate ?? (int)(throughput.BaselinePerSecond * Math.Min(1, throughput.Throughput.Mean) / 2);
        var lag = new LatencyComparison($"replication lag, {name}", rate);
        for (var round = 0; Turns.GoOn(round, options.Pairs, lag.Control); round++)
        {
            var (before, between, after) = (await LagAsync(broker), await LagAsync(redis), await LagAsync(broker));
            lag.Add(before, after, between);
            progress($"latency round {round + 1} of at least {options.Pairs}");
        }

        Console.WriteLine(lag.Table());
        return [throughput, .. lag.Compare(("p50", 0.50, 2.0, 1.0), ("p99", 0.99, 3.0, 1.0))];

        string Reach(BenchmarkBroker hub) => options.OverAmqp ? hub.ConnectionString : hub.Address;

        Task<double[]> LagAsync(Sites sites) => OpenLoop.RunAsync(rate, options.Slice, Bytes, sites.WriteAsync);
    }

    private sealed class Sites(IHost home, IHost far) : IAsyncDisposable
    {
        private readonly IGrainFactory _grains = home.Services.GetRequiredService<IGrainFactory>();

        public static async Task<Sites> StartAsync(BenchmarkRedis storeA, BenchmarkRedis storeB, string hubA, string hubB)
        {
            var far = await ReplicatedSilo.StartAsync("b", storeB.Connection, hubB, hubA);
            var home = await ReplicatedSilo.StartAsync("a", storeA.Connection, hubA, hubB, ship => ship.BusyShipInterval = TimeSpan.Zero);
            await Task.WhenAll(ReplicationLagBenchmark.ActivateAsync(far), ReplicationLagBenchmark.ActivateAsync(home));
            return new(home, far);
        }

        public Task WriteAsync(long number, byte[] payload) =>
            _grains.GetGrain<IReplicatedValueGrain>(number % ReplicationLagBenchmark.Grains).Write(new Immutable<byte[]>(payload));

        public async ValueTask DisposeAsync()
        {
            await Task.WhenAll(home.StopAsync(), far.StopAsync());
            home.Dispose();
            far.Dispose();
        }
    }
}
