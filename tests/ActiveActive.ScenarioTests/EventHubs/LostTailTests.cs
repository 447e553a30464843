using System.Text;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.InMemory;
using ActiveActive.EventHubs.Transport;
using ActiveActive.InMemory;
using ActiveActive.LocalBroker.Log;
using ActiveActive.Replication;
using ActiveActive.Tests.Replication;
using Microsoft.Extensions.Options;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.EventHubs;

/// <summary>A hub loses its latest events, as in a power loss, and has given their offsets to new ones before a reader sees it.</summary>
public sealed class LostTailTests : IDisposable
{
    private static readonly StreamId Stream = NumberedPartitioner.StreamOf(BytesSinkGrain.Namespace, 0);

    private readonly Journal _journal = new();
    private readonly ParkingPolicy _policy = new();

    public void Dispose() => _journal.Dispose();

    [Theory]
    [InlineData(5)]
    [InlineData(8)]
    public async Task Reader_OfABrokerThatComesBackWithOtherEvents_ReportsAGapAndDeliversThem(int added)
    {
        var hub = new LocalTestHub(partitions: 1);
        await using var world = await HubSilos.StartAsync(HubProtocol.Kafka, hub, silos: 0, policy: _policy);
        Append(hub.Broker.Store, 0, 5);
        var log = Directory.GetFiles(hub.Broker.Folder, "*.log", SearchOption.AllDirectories).Single();
        var flushed = await File.ReadAllBytesAsync(log);
        Append(hub.Broker.Store, 100, added);
        var regrown = await File.ReadAllBytesAsync(log);
        await hub.Broker.RestartAsync(meanwhile: () => File.WriteAllBytesAsync(log, flushed));
        Append(hub.Broker.Store, 5, 5);
        await world.AddSiloAsync();
        await _journal.WhenAsync("the events that will be lost", () => Received.Contains(9));

        await hub.Broker.RestartAsync(meanwhile: () => File.WriteAllBytesAsync(log, regrown));

        await _journal.WhenAsync("the events in their places", () => Enumerable.Range(100, added).All(Received.Contains));
        Assert.Equal([new HubGap(world.Partition(), 10, 0, 5 + added)], _policy.Gaps);
    }

    /// <summary>It has delivered nothing yet, so it knows the event at the checkpoint only because it looked.</summary>
    [Fact]
    public async Task Reader_ThatWasIdleSinceItsCheckpoint_ReportsAGapToo()
    {
        var hub = new VolatileHub(partitions: 1);
        using var way = new VolatileNetwork(TimeProvider.System, seed: 1);
        var partition = new HubPartition(hub.Identity, 0);
        hub.Append(0, Events(0, 10));
        await using var world = await HubSilos.StartAsync(
            HubProtocol.Kafka, new LocalTestHub(1), silos: 0, policy: _policy,
            configure: options => (options.Memory, options.WayToMemory) = (hub, way));
        await world.Checkpoints.AdvanceAsync(partition, 9, CancellationToken.None);
        await world.AddSiloAsync();
        var figures = world.Silos[0].Services.GetRequiredKeyedService<EventHubAdapterFactory>(HubSilos.Provider).Metrics.Read;
        await Until.TrueAsync("the reader to catch up", () => figures.Any(read => read.Value.Buffer?.Next == 10));

        way.Cut();
        await Until.TrueAsync("the reader to notice", () => world.Health.Reading is not null);
        hub.LoseTail(0, from: 5);
        hub.Append(0, Events(100, 8));
        way.Heal();

        await _journal.WhenAsync("the events in their places", () => Enumerable.Range(100, 8).All(Received.Contains));
        Assert.Equal([new HubGap(partition, 10, 0, 13)], _policy.Gaps);
    }

    /// <summary>
    /// G3. The other site's reader starts afresh, so it cannot know, and skips what took the lost offsets. Where no later event shows
    /// the loss, only the periodic comparison does.
    /// </summary>
    [Fact]
    public async Task ReplicatedState_AfterALostTail_IsTheSameInBothSites()
    {
        await using var sites = await ReplicatedSites.StartAsync(
            hubPartitions: 1,
            settings: new() { ["Replication:ComparePeriod"] = "00:00:01", ["Replication:CompareSettleTime"] = "00:00:00.2" });
        var hub = sites.A.Services.GetRequiredService<IOptionsMonitor<EventHubStreamOptions>>().Get(ReplicationStreams.WriterName).Memory!;
        await WriteAsync("read", 10);
        await sites.UntilIdenticalAsync();
        await sites.B.StopSiloAsync(0);
        var read = hub.Bounds(0).End;
        await WriteAsync("lost", 10);

        hub.LoseTail(0, from: 0);
        await WriteAsync("skipped", (int)read + 5);
        Assert.True(hub.Bounds(0).End > read);
        await sites.B.StartSiloAsync(0);

        await sites.UntilIdenticalAsync();
        Assert.Equal(["word"], await Words(sites.B, "lost/0").Read());
        Assert.Equal(["word"], await Words(sites.B, "skipped/0").Read());

        async Task WriteAsync(string name, int grains)
        {
            for (var i = 0; i < grains; i++)
            {
                var end = hub.Bounds(0).End;
                await Words(sites.A, $"{name}/{i}").Add("word", default, Ack.Local);
                await Until.TrueAsync("the write to be shipped", () => hub.Bounds(0).End > end);
            }

            await Until.AnswerAsync("the outbox to be empty", () => sites.A.DirtyAsync(), dirty => dirty == 0);
        }
    }

    private IReadOnlyList<int> Received => _journal.Received(_journal.Stream(0));

    private HubMessage[] Events(int from, int count) =>
        [.. Enumerable.Range(from, count).Select(n => new HubMessage(Stream, EventEncoding.Raw, BytesSinkGrain.Event(_journal, n)))];

    private void Append(TopicStore store, int from, int count)
    {
        var bytes = LogRecord.Encode([.. Events(from, count).Select(single => new LogRecord(
            0, 0, Stream.Key.ToArray(), single.Payload, [new("aa-ns", Encoding.UTF8.GetBytes(BytesSinkGrain.Namespace))]))]);
        store.Find(HubSilos.Hub)!.Partitions[0].Append(RecordBatch.TryRead(bytes)!.Value, bytes);
    }
}
