using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Requests to the other site's store and their answers, as they travel over the site link.</summary>
/// <remarks>Little-endian; one byte of version and one of kind, then the fields in the order written here. Reading never allocates more
/// than a small multiple of what arrived, and throws a <see cref="FormatException"/> for everything it does not know.</remarks>
internal static partial class StoreCodec
{
    private const byte Version = 1;
    private const int LeastEntry = 22;
    private const int LeastCell = 18;

    public static StoreCallKind KindOf(ReadOnlyMemory<byte> call)
    {
        var reader = new BodyReader(call);
        RequireVersion(reader.Byte());
        return (StoreCallKind)reader.Byte();
    }

    public static byte[] EncodeExecute(GroupId group, StoreRequest request)
    {
        var writer = Begin(
            request.Completion is null ? StoreCallKind.Execute : StoreCallKind.CompleteCopy,
            256 + request.Entries.Sum(e => e.Body.Length + 64) + request.Copy.Entries.Sum(e => e.Body.Length + 64));
        WriteLong(writer, group.Value);
        WriteLong(writer, request.Id);
        writer.Write([(byte)request.Kind]);
        WriteLong(writer, request.Epoch.Value);
        WriteText(writer, request.Nonce);
        WriteText(writer, request.StoreIncarnation);
        WriteText(writer, request.SourceIncarnation);
        WriteLong(writer, request.After);
        WriteLong(writer, request.Trim);
        WriteLong(writer, request.Committed);
        WriteLong(writer, request.Attempt);
        WriteEntries(writer, request.Entries);
        WriteCopy(writer, request.Copy);
        if (request.Completion is { } completion) WriteCompletion(writer, completion);
        return writer.WrittenSpan.ToArray();
    }

    public static (GroupId Group, StoreRequest Request) DecodeExecute(ReadOnlyMemory<byte> call)
    {
        var completes = KindOf(call) == StoreCallKind.CompleteCopy;
        var reader = Open(call, completes ? StoreCallKind.CompleteCopy : StoreCallKind.Execute);
        var group = Group(reader.Long());
        var id = reader.Long();
        var kind = (StoreRequestKind)reader.Byte();
        if (!Enum.IsDefined(kind)) throw new FormatException($"{(int)kind} is no request.");
        var request = new StoreRequest(id, kind, new Epoch(reader.Long()), reader.Text())
        {
            StoreIncarnation = reader.Text(),
            SourceIncarnation = reader.Text(),
            After = reader.Long(),
            Trim = reader.Long(),
            Committed = reader.Long(),
            Attempt = reader.Long(),
            Entries = ReadEntries(ref reader),
            Copy = ReadCopy(ref reader),
            Completion = completes ? new(reader.Text(), reader.Long(), new(reader.Text())) : null,
        };
        reader.RequireEnd();
        return (group, request);
    }

    public static void EncodeReply(IBufferWriter<byte> writer, LogReply reply)
    {
        writer.Write([Version, (byte)reply.Status, reply.Log is null ? (byte)0 : (byte)1]);
        WriteText(writer, reply.StoreIncarnation);
        WriteLong(writer, reply.Confirmed);
        WriteLong(writer, reply.ConfirmedEpoch.Value);
        WriteLong(writer, reply.Committed);
        if (reply.Log is { } log) WriteCopy(writer, log);
    }

    public static LogReply DecodeReply(ReadOnlyMemory<byte> answer)
    {
        var reader = new BodyReader(answer);
        RequireVersion(reader.Byte());
        var status = Status(reader.Byte());
        var hasLog = reader.Byte() == 1;
        var reply = new LogReply(
            status, reader.Text(), reader.Long(), new Epoch(reader.Long()), reader.Long(), hasLog ? ReadCopy(ref reader) : null);
        reader.RequireEnd();
        return reply;
    }

    public static byte[] EncodeReceive(GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells)
    {
        var writer = Begin(StoreCallKind.ReceiveCells, 256);
        WriteLong(writer, group.Value);
        WriteText(writer, holder.Incarnation);
        WriteLong(writer, holder.Epoch.Value);
        WriteText(writer, holder.Nonce);
        WriteLong(writer, attempt);
        WriteInt(writer, cells.Count);
        foreach (var cell in cells) WriteCell(writer, cell);
        return writer.WrittenSpan.ToArray();
    }

    public static (GroupId Group, StoreHolder Holder, long Attempt, IReadOnlyList<StoredCell> Cells) DecodeReceive(
        ReadOnlyMemory<byte> call)
    {
        var reader = Open(call, StoreCallKind.ReceiveCells);
        var group = Group(reader.Long());
        var holder = new StoreHolder(reader.Text(), new Epoch(reader.Long()), reader.Text());
        var attempt = reader.Long();
        var cells = new StoredCell[reader.Count(LeastCell)];
        for (var i = 0; i < cells.Length; i++) cells[i] = ReadCell(ref reader);
        reader.RequireEnd();
        return (group, holder, attempt, cells);
    }

    public static byte[] EncodePrepare(IReadOnlyList<GroupId> groups)
    {
        var writer = Begin(StoreCallKind.Prepare, 8 + (8 * groups.Count));
        WriteInt(writer, groups.Count);
        foreach (var group in groups) WriteLong(writer, group.Value);
        return writer.WrittenSpan.ToArray();
    }

