using System.Buffers.Binary;
using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

// The composite types of strong state, each named as in the schema.

internal sealed record HolderData(int Grp, string Life, long Epoch, string Nonce)
{
    public static readonly Type[] Types =
    [
        typeof(HolderData), typeof(EntryData), typeof(AppendData), typeof(ReplyData), typeof(LogData), typeof(PatchData),
        typeof(ResultData), typeof(CellData), typeof(RecordData), typeof(BatchData), typeof(StandingData),
    ];

    public static HolderData Of(GroupId group, StoreHolder holder) =>
        new(group.Value, holder.Incarnation, holder.Epoch.Value, holder.Nonce);

    public static HolderData Of(GroupId group, StoreRequest asked) =>
        new(group.Value, asked.StoreIncarnation, asked.Epoch.Value, asked.Nonce);
}

internal sealed record EntryData(long Epoch, string Operation, ReadOnlyMemory<byte> Body)
{
    public static EntryData[] Of(IEnumerable<LogEntry> entries) =>
        [.. entries.Select(entry => new EntryData(entry.Epoch.Value, entry.Operation.Value, entry.Body))];
}

internal sealed record AppendData(HolderData Holder, long After, long Committed, long Trimmable, EntryData[] Entries);

internal sealed record ReplyData(string Status, string Life, long Confirmed, long Epoch, long Committed)
{
    public LogReply ToReply() => new(Enum.Parse<LogStatus>(Status), Life, Confirmed, new(Epoch), Committed, Log: null);
}

internal sealed record LogData(
    string Life, long Epoch, long Base, long BaseEpoch, long Committed, long Last, long Installs, bool IsReceiving, bool IsMerging,
    string Generation, bool IsFormatTwo, string Lineage, EntryData[] Entries)
{
    /// <param name="known">The position after which they were asked for.</param>
    public LogEntry[] EntriesAfter(long known) =>
    [
        .. Entries.Select((entry, i) => new LogEntry(
            new(entry.Epoch), Math.Max(known, Base) + 1 + i, entry.Operation is "" ? default : OperationId.Parse(entry.Operation),
            entry.Body)),
    ];
}

internal sealed record PatchData(long Place, ReadOnlyMemory<byte> Bytes);

internal sealed record ResultData(string Operation, long Stamp, ReadOnlyMemory<byte> Value)
{
    public static ResultData Of(KeyValuePair<OperationId, ReadOnlyMemory<byte>> result) => new(
        result.Key.Value, BinaryPrimitives.TryReadInt64LittleEndian(result.Value.Span, out var at) ? Math.Max(0, at) : 0, result.Value);
}

/// <summary>A cell, or what some entries make of one. The state is the one at <c>StatePlace</c>, and the patches follow it.</summary>
internal sealed record CellData(
    Guid Id, byte[] Name, long Place, long StatePlace, ReadOnlyMemory<byte> State, PatchData[] Patches, ResultData[] Results,
    string[] Forgotten)
{
    /// <summary>The <c>StatePlace</c> of one that has no whole state.</summary>
    public const long Nowhere = -1;

    public static CellData[] Of(IEnumerable<StoredCell> cells) =>
    [
        .. cells.Select(cell => new CellData(
            IdOf(cell.Name), Utf8(cell.Name), cell.Place, cell.HasOnlyResults ? Nowhere : cell.Place, cell.State,
            [.. cell.Patches.Select(patch => new PatchData(cell.Place, patch))],
            [.. cell.Results.Reverse().DistinctBy(result => result.Key).Select(ResultData.Of)], [])),
    ];

    public StoredCell ToCell() =>
        new(Encoding.UTF8.GetString(Name), Place, State,
            [.. Results.Select(r => KeyValuePair.Create(OperationId.Parse(r.Operation), r.Value))])
        {
            Patches = [.. Patches.Select(patch => patch.Bytes)],
        };
}

internal sealed record RecordData(Guid Key, long Stamp, ReadOnlyMemory<byte> Value)
{
    public StoredRecord ToRecord() => StoredRecord.Read(FromUuid(Key), Value);
}

internal sealed record BatchData(long Place, RecordData[] Records)
{
    /// <summary>Of several records of one key, the last counts.</summary>
    public static BatchData Of(long place, IEnumerable<StoredRecord> records) =>
        new(place, [.. records.Reverse().DistinctBy(r => r.Key).Select(r => new RecordData(ToUuid(r.Key), r.At, r.Value))]);
}

internal sealed record StandingData(
    string Life, long Base, string Lineage, long Horizon, bool IsFormatTwo, bool IsMerging, bool IsSound, bool HasMore, string Copy,
    bool IsFull, long Since, long Cursor, long Reach, string Term)
{
    public CellStanding ToStanding() => new(Life, Base, new(Lineage), Horizon)
    {
        IsFormatTwo = IsFormatTwo, IsSettled = IsFormatTwo && !IsMerging, IsMerging = IsMerging, IsSound = IsSound, HasMore = HasMore,
        Copy = Copy is "" ? null : new(Copy, IsFull, Since, Cursor, Reach, Term),
    };
}
