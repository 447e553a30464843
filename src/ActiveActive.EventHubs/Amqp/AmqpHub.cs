using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Transport;
using Azure.Messaging.EventHubs;

namespace ActiveActive.EventHubs.Amqp;

/// <summary>Address and credentials of an Azure event hub, for Microsoft's client.</summary>
internal sealed class AmqpHub
{
    private readonly EventHubStreamOptions _options;
    private readonly bool _isNamed;

    private AmqpHub(EventHubStreamOptions options, string hub, bool isNamed) => (_options, Hub, _isNamed) = (options, hub, isNamed);

    /// <summary>Its name.</summary>
    public string Hub { get; }

    /// <exception cref="FormatException">The options give no address, or select another protocol.</exception>
    public static AmqpHub From(EventHubStreamOptions options)
    {
        if (options.BootstrapServers is not null)
            throw new FormatException(
                $"{nameof(options.BootstrapServers)} is for Kafka: set {nameof(options.ConnectionString)} or "
                + $"{nameof(options.Namespace)}, or "
                + $"leave {nameof(options.Protocol)} out");
        if ((options.ConnectionString is null) == (options.Namespace is null))
            throw new FormatException(
                $"set {nameof(options.ConnectionString)}, or {nameof(options.Namespace)} with a {nameof(options.Credential)}");
        if (options.Namespace is not null && options.Credential is null)
            throw new FormatException($"{nameof(options.Namespace)} needs a {nameof(options.Credential)}, e.g. a managed identity's");
        var entity = options.ConnectionString is { } text ? EventHubsConnectionString.Parse(text).EntityPath : null;
        return new AmqpHub(options, HubConnection.HubOf(options, entity), entity is not null);
    }

    /// <summary>Creates a connection, which opens on first use and reconnects automatically.</summary>
    public EventHubConnection Connect()
    {
        var how = new EventHubConnectionOptions
        {
            TransportType = _options.UseWebSockets ? EventHubsTransportType.AmqpWebSockets : EventHubsTransportType.AmqpTcp,
            Proxy = _options.Proxy,
        };
        return _options.ConnectionString is not { } text ? new EventHubConnection(_options.Namespace, Hub, _options.Credential, how)
            : _isNamed ? new EventHubConnection(text, how)
            : new EventHubConnection(text, Hub, how);
    }

    /// <summary>Rejects a hub where reading could not resume after a restart.</summary>
    /// <exception cref="NotSupportedException">Its namespace is geo-replicated: positions there are strings, valid only together with the
    /// region that issued them, while a checkpoint is a number.</exception>
    public void RequireReadable(EventHubProperties hub)
    {
        if (hub.IsGeoReplicationEnabled)
            throw new NotSupportedException(
                $"{this} is geo-replicated, so reading cannot resume after a restart: use a namespace without geo-replication in each "
                + "site; the sites replicate their own events");
    }

    /// <summary>The client's name for a partition.</summary>
    public static string IdOf(int partition) => partition.ToString(CultureInfo.InvariantCulture);

    public override string ToString() => $"{Hub} on {_options.Namespace ?? "the namespace of its connection string"}";
}

/// <summary>
/// The layout of a stream event in an AMQP message: the body is the payload; the properties <c>aa-key</c> and <c>aa-ns</c> are the stream's
/// key and namespace, one character per byte; <c>aa-enc</c> is the encoding. In events sent via the Kafka endpoint these are bytes.
/// </summary>
internal static class AmqpEnvelope
{
    private const string Key = "aa-key";
    private const string Namespace = "aa-ns";
    private const string Encoded = "aa-enc";

    public static EventData Write(HubMessage message)
    {
        var data = new EventData(message.Payload);
        data.Properties[Key] = Encoding.Latin1.GetString(message.Stream.Key.Span);
        if (message.Stream.Namespace.Length > 0) data.Properties[Namespace] = Encoding.Latin1.GetString(message.Stream.Namespace.Span);
        if (message.Encoding != EventEncoding.Raw) data.Properties[Encoded] = (int)message.Encoding;
        return data;
    }

    /// <summary>As <see cref="EventEnvelope.StreamOf"/>.</summary>
    public static StreamId StreamOf(EventData data, int partition, StreamId previous)
    {
        var key = Bytes(data, Key) ?? (data.PartitionKey is { Length: > 0 } given ? Encoding.UTF8.GetBytes(given) : null);
        return EventEnvelope.StreamOf(key, Bytes(data, Namespace), partition, previous);
    }

    public static HubEvent EventOf(EventData data) => new(data.SequenceNumber, EncodingOf(data), PayloadOf(data.EventBody.ToMemory()));

    private static EventEncoding EncodingOf(EventData data) => data.Properties.TryGetValue(Encoded, out var value)
        ? value is int number && number == (int)EventEncoding.Orleans || Bytes(data, Encoded) is [(byte)EventEncoding.Orleans]
            ? EventEncoding.Orleans
            : EventEncoding.Unknown
        : EventEncoding.Raw;

    private static byte[]? Bytes(EventData data, string property) => data.Properties.TryGetValue(property, out var value)
        ? value switch
        {
            string text => Encoding.Latin1.GetBytes(text),
            byte[] bytes => bytes,
            ArraySegment<byte> bytes => [.. bytes],
            _ => null,
        }
        : null;

    private static byte[] PayloadOf(ReadOnlyMemory<byte> body) =>
        MemoryMarshal.TryGetArray(body, out var segment) && segment.Array!.Length == segment.Count ? segment.Array : body.ToArray();
}
