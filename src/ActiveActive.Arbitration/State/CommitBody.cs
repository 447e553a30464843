using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace ActiveActive.Arbitration;

/// <summary>
/// What one entry of a group's log means: a cell's state after a batch of operations, and the results to remember. Read by the store's
/// script too, which moves it into the cell when the log is trimmed.
/// </summary>
/// <param name="Cell">Name of the cell: grain and state.</param>
/// <param name="Results">Results of the operations that have an id.</param>
/// <param name="Forgotten">Operations whose results need not be remembered any longer.</param>
/// <param name="State">The encoded state.</param>
/// <remarks>Little-endian: format 1; length and name of the cell; number of results, each length and id of the operation, length and
/// record; number of forgotten, each length and id; length and state. Lengths are 16 bits, those of records and of the state 32.</remarks>
internal sealed record CommitBody(
    string Cell, IReadOnlyList<StoredResult> Results, IReadOnlyList<OperationId> Forgotten, ReadOnlyMemory<byte> State)
{
    private const byte Format = 1;

    public byte[] Encode()
    {
        var writer = new ArrayBufferWriter<byte>(State.Length + 256);
        writer.Write([Format]);
        WriteText(writer, Cell);
        WriteShort(writer, Results.Count);
        foreach (var result in Results)
        {
            WriteText(writer, result.Operation.Value);
            WriteBytes(writer, result.Record.Span);
        }

        WriteShort(writer, Forgotten.Count);
        foreach (var operation in Forgotten) WriteText(writer, operation.Value);
        WriteBytes(writer, State.Span);
        return writer.WrittenSpan.ToArray();
    }

    /// <exception cref="FormatException">The bytes are not in a format this version knows.</exception>
    public static CommitBody Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        if (reader.Byte() != Format)
            throw new FormatException("a log entry has a format this version does not know; it was written by a newer one.");
        var cell = reader.Text();
        var results = new StoredResult[reader.ShortCount(least: 6)];
        for (var i = 0; i < results.Length; i++) results[i] = new(OperationId.Parse(reader.Text()), reader.Bytes());
        var forgotten = new OperationId[reader.ShortCount(least: 2)];
        for (var i = 0; i < forgotten.Length; i++) forgotten[i] = OperationId.Parse(reader.Text());
        var state = reader.Bytes();
        reader.RequireEnd();
        return new(cell, results, forgotten, state);
    }

    private static void WriteShort(ArrayBufferWriter<byte> writer, int value)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(writer.GetSpan(2), checked((ushort)value));
        writer.Advance(2);
    }

    private static void WriteText(ArrayBufferWriter<byte> writer, string text)
    {
        WriteShort(writer, Encoding.UTF8.GetByteCount(text));
        Encoding.UTF8.GetBytes(text, writer);
    }

    private static void WriteBytes(ArrayBufferWriter<byte> writer, ReadOnlySpan<byte> bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(writer.GetSpan(4), bytes.Length);
        writer.Advance(4);
        writer.Write(bytes);
    }
}

/// <summary>A remembered result.</summary>
/// <param name="Operation">Whose.</param>
/// <param name="Record">When it was committed, in milliseconds of Unix time by the holder's clock (8 bytes, little-endian), and the encoded
/// result.</param>
internal readonly record struct StoredResult(OperationId Operation, ReadOnlyMemory<byte> Record)
{
    private const int Header = 8;

    public static StoredResult Create(OperationId operation, DateTimeOffset at, ReadOnlySpan<byte> result)
    {
        var record = new byte[Header + result.Length];
        BinaryPrimitives.WriteInt64LittleEndian(record, at.ToUnixTimeMilliseconds());
        result.CopyTo(record.AsSpan(Header));
        return new(operation, record);
    }

    public long At =>
        Record.Length < Header
        ? throw new FormatException("a result's record is too short.") : BinaryPrimitives.ReadInt64LittleEndian(Record.Span);

    /// <summary>Its size, counted in results of up to 1 KiB.</summary>
    public int Room => 1 + (Math.Max(0, Result.Length - 1) >> 10);

    public ReadOnlyMemory<byte> Result => Record[Header..];
}

/// <summary>One grain's state as stored outside the log.</summary>
/// <param name="Name">Grain and state.</param>
/// <param name="Place">It reflects all of its log entries up to this position; 0 when nothing is stored.</param>
/// <param name="State">Encoded; empty when nothing is stored.</param>
/// <param name="Results">Remembered results.</param>
public sealed record StoredCell(
    string Name, long Place, ReadOnlyMemory<byte> State, IReadOnlyList<KeyValuePair<OperationId, ReadOnlyMemory<byte>>> Results)
{
    /// <summary>Nothing stored.</summary>
    public static StoredCell None(string name) => new(name, 0, default, []);
}
