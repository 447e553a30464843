using System.Net;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.InMemory;
using ActiveActive.InMemory;
using Azure.Core;
using Confluent.Kafka;
using Orleans.Streams;

namespace ActiveActive.EventHubs;

/// <summary>
/// Settings of one stream provider, i.e. of one hub. Either <see cref="ConnectionString"/> (Azure Event Hubs) or
/// <see cref="BootstrapServers"/> (Apache Kafka, Redpanda, a local broker) says where it is. All silos of a cluster use the same values.
/// </summary>
/// <remarks>Secrets never appear in messages, logs or <see cref="ToString"/>.</remarks>
public sealed class EventHubStreamOptions
{
    private HubProtocol? _protocol;

    /// <summary>
    /// How to speak to the hub. <see cref="HubProtocol.Amqp"/> is for Azure Event Hubs alone: with managed identity, web sockets and
    /// proxies. Default: AMQP with a <see cref="Namespace"/>, else Kafka. Those who read a hub and those who write to it need not use the
    /// same.
    /// </summary>
    public HubProtocol Protocol
    {
        get => _protocol ?? (Namespace is null ? HubProtocol.Kafka : HubProtocol.Amqp);
        set => _protocol = value;
    }

    /// <summary>With AMQP, instead of a connection string: <c>{namespace}.servicebus.windows.net</c>.</summary>
    public string? Namespace { get; set; }

    /// <summary>Who logs in to <see cref="Namespace"/>, e.g. a managed identity. Nothing is asked for one unless it is set.</summary>
    public TokenCredential? Credential { get; set; }

    /// <summary>With AMQP: connects through port 443, where others are closed.</summary>
    public bool UseWebSockets { get; set; }

    /// <summary>With <see cref="UseWebSockets"/>: the proxy to go through. Default: that of the machine.</summary>
    public IWebProxy? Proxy { get; set; }

    /// <summary>With AMQP: the consumer group that readers belong to. It must exist.</summary>
    public string ConsumerGroup { get; set; } = "$Default";

    /// <summary>
    /// Connection string of an Event Hubs namespace or hub, as the portal gives it. Sets servers (port 9093), SASL_SSL, user
    /// <c>$ConnectionString</c> and, from <c>EntityPath</c>, <see cref="Hub"/>; values set beside it win, but for another hub, which is
    /// refused.
    /// </summary>
    public string? ConnectionString
    {
        get => CurrentConnectionString?.Invoke() ?? field;
        set => (field, CurrentConnectionString) = (value, null);
    }

    /// <summary>Supplies a <see cref="ConnectionString"/> whose key may be rotated, until another one is set.</summary>
    internal Func<string>? CurrentConnectionString { get; set; }

    /// <summary><c>host:port[,host:port]</c>.</summary>
    public string? BootstrapServers { get; set; }

    /// <summary>Name of the hub (topic). It must exist: nothing is created.</summary>
    public string? Hub { get; set; }

    /// <summary>
    /// How to connect. Default: with a connection string or an <see cref="AuthorityFile"/> over TLS (<c>SaslSsl</c>, without a user name
    /// <c>Ssl</c>), else without it (<c>SaslPlaintext</c>, <c>Plaintext</c>). Set <c>SaslSsl</c> where a password crosses a network and the
    /// broker's authority is one the machine trusts already.
    /// </summary>
    public SecurityProtocol? SecurityProtocol { get; set; }

    /// <summary>User name for SASL.</summary>
    public string? UserName { get; set; }

    /// <summary>Password for SASL.</summary>
    public string? Password
    {
        get => CurrentPassword?.Invoke() ?? field;
        set => (field, CurrentPassword) = (value, null);
    }

    /// <summary>Supplies a <see cref="Password"/> that may be rotated, until another one is set.</summary>
    internal Func<string>? CurrentPassword { get; set; }

    /// <summary>
    /// How Kafka is shown the password: <c>Plain</c>, or <c>ScramSha256</c> and <c>ScramSha512</c>, which do not send it.
    /// </summary>
    public SaslMechanism SaslMechanism { get; set; } = SaslMechanism.Plain;

    /// <summary>PEM file with the authorities to trust with TLS. Default: those of the machine.</summary>
    public string? AuthorityFile { get; set; }

    /// <summary>PEM file with the certificate that this process shows to Kafka, where brokers ask for one.</summary>
    /// <remarks>It may be replaced while the process runs, and so may its key and the authorities.</remarks>
    public string? CertificateFile { get; set; }

