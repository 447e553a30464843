using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <summary>What the oldest entries of a log add up to, so that a trim writes each cell once. Pure.</summary>
internal sealed record Fold(bool IsFormatTwo, Lineage Lineage, CellData[] Cells, BatchData[] Batches)
{
    /// <summary>A batch is copied as a whole.</summary>
    private const int BatchRecords = 512;

    private const int BatchBytes = 128 << 10;

    /// <exception cref="FormatException">An entry is in a format that this version does not know.</exception>
    public static Fold Of(LogData log)
    {
        Step[] steps = [.. log.Entries.Select((entry, i) => new Step(log.Base + 1 + i, new(entry.Epoch), CommitBody.Decode(entry.Body)))];
        var isFormatTwo = log.IsFormatTwo || steps.Any(step => step.Body.Term is not null);
        var before = log.IsFormatTwo || log.Base == 0 ? new(log.Lineage) : Lineage.Empty.With(Lineage.TermOf(new(log.BaseEpoch)), log.Base);
        var after = steps.Aggregate(before, (lineage, step) => lineage.With(step.Body.Term ?? Lineage.TermOf(step.Epoch), step.Place));
        return new(
            isFormatTwo, isFormatTwo ? after : Lineage.Empty,
            [.. steps.GroupBy(step => step.Body.Cell, (cell, own) => CellOf(cell, [.. own]), StringComparer.Ordinal)],
            [.. BatchesOf(steps)]);
    }

    private static CellData CellOf(string name, Step[] steps)
    {
        var results = new Dictionary<OperationId, ReadOnlyMemory<byte>>();
        foreach (var (_, _, body) in steps)
        {
            foreach (var operation in body.Forgotten) results.Remove(operation);
            foreach (var result in body.Results) results[result.Operation] = result.Record;
        }

        var whole = Array.FindLastIndex(steps, step => !step.Body.IsPatch);
        var (place, state) = whole < 0 ? (CellData.Nowhere, default) : (steps[whole].Place, steps[whole].Body.State);
        return new(
            IdOf(name), Utf8(name), steps[^1].Place, place, state,
            [.. steps.Skip(whole + 1).Select(step => new PatchData(step.Place, step.Body.State))], [.. results.Select(ResultData.Of)],
            [.. steps.SelectMany(step => step.Body.Forgotten).Select(operation => operation.Value)]);
    }

    private static IEnumerable<BatchData> BatchesOf(Step[] steps)
    {
        var (records, bytes) = (new List<StoredRecord>(), 0);
        foreach (var (place, _, body) in steps)
        {
            records.AddRange(body.Records);
            bytes += body.Records.Sum(record => record.Value.Length);
            if (records.Count < BatchRecords && bytes < BatchBytes && place < steps[^1].Place) continue;
            yield return BatchData.Of(place, records);
            (records, bytes) = ([], 0);
        }
    }

    private sealed record Step(long Place, Epoch Epoch, CommitBody Body);
}
