using System.Buffers.Binary;
using System.IO.Compression;
using ActiveActive.EventHubs.Events;
using ActiveActive.LocalBroker.Log;
using ActiveActive.SiteLink;
using ActiveActive.Tests.Formats;
using ActiveActive.Tests.LocalBroker;
using Confluent.Kafka;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The decoders of the site link and of hubs.</summary>
internal static class WireTargets
{
    /// <summary>A batch of one record.</summary>
    public static byte[] Batch { get; } = LogRecord.Encode([new(0, 1000, [1], [2, 3], [new("aa-ns", [4])])]);

    public static FuzzTarget[] All =>
    [
        new("site-link-frames", Capture.SamplesOf("site-link-frames"), b => CountFrames(b), typeof(WireFormatException)),
        new("hub-headers", [[1, 0, 0xa1, 1, 65, 0xa1, 1, 66], [1, 0, 65, 66]], b => ReadHeaders(b)),
        Records("broker-batch", Batch, [.. Batch, .. Batch]),
        Records("broker-records", Batch[RecordBatch.HeaderBytes..]) with { Seal = body => BatchOf(body, compression: 0) },
        Records("broker-gzip", Gzip(Batch[RecordBatch.HeaderBytes..])) with { Seal = body => BatchOf(body, compression: 1) },
    ];

    public static byte[] Gzip(byte[] bytes)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest)) gzip.Write(bytes);
        return packed.ToArray();
    }

    /// <summary>Puts a header before one record.</summary>
    public static byte[] BatchOf(byte[] body, byte compression)
    {
        var batch = TestBatch.Of(bodyBytes: body.Length);
        body.CopyTo(batch, RecordBatch.HeaderBytes);
        batch[22] = compression;
        SetChecksum(batch);
        return batch;
    }

    public static void SetChecksum(Span<byte> batch) =>
        BinaryPrimitives.WriteUInt32BigEndian(batch[17..], RecordBatch.Crc32C(batch[21..]));

    private static FuzzTarget Records(string name, params byte[][] samples) => FuzzTarget.Codec(
        name, samples, b => LogRecord.Decode(b, 0) is { Count: > 0 } records ? records : null, records => LogRecord.Encode(records!),
        typeof(InvalidDataException), typeof(NotSupportedException));

    private static int CountFrames(byte[] message)
    {
        var (reader, count) = (new FrameReader(message, 1024), 0);
        while (reader.TryRead(out _)) count++;
        return count;
    }

    /// <summary>The encoding up to a zero; of the rest one half is the namespace, and the other the key.</summary>
    private static StreamId? ReadHeaders(byte[] bytes)
    {
        var zero = Array.IndexOf(bytes, (byte)0);
        var (encoding, rest) = (bytes[..Math.Max(0, zero)], bytes[(zero + 1)..]);
        var message = new Message<byte[], byte[]>
        {
            Headers = new() { { "aa-enc", encoding }, { "aa-ns", rest[..(rest.Length / 2)] }, { "aa-key", rest[(rest.Length / 2)..] } },
        };
        var stream = EventEnvelope.StreamOf(message, 0, default);
        return EventEnvelope.EncodingOf(message) == EventEncoding.Unknown ? null : stream;
    }
}
