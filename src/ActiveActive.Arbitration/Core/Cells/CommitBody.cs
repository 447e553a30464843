using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.IO.Hashing;
using System.Text;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>
/// What one entry of a group's log means: a cell's state after a batch of operations, and the results to remember. A trim moves
/// it into the cell.
/// </summary>
/// <param name="Cell">Name of the cell: grain and state.</param>
/// <param name="Results">Results to keep in the cell.</param>
/// <param name="Forgotten">Operations whose results need not be remembered any longer.</param>
/// <param name="State">The encoded state, or its patch. Empty for a state that is deleted, or was never written.</param>
/// <remarks>Little-endian: format 1; length and name of the cell; number of results, each length and id of the operation, length and
/// record; number of forgotten, each length and id; length and state. Lengths are 16 bits, those of records and of the state 32. Format 2
/// adds the term after the format; a byte before the state, 1 for a patch; and at the end the number of <see cref="Records"/>, each key,
/// length and value. Format 4 ends a heartbeat with one more byte, which a store may ignore.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CommitBody(
    string Cell, IReadOnlyList<StoredResult> Results, IReadOnlyList<OperationId> Forgotten, ReadOnlyMemory<byte> State)
{
    internal const byte HeartbeatMark = 4;

    private const int TermBytes = 12;

    /// <summary>
    /// Names the holder that made the entry (<see cref="TermOf"/>); null in format 1. Unlike the epoch, it never changes.
    /// </summary>
    public string? Term { get; init; }

    /// <summary>Whether <see cref="State"/> is a <see cref="BytePatch"/> on the cell's previous state.</summary>
    public bool IsPatch { get; init; }

    /// <summary>Results to keep outside the cell.</summary>
    public IReadOnlyList<StoredRecord> Records { get; init; } = [];

    /// <summary>Whether it is a <see cref="Heartbeat"/>. Releases that would not wait for its lease cannot decode it.</summary>
    internal bool IsHeartbeat { get; init; }

    /// <summary>What the whole <see cref="State"/> is known to have of the cell's last one. Not stored.</summary>
    internal CommonRuns.Run Kept { get; init; }

    /// <summary>How many bytes of its encoding come before the first result.</summary>
    internal int BytesBeforeResults => 1 + (Term?.Length ?? 0) + BodyWriter.SizeOf(Cell) + sizeof(ushort);

    /// <summary>How many follow the state.</summary>
    internal int BytesAfterState
    {
        get
        {
            var size = (IsHeartbeat ? 1 : 0) + (Term is null ? 0 : sizeof(ushort));
            for (var i = 0; i < Records.Count; i++) size += StoredRecord.KeyBytes + sizeof(int) + Records[i].Value.Length;
            return size;
        }
    }

    internal static string TermOf(Epoch epoch, string nonce) => XxHash3
        .HashToUInt64(Encoding.UTF8.GetBytes(nonce), epoch.Value).ToString("x16", CultureInfo.InvariantCulture)[..TermBytes];

    /// <summary>Reads only the name; null if the bytes have none.</summary>
    internal static string? CellIn(ReadOnlySpan<byte> bytes)
    {
        var text = bytes switch { [1, ..] => bytes[1..], [2, ..] and { Length: > TermBytes } => bytes[(1 + TermBytes)..], _ => [] };
        return BinaryPrimitives.TryReadUInt16LittleEndian(text, out var length) && sizeof(ushort) + length <= text.Length
            ? Encoding.UTF8.GetString(text.Slice(sizeof(ushort), length)) : null;
    }

    internal byte[] Encode() => Encode(out _);

    /// <param name="stateInEntry">The part of the result that is <see cref="State"/>, for whoever keeps both.</param>
    internal byte[] Encode(out ReadOnlyMemory<byte> stateInEntry)
    {
        var entry = new byte[Measure()];
        var writer = new BodyWriter(entry);
        writer.Byte(Term is null ? (byte)1 : (byte)2);
        if (Term is not null) writer.Ascii(Term);
        writer.Text(Cell);
        writer.Short(Results.Count);
        for (var i = 0; i < Results.Count; i++)
        {
            writer.Text(Results[i].Operation.Value);
            writer.Bytes(Results[i].Record.Span);
        }

        writer.Short(Forgotten.Count);
        for (var i = 0; i < Forgotten.Count; i++) writer.Text(Forgotten[i].Value);
        if (Term is not null) writer.Byte(IsPatch ? (byte)1 : (byte)0);
        writer.Bytes(State.Span);
        stateInEntry = entry.AsMemory(writer.Written - State.Length, State.Length);
        if (Term is not null) writer.Short(Records.Count);
        for (var i = 0; i < Records.Count; i++)
        {
            writer.Key(Records[i].Key);
            writer.Bytes(Records[i].Value.Span);
        }

        if (IsHeartbeat) writer.Byte(HeartbeatMark);
        return entry;
    }

    /// <exception cref="FormatException">The bytes are not in a format this version knows.</exception>
    public static CommitBody Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        var term = reader.Byte() switch
        {
            1 => null,
            2 => reader.Hex(TermBytes),
            _ => throw new FormatException("a log entry has a format this version does not know; it was written by a newer one."),
        };
        var cell = reader.Text();
        var results = new StoredResult[reader.ShortCount(least: 6)];
        for (var i = 0; i < results.Length; i++) results[i] = new(OperationId.Parse(reader.Text()), reader.Bytes());
        var forgotten = new OperationId[reader.ShortCount(least: 2)];
        for (var i = 0; i < forgotten.Length; i++) forgotten[i] = OperationId.Parse(reader.Text());
        var isPatch = term is not null && reader.Flag();
        var state = reader.Bytes();
        var records = term is null ? [] : new StoredRecord[reader.ShortCount(least: StoredRecord.KeyBytes + 4)];
        for (var i = 0; i < records.Length; i++) records[i] = StoredRecord.Read(reader.Key(), reader.Bytes());
        var isHeartbeat = reader.Rest.Span is [HeartbeatMark] && cell == Heartbeat.Cell;
        if (!isHeartbeat) reader.RequireEnd();
        return new(cell, results, forgotten, state) { Term = term, IsPatch = isPatch, Records = records, IsHeartbeat = isHeartbeat };
    }

    private int Measure()
    {
        var size = BytesBeforeResults + sizeof(ushort) + (Term is null ? 0 : 1) + sizeof(int) + State.Length + BytesAfterState;
        for (var i = 0; i < Results.Count; i++)
            size += BodyWriter.SizeOf(Results[i].Operation.Value) + sizeof(int) + Results[i].Record.Length;
        for (var i = 0; i < Forgotten.Count; i++) size += BodyWriter.SizeOf(Forgotten[i].Value);
        return size;
    }
}