    public static IReadOnlyList<GroupId> DecodePrepare(ReadOnlyMemory<byte> call)
    {
        var reader = Open(call, StoreCallKind.Prepare);
        var groups = new GroupId[reader.Count(8)];
        for (var i = 0; i < groups.Length; i++) groups[i] = Group(reader.Long());
        reader.RequireEnd();
        return groups;
    }

    private static ArrayBufferWriter<byte> Begin(StoreCallKind kind, int capacity)
    {
        var writer = new ArrayBufferWriter<byte>(capacity);
        writer.Write([Version, (byte)kind]);
        return writer;
    }

    private static BodyReader Open(ReadOnlyMemory<byte> call, StoreCallKind kind)
    {
        var reader = new BodyReader(call);
        RequireVersion(reader.Byte());
        return reader.Byte() == (byte)kind ? reader : throw new FormatException($"not a call of kind {kind}.");
    }

    private static void RequireVersion(byte version)
    {
        if (version != Version) throw new FormatException($"version {version} is unknown here; this silo speaks {Version}.");
    }

    private static LogStatus Status(byte value) =>
        Enum.IsDefined((LogStatus)value) ? (LogStatus)value : throw new FormatException($"{value} is not a valid log status.");

    private static GroupId Group(long value) =>
        value is >= 0 and < StrongGroups.Max ? new GroupId((int)value) : throw new FormatException($"{value} is no group.");

    private static void WriteCell(IBufferWriter<byte> writer, StoredCell cell)
    {
        WriteText(writer, cell.Name);
        WriteLong(writer, cell.Place);
        WriteBytes(writer, cell.State.Span);
        WriteInt(writer, cell.Results.Count);
        foreach (var (operation, record) in cell.Results)
        {
            WriteText(writer, operation.Value);
            WriteBytes(writer, record.Span);
        }
    }

    private static StoredCell ReadCell(ref BodyReader reader)
    {
        var (name, place, state) = (reader.Text(), reader.Long(), reader.Bytes());
        var results = new KeyValuePair<OperationId, ReadOnlyMemory<byte>>[reader.Count(6)];
        for (var k = 0; k < results.Length; k++) results[k] = new(OperationId.Parse(reader.Text()), reader.Bytes());
        return new(name, place, state, results);
    }

    private static void WriteCopy(IBufferWriter<byte> writer, LogCopy copy)
    {
        WriteLong(writer, copy.Base);
        WriteLong(writer, copy.BaseEpoch.Value);
        WriteLong(writer, copy.Committed);
        WriteEntries(writer, copy.Entries);
    }

    private static LogCopy ReadCopy(ref BodyReader reader)
    {
        var (at, epoch, committed) = (reader.Long(), new Epoch(reader.Long()), reader.Long());
        return new(at, epoch, ReadEntries(ref reader), committed);
    }

    private static void WriteEntries(IBufferWriter<byte> writer, IReadOnlyList<LogEntry> entries)
    {
        WriteInt(writer, entries.Count);
        foreach (var entry in entries)
        {
            WriteLong(writer, entry.Epoch.Value);
            WriteLong(writer, entry.Sequence);
            WriteText(writer, entry.Operation.Value);
            WriteBytes(writer, entry.Body.Span);
        }
    }

    private static LogEntry[] ReadEntries(ref BodyReader reader)
    {
        var entries = new LogEntry[reader.Count(LeastEntry)];
        for (var i = 0; i < entries.Length; i++)
        {
            var (epoch, sequence, operation) = (new Epoch(reader.Long()), reader.Long(), reader.Text());
            entries[i] = new(epoch, sequence, operation.Length == 0 ? default : OperationId.Parse(operation), reader.Bytes());
        }

        return entries;
    }

    private static void WriteInt(IBufferWriter<byte> writer, int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(writer.GetSpan(4), value);
        writer.Advance(4);
    }

    private static void WriteLong(IBufferWriter<byte> writer, long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(writer.GetSpan(8), value);
        writer.Advance(8);
    }

    private static void WriteText(IBufferWriter<byte> writer, string text)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(writer.GetSpan(2), checked((ushort)Encoding.UTF8.GetByteCount(text)));
        writer.Advance(2);
        Encoding.UTF8.GetBytes(text, writer);
    }

    private static void WriteBytes(IBufferWriter<byte> writer, ReadOnlySpan<byte> bytes)
    {
        WriteInt(writer, bytes.Length);
        writer.Write(bytes);
    }
}

/// <summary>Requests to the other site's store. Sent as numbers; never renumber them.</summary>
internal enum StoreCallKind : byte
{
    /// <summary>A request of a holder to a group's log.</summary>
    Execute = 1,

    /// <summary>Cells of a copy.</summary>
    ReceiveCells = 2,

    /// <summary>Make the logs of new groups.</summary>
    Prepare = 3,

    /// <summary>As <see cref="Execute"/>, for an install in format 2.</summary>
    CompleteCopy = 4,

    /// <summary>A request of a holder to a group's cells.</summary>
    ChangeCells = 5,

    /// <summary>A request of the far site, to a handler of its own.</summary>
    Feed = 6,

    /// <summary>Appends of one silo to many logs. Release 0.2.0 refuses it, and then gets each by itself.</summary>
    Appends = 7,

    /// <summary>The same for trims, with their plans.</summary>
    Trims = 8,
}
