using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Protocol.Replication;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>Operations of one grain that entered the archive together. By pages they expire, and are backed up.</summary>
/// <param name="Newest">When the latest was applied, in ms of Unix time.</param>
/// <param name="Grain">Digest of the grain's name (<see cref="DigestOf"/>).</param>
/// <param name="Mark">The grain's <see cref="ArchiveMark.Count"/> once they were archived.</param>
/// <param name="Operations">Their digests.</param>
/// <remarks>Stored as text, which sorts by time: the time in 16 hexadecimal digits, then the rest in base64, little-endian. An operation is
/// a field of the archive's hash: its digest XOR the grain's, with its time and fingerprint as text.</remarks>
internal sealed record ArchivePage(long Newest, UInt128 Grain, long Mark, UInt128[] Operations)
{
    /// <summary>A server limits the fields that a script can write at once.</summary>
    public const int MostOperations = 200;

    private const int TimeDigits = 16;
    private const int DigestBytes = 16;
    private const int HeadBytes = DigestBytes + sizeof(long);

    /// <param name="key">The grain's hash. Its service does not count: a backup may be restored under another.</param>
    public static UInt128 DigestOf(string key) =>
        BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(ReplicatedKeys.ShortNameOf(key))));

    public static ArchivePage Of(UInt128 grain, long mark, IReadOnlyList<OperationSlot> operations) =>
        new(operations.Max(slot => Math.Max(0, slot.At)), grain, mark, [.. operations.Select(slot => slot.Operation)]);

    /// <summary>Sorts after every page that is older than a time, and before all others.</summary>
    public static string Start(long time) => Math.Max(0, time).ToString("x16", CultureInfo.InvariantCulture);

    public static RedisValue FieldOf(UInt128 grain, UInt128 operation)
    {
        var field = new byte[DigestBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(field, grain ^ operation);
        return field;
    }

    public static RedisValue ValueOf(OperationSlot slot) =>
        string.Create(CultureInfo.InvariantCulture, $"{Math.Max(0, slot.At)} {slot.Fingerprint:x}");

    /// <summary>Reads an operation's value; null if there is none, or it is damaged.</summary>
    public static OperationSlot? Read(UInt128 operation, RedisValue value) =>
        !value.IsNull && value.ToString().Split(' ') is [var time, var content]
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var at)
        && ulong.TryParse(content, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var fingerprint)
            ? new OperationSlot(0, operation, fingerprint, at) : null;

    /// <summary>Reads a stored form; null when it is not one.</summary>
    public static ArchivePage? Decode(string text)
    {
        var bytes = new byte[HeadBytes + (MostOperations * DigestBytes)];
        if (text.Length < TimeDigits
            || !long.TryParse(text.AsSpan(0, TimeDigits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var newest)
            || newest < 0 || !Convert.TryFromBase64Chars(text.AsSpan(TimeDigits), bytes, out var length)
            || length <= HeadBytes || (length - HeadBytes) % DigestBytes != 0) return null;
        var operations = new UInt128[(length - HeadBytes) / DigestBytes];
        for (var i = 0; i < operations.Length; i++)
            operations[i] = BinaryPrimitives.ReadUInt128LittleEndian(bytes.AsSpan(HeadBytes + (i * DigestBytes)));
        return new ArchivePage(
            newest, BinaryPrimitives.ReadUInt128LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(DigestBytes)),
            operations);
    }

    public string Encode()
    {
        var bytes = new byte[HeadBytes + (Operations.Length * DigestBytes)];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, Grain);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(DigestBytes), Mark);
        for (var i = 0; i < Operations.Length; i++)
            BinaryPrimitives.WriteUInt128LittleEndian(bytes.AsSpan(HeadBytes + (i * DigestBytes)), Operations[i]);
        return Start(Newest) + Convert.ToBase64String(bytes);
    }
}
