using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Method;
using ActiveActive.EventHubs;
using Orleans.Streams;

namespace ActiveActive.Benchmarks.EventHubs;

/// <summary>
/// Streams over AMQP against streams over Kafka's protocol: one partition of one broker process, events of 1 KB from the call that produces
/// them to the grain that receives them. First throughput, in batches of 32 events a call, then latency of single events.
/// </summary>
internal static class HubProtocolBenchmark
{
    private const int Bytes = 1024;
    private const int Batch = 32;
    private const int LatencyRounds = 10;
    private const int LatencyPerSecond = 200;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        using var broker = await BenchmarkBroker.StartAsync("kafka:1", "amqp:1");
        using var silo = await StartSiloAsync(
            ("kafka", hub => (hub.BootstrapServers, hub.Hub) = (broker.Address, "kafka")),
            ("amqp", hub => (hub.Protocol, hub.ConnectionString, hub.Hub) = (HubProtocol.Amqp, broker.ConnectionString, "amqp")));
        var (kafka, amqp) = (Stream("kafka"), Stream("amqp"));

        var run = new PairedRun(new SliceRunner(options.Callers, options.Slice, [broker.Process]), options.Pairs, options.Seed);
        var throughput = await run.RunAsync(
            new Variant($"Kafka, {Batch} events", () => SendBatchAsync(kafka)),
            [new Candidate("streams over AMQP / over Kafka's protocol", new Variant("AMQP", () => SendBatchAsync(amqp)), 0.80, 1.00)],
            progress);
        Console.WriteLine($"events a second: Kafka {Batch * throughput[0].BaselinePerSecond:0}, AMQP "
            + $"{Batch * throughput[0].BaselinePerSecond * throughput[0].Throughput.Mean:0}");

        var latency = new LatencyComparison("streams over AMQP / over Kafka's protocol", LatencyPerSecond);
        for (var round = 0; round < LatencyRounds; round++)
        {
            var first = await Open(kafka);
            var other = await Open(amqp);
            latency.Add(first, await Open(kafka), other);
            progress($"latency round {round + 1} of {LatencyRounds}");
        }

        Console.WriteLine(latency.Table());
        await silo.StopAsync();
        return [.. throughput, .. latency.Compare(("p50", 0.50, 1.0, 0.5))];

        Task<double[]> Open(IAsyncStream<ReadOnlyMemory<byte>> stream) =>
            OpenLoop.RunAsync(LatencyPerSecond, options.Slice, Bytes, (_, payload) => stream.OnNextAsync(payload));

        IAsyncStream<ReadOnlyMemory<byte>> Stream(string provider) => silo.Services.GetRequiredKeyedService<IStreamProvider>(provider)
            .GetStream<ReadOnlyMemory<byte>>(NumberedPartitioner.StreamOf(HubReceiverGrain.Namespace, 0));
    }

    /// <summary>One silo with a stream provider for each hub, whose streams are its partitions.</summary>
    private static async Task<IHost> StartSiloAsync(params (string Provider, Action<EventHubStreamOptions> Hub)[] hubs)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.UseOrleans(silo =>
        {
            var (siloPort, gatewayPort) = BenchmarkSilo.FreePorts();
            silo.UseLocalhostClustering(siloPort, gatewayPort);
            silo.Services.AddSingleton<ICheckpointStore, VolatileCheckpointStore>();
            foreach (var (provider, hub) in hubs)
                silo.AddEventHubStreams(provider, options =>
                {
                    options.Partitioner = NumberedPartitioner.Instance;
                    hub(options);
                });
        });
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>Sends a batch and waits until all of it has arrived.</summary>
    private static async Task SendBatchAsync(IAsyncStream<ReadOnlyMemory<byte>> stream)
    {
        var open = Batch;
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var events = Enumerable.Range(0, Batch).Select(_ => (ReadOnlyMemory<byte>)Arrivals.Expect(Bytes, () =>
        {
            if (Interlocked.Decrement(ref open) == 0) arrived.SetResult();
        })).ToArray();
        await stream.OnNextBatchAsync(events);
        await arrived.Task;
    }
}
