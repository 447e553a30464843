using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace ActiveActive.Store;

/// <summary>The format of backups.</summary>
/// <remarks>
/// <para>A file is <c>AABACKUP</c>, the format version, and blocks. A block is a letter for its kind, its stored length, its original
/// length, its content, and the SHA-256 of the file so far: each hash covers everything before it, and the last covers the whole file. If
/// the two lengths differ, the content is Brotli-compressed. Numbers are 32-bit little-endian.</para>
/// <para>The first block (<c>H</c>) is the header and the last (<c>E</c>) the summary; both are JSON and may gain fields. The blocks
/// between (<c>R</c>) hold consecutive records: part, section, name, field count, and each field's name and value. Strings and values are
/// prefixed with their length in bytes.</para>
/// <para>A file has the lowest version that its records allow, which is known only while it is written. So the hashes always take the
/// version for 1, and an empty block (<c>2</c>) stands before the first record that needs version 2.</para>
/// </remarks>
internal static class BackupFormat
{
    /// <summary>The version that every release reads.</summary>
    public const int FirstVersion = 1;

    /// <summary>It may have strong state in format 2.</summary>
    public const int SecondVersion = 2;

    /// <summary>The newest version. Its header has an affinity rule, which earlier releases would drop.</summary>
    public const int Version = 3;

    public const byte Header = (byte)'H';
    public const byte Records = (byte)'R';
    public const byte VersionTwo = (byte)'2';
    public const byte End = (byte)'E';

    /// <summary>Kind and both lengths.</summary>
    public const int BlockHead = 9;

    /// <summary>A block is full past this size; a larger record gets its own.</summary>
    public const int BlockBytes = 1 << 20;

    /// <summary>Far above any state: a larger length means corruption, and must not be allocated.</summary>
    public const int MaxBlockBytes = 1 << 28;

    public static ReadOnlySpan<byte> Magic => "AABACKUP"u8;

    /// <summary>The bytes with which a file begins.</summary>
    public static byte[] Start(int version)
    {
        byte[] start = [.. Magic, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(start.AsSpan(Magic.Length), version);
        return start;
    }

    public static void Write(IBufferWriter<byte> writer, BackupRecord record)
    {
        WriteNumber(writer, (int)record.Part);
        WriteNumber(writer, record.Section);
        WriteText(writer, record.Name);
        WriteNumber(writer, record.Fields.Count);
        foreach (var field in record.Fields)
        {
            WriteText(writer, field.Name);
            WriteNumber(writer, field.Value.Length);
            writer.Write(field.Value.Span);
        }
    }

    /// <summary>Reads the records of a block whose checksum was verified.</summary>
    /// <exception cref="BackupException">The block is not in this format.</exception>
    public static IEnumerable<BackupRecord> Read(ReadOnlyMemory<byte> block)
    {
        while (block.Length > 0)
        {
            var (part, section, name) = ((BackupPart)ReadNumber(ref block), ReadNumber(ref block), ReadText(ref block));
            // Not sized by the declared count: a number alone must not allocate memory.
            var fields = new List<BackupField>();
            for (var left = Bounded(ReadNumber(ref block), block.Length); left > 0; left--)
                fields.Add(new(ReadText(ref block), Take(ref block, ReadNumber(ref block))));
            yield return new BackupRecord(part, section, name, fields);
        }
    }

    private static void WriteNumber(IBufferWriter<byte> writer, int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(writer.GetSpan(4), value);
        writer.Advance(4);
    }

    private static void WriteText(IBufferWriter<byte> writer, string text)
    {
        WriteNumber(writer, Encoding.UTF8.GetByteCount(text));
        Encoding.UTF8.GetBytes(text, writer);
    }

    private static int ReadNumber(ref ReadOnlyMemory<byte> from) => BinaryPrimitives.ReadInt32LittleEndian(Take(ref from, 4).Span);

    private static string ReadText(ref ReadOnlyMemory<byte> from) => Encoding.UTF8.GetString(Take(ref from, ReadNumber(ref from)).Span);

    private static ReadOnlyMemory<byte> Take(ref ReadOnlyMemory<byte> from, int length)
    {
        var taken = from[..Bounded(length, from.Length)];
        from = from[length..];
        return taken;
    }

    private static int Bounded(int length, int most) =>
        length >= 0 && length <= most ? length : throw new BackupException("a record has an invalid length: its writer had a bug.");
}

/// <summary>A backup is unusable: corrupt, truncated, not a backup, or from a newer version. Nothing was changed.</summary>
/// <param name="message">What is wrong, and the remedy.</param>
[GenerateSerializer, Alias("aa.BackupException")]
public sealed class BackupException(string message)
    : ActiveActiveException(ErrorSlugs.InvalidRequest, CallOutcome.NotApplied, message);
