using System.Text;
using ActiveActive.LocalBroker.Log;
using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Encoder = Amqp.Types.Encoder;

namespace ActiveActive.LocalBroker.Amqp;

/// <summary>
/// Converts between Azure Event Hubs events and log records. Properties set by an AMQP client are stored as AMQP-encoded headers, which is
/// how the service shows them to Kafka clients; headers set by a Kafka client reach AMQP clients as bytes.
/// </summary>
internal static class AmqpMessages
{
    /// <summary>The last header of a record whose other headers are encoded. Kafka clients skip unknown headers.</summary>
    private const string Marker = "x-opt-amqp";

    /// <summary>Format of a message whose data sections each hold a whole message.</summary>
    private const uint Batch = 0x80013700;

    private static readonly Symbol PartitionKey = new("x-opt-partition-key");
    private static readonly Symbol SequenceNumber = new("x-opt-sequence-number");
    private static readonly Symbol Offset = new("x-opt-offset");
    private static readonly Symbol EnqueuedTime = new("x-opt-enqueued-time");

    /// <summary>The partition key that a message, or a whole batch, was sent under; null for none.</summary>
    public static string? KeyOf(Message message) => message.MessageAnnotations?[PartitionKey] as string;

    /// <summary>The records that a message stands for.</summary>
    public static List<LogRecord> ToRecords(Message message, long timestamp)
    {
        var key = KeyOf(message);
        if (message.Format != Batch) return [ToRecord(message, key, timestamp)];
        IEnumerable<Data> sections = message.BodySection is DataList many
            ? Enumerable.Range(0, many.Count).Select(i => many[i]) : [(Data)message.BodySection];
        return [.. sections.Select(section => ToRecord(Message.Decode(Buffer(section)), key, timestamp))];
    }

    /// <summary>A record as an event.</summary>
    public static Message ToMessage(LogRecord record)
    {
        var message = new Message
        {
            BodySection = new Data { Binary = record.Value },
            MessageAnnotations = new MessageAnnotations
            {
                [SequenceNumber] = record.Offset, [Offset] = $"{record.Offset}",
                [EnqueuedTime] = DateTimeOffset.FromUnixTimeMilliseconds(
                    Math.Clamp(record.Timestamp, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())).UtcDateTime,
                // others may count in µs
            },
        };
        if (record.Key is { } key) message.MessageAnnotations[PartitionKey] = Encoding.UTF8.GetString(key);
        if (record.Headers.Count == 0) return message;
        var isEncoded = record.Headers[^1].Key == Marker;
        var properties = message.ApplicationProperties = new ApplicationProperties();
        for (var i = 0; i < record.Headers.Count - (isEncoded ? 1 : 0); i++)
        {
            var (name, value) = record.Headers[i];
            properties[name] = isEncoded ? Encoder.ReadObject(new ByteBuffer(value, 0, value.Length, value.Length)) : value;
        }

        return message;
    }

    private static LogRecord ToRecord(Message message, string? key, long timestamp)
    {
        var headers = new List<KeyValuePair<string, byte[]>>();
        if (message.ApplicationProperties is { } properties)
            foreach (var (name, value) in properties.Map)
            {
                var encoded = new ByteBuffer(64, autoGrow: true);
                Encoder.WriteObject(encoded, value);
                headers.Add(new((string)name, encoded.Buffer.AsSpan(encoded.Offset, encoded.Length).ToArray()));
            }

        if (headers.Count > 0) headers.Add(new(Marker, [1]));
        return new LogRecord(
            0, timestamp, (key ?? KeyOf(message)) is { } text ? Encoding.UTF8.GetBytes(text) : null,
            BodyOf(message), headers);
    }

    /// <exception cref="NotSupportedException">The body is not binary.</exception>
    private static byte[] BodyOf(Message message) => message.BodySection switch
    {
        null => [],
        Data data => Bytes(data),
        DataList many => [.. Enumerable.Range(0, many.Count).SelectMany(i => Bytes(many[i]))],
        _ => throw new NotSupportedException("only events with a binary body are accepted."),
    };

    private static byte[] Bytes(Data data) =>
        Buffer(data) is var buffer ? buffer.Buffer.AsSpan(buffer.Offset, buffer.Length).ToArray() : [];

    private static ByteBuffer Buffer(Data data) => data.Buffer ?? new ByteBuffer(data.Binary, 0, data.Binary.Length, data.Binary.Length);
}
