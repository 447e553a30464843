using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Protocol.Ownership;

/// <summary>A value that an entry adds to its group beside the cell, to be looked up by key until it expires.</summary>
/// <param name="Key">See <see cref="KeyOf"/>.</param>
/// <param name="Value">Begins with <see cref="At"/>, little-endian.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StoredRecord(UInt128 Key, ReadOnlyMemory<byte> Value)
{
    public const int KeyBytes = 16;
    public const int StampBytes = 8;

    /// <summary>When it was made, in milliseconds of Unix time by the holder's clock.</summary>
    public long At => BinaryPrimitives.ReadInt64LittleEndian(Value.Span);

    /// <summary>The key of an operation's result: the first half of the SHA-256 of the id, a zero byte and the cell's name.</summary>
    public static UInt128 KeyOf(string cell, OperationId operation)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes($"{operation.Value}\0{cell}"), hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    /// <exception cref="FormatException">The value is too short.</exception>
    public static StoredRecord Read(UInt128 key, ReadOnlyMemory<byte> value) =>
        value.Length >= StampBytes ? new(key, value) : throw new FormatException("a record lacks its time.");

    public static byte[] Encode(UInt128 key)
    {
        var bytes = new byte[KeyBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, key);
        return bytes;
    }
}

/// <summary>The records of consecutive entries. They are copied and expire together.</summary>
/// <param name="Place">The position of the last of these entries.</param>
/// <param name="Records">Those that have not expired.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecordBatch(long Place, IReadOnlyList<StoredRecord> Records);

/// <summary>The keys of a <see cref="RecordBatch"/>.</summary>
/// <param name="Place">Its position.</param>
/// <param name="At">The time of its newest record.</param>
/// <param name="Keys">The keys.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecordKeys(long Place, long At, IReadOnlyList<UInt128> Keys);
