using System.Buffers;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>The calls of format 2. A refusal is an empty answer.</content>
internal static partial class StoreCodec
{
    private const byte Tidy = 1;
    private const byte BeginCopy = 2;
    private const byte Receive = 3;

    public static byte[] EncodeCells(GroupId group, StoreHolder holder, CellRequest request)
    {
        var writer = Begin(StoreCallKind.ChangeCells, 256);
        WriteLong(writer, group.Value);
        WriteText(writer, holder.Incarnation);
        WriteLong(writer, holder.Epoch.Value);
        WriteText(writer, holder.Nonce);
        switch (request)
        {
            case TidyCells tidy:
                writer.Write([Tidy]);
                WriteLong(writer, tidy.ExpiredUpTo);
                WriteLong(writer, tidy.GravesUpTo);
                WriteLong(writer, tidy.MostGraves);
                break;
            case BeginCopy begin:
                writer.Write([BeginCopy]);
                WriteLong(writer, begin.Attempt);
                WriteFlags(writer, begin.IsFull);
                WriteLong(writer, begin.Since);
                WriteText(writer, begin.Term);
                break;
            case ReceiveChanges part:
                writer.Write([Receive]);
                WritePart(writer, part);
                break;
        }

        return writer.WrittenSpan.ToArray();
    }

    public static (GroupId Group, StoreHolder Holder, CellRequest Request) DecodeCells(ReadOnlyMemory<byte> call)
    {
        var reader = Open(call, StoreCallKind.ChangeCells);
        var group = Group(reader.Long());
        var holder = new StoreHolder(reader.Text(), new Epoch(reader.Long()), reader.Text());
        CellRequest request = reader.Byte() switch
        {
            Tidy => new TidyCells(reader.Long(), reader.Long(), (int)Math.Clamp(reader.Long(), 0, int.MaxValue)),
            BeginCopy => new BeginCopy(reader.Long(), reader.Flag(), reader.Long(), reader.Text()),
            Receive => ReadPart(ref reader),
            var other => throw new FormatException($"{other} is no request to cells."),
        };
        reader.RequireEnd();
        return (group, holder, request);
    }

    public static void EncodeStanding(IBufferWriter<byte> writer, CellStanding? standing)
    {
        if (standing is null) return;
        writer.Write([Version]);
        WriteText(writer, standing.Incarnation);
        WriteLong(writer, standing.Base);
        WriteText(writer, standing.Lineage.Text);
        WriteLong(writer, standing.Horizon);
        WriteFlags(
            writer, standing.IsFormatTwo, standing.IsSettled, standing.IsMerging, standing.IsSound, standing.HasMore,
            standing.Copy is not null);
        if (standing.Copy is not { } copy) return;
        WriteText(writer, copy.Id);
        WriteFlags(writer, copy.IsFull);
        WriteLong(writer, copy.Since);
        WriteLong(writer, copy.Cursor);
        WriteLong(writer, copy.Reach);
        WriteText(writer, copy.Term);
    }

    public static CellStanding? DecodeStanding(ReadOnlyMemory<byte> answer)
    {
        if (answer.IsEmpty) return null;
        var reader = new BodyReader(answer);
        RequireVersion(reader.Byte());
        var standing = new CellStanding(reader.Text(), reader.Long(), new(reader.Text()), reader.Long())
        {
            IsFormatTwo = reader.Flag(), IsSettled = reader.Flag(), IsMerging = reader.Flag(), IsSound = reader.Flag(),
            HasMore = reader.Flag(),
            Copy = reader.Flag() ? new(reader.Text(), reader.Flag(), reader.Long(), reader.Long(), reader.Long(), reader.Text()) : null,
        };
        reader.RequireEnd();
        return standing;
    }

    private static void WriteCompletion(IBufferWriter<byte> writer, CopyCompletion completion)
    {
        WriteText(writer, completion.Copy);
        WriteLong(writer, completion.Horizon);
        WriteText(writer, completion.Lineage.Text);
    }

    private static void WritePart(IBufferWriter<byte> writer, ReceiveChanges part)
    {
        WriteText(writer, part.Copy);
        WriteLong(writer, part.Cursor);
        WriteLong(writer, part.Reach);
        WriteText(writer, part.Term);
        WriteInt(writer, part.Cells.Count);
        foreach (var cell in part.Cells)
        {
            WriteCell(writer, cell);
            WriteFlags(writer, cell.HasOnlyResults);
            WriteInt(writer, cell.Patches.Count);
            foreach (var patch in cell.Patches) WriteBytes(writer, patch.Span);
        }

        WriteInt(writer, part.Batches.Count);
        foreach (var batch in part.Batches)
        {
            WriteLong(writer, batch.Place);
            WriteInt(writer, batch.Records.Count);
            foreach (var record in batch.Records)
            {
                writer.Write(StoredRecord.Encode(record.Key));
                WriteBytes(writer, record.Value.Span);
            }
        }
    }

    private static ReceiveChanges ReadPart(ref BodyReader reader)
    {
        var (copy, cursor, reach, term) = (reader.Text(), reader.Long(), reader.Long(), reader.Text());
        var cells = new StoredCell[reader.Count(LeastCell)];
        for (var i = 0; i < cells.Length; i++)
        {
            var (cell, hasOnlyResults) = (ReadCell(ref reader), reader.Flag());
            var patches = new ReadOnlyMemory<byte>[reader.Count(4)];
            for (var k = 0; k < patches.Length; k++) patches[k] = reader.Bytes();
            cells[i] = cell with { HasOnlyResults = hasOnlyResults, Patches = patches };
        }

        var batches = new RecordBatch[reader.Count(12)];
        for (var i = 0; i < batches.Length; i++)
        {
            var (place, records) = (reader.Long(), new StoredRecord[reader.Count(StoredRecord.KeyBytes + 4)]);
            for (var k = 0; k < records.Length; k++) records[k] = StoredRecord.Read(reader.Key(), reader.Bytes());
            batches[i] = new(place, records);
        }

        return new(copy, cursor, reach, term, cells, batches);
    }

    private static void WriteFlags(IBufferWriter<byte> writer, params ReadOnlySpan<bool> flags)
    {
        foreach (var flag in flags) writer.Write([flag ? (byte)1 : (byte)0]);
    }
}
