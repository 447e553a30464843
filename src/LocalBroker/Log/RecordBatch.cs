using System.Buffers.Binary;
using System.Numerics;

namespace ActiveActive.LocalBroker.Log;

/// <summary>
/// The header of a record batch, format 2 (Kafka protocol guide, "Record Batch"). The broker reads and, in two fields that the checksum
/// does not cover, rewrites the header; the records stay opaque, compressed or not.
/// </summary>
internal readonly record struct RecordBatch(
    long BaseOffset, int TotalBytes, uint Crc, short Attributes, int LastOffsetDelta, long MaxTimestamp, long ProducerId,
    short ProducerEpoch, int BaseSequence)
{
    /// <summary>Bytes of the header; a batch is never shorter.</summary>
    public const int HeaderBytes = 61;

    private const byte Format = 2;
    private const int LengthPrefixBytes = 12;
    private const int CheckedFrom = 21;
    private const int TransactionalOrControl = 0x30;

    public long NextOffset => BaseOffset + LastOffsetDelta + 1;

    public int LastSequence => unchecked((int)(((long)BaseSequence + LastOffsetDelta) & int.MaxValue));

    public bool IsTransactionalOrControl => (Attributes & TransactionalOrControl) != 0;

    /// <summary>Decodes a header. Null when the bytes cannot start a batch.</summary>
    public static RecordBatch? TryRead(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderBytes || bytes[16] != Format)
            return null;
        var length = BinaryPrimitives.ReadInt32BigEndian(bytes[8..]);
        var lastOffsetDelta = BinaryPrimitives.ReadInt32BigEndian(bytes[23..]);
        var records = BinaryPrimitives.ReadInt32BigEndian(bytes[57..]);
        if (length < HeaderBytes - LengthPrefixBytes || length > int.MaxValue - LengthPrefixBytes || records <= 0
            || lastOffsetDelta != records - 1)
            return null;
        return new RecordBatch(
            BinaryPrimitives.ReadInt64BigEndian(bytes),
            length + LengthPrefixBytes,
            BinaryPrimitives.ReadUInt32BigEndian(bytes[17..]),
            BinaryPrimitives.ReadInt16BigEndian(bytes[CheckedFrom..]),
            lastOffsetDelta,
            BinaryPrimitives.ReadInt64BigEndian(bytes[35..]),
            BinaryPrimitives.ReadInt64BigEndian(bytes[43..]),
            BinaryPrimitives.ReadInt16BigEndian(bytes[51..]),
            BinaryPrimitives.ReadInt32BigEndian(bytes[53..]));
    }

    /// <summary>Whether the batch's checksum is valid.</summary>
    public bool ChecksumHolds(ReadOnlySpan<byte> batch) => Crc32C(batch[CheckedFrom..TotalBytes]) == Crc;

    /// <summary>Gives the batch its place in the log: this is why base offset and leader epoch are outside the checksum.</summary>
    public static void Place(Span<byte> batch, long baseOffset)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset);
        BinaryPrimitives.WriteInt32BigEndian(batch[12..], 0);
    }

    /// <summary>CRC-32C (Castagnoli), as RFC 3720 defines it; one instruction per eight bytes where the processor has it.</summary>
    public static uint Crc32C(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        for (; bytes.Length >= 8; bytes = bytes[8..])
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var single in bytes)
            crc = BitOperations.Crc32C(crc, single);
        return ~crc;
    }
}
