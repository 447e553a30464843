using System.Text;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>Wire format of comparison messages: little-endian numbers, variable-length counts and lengths.</summary>
internal static class RepairMessage
{
    /// <summary>Numbers and lengths of one entry of a list, at most.</summary>
    public const int EntryBytes = 20;

    public static byte[] Write(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream, Encoding.UTF8);
        write(writer);
        writer.Flush();
        return stream.ToArray();
    }

    /// <summary>Reads a whole message.</summary>
    /// <exception cref="InvalidRequestException">The bytes are not a message.</exception>
    public static T Read<T>(ReadOnlyMemory<byte> bytes, Func<BinaryReader, T> read)
    {
        using var stream = new MemoryStream(bytes.ToArray(), writable: false);
        using var reader = new BinaryReader(stream, Encoding.UTF8);
        try
        {
            var message = read(reader);
            return stream.Position == stream.Length ? message : throw new FormatException("it has trailing bytes.");
        }
        catch (Exception error) when (error is IOException or FormatException or ArgumentException)
        {
            throw new InvalidRequestException("message", $"invalid comparison message: {error.Message}");
        }
    }

    /// <summary>
    /// Reads a counted list of items with a minimum size. A count that exceeds the remaining bytes is rejected before anything is
    /// allocated.
    /// </summary>
    public static T[] ReadMany<T>(this BinaryReader reader, int leastBytes, Func<BinaryReader, T> read)
    {
        var count = reader.Read7BitEncodedInt();
        if (count < 0 || (long)count * leastBytes > reader.BaseStream.Length - reader.BaseStream.Position)
            throw new FormatException($"it does not have {count} entries.");
        var items = new T[count];
        for (var i = 0; i < count; i++) items[i] = read(reader);
        return items;
    }

    public static void WriteMany<T>(this BinaryWriter writer, IReadOnlyCollection<T> items, Action<T> write)
    {
        writer.Write7BitEncodedInt(items.Count);
        foreach (var item in items) write(item);
    }

    /// <summary>What a grain takes in a message beside its state, at most.</summary>
    public static int BytesOf(string grain) => Encoding.UTF8.GetByteCount(grain) + EntryBytes;

    /// <summary>What a state takes in a message, with its operations.</summary>
    public static int BytesOf(GrainRecord record) => record.State.Length + (record.Operations.Count * OperationSlot.Bytes);

    /// <summary>How many of the leading items fit into some bytes: at least one, if there is any.</summary>
    public static int Fitting<T>(IEnumerable<T> items, Func<T, long> bytesOf, long mostBytes)
    {
        var count = 0;
        foreach (var item in items)
        {
            if ((mostBytes -= bytesOf(item)) < 0 && count > 0) break;
            count++;
        }

        return count;
    }

    public static byte[] ReadBlock(this BinaryReader reader) =>
        reader.Read7BitEncodedInt() is >= 0 and var length && length <= reader.BaseStream.Length - reader.BaseStream.Position
            ? reader.ReadBytes(length) : throw new FormatException("a block is cut off.");

    public static void WriteBlock(this BinaryWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Write7BitEncodedInt(bytes.Length);
        writer.Write(bytes);
    }

    /// <summary>Ends a message with the operations of its states. Without any, it ends as 0.3.0 expects.</summary>
    public static void WriteOperations(this BinaryWriter writer, IEnumerable<EncodedDelta> states)
    {
        if (states.All(state => state.Operations.IsEmpty)) return;
        foreach (var state in states) writer.WriteBlock(state.Operations.Span);
    }

    /// <summary>Gives the next state its operations.</summary>
    public static EncodedDelta ReadOperations(this BinaryReader reader, EncodedDelta state) =>
        !reader.HasMore() ? state
        : reader.ReadBlock() is var block && SentOperations.IsWhole(block.Length) ? state with { Operations = block }
        : throw new FormatException("an operation is cut off.");

    public static bool HasMore(this BinaryReader reader) => reader.BaseStream.Position < reader.BaseStream.Length;

    public static int ReadPartition(this BinaryReader reader) => reader.ReadByte();
}
