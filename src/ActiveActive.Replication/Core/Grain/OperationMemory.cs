using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// The operations whose writes a grain's state has, from this site or another, which makes retries idempotent. A ring of slots, each a
/// field of the grain's hash, so remembering one always writes one field.
/// </summary>
/// <remarks>Keeps the newest <see cref="Capacity"/>, for at most <see cref="Retention"/>. Before the ring overwrites one that has not
/// expired, it is copied to the store's archive, where it is looked up on demand. Not thread-safe.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OperationMemory
{
    /// <summary>Most operations in one grain's ring.</summary>
    public const int Capacity = 1_000;

    /// <summary>How long an operation is remembered.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromHours(24);

    private const int FirstRoom = 4;

    private readonly int _slots;

    /// <summary>Most grains remember none and few remember many, so neither is larger than needed.</summary>
    private Dictionary<UInt128, OperationSlot>? _byId;

    private UInt128[] _ring = [];

    /// <summary>Restores what was stored.</summary>
    /// <param name="slots">The filled slots.</param>
    /// <param name="count">How many were ever remembered.</param>
    public OperationMemory(IReadOnlyList<OperationSlot> slots, long count) : this(slots, count, default, Capacity)
    {
    }

    internal OperationMemory(IReadOnlyList<OperationSlot> slots, long count, ArchiveMark archived, int ringSlots)
    {
        ArgumentNullException.ThrowIfNull(slots);
        _slots = ringSlots;
        // An id that was used again after it had expired is in two slots, and the later one counts.
        foreach (var slot in slots.OrderBy(static slot => slot.At)) Put(slot);
        Count = count;
        Archived = archived with { Count = Math.Min(archived.Count, count) };
    }

    /// <summary>What the archive has of this grain.</summary>
    internal ArchiveMark Archived { get; set; }

    /// <summary>Which operations' writes the store has lost.</summary>
    internal LostOperations Lost { get; init; } = LostOperations.None;

    /// <summary>The same, until a write has put it on record; null otherwise.</summary>
    internal LostOperations? Unrecorded { get; set; }

    /// <summary>The <see cref="Count"/> up to which every other site has confirmed them.</summary>
    internal long Confirmed { get; set; }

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
            || HasExpired(slot.At, now)) return false;
        fingerprint = slot.Fingerprint;
        return true;
    }

    /// <summary>The slot an operation would be stored in next, replacing the oldest. Nothing is remembered yet.</summary>
    /// <param name="ahead">How many operations not yet remembered precede it.</param>
    /// <param name="operation">Its digest.</param>
    /// <param name="fingerprint">Digest of its content.</param>
    /// <param name="now">Wall time now.</param>
    public OperationSlot Place(int ahead, UInt128 operation, ulong fingerprint, DateTimeOffset now) =>
        new((int)((Count + ahead) % _slots), operation, fingerprint, Lost.FirstOutside(now.ToUnixTimeMilliseconds()));

    /// <summary>The same for an operation of another site, which keeps its age.</summary>
    /// <remarks>It is never older than what it overwrites: a ring that has expired stands for an archive that has.</remarks>
    internal OperationSlot Place(int ahead, OperationSlot theirs, DateTimeOffset now)
    {
        var overwritten = Between(Count + ahead, Count + ahead + 1, now).FirstOrDefault().At;
        var at = Math.Max(overwritten, Math.Min(theirs.At, now.ToUnixTimeMilliseconds()));
        return Place(ahead, theirs.Operation, theirs.Fingerprint, DateTimeOffset.FromUnixTimeMilliseconds(at));
    }

    /// <summary>What the ring has beyond <see cref="Confirmed"/>, oldest first.</summary>
    internal OperationSlot[] Unconfirmed(DateTimeOffset now) => [.. Between(Math.Max(Confirmed, Count - _slots), Count, now)];

    /// <summary>Remembers what was stored.</summary>
    public void Keep(IReadOnlyList<OperationSlot> stored)
    {
        ArgumentNullException.ThrowIfNull(stored);
        foreach (var slot in stored) Put(slot);
        Count += stored.Count;
        Unrecorded = null;
    }

    internal static bool HasExpired(long at, DateTimeOffset now) => now.ToUnixTimeMilliseconds() - at > (long)Retention.TotalMilliseconds;

    internal bool WasLost(OperationSlot archived) => Lost.Contains(archived.At);

    /// <summary>Whether an operation that is not in the ring may be in the archive.</summary>
    internal bool HasArchive(DateTimeOffset now) => Archived.Newest > 0 && !HasExpired(Archived.Newest, now);

    /// <summary>What must be in the archive before so many more operations are placed; null if it is there already.</summary>
    /// <remarks>A tenth of the ring is copied ahead, so that few writes have anything to copy.</remarks>
    internal Eviction? Evict(int added, DateTimeOffset now)
    {
        // A silo of an earlier release overwrites slots without copying them.
        var (first, overwritten) = (Math.Max(Archived.Count, Count - _slots), Count + added - _slots);
        if (added == 0 || overwritten <= Math.Max(0, first)) return null;
        var end = Math.Min(Count, overwritten + (_slots / 10));
        OperationSlot[] evicted = [.. Between(first, end, now)];
        return new Eviction(evicted, new ArchiveMark(end, evicted.Select(slot => Math.Max(1, slot.At)).Append(Archived.Newest).Max()));
    }

    /// <summary>What has not expired in the slots for these counts.</summary>
    private IEnumerable<OperationSlot> Between(long first, long end, DateTimeOffset now)
    {
        for (var next = first; next < end; next++)
        {
            var place = (int)(next % _slots);
            if (place < _ring.Length && _byId!.TryGetValue(_ring[place], out var slot) && slot.Slot == place && !HasExpired(slot.At, now))
                yield return slot;
        }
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

/// <summary>How far a grain's operations have been copied from its ring to the store's archive.</summary>
/// <param name="Count">How many of all that were ever remembered, leaving aside those that had expired.</param>
/// <param name="Newest">When the latest of them was applied, in ms of Unix time; 0 if there is none.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ArchiveMark(long Count, long Newest);

/// <summary>Durable operations that the store must have in its archive before it commits the write that carries this.</summary>
/// <param name="Operations">The operations.</param>
/// <param name="Mark">The grain's mark after the write.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Eviction(IReadOnlyList<OperationSlot> Operations, ArchiveMark Mark);

/// <summary>One remembered operation and where it is kept.</summary>
/// <param name="Slot">Place in the ring, 0 to <see cref="OperationMemory.Capacity"/> - 1.</param>
/// <param name="Operation">First 128 bits of the SHA-256 of its id.</param>
/// <param name="Fingerprint">The caller's digest of its content.</param>
/// <param name="At">When it was applied, in ms of Unix time.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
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
