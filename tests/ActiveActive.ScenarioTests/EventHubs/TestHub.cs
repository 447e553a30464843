using ActiveActive.EventHubs;
using ActiveActive.Tests.LocalBroker;
using Confluent.Kafka;

namespace ActiveActive.Tests.EventHubs;

/// <summary>A hub with the topic <see cref="HubSilos.Hub"/>, and what the conformance cases do to it.</summary>
internal abstract class TestHub : IAsyncDisposable
{
    public abstract string BootstrapServers { get; }

    /// <summary>Says where it is.</summary>
    public abstract void Reach(EventHubStreamOptions options, HubProtocol protocol);

    /// <summary>The identity that checkpoints must be stored under now.</summary>
    public abstract HubIdentity Identity(HubProtocol protocol);

    /// <summary>Drops all connections, and keeps the data.</summary>
    public abstract Task RestartAsync();

    /// <summary>Deletes the topic and creates it again, with one partition.</summary>
    public abstract void Recreate();

    /// <summary>Lets retention delete old events of the first partition; returns the first offset that is left.</summary>
    public abstract long Trim();

    public abstract ValueTask DisposeAsync();

    public ProducerConfig Producer() => new()
    {
        BootstrapServers = BootstrapServers, EnableIdempotence = true, LingerMs = 1,
        MessageTimeoutMs = (int)LastResort.Limit.TotalMilliseconds,
    };

    /// <summary>Reads a partition from an offset on until it has so many messages.</summary>
    public List<ConsumeResult<byte[], byte[]>> Consume(TopicPartitionOffset from, int count) =>
        RunningBroker.Consume(BootstrapServers, from, count);
}

/// <summary>The local broker, over either protocol.</summary>
internal sealed class LocalTestHub(RunningBroker broker) : TestHub
{
    public LocalTestHub(int partitions, bool isSmall = false)
        : this(RunningBroker.WithTopic(HubSilos.Hub, partitions, isSmall ? new(RetentionBytes: 3000, SegmentBytes: 1024) : null))
    {
    }

    public RunningBroker Broker => broker;

    public override string BootstrapServers => broker.BootstrapServers;

    public override void Reach(EventHubStreamOptions options, HubProtocol protocol)
    {
        if (protocol == HubProtocol.Amqp) options.ConnectionString = broker.ConnectionString;
        else options.BootstrapServers = broker.BootstrapServers;
    }

    public override HubIdentity Identity(HubProtocol protocol) => new(protocol == HubProtocol.Amqp
        ? $"127.0.0.1/{HubSilos.Hub}/{new DateTimeOffset(broker.Store.Find(HubSilos.Hub)!.Created).ToUnixTimeMilliseconds()}"
        : $"{broker.Store.ClusterId}/{HubSilos.Hub}/{broker.Store.Find(HubSilos.Hub)!.Id:N}");

    public override Task RestartAsync() => broker.RestartAsync();

    public override void Recreate()
    {
        Assert.Equal(ActiveActive.LocalBroker.Protocol.ErrorCode.None, broker.Store.Delete(HubSilos.Hub));
        broker.Store.Create(HubSilos.Hub, 1, new());
    }

    public override long Trim()
    {
        broker.Store.ApplyRetention();
        return broker.Store.Find(HubSilos.Hub)!.Partitions[0].StartOffset;
    }

    public override ValueTask DisposeAsync() => broker.DisposeAsync();
}
