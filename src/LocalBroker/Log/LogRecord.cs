using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;

namespace ActiveActive.LocalBroker.Log;

/// <summary>
/// One record of a format 2 batch (Kafka protocol guide, "Record"), for clients that handle events individually. Kafka's own clients never
/// need it: their batches are stored as received.
/// </summary>
/// <param name="Offset">Its place in the log.</param>
/// <param name="Timestamp">When it was written, in ms of Unix time.</param>
/// <param name="Key">Its key; null for none.</param>
/// <param name="Value">Its value.</param>
/// <param name="Headers">Its headers.</param>
internal sealed record LogRecord(
    long Offset, long Timestamp, byte[]? Key, byte[] Value, IReadOnlyList<KeyValuePair<string, byte[]>> Headers)
{
    private const int CompressionMask = 7;
    private const int Gzip = 1;

    /// <summary>Far more than clients put into one batch. Without a limit a small batch could expand to gigabytes.</summary>
    private const int MaxExpandedBytes = 64 << 20;

    /// <summary>Makes one batch of records. Their offsets are given by the log.</summary>
    public static byte[] Encode(IReadOnlyList<LogRecord> records)
    {
        var (body, record) = (new MemoryStream(), new MemoryStream());
        var first = records[0].Timestamp;
        for (var i = 0; i < records.Count; i++)
        {
            record.SetLength(0);
            record.WriteByte(0);
            WriteNumber(record, records[i].Timestamp - first);
            WriteNumber(record, i);
            WriteBytes(record, records[i].Key);
            WriteBytes(record, records[i].Value);
            WriteNumber(record, records[i].Headers.Count);
            foreach (var (name, value) in records[i].Headers)
            {
                WriteBytes(record, Encoding.UTF8.GetBytes(name));
                WriteBytes(record, value);
            }

            WriteNumber(body, record.Length);
            record.WriteTo(body);
        }

        var batch = new byte[RecordBatch.HeaderBytes + body.Length];
        var header = batch.AsSpan();
        BinaryPrimitives.WriteInt32BigEndian(header[8..], batch.Length - 12);
        header[16] = 2;
        BinaryPrimitives.WriteInt32BigEndian(header[23..], records.Count - 1);
        BinaryPrimitives.WriteInt64BigEndian(header[27..], first);
        BinaryPrimitives.WriteInt64BigEndian(header[35..], records.Max(r => r.Timestamp));
        BinaryPrimitives.WriteInt64BigEndian(header[43..], -1);
        BinaryPrimitives.WriteInt16BigEndian(header[51..], -1);
        BinaryPrimitives.WriteInt32BigEndian(header[53..], -1);
        BinaryPrimitives.WriteInt32BigEndian(header[57..], records.Count);
        body.ToArray().CopyTo(header[RecordBatch.HeaderBytes..]);
        BinaryPrimitives.WriteUInt32BigEndian(header[17..], RecordBatch.Crc32C(header[21..]));
        return batch;
    }

    /// <summary>The records of whole batches, from an offset on.</summary>
    /// <exception cref="NotSupportedException">A Kafka client used a compression that .NET cannot read.</exception>
    /// <exception cref="InvalidDataException">They are corrupt: the log accepts a batch without inspecting its records.</exception>
    public static List<LogRecord> Decode(ReadOnlySpan<byte> batches, long from)
    {
        var records = new List<LogRecord>();
        while (RecordBatch.TryRead(batches) is { } batch)
        {
            if (batch.TotalBytes > batches.Length) throw Damaged("it is truncated");
            var count = batch.LastOffsetDelta + 1;
            var timestamp = BinaryPrimitives.ReadInt64BigEndian(batches[27..]);
            var body = Expand(batches[RecordBatch.HeaderBytes..batch.TotalBytes], batch.Attributes & CompressionMask);
            var place = 0;
            for (var i = 0; i < count; i++)
            {
                ReadNumber(body, ref place); // its length
                place++;
                var at = timestamp + ReadNumber(body, ref place);
                var offset = batch.BaseOffset + ReadNumber(body, ref place);
                var (key, value) = (ReadBytes(body, ref place), ReadBytes(body, ref place) ?? []);
                var headers = ReadHeaders(body, ref place);
                if (offset >= from) records.Add(new LogRecord(offset, at, key, value, headers));
            }

            batches = batches[batch.TotalBytes..];
        }

        return records;
    }

    private static KeyValuePair<string, byte[]>[] ReadHeaders(ReadOnlySpan<byte> from, ref int place)
    {
        var count = ReadNumber(from, ref place);
        if (count < 0 || count > (from.Length - place) / 2) throw Damaged($"it has no room for {count} headers");
        var headers = new KeyValuePair<string, byte[]>[count];
        for (var i = 0; i < headers.Length; i++)
        {
            var name = ReadBytes(from, ref place) ?? throw Damaged("a header has no name");
            headers[i] = new(Encoding.UTF8.GetString(name), ReadBytes(from, ref place) ?? []);
        }

        return headers;
    }

    private static ReadOnlySpan<byte> Expand(ReadOnlySpan<byte> body, int compression)
    {
        if (compression == 0) return body;
        if (compression != Gzip)
            throw new NotSupportedException("a Kafka client has compressed these events: set its compression.type to none or gzip.");
        using var expanded = new MemoryStream();
        using var gzip = new GZipStream(new MemoryStream(body.ToArray()), CompressionMode.Decompress);
        Span<byte> piece = stackalloc byte[4096];
        while (gzip.Read(piece) is > 0 and var length)
        {
            if (expanded.Length + length > MaxExpandedBytes) throw Damaged($"it expands to more than {MaxExpandedBytes} bytes");
            expanded.Write(piece[..length]);
        }

        return expanded.ToArray();
    }

    /// <summary>Zigzag, seven bits a byte, the lowest first.</summary>
    private static void WriteNumber(Stream to, long number)
    {
        var bits = (ulong)((number << 1) ^ (number >> 63));
        for (; bits > 0x7f; bits >>= 7) to.WriteByte((byte)(bits | 0x80));
        to.WriteByte((byte)bits);
    }

    private static void WriteBytes(Stream to, byte[]? bytes)
    {
        WriteNumber(to, bytes?.Length ?? -1);
        if (bytes is not null) to.Write(bytes);
    }

    private static long ReadNumber(ReadOnlySpan<byte> from, ref int place)
    {
        var bits = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            if (place >= from.Length || shift >= 64) throw Damaged("a varint is unterminated");
            var next = from[place++];
            bits |= (ulong)(next & 0x7f) << shift;
            if (next <= 0x7f) return (long)(bits >> 1) ^ -(long)(bits & 1);
        }
    }

    private static byte[]? ReadBytes(ReadOnlySpan<byte> from, ref int place)
    {
        var length = ReadNumber(from, ref place);
        if (length < 0) return null;
        if (length > from.Length - place) throw Damaged($"it has no room for {length} bytes");
        var bytes = from.Slice(place, (int)length).ToArray();
        place += bytes.Length;
        return bytes;
    }

    private static InvalidDataException Damaged(string how) => new($"a batch of a Kafka client cannot be read: {how}.");
}
