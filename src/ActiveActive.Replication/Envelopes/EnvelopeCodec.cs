using System.Buffers;
using System.Buffers.Binary;
using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>
/// The bytes of an event: format, key id, fields, delta, operations, and an HMAC-SHA256 over all of them and the hub's name (X1). No type
/// names (X2).
/// </summary>
/// <remarks>Little endian; texts as UTF-8 with a 16-bit length. Thread-safe.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EnvelopeCodec(EnvelopeKeys keys, int maxDeltaBytes)
{
    /// <summary>First byte of every envelope.</summary>
    public const byte Format = 1;

    /// <summary>Longest string in an envelope, such as a grain id, in bytes.</summary>
    public const int MaxText = 1024;

    private const int TagBytes = HMACSHA256.HashSizeInBytes;
    private static readonly UTF8Encoding Utf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>Maximum envelope size on top of its delta.</summary>
    public const int Overhead = 1 + 8 + 6 * (2 + MaxText) + 7 * 8 + 2 * 4 + TagBytes;

    /// <summary>Rejects a grain whose id fits in no event: its writes would never leave the site.</summary>
    /// <param name="grain">Grain type and key.</param>
    /// <exception cref="InvalidRequestException">Its id is longer than <see cref="MaxText"/> bytes.</exception>
    public static void RequireName(ReadOnlySpan<char> grain)
    {
        if (grain.Length <= MaxText / 3 || Utf8.GetByteCount(grain) is var length && length <= MaxText) return;
        throw new InvalidRequestException(
            "key",
                $"the id of the grain, type and key, is {length} bytes and at most {MaxText} are allowed: it could not be replicated. Use "
                + "a shorter key.");
    }

    internal int Partitions { get; init; } = ReplicatedKeys.Partitions;

    /// <summary>Writes and signs.</summary>
    /// <param name="delta">The content.</param>
    /// <param name="hub">Name of the hub it is for.</param>
    /// <exception cref="ArgumentException">One of its strings is longer than <see cref="MaxText"/> bytes, or invalid.</exception>
    public byte[] Write(ShippedDelta delta, string hub)
    {
        ArgumentNullException.ThrowIfNull(delta);
        var texts = Utf8.GetByteCount(delta.Origin.Value) + Utf8.GetByteCount(delta.Incarnation) + Utf8.GetByteCount(delta.Grain)
            + Utf8.GetByteCount(delta.State) + Utf8.GetByteCount(delta.Interval.Life);
        var bytes = new byte[1 + 8 + texts + 5 * 2 + 5 * 8 + 3 * 4 + delta.Delta.Length + delta.Operations.Length + TagBytes];
        var at = bytes.AsSpan();
        at[0] = Format;
        var key = keys.Signing;
        BinaryPrimitives.WriteUInt64LittleEndian(at[1..], key.Id);
        at = at[9..];
        Put(ref at, delta.Origin.Value);
        Put(ref at, delta.Incarnation);
        Put(ref at, delta.Partition);
        Put(ref at, delta.Number.Number);
        Put(ref at, delta.Number.After);
        Put(ref at, delta.Grain);
        Put(ref at, delta.State);
        Put(ref at, delta.Schema);
        Put(ref at, delta.Interval.Life);
        Put(ref at, delta.Interval.From);
        Put(ref at, delta.Interval.To);
        Put(ref at, delta.Since);
        Put(ref at, delta.Delta.Length);
        delta.Delta.Span.CopyTo(at);
        delta.Operations.Span.CopyTo(at[delta.Delta.Length..]);
        key.Sign(SignedName(hub, delta), bytes.AsSpan(0, bytes.Length - TagBytes), bytes.AsSpan(bytes.Length - TagBytes));
        return bytes;
    }

    /// <summary>Reads and verifies; safe on arbitrary bytes.</summary>
    /// <param name="bytes">The event. The delta read is a view on it.</param>
    /// <param name="hub">Name of the hub it was read from.</param>
    /// <param name="delta">The content; null unless <see cref="EnvelopeStatus.Read"/>.</param>
    public EnvelopeStatus TryRead(ReadOnlyMemory<byte> bytes, string hub, out ShippedDelta? delta)
    {
        delta = null;
        if (bytes.Length < 1 + 8 + TagBytes || bytes.Length > Overhead + maxDeltaBytes || bytes.Span[0] != Format)
            return EnvelopeStatus.Malformed;
        var content = bytes.Span[..^TagBytes];
        var isParsed = TryParse(bytes[9..^TagBytes], out var parsed);
        var keyId = BinaryPrimitives.ReadUInt64LittleEndian(content[1..]);
        switch (keys.Verify(keyId, SignedName(hub, parsed), content, bytes.Span[^TagBytes..]))
        {
            case null: return EnvelopeStatus.UnknownKey;
            case false: return EnvelopeStatus.Forged;
            default:
                delta = parsed;
                return isParsed ? EnvelopeStatus.Read : EnvelopeStatus.Malformed;
        }
    }

    /// <summary>
    /// An event with operations is signed under another name. After a rollback, 0.3.0 then refuses it and fetches the state, where it
    /// would park it for an operator.
    /// </summary>
    private static byte[] SignedName(string hub, ShippedDelta? delta) =>
        Utf8.GetBytes(delta is { Operations.IsEmpty: false } ? $"{hub}\n\noperations" : hub);

    private bool TryParse(ReadOnlyMemory<byte> content, out ShippedDelta? delta)
    {
        delta = null;
        var at = content.Span;
        if (!Get(ref at, out string origin) || !SiteId.TryParse(origin, out var site) || !Get(ref at, out string incarnation)
            || !Get(ref at, out int partition)
            || !Get(ref at, out long number) || !Get(ref at, out long after) || !Get(ref at, out string grain)
            || !Get(ref at, out string state)
            || !Get(ref at, out int schema) || !Get(ref at, out string life) || !Get(ref at, out long from) || !Get(ref at, out long to)
            || !Get(ref at, out long since) || !Get(ref at, out int length) || (uint)length > at.Length
            || !SentOperations.IsWhole(at.Length - length))
            return false;
        if ((uint)partition >= Partitions || number < 0 || after < 0 || after > number || from < 0 || to < from
            || schema < 1) return false;
        delta = new ShippedDelta
        {
            Origin = site, Incarnation = incarnation, Partition = partition, Number = new ShipNumber(number, after), Grain = grain,
            State = state, Schema = schema,
            Interval = new ShipInterval(life, from, to), Since = since, Delta = content[^at.Length..][..length],
            Operations = content[^(at.Length - length)..],
        };
        return true;
    }

    private static void Put(ref Span<byte> at, string text)
    {
        var length = Utf8.GetBytes(text, at[2..]);
        if (length > MaxText) throw new ArgumentException($"'{text[..40]}…' is longer than {MaxText} bytes.");
        BinaryPrimitives.WriteUInt16LittleEndian(at, (ushort)length);
        at = at[(2 + length)..];
    }

    private static void Put(ref Span<byte> at, long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(at, number);
        at = at[8..];
    }

    private static void Put(ref Span<byte> at, int number)
    {
        BinaryPrimitives.WriteInt32LittleEndian(at, number);
        at = at[4..];
    }

    private static bool Get(ref ReadOnlySpan<byte> at, out string text)
    {
        text = "";
        if (at.Length < 2) return false;
        var length = BinaryPrimitives.ReadUInt16LittleEndian(at);
        if (length > MaxText || at.Length < 2 + length) return false;
        try
        {
            text = Utf8.GetString(at.Slice(2, length));
        }
        catch (DecoderFallbackException)
        {
            return false;
        }

        at = at[(2 + length)..];
        return true;
    }

    private static bool Get(ref ReadOnlySpan<byte> at, out long number)
    {
        number = 0;
        if (at.Length < 8) return false;
        number = BinaryPrimitives.ReadInt64LittleEndian(at);
        at = at[8..];
        return true;
    }

    private static bool Get(ref ReadOnlySpan<byte> at, out int number)
    {
        number = 0;
        if (at.Length < 4) return false;
        number = BinaryPrimitives.ReadInt32LittleEndian(at);
        at = at[4..];
        return true;
    }
}

/// <summary>Outcome of reading an event.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum EnvelopeStatus
{
    /// <summary>It was read and is authentic.</summary>
    Read = 0,

    /// <summary>It is not an envelope this version understands.</summary>
    Malformed = 1,

    /// <summary>It was signed with a key that is not known here.</summary>
    UnknownKey = 2,

    /// <summary>It was not signed by the claimed sender, was altered in transit, or belongs to another hub.</summary>
    Forged = 3,
}
