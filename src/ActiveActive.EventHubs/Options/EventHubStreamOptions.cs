using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using ActiveActive.EventHubs.InMemory;
using ActiveActive.EventHubs.Options;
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
    /// The protocol to use. <see cref="HubProtocol.Amqp"/> is for Azure Event Hubs only and supports managed identity, web sockets and
    /// proxies. Default: AMQP if <see cref="Namespace"/> is set, otherwise Kafka. A hub's readers and writers may use different protocols.
    /// </summary>
    public HubProtocol Protocol
    {
        get => _protocol ?? (Namespace is null ? HubProtocol.Kafka : HubProtocol.Amqp);
        set => _protocol = value;
    }

    /// <summary>With AMQP, instead of a connection string: <c>{namespace}.servicebus.windows.net</c>.</summary>
    public string? Namespace { get; set; }

    /// <summary>The credential for <see cref="Namespace"/>, e.g. a managed identity. None is looked up if this is unset.</summary>
    public TokenCredential? Credential { get; set; }

    /// <summary>With Redis: lets the application change the options of the client library.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public Action<object>? ConfigureRedis { get; set; }

    /// <summary>With AMQP: connects over port 443, for networks that block others.</summary>
    public bool UseWebSockets { get; set; }

    /// <summary>With <see cref="UseWebSockets"/>: the proxy to use. Default: the system proxy.</summary>
    public IWebProxy? Proxy { get; set; }

    /// <summary>With AMQP: the consumer group that readers belong to. It must exist.</summary>
    public string ConsumerGroup { get; set; } = "$Default";

    /// <summary>
    /// Connection string of an Event Hubs namespace or hub, as shown in the portal. Sets servers (port 9093), SASL_SSL, user
    /// <c>$ConnectionString</c> and, from <c>EntityPath</c>, <see cref="Hub"/>. Explicit settings take precedence, but a conflicting hub is
    /// rejected. With <see cref="HubProtocol.Redis"/>: the server, written as for a store.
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

    /// <summary>Name of the hub (topic). It must exist: only on Redis is it created.</summary>
    public string? Hub { get; set; }

    /// <summary>
    /// How to connect. Default: TLS (<c>SaslSsl</c>, or <c>Ssl</c> without a user name) with a connection string that is not an emulator's,
    /// an <see cref="AuthorityFile"/>, a <c>CertificateFile</c>, or a user name for servers beyond loopback; otherwise no TLS
    /// (<c>SaslPlaintext</c>, <c>Plaintext</c>).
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
    /// Kafka's SASL mechanism: <c>Plain</c>, or <c>ScramSha256</c> and <c>ScramSha512</c>, which do not send the password.
    /// </summary>
    public SaslMechanism SaslMechanism { get; set; } = SaslMechanism.Plain;

    /// <summary>PEM file with the CAs to trust for TLS. Default: the system trust store.</summary>
    public string? AuthorityFile { get; set; }

    /// <summary>PEM file with the client certificate for Kafka brokers that require one.</summary>
    /// <remarks>The certificate, its key and the CAs may be replaced at run time.</remarks>
    public string? CertificateFile { get; set; }

    /// <summary>PEM file with the private key of <see cref="CertificateFile"/>.</summary>
    public string? PrivateKeyFile { get; set; }

    /// <summary>
    /// The hub's partition count. Default: queried at startup, so the hub must be reachable. If set, a silo can start without the hub; a
    /// hub with a different count is rejected on connecting.
    /// </summary>
    public int? PartitionCount { get; set; }

    /// <summary>
    /// With <see cref="HubProtocol.Redis"/>: the bytes of events that the hub keeps, divided equally among its partitions. Writers delete
    /// older events, read or not. The server needs twice as much memory. 64 KiB to 1 TiB.
    /// </summary>
    public long RetentionBytes { get; set; } = 256 << 20;

    /// <summary>
    /// Whether this process reads, writes or both. A write-only silo runs no readers; a read-only one creates no producer.
    /// </summary>
    public StreamProviderDirection Direction { get; set; } = StreamProviderDirection.ReadWrite;

    /// <summary>Which partition a stream's events go to.</summary>
    public IEventHubPartitioner Partitioner { get; set; } = StreamHashPartitioner.Instance;

    /// <summary>Who marks an event as applied.</summary>
    public CheckpointSource Checkpoints { get; set; } = CheckpointSource.HandlerReturned;

    /// <summary>
    /// How often a changed checkpoint is stored. Longer means fewer writes but more duplicates after a crash. 10 ms to 5 min.
    /// </summary>
    public TimeSpan CheckpointInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Where a partition without a checkpoint is read from.</summary>
    public StartPosition StartWithoutCheckpoint { get; set; } = StartPosition.Earliest;

    /// <summary>
    /// How long delivery is retried before <see cref="IHubFailurePolicy"/> is called. No event is ever skipped when this time expires,
    /// whatever its value. 10 ms to 1 day.
    /// </summary>
    public TimeSpan MaxDeliveryTime { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How long an idle reader waits for events per poll. New events end the wait at once. 10 ms to 10 s.</summary>
    public TimeSpan PollWait { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Maximum events of one stream per delivery. Higher is faster but redelivers more after a crash. 1 to 10,000.</summary>
    public int MaxBatchEvents { get; set; } = 500;

    /// <summary>Maximum bytes of one fetch passed to the pulling agent at once. 1 KiB to 16 MiB.</summary>
    public int MaxBatchBytes { get; set; } = 1 << 20;

    /// <summary>Maximum bytes per partition fetched but not yet consumed; above it, reading pauses. 64 KiB to 1 GiB.</summary>
    public int CacheBytes { get; set; } = 8 << 20;

    /// <summary>
    /// How long the producer waits to fill a batch. 0 gives the lowest median latency, 5 ms the largest batches. 0 to 1 s.
    /// </summary>
    public TimeSpan Linger { get; set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// Maximum bytes queued in the producer; above it, calls fail with <see cref="OverloadedException"/>. 64 KiB to 1 GiB.
    /// </summary>
    public int ProducerQueueBytes { get; set; } = 32 << 20;

    /// <summary>Largest event, key and headers included. Event Hubs closes the connection above 1,046,528 bytes. 1 KiB to 16 MiB.</summary>
    public int MaxEventBytes { get; set; } = 1_000_000;

    /// <summary>How long a send is retried before the call fails. 100 ms to 10 min.</summary>
    public TimeSpan ProduceTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Timeout for hub queries at startup (partitions, offsets, identity). 100 ms to 1 min.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Overrides librdkafka's settings; applied last. For settings this class does not expose. A setting that breaks ordering or
    /// idempotence breaks guarantees.
    /// </summary>
    public Action<ClientConfig>? ConfigureClient { get; set; }

    /// <summary>How often the partitions that are read are asked for their ends.</summary>
    internal TimeSpan LogEndPeriod { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Reaches the hub in place of Kafka's client; null for none.</summary>
    internal Transport.IHubProvider? Provider
    {
        get => field ?? (Protocol == HubProtocol.Redis
            ? NamedProviders.Create<Transport.IHubProvider>(Transport.IHubProvider.Kind, Packages.Redis) : null);
        set;
    }

    /// <summary>The in-process hub; null for a remote one.</summary>
    internal VolatileHub? Memory { get; set; }

    /// <summary>The network between this process's site and <see cref="Memory"/>; null if they share a site.</summary>
    internal VolatileNetwork? WayToMemory { get; set; }

    /// <summary>Whose hub it is meant to be, for a kind of hub that can keep a label; null for nobody's.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public Func<Transport.HubOwner>? Owner { get; set; }

    /// <summary>The hub that a connection string is for, its <c>EntityPath</c>; null when it is for a whole namespace.</summary>
    /// <param name="connectionString">As for <see cref="ConnectionString"/>.</param>
    /// <exception cref="FormatException">It is not an Event Hubs connection string; the message says what is missing without echoing the
    /// string.</exception>
    public static string? HubOf(string connectionString)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        return EventHubsConnectionString.Parse(connectionString).EntityPath;
    }

    /// <summary>Hub and servers, without secrets.</summary>
    public override string ToString() => $"{Hub ?? "?"} on {BootstrapServers ?? "?"}";
}

/// <summary>A hub's wire protocol.</summary>
public enum HubProtocol
{
    /// <summary>Kafka's: Apache Kafka, Redpanda, and the Kafka endpoint of Azure Event Hubs.</summary>
    Kafka,

    /// <summary>AMQP: Azure Event Hubs, through Microsoft's own client.</summary>
    Amqp,

    /// <summary>Streams of Redis or Valkey. Needs the package <c>ActiveActive.Redis</c>.</summary>
    Redis,
}

/// <summary>Where a partition without a checkpoint is read from.</summary>
public enum StartPosition
{
    /// <summary>Its oldest retained event.</summary>
    Earliest,

    /// <summary>The first event written after the reader starts. Earlier events are not delivered.</summary>
    Latest,
}
