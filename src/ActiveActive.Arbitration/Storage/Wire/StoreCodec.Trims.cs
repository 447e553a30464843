using System.Buffers;
using System.Buffers.Binary;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>A batch of trims, each with its <see cref="TrimPlan"/> if it has one. Positions in a plan count from its start.</content>
internal static partial class StoreCodec
{
    private const int LeastTrim = 25;
    private const int SliceBytes = 12;

    /// <param name="trims">With one nonce and one store incarnation.</param>
    public static ReadOnlyMemory<byte> EncodeTrims(IReadOnlyList<GroupAppend> trims)
    {
        var writer = BeginBatch(StoreCallKind.Trims, trims, trims.Sum(static one => 128 + (64 * one.Request.Plan?.Cells.Length ?? 0)));
        foreach (var trim in trims)
        {
            WriteLong(writer, trim.Group.Value);
            WriteLong(writer, trim.Request.Epoch.Value);
            WriteLong(writer, trim.Request.Trim);
            writer.Write([trim.Request.Plan is null ? (byte)0 : (byte)1]);
            if (trim.Request.Plan is { } plan) WritePlan(writer, plan);
        }

        return writer.WrittenMemory;
    }

    public static GroupAppend[] DecodeTrims(ReadOnlyMemory<byte> call)
    {
        var reader = Open(call, StoreCallKind.Trims);
        var (nonce, incarnation, trims) = ReadBatchHead(ref reader, LeastTrim);
        for (var i = 0; i < trims.Length; i++)
        {
            var (group, epoch, upTo) = (Group(reader.Long()), new Epoch(reader.Long()), reader.Long());
            trims[i] = new(group, new(0, StoreRequestKind.Trim, epoch, nonce)
            {
                StoreIncarnation = incarnation,
                Trim = upTo,
                Plan = reader.Flag() ? ReadPlan(ref reader, upTo) : null,
            });
        }

        reader.RequireEnd();
        return trims;
    }

    /// <summary>Only entries in format 2 have a plan that is the same for every store.</summary>
    private static void WritePlan(ArrayBufferWriter<byte> writer, TrimPlan plan)
    {
        WriteLong(writer, plan.From);
        WriteInt(writer, plan.Terms.Length);
        foreach (var (term, place) in plan.Terms)
        {
            WriteText(writer, term);
            WriteInt(writer, (int)(place - plan.From));
        }

        WriteInt(writer, plan.Cells.Length);
        foreach (var (name, last, steps) in plan.Cells)
        {
            WriteText(writer, name);
            WriteSlice(last);
            WriteInt(writer, steps?.Count ?? 0);
            for (var i = 0; i < steps?.Count; i++)
            {
                writer.Write([(byte)steps[i].Kind]);
                WriteText(writer, steps[i].Operation);
                WriteSlice(steps[i].Value);
            }
        }

        WriteInt(writer, plan.Batches.Length);
        foreach (var (place, records) in plan.Batches)
        {
            WriteInt(writer, (int)(place - plan.From));
            WriteInt(writer, records.Length);
            foreach (var (key, value) in records)
            {
                BinaryPrimitives.WriteUInt128LittleEndian(writer.GetSpan(StoredRecord.KeyBytes), key);
                writer.Advance(StoredRecord.KeyBytes);
                WriteSlice(value);
            }
        }

        void WriteSlice(EntrySlice slice)
        {
            WriteInt(writer, (int)(slice.Place - plan.From));
            WriteInt(writer, slice.Following);
            WriteInt(writer, slice.Length);
        }
    }

    private static TrimPlan ReadPlan(ref BodyReader reader, long to)
    {
        var from = reader.Long();
        if (from < 0 || from >= to || to - from > GroupLog.MaxTrim) throw new FormatException($"no trim goes from {from} to {to}.");
        var terms = new TermStart[reader.Count(least: 6)];
        for (var i = 0; i < terms.Length; i++) terms[i] = new(reader.Text(), Place(ref reader));
        var cells = new PlannedCell[reader.Count(least: 6 + SliceBytes)];
        for (var i = 0; i < cells.Length; i++)
        {
            var (name, last, count) = (reader.Text(), Slice(ref reader), reader.Count(least: 3 + SliceBytes));
            cells[i] = new(name, last, count == 0 ? null : new(count));
            while (count-- > 0) cells[i].Steps!.Add(new(Kind(reader.Byte()), reader.Text(), Slice(ref reader)));
        }

        var batches = new PlannedBatch[reader.Count(least: 8)];
        for (var i = 0; i < batches.Length; i++)
        {
            batches[i] = new(Place(ref reader), new PlannedRecord[reader.Count(StoredRecord.KeyBytes + SliceBytes)]);
            foreach (ref var record in batches[i].Records.AsSpan()) record = new(reader.Key(), Slice(ref reader));
        }

        return new(from, to, IsFormatTwo: true, terms, cells, batches);

        long Place(ref BodyReader fields) =>
            fields.Size() is > 0 and var offset && offset <= to - from ? from + offset : throw new FormatException("no trimmed position.");

        EntrySlice Slice(ref BodyReader fields) => new(Place(ref fields), fields.Size(), fields.Size());

        static CellStepKind Kind(byte kind) =>
            Enum.IsDefined((CellStepKind)kind) ? (CellStepKind)kind : throw new FormatException($"{kind} is no step of a trim.");
    }
}
