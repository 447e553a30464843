using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// The operations a grain recently applied at this site, which makes retries idempotent here. A ring of slots, each a field of the grain's
/// hash, so remembering one always writes one field. Not replicated: the same operation sent to two sites applies twice.
/// </summary>
/// <remarks>Keeps the newest <see cref="Capacity"/>, for at most <see cref="Retention"/>. Not thread-safe.</remarks>
public sealed class OperationMemory
{
    /// <summary>Most operations remembered by one grain.</summary>
    public const int Capacity = 1_000;

    /// <summary>How long an operation is remembered.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromHours(24);

    private const int FirstRoom = 4;

    /// <summary>Most grains remember none and few remember many, so neither is larger than needed.</summary>
    private Dictionary<UInt128, OperationSlot>? _byId;

    private UInt128[] _ring = [];

    /// <summary>Restores what was stored.</summary>
    /// <param name="slots">The filled slots.</param>
    /// <param name="count">How many were ever remembered.</param>
    public OperationMemory(IReadOnlyList<OperationSlot> slots, long count)
    {
        ArgumentNullException.ThrowIfNull(slots);
        foreach (var slot in slots) Put(slot);
        Count = count;
    }

    /// <summary>How many operations were ever remembered.</summary>
    public long Count { get; private set; }

    /// <summary>Digest under which an operation is kept.</summary>
    public static UInt128 DigestOf(OperationId operation)
    {
        Span<byte> hash = stackalloc byte[32];
        SHA256.HashData(Encoding.UTF8.GetBytes(operation.Value), hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    /// <summary>Whether the operation was applied within <see cref="Retention"/>, and its fingerprint.</summary>
    public bool TryFind(UInt128 operation, DateTimeOffset now, out ulong fingerprint)
    {
        fingerprint = 0;
        if (_byId is null || !_byId.TryGetValue(operation, out var slot)
            || now.ToUnixTimeMilliseconds() - slot.At > (long)Retention.TotalMilliseconds) return false;
        fingerprint = slot.Fingerprint;
        return true;
    }

    /// <summary>The slot an operation would be stored in next, replacing the oldest. Nothing is remembered yet.</summary>
    /// <param name="ahead">How many operations not yet remembered precede it.</param>
    /// <param name="operation">Its digest.</param>
    /// <param name="fingerprint">Digest of its content.</param>
    /// <param name="now">Wall time now.</param>
    public OperationSlot Place(int ahead, UInt128 operation, ulong fingerprint, DateTimeOffset now) =>
        new((int)((Count + ahead) % Capacity), operation, fingerprint, now.ToUnixTimeMilliseconds());

    /// <summary>Remembers what was stored.</summary>
    public void Keep(IReadOnlyList<OperationSlot> stored)
    {
        ArgumentNullException.ThrowIfNull(stored);
        foreach (var slot in stored) Put(slot);
        Count += stored.Count;
    }

    private void Put(OperationSlot slot)
    {
        _byId ??= [];
        if (_ring.Length <= slot.Slot) Array.Resize(ref _ring, Math.Clamp(2 * slot.Slot, FirstRoom, Capacity));
        if (_byId.TryGetValue(_ring[slot.Slot], out var oldest) && oldest.Slot == slot.Slot) _byId.Remove(oldest.Operation);
        _ring[slot.Slot] = slot.Operation;
        _byId[slot.Operation] = slot;
    }
}

/// <summary>One remembered operation and where it is kept.</summary>
/// <param name="Slot">Place in the ring, 0 to <see cref="OperationMemory.Capacity"/> - 1.</param>
/// <param name="Operation">First 128 bits of the SHA-256 of its id.</param>
/// <param name="Fingerprint">The caller's digest of its content.</param>
/// <param name="At">When it was applied, in ms of Unix time.</param>
public readonly record struct OperationSlot(int Slot, UInt128 Operation, ulong Fingerprint, long At)
{
    /// <summary>Size of the stored form.</summary>
    public const int Bytes = 32;

    /// <summary>The stored form, without the slot.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, Operation);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), Fingerprint);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), At);
        return bytes;
    }

    /// <summary>Reads a stored form; null when it is not one.</summary>
    public static OperationSlot? Decode(int slot, ReadOnlySpan<byte> bytes) => bytes.Length != Bytes
        ? null
        : new OperationSlot(slot, BinaryPrimitives.ReadUInt128LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]));
}
