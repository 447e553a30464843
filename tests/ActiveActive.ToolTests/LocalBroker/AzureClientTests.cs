using System.Diagnostics;
using System.Globalization;
using ActiveActive.Tests.Architecture;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Azure.Messaging.EventHubs.Producer;

namespace ActiveActive.Tests.LocalBroker;

/// <summary>
/// Microsoft's clients of Azure Event Hubs against the local broker. What the product itself uses of them is in its own tests.
/// </summary>
public sealed class AzureClientTests
{
    private const string Hub = "events";

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task JavaScript_OverACutConnectionAndARestart_ReadsAllThatItSentInOrder()
    {
        var folder = Path.Combine(Repository.Root, "tests", "ActiveActive.ToolTests", "LocalBroker", "JavaScript");
        Tool.Require("node", "nodejs");
        if (!Directory.Exists(Path.Combine(folder, "node_modules"))) Assert.Skip($"the client is not installed: npm ci --prefix {folder}");
        await using var broker = RunningBroker.WithTopic(Hub, 2);
        using var relay = new Relay { Target = broker.AmqpPort };
        using var client = Process.Start(new ProcessStartInfo(
            "node", ["client.mjs", RunningBroker.ConnectionStringOf(relay.Port), Hub, "300"])
        {
            WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;
        var errors = client.StandardError.ReadToEndAsync(Cancelled);
        var said = new List<string>();
        while (await client.StandardOutput.ReadLineAsync(Cancelled).AsTask().WaitAsync(LastResort.Limit, Cancelled) is { } line)
        {
            said.Add(line);
            if (line == "sent 50") relay.Switch(broker.AmqpPort);
            if (line == "sent 150") await broker.RestartAsync();
        }

        Assert.True((await errors).Length == 0, await errors);
        Assert.StartsWith($"hub {Hub} 2 {broker.Store.Find(Hub)!.Created:yyyy-MM-ddTHH:mm:ss.fff}", said[0], StringComparison.Ordinal);
        var got = said.Where(line => line.StartsWith("got ", StringComparison.Ordinal)).Select(line => line.Split(' ')).ToList();
        Assert.All(got, parts => Assert.Equal("green", parts[2]));
        // A resend after a lost reply is duplicated; new events arrive in order.
        Assert.Equal(Enumerable.Range(0, 300), got.Select(parts => int.Parse(parts[1], CultureInfo.InvariantCulture)).Distinct());
    }

    [Fact]
    public async Task WrongKey_IsRefusedAndTheRightOneIsNot()
    {
        await using var broker = RunningBroker.With(options => options with
        {
            Topics = [new(Hub, 1, new())],
            Users = new Dictionary<string, string> { ["site"] = "the-key" },
        });

        await using var known = Producer(broker, "site", "the-key");
        Assert.Equal(["0"], await known.GetPartitionIdsAsync(Cancelled));
        foreach (var (user, key) in new[] { ("site", "another"), ("nobody", "the-key") })
        {
            await using var unknown = Producer(broker, user, key);
            await Assert.ThrowsAsync<UnauthorizedAccessException>(() => unknown.SendAsync([new EventData("x")], Cancelled));
        }
    }

    [Fact]
    public async Task Events_OfOneKey_AreInOnePartitionAndCanBeReadFromAnyOfThem()
    {
        await using var broker = RunningBroker.WithTopic(Hub, 4);
        await using var producer = Producer(broker, "any", "any");
        for (var i = 0; i < 5; i++)
            await producer.SendAsync(
                [new EventData($"{i}"), new EventData($"{i}+")], new SendEventOptions { PartitionKey = "ann" }, Cancelled);
        var partition = Assert.Single(broker.Store.Find(Hub)!.Partitions.Index(), p => p.Item.HighWatermark > 0).Index;

        var all = await ReadAsync(broker, partition, EventPosition.Earliest, 10);

        Assert.Equal(["0", "0+", "1", "1+", "2", "2+", "3", "3+", "4", "4+"], all.Select(e => e.EventBody.ToString()));
        Assert.All(all, e => Assert.Equal("ann", e.PartitionKey));
        Assert.Equal(["4", "4+"], await Bodies(EventPosition.FromSequenceNumber(7, isInclusive: false), 2));
        Assert.Equal(["3+", "4"], await Bodies(EventPosition.FromSequenceNumber(7, isInclusive: true), 2));
        Assert.Equal(["1"], await Bodies(EventPosition.FromOffset("1", isInclusive: false), 1));
        Assert.Equal(["0"], await Bodies(EventPosition.FromEnqueuedTime(all[0].EnqueuedTime.AddSeconds(-1)), 1));

        async Task<IEnumerable<string>> Bodies(EventPosition from, int count) =>
            (await ReadAsync(broker, partition, from, count)).Select(e => e.EventBody.ToString());
    }

    [Fact]
    public async Task Reader_OfAHigherLevel_EndsTheOtherOfItsGroup()
    {
        await using var broker = RunningBroker.With(
            options => options with { Topics = [new(Hub, 1, new())], ConsumerGroups = ["reports"] });
        await using var first = Reader(broker, 0, EventPosition.Earliest, level: 1);
        await using var elsewhere = Reader(broker, 0, EventPosition.Earliest, level: 1, group: "reports");
        await using var second = Reader(broker, 0, EventPosition.Earliest, level: 2);
        Assert.Empty(await first.ReceiveBatchAsync(1, TimeSpan.FromMilliseconds(10), Cancelled));
        Assert.Empty(await elsewhere.ReceiveBatchAsync(1, TimeSpan.FromMilliseconds(10), Cancelled));
        Assert.Empty(await second.ReceiveBatchAsync(1, TimeSpan.FromMilliseconds(10), Cancelled));

        // A reader that is ended while it is asked may answer with nothing first.
        var ended = await Assert.ThrowsAsync<EventHubsException>(async () =>
        {
            while (true) await first.ReceiveBatchAsync(1, LastResort.Limit, Cancelled);
        });
        await using (var producer = Producer(broker, "any", "any")) await producer.SendAsync([new EventData("x")], Cancelled);

        Assert.Equal(EventHubsException.FailureReason.ConsumerDisconnected, ended.Reason);
        Assert.Single(await second.ReceiveBatchAsync(1, LastResort.Limit, Cancelled));
        Assert.Single(await elsewhere.ReceiveBatchAsync(1, LastResort.Limit, Cancelled));
    }

    private static EventHubProducerClient Producer(RunningBroker broker, string user, string key) =>
        new(RunningBroker.ConnectionStringOf(broker.AmqpPort, user, key), Hub);

    private static PartitionReceiver Reader(
        RunningBroker broker, int partition, EventPosition from, long? level = null, string group = "$Default") =>
        new(group, $"{partition}", from, broker.ConnectionString, Hub, new PartitionReceiverOptions { OwnerLevel = level });

    private static async Task<List<EventData>> ReadAsync(RunningBroker broker, int partition, EventPosition from, int count)
    {
        await using var reader = Reader(broker, partition, from);
        var got = new List<EventData>();
        while (got.Count < count) got.AddRange(await reader.ReceiveBatchAsync(count - got.Count, LastResort.Limit, Cancelled));
        return got;
    }
}
