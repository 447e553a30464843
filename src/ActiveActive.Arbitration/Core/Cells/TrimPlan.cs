using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// What the oldest entries of a log add up to, so that a store writes each cell once and reads no entry's fields. It has no value itself,
/// and only says where each is. Pure.
/// </summary>
/// <param name="From">The position that the entries follow.</param>
/// <param name="To">That of the last.</param>
/// <param name="IsFormatTwo">Whether one of them is in format 2.</param>
/// <param name="Terms">Each term with its first position.</param>
/// <param name="Cells">The cells that they change.</param>
/// <param name="Batches">Their records.</param>
internal sealed record TrimPlan(long From, long To, bool IsFormatTwo, TermStart[] Terms, PlannedCell[] Cells, PlannedBatch[] Batches)
{
    /// <summary>A batch is copied as a whole.</summary>
    private const int BatchRecords = 512;
    private const int BatchBytes = 128 << 10;

    /// <param name="entries">Consecutive ones; at least one. It takes as many as one trim may.</param>
    public static TrimPlan Of(ReadOnlySpan<(LogEntry Entry, CommitBody Body)> entries)
    {
        var (cells, terms) = (new Dictionary<string, PlannedCell>(entries.Length, StringComparer.Ordinal), new List<TermStart>());
        var (batches, records) = (new List<PlannedBatch>(), new List<PlannedRecord>());
        var (from, bytes, recordBytes, isFormatTwo) = (entries[0].Entry.Sequence - 1, 0L, 0L, false);
        var to = from;
        foreach (var (entry, body) in entries[..Math.Min(entries.Length, GroupLog.MaxTrim)])
        {
            if (bytes >= GroupLog.MaxTrimBytes) break;
            (to, bytes, isFormatTwo) = (entry.Sequence, bytes + entry.Body.Length, isFormatTwo || body.Term is not null);
            var term = body.Term ?? Lineage.TermOf(entry.Epoch);
            if (terms is [] || terms[^1].Term != term) terms.Add(new(term, to));
            cells[body.Cell] = After(cells.GetValueOrDefault(body.Cell), entry, body);
            for (var (i, end) = (0, body.BytesAfterState - sizeof(ushort)); i < body.Records.Count; i++)
            {
                var record = body.Records[i];
                end -= StoredRecord.KeyBytes + sizeof(int) + record.Value.Length;
                records.Add(new(record.Key, new(to, end, record.Value.Length)));
                recordBytes += record.Value.Length;
            }

            if (records.Count < BatchRecords && recordBytes < BatchBytes) continue;
            batches.Add(new(to, [.. records]));
            (records, recordBytes) = ([], 0);
        }

        if (records.Count > 0) batches.Add(new(to, [.. records]));
        return new(from, to, isFormatTwo, [.. terms], [.. cells.Values.Select(WithoutOverwritten)], [.. batches]);
    }

    /// <summary>Of the state the last whole one counts, and the patches after it.</summary>
    private static PlannedCell After(PlannedCell before, LogEntry entry, CommitBody body)
    {
        var state = new EntrySlice(entry.Sequence, body.BytesAfterState, body.State.Length);
        if (before.Steps is null && !body.IsPatch && body.Results.Count + body.Forgotten.Count == 0) return new(body.Cell, state, null);
        var steps = before.Steps ?? (before.Name is null ? [] : [new(CellStepKind.Whole, "", before.Last)]);
        steps.Add(new(body.IsPatch ? CellStepKind.Patch : CellStepKind.Whole, "", state));
        foreach (var operation in body.Forgotten) steps.Add(new(CellStepKind.Forgotten, operation.Value, new(entry.Sequence, 0, 0)));
        var end = entry.Body.Length - body.BytesBeforeResults;
        foreach (var (operation, record) in body.Results)
        {
            end -= BodyWriter.SizeOf(operation.Value) + sizeof(int) + record.Length;
            steps.Add(new(CellStepKind.Result, operation.Value, new(entry.Sequence, end, record.Length)));
        }

        return new(body.Cell, state, steps);
    }

    private static PlannedCell WithoutOverwritten(PlannedCell cell)
    {
        if (cell.Steps?.FindLast(step => step.Kind == CellStepKind.Whole).Value.Place is { } whole)
            cell.Steps.RemoveAll(step => step.Kind is CellStepKind.Whole or CellStepKind.Patch && step.Value.Place < whole);
        return cell;
    }
}

/// <summary>Some bytes of an entry, counted from its end: stores put different things before it.</summary>
/// <param name="Place">The entry's position.</param>
/// <param name="Following">How many bytes of the entry follow them.</param>
/// <param name="Length">How many they are.</param>
internal readonly record struct EntrySlice(long Place, int Following, int Length);

internal readonly record struct TermStart(string Term, long Place);

/// <summary>What a trim makes of one cell.</summary>
/// <param name="Name">The cell.</param>
/// <param name="Last">The state or the patch in its last entry.</param>
/// <param name="Steps">In their order; null if it only gets that whole state.</param>
internal readonly record struct PlannedCell(string Name, EntrySlice Last, List<CellStep>? Steps);

internal readonly record struct CellStep(CellStepKind Kind, string Operation, EntrySlice Value);

/// <summary>Sent as numbers, to the other site and to <c>cells-fold.lua</c>.</summary>
internal enum CellStepKind : byte
{
    Whole = 1,
    Patch = 2,
    Result = 3,
    Forgotten = 4,
}

/// <summary>Records that are stored and copied together, under the position of the last entry that they come from.</summary>
internal readonly record struct PlannedBatch(long Place, PlannedRecord[] Records);

internal readonly record struct PlannedRecord(UInt128 Key, EntrySlice Value);