    /// <summary>PEM file with the private key of <see cref="CertificateFile"/>.</summary>
    public string? PrivateKeyFile { get; set; }

    /// <summary>
    /// Partitions of the hub. Default: asked from the hub at start, which then must be reachable. Set it and a silo starts without the hub;
    /// a hub with another number is refused when it is met.
    /// </summary>
    public int? PartitionCount { get; set; }

    /// <summary>
    /// What this process does with the hub. A silo that only writes runs no readers; one that only reads makes no producer.
    /// </summary>
    public StreamProviderDirection Direction { get; set; } = StreamProviderDirection.ReadWrite;

    /// <summary>Which partition a stream's events go to.</summary>
    public IEventHubPartitioner Partitioner { get; set; } = StreamHashPartitioner.Instance;

    /// <summary>Who says that an event is applied.</summary>
    public CheckpointSource Checkpoints { get; set; } = CheckpointSource.HandlerReturned;

    /// <summary>
    /// How often a changed checkpoint is stored. Longer means fewer writes and more repeated events after a crash. 10 ms to 5 min.
    /// </summary>
    public TimeSpan CheckpointInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Where a partition without a checkpoint is read from.</summary>
    public StartPosition StartWithoutCheckpoint { get; set; } = StartPosition.Earliest;

    /// <summary>
    /// How long a subscriber is retried before <see cref="IHubFailurePolicy"/> is asked. Nothing is skipped when it ends, whatever its
    /// value. 10 ms to 1 day.
    /// </summary>
    public TimeSpan MaxDeliveryTime { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How long an idle reader waits for events before it looks around. New events end the wait at once. 10 ms to 10 s.</summary>
    public TimeSpan PollWait { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Most events of one stream that are delivered together. More is faster and repeats more after a crash. 1 to 10,000.
    /// </summary>
    public int MaxBatchEvents { get; set; } = 500;

    /// <summary>Most bytes of one fetch that are given to the pulling agent together. 1 KiB to 16 MiB.</summary>
    public int MaxBatchBytes { get; set; } = 1 << 20;

    /// <summary>Bytes per partition that may be fetched and not consumed; beyond it the partition is not read. 64 KiB to 1 GiB.</summary>
    public int CacheBytes { get; set; } = 8 << 20;

    /// <summary>
    /// How long the producer waits for company before it sends. 0 gives the lowest median, 5 ms the largest batches. 0 to 1 s.
    /// </summary>
    public TimeSpan Linger { get; set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// Bytes that may wait in the producer; beyond it calls fail with <see cref="OverloadedException"/>. 64 KiB to 1 GiB.
    /// </summary>
    public int ProducerQueueBytes { get; set; } = 32 << 20;

    /// <summary>Largest event, key and headers included. Event Hubs closes the connection above 1,046,528 bytes. 1 KiB to 16 MiB.</summary>
    public int MaxEventBytes { get; set; } = 1_000_000;

    /// <summary>How long an event is tried before the call fails. 100 ms to 10 min.</summary>
    public TimeSpan ProduceTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long the hub may take to answer a question at start (partitions, offsets, identity). 100 ms to 1 min.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The last word on librdkafka's settings, after everything above. For what this class does not name; a setting that breaks ordering or
    /// idempotence breaks promises.
    /// </summary>
    public Action<ClientConfig>? ConfigureClient { get; set; }

    /// <summary>The hub itself, when it is in this process; null for one that has to be reached.</summary>
    internal VolatileHub? Memory { get; set; }

    /// <summary>What is between this process' site and <see cref="Memory"/>; null when it is of the same site.</summary>
    internal VolatileNetwork? WayToMemory { get; set; }

    /// <summary>The hub that a connection string is for, its <c>EntityPath</c>; null when it is for a whole namespace.</summary>
    /// <param name="connectionString">As for <see cref="ConnectionString"/>.</param>
    /// <exception cref="FormatException">It is no connection string of Event Hubs; the message says what is missing and does not repeat
    /// it.</exception>
    public static string? HubOf(string connectionString)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        return EventHubsConnectionString.Parse(connectionString).EntityPath;
    }

    /// <summary>Hub and servers, without secrets.</summary>
    public override string ToString() => $"{Hub ?? "?"} on {BootstrapServers ?? "?"}";
}

/// <summary>How a hub is spoken to.</summary>
public enum HubProtocol
{
    /// <summary>Kafka's: Apache Kafka, Redpanda, and the Kafka endpoint of Azure Event Hubs.</summary>
    Kafka,

    /// <summary>AMQP: Azure Event Hubs, through Microsoft's own client.</summary>
    Amqp,
}
