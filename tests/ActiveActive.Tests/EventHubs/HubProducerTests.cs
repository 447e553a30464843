using System.Net;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Producing;
using ActiveActive.Tests.LocalBroker;
using Confluent.Kafka;

namespace ActiveActive.Tests.EventHubs;

public sealed class HubProducerTests
{
    private const string Hub = "orders";

    /// <summary>
    /// The hub loses its data while an event is in flight. The client cannot tell whether to retry, and fails permanently. Later events
    /// must still be accepted, or that silo never ships again.
    /// </summary>
    [Fact]
    public async Task SendAsync_TheHubIsMadeAnewWhileItIsWrittenTo_GoesOnWithTheNewOne()
    {
        using var relay = new Relay();
        await using var old = Broker(relay.Port);
        await using var fresh = Broker(relay.Port);
        relay.Target = old.Port;
        var options = new EventHubStreamOptions { BootstrapServers = $"127.0.0.1:{relay.Port}", Hub = Hub };
        using var clients = new HubClients(options);
        using var producer = Producer(options, clients);
        await SendAsync(producer, 1);
        await SendAsync(producer, 2);

        var swallowed = relay.SwallowAnswers();
        var sending = SendAsync(producer, 3);
        await swallowed.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        relay.Switch(fresh.Port);
        try
        {
            await sending.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        }
        catch (ActiveActiveException)
        {
            // Unknown: the old hub had it. The client's fatal error was reported before this outcome.
        }

        await SendAsync(producer, 4);

        Assert.Contains(fresh.Consume(new(Hub, 0, 0), 1), message => message.Message.Value is [4] or [3]);
    }

    /// <summary>Sends that race with the client's fatal error complete too: a lane that waits forever ships nothing.</summary>
    [Fact]
    public async Task SendAsync_ManyWriteWhileTheHubIsMadeAnew_EachIsAnswered()
    {
        const int Partitions = 8;
        const int Times = 5;
        using var relay = new Relay();
        await using var old = Broker(relay.Port, Partitions);
        relay.Target = old.Port;
        var options = new EventHubStreamOptions { BootstrapServers = $"127.0.0.1:{relay.Port}", Hub = Hub };
        using var clients = new HubClients(options);
        using var producer = Producer(options, clients);
        var over = false;
        var writers = Enumerable.Range(0, 4 * Partitions).Select(n => Task.Run(async () =>
        {
            while (!Volatile.Read(ref over))
                await SendAsync(producer, 1, n % Partitions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        })).ToArray();

        var hubs = new List<RunningBroker>();
        try
        {
            for (var time = 0; time < Times; time++)
            {
                await UntilSentAsync(producer);
                await relay.SwallowAnswers().WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
                hubs.Add(Broker(relay.Port, Partitions));
                relay.Switch(hubs[^1].Port);
            }

            Volatile.Write(ref over, true);
            await Task.WhenAll(writers).WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        }
        finally
        {
            foreach (var hub in hubs) await hub.DisposeAsync();
        }
    }

    /// <summary>A hub rejects oversized batches: small events next to a large one, or many small ones.</summary>
    [Fact]
    public async Task SendAsync_TheHubTakesLittleAtOnce_OnlyWhatIsTooLargeAloneIsRefused()
    {
        await using var broker = RunningBroker.With(options => options with { Topics = [new(Hub, 1, new())], MaxBatchBytes = 100_000 });
        var options = new EventHubStreamOptions
        { BootstrapServers = broker.BootstrapServers, Hub = Hub, Linger = TimeSpan.FromMilliseconds(50) };
        using var clients = new HubClients(options);
        using var producer = Producer(options, clients);
        Message<byte[], byte[]> Event(int bytes) => new() { Value = new byte[bytes] };

        await producer.SendAsync(0, [.. Enumerable.Range(0, 10).Select(_ => Event(30_000))])
            .WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        var refused = await Assert.ThrowsAsync<InvalidRequestException>(() => producer.SendAsync(0, [Event(150_000)]));
        await SendAsync(producer, 1);

        Assert.Equal(("event", CallOutcome.NotApplied), (refused.Field, refused.Outcome));
        Assert.Equal([.. Enumerable.Repeat(30_000, 10), 1], broker.Consume(new(Hub, 0, 0), 11).Select(m => m.Message.Value.Length));
    }

    private static HubProducer Producer(EventHubStreamOptions options, HubClients clients) =>
        new(HubConnection.From(options), options, clients.Metrics, clients.Health, TimeProvider.System, clients.Log);

    private static async Task UntilSentAsync(HubProducer producer)
    {
        while (true)
        {
            try
            {
                await SendAsync(producer, 3).WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
                return;
            }
            catch (ActiveActiveException)
            {
                // Sends that were in flight when the client gave up.
            }
        }
    }

    private static RunningBroker Broker(int advertised, int partitions = 1) => RunningBroker.With(options => options with
    {
        Topics = [new(Hub, partitions, new())],
        Advertised = new DnsEndPoint("127.0.0.1", advertised),
    });

    private static Task SendAsync(HubProducer producer, byte value, int partition = 0) =>
        producer.SendAsync(partition, [new Message<byte[], byte[]> { Value = [value] }]);
}