/// <summary>A remembered result.</summary>
/// <param name="Operation">Whose.</param>
/// <param name="Record">When it was committed, in milliseconds of Unix time by the holder's clock (8 bytes, little-endian), and the encoded
/// result.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StoredResult(OperationId Operation, ReadOnlyMemory<byte> Record)
{
    private const int Header = 8;

    internal static StoredResult Create(OperationId operation, DateTimeOffset at, ReadOnlySpan<byte> result)
    {
        var record = new byte[Header + result.Length];
        BinaryPrimitives.WriteInt64LittleEndian(record, at.ToUnixTimeMilliseconds());
        result.CopyTo(record.AsSpan(Header));
        return new(operation, record);
    }

    internal long At =>
        Record.Length < Header
        ? throw new FormatException("a result's record is too short.") : BinaryPrimitives.ReadInt64LittleEndian(Record.Span);

    /// <summary>Its size, counted in results of up to 1 KiB.</summary>
    internal int Room => 1 + (Math.Max(0, Result.Length - 1) >> 10);

    internal ReadOnlyMemory<byte> Result => Record[Header..];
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

    /// <summary>Changes since <see cref="State"/>, oldest first. Stores keep them apart, so that a small change writes little.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public IReadOnlyList<ReadOnlyMemory<byte>> Patches { get; init; } = [];

    /// <summary>The stored patches that <see cref="State"/> contains already.</summary>
    internal PatchChain Chain { get; init; }

    /// <summary>Whether it is a further part of a copied cell, without the state.</summary>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public bool HasOnlyResults { get; init; }

    internal bool IsDeleted => State.IsEmpty && Patches.Count == 0 && !HasOnlyResults;

    /// <summary>About its size in a message.</summary>
    internal int Bytes =>
        Name.Length + State.Length + Patches.Sum(patch => patch.Length) + Results.Sum(r => r.Key.Value.Length + r.Value.Length);

    /// <summary>Its state after an entry, unless it contains that already. The results stay as they are.</summary>
    internal StoredCell After(long place, CommitBody body) => place <= Place ? this
        : body.IsPatch ? this with { Place = place, Patches = [.. Patches, body.State] }
        : this with { Place = place, State = body.State, Patches = [], Chain = default };

    /// <summary>The cell with its patches applied.</summary>
    /// <exception cref="FormatException">They do not fit its state.</exception>
    [Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
    public StoredCell Whole() => Patches.Count == 0 ? this
        : this with { State = BytePatch.Apply(State, Patches), Patches = [], Chain = new(Chain.Cost + PatchChain.Of(Patches).Cost) };
}
