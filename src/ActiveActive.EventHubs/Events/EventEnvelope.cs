using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Streams;

namespace ActiveActive.EventHubs.Events;

/// <summary>
/// The layout of a stream event in a hub message: the message's key is the stream's key, its value the payload; header <c>aa-ns</c> is the
/// stream's namespace, and header <c>aa-enc</c> (one byte) the encoding, absent for raw bytes. Other programs can read and write it.
/// </summary>
internal static class EventEnvelope
{
    private const string NamespaceHeader = "aa-ns";
    private const string EncodingHeader = "aa-enc";

    /// <summary>Written only by AMQP clients, which cannot set a key on an event sent to a specific partition.</summary>
    private const string KeyHeader = "aa-key";

    private const byte SmallText = 0xa1;
    private const byte SmallInt = 0x54;

    public static Headers HeadersFor(StreamId stream, EventEncoding encoding)
    {
        var headers = new Headers();
        if (stream.Namespace.Length > 0)
            headers.Add(NamespaceHeader, stream.Namespace.ToArray());
        if (encoding != EventEncoding.Raw)
            headers.Add(EncodingHeader, [(byte)encoding]);
        return headers;
    }

    /// <summary>
    /// The stream a message belongs to. A message without a key, written by another program, belongs to the stream keyed by the partition
    /// number. Returns <paramref name="previous"/> if it matches, as it usually does for adjacent messages.
    /// </summary>
    public static StreamId StreamOf(Message<byte[], byte[]> message, int partition, StreamId previous) =>
        StreamOf(Sent(Header(message.Headers, KeyHeader)) ?? message.Key, Sent(Header(message.Headers, NamespaceHeader)), partition,
            previous);

    /// <summary>The same for the parts of a message, whatever protocol brought it.</summary>
    public static StreamId StreamOf(byte[]? given, byte[]? space, int partition, StreamId previous)
    {
        var key = given is { Length: > 0 } ? given : Encoding.UTF8.GetBytes($"{partition}");
        if (previous != default && previous.Key.Span.SequenceEqual(key) && previous.Namespace.Span.SequenceEqual(space))
            return previous;
        return StreamId.Create(space is { Length: <= ushort.MaxValue } ? space : [], key);
    }

    public static EventEncoding EncodingOf(Message<byte[], byte[]> message) => Header(message.Headers, EncodingHeader) switch
    {
        null => EventEncoding.Raw,
        [(byte)EventEncoding.Orleans] or [SmallInt, (byte)EventEncoding.Orleans] => EventEncoding.Orleans,
        _ => EventEncoding.Unknown,
    };

    /// <summary>
    /// An AMQP client's headers reach the Kafka endpoint AMQP-encoded: a short string is a type code, a length and UTF-8 bytes. No text
    /// starts with such a code.
    /// </summary>
    private static byte[]? Sent(byte[]? header) => header is [SmallText, var length, ..] && header.Length == length + 2
        ? Encoding.Latin1.GetBytes(Encoding.UTF8.GetString(header.AsSpan(2)))
        : header;

    private static byte[]? Header(Headers? headers, string name) =>
        headers is not null && headers.TryGetLastBytes(name, out var value) ? value : null;
}

/// <summary>How a payload is to be read. The values are part of the stored format.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public enum EventEncoding : byte
{
    /// <summary>The application's own bytes: read as <c>byte[]</c> or <c>ReadOnlyMemory&lt;byte&gt;</c>.</summary>
    Raw = 0,

    /// <summary>Written by the Orleans serializer for a declared type, and read for the same.</summary>
    Orleans = 1,

    /// <summary>Written by a newer version, or not by this provider: no subscriber can read it.</summary>
    Unknown = 255,
}

/// <summary>One event as the hub stores it.</summary>
[GenerateSerializer, Immutable, Alias("aa.HubEvent")]
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct HubEvent(
    [property: Id(0)] long Offset, [property: Id(1)] EventEncoding Encoding, [property: Id(2)] byte[] Payload);

/// <summary>
/// Events of one stream that were fetched together. They stay bytes until they reach the subscriber, so a container that crosses silos is
/// copied once and never decoded on the way.
/// </summary>
[GenerateSerializer, Immutable, Alias("aa.EventHubBatch")]
[SerializationCallbacks(typeof(OnDeserializedCallbacks))]
internal sealed class EventHubBatchContainer(
    StreamId streamId, HubPartition partition, int generation, HubEvent[] events, Serializer? serializer)
    : IBatchContainer, IOnDeserialized
{
    [NonSerialized]
    private Serializer? _serializer = serializer;

    [Id(0)]
    public StreamId StreamId { get; } = streamId;

    [Id(1)]
    public HubPartition Partition { get; } = partition;

    [Id(2)]
    public int Generation { get; } = generation;

    [Id(3)]
    public HubEvent[] Events { get; } = events;

    public PartitionPosition First => new(Generation, Events[0].Offset);

    public PartitionPosition Last => new(Generation, Events[^1].Offset);

    public StreamSequenceToken SequenceToken => TokenOf(Events[0]);

    /// <summary>Memory used by this container, including an estimate for the objects around the payloads.</summary>
    public int Bytes => Events.Sum(single => single.Payload.Length + 64) + 128;

    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>()
    {
        foreach (var single in Events)
            yield return Tuple.Create(Read<T>(single), (StreamSequenceToken)TokenOf(single));
    }

    /// <summary>Only the event is sent: a request context would carry the type names of whatever the producer put in it.</summary>
    public bool ImportRequestContext() => false;

    /// <summary>The same events, one container each, so an undeliverable event does not block the others.</summary>
    public IEnumerable<EventHubBatchContainer> Singles() =>
        Events.Select(single => new EventHubBatchContainer(StreamId, Partition, Generation, [single], _serializer));

    void IOnDeserialized.OnDeserialized(DeserializationContext context) =>
        _serializer = context.ServiceProvider.GetRequiredService<Serializer>();

    public override string ToString() => $"{StreamId} {Partition}@{Events[0].Offset}..{Events[^1].Offset}";

    private EventHubSequenceToken TokenOf(HubEvent single) => new(Partition, Generation, single.Offset);

    private T Read<T>(HubEvent single)
    {
        switch (single.Encoding)
        {
            case EventEncoding.Raw when typeof(T) == typeof(byte[]) || typeof(T) == typeof(object):
                return (T)(object)single.Payload;
            case EventEncoding.Raw when typeof(T) == typeof(ReadOnlyMemory<byte>):
                return (T)(object)new ReadOnlyMemory<byte>(single.Payload);
            case EventEncoding.Orleans when typeof(T) != typeof(byte[]) && typeof(T) != typeof(ReadOnlyMemory<byte>):
                return Deserialize<T>(single);
            default:
                throw new UnreadableEventException(
                    $"{StreamId} {TokenOf(single)}: an event in encoding {single.Encoding} cannot be read as {typeof(T).Name}. Subscribe "
                    + $"with the type it was produced with.");
        }
    }

    private T Deserialize<T>(HubEvent single)
    {
        try
        {
            return _serializer!.Deserialize<T>(single.Payload)!;
        }
        catch (Exception damaged) when (damaged is not OutOfMemoryException)
        {
            throw new UnreadableEventException($"{StreamId} {TokenOf(single)}: the bytes are not a {typeof(T).Name}: {damaged.Message}");
        }
    }
}
