using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Operator.Regrouping;

/// <summary>Reads each group of a backup as a store would have it after a restore.</summary>
/// <remarks>A group's last entries stand at the end of the file. So it is read once for as many groups as fit into memory.</remarks>
internal sealed class BackedUpGroups
{
    private readonly Func<CancellationToken, IAsyncEnumerable<BackupRecord>> _records;
    private readonly List<List<int>> _portions = [[]];

    private BackedUpGroups(Func<CancellationToken, IAsyncEnumerable<BackupRecord>> records) => _records = records;

    /// <summary>The highest position in any group's log.</summary>
    public long LastPlace { get; private set; }

    /// <exception cref="FormatException">A record makes no sense.</exception>
    public static async Task<BackedUpGroups> MeasureAsync(
        int groups, Func<CancellationToken, IAsyncEnumerable<BackupRecord>> records, long bytesAtOnce, CancellationToken cancellationToken)
    {
        const int EachBytes = 400;
        var (measured, sizes) = (new BackedUpGroups(records), new long[groups]);
        await foreach (var record in records(cancellationToken).Where(one => one.Part == BackupPart.Strong).ConfigureAwait(false))
        {
            if (record.Section < 0 || record.Section >= groups) throw new FormatException($"there is no group {record.Section}.");
            sizes[record.Section] += EachBytes + record.Fields.Sum(field => field.Value.Length);
            if (record.Name.Length == 0) measured.LastPlace = Math.Max(measured.LastPlace, StrongRecords.PlaceOf(record));
        }

        foreach (var (group, size) in sizes.Index())
        {
            if (group > 0 && measured._portions[^1].Sum(other => sizes[other]) + size > bytesAtOnce) measured._portions.Add([]);
            measured._portions[^1].Add(group);
        }

        return measured;
    }

    /// <exception cref="FormatException">A record makes no sense.</exception>
    public async IAsyncEnumerable<(int Group, CellSet Content)> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var portion in _portions)
        {
            var readings = portion.ToDictionary(group => group, _ => new Reading());
            await foreach (var record in _records(cancellationToken).ConfigureAwait(false))
                if (record.Part == BackupPart.Strong) readings.GetValueOrDefault(record.Section)?.Take(Detach(record));
            foreach (var group in portion) yield return (group, readings[group].Content);
        }
    }

    /// <summary>A field would keep its whole block of the file in memory.</summary>
    private static BackupRecord Detach(BackupRecord record) =>
        record with { Fields = [.. record.Fields.Select(field => field with { Value = field.Value.ToArray() })] };

    /// <summary>See <see cref="StrongRecords"/>.</summary>
    private sealed class Reading
    {
        /// <summary>Null in format 1, which has no entries.</summary>
        private long? _place;

        public CellSet Content { get; private set; } = new();

        public void Take(BackupRecord record)
        {
            switch (StrongRecords.KindOf(record))
            {
                case StrongRecordKind.Beginning:
                    Content = new();
                    _place = StrongRecords.PlaceOf(record);
                    break;
                case StrongRecordKind.Cell when _place is null:
                    Content.Add(StrongRecords.CellOf(record));
                    break;
                case StrongRecordKind.Cell:
                    Content.Put(StrongRecords.CellOf(record));
                    break;
                case StrongRecordKind.Batch:
                    Content.Put(StrongRecords.BatchOf(record));
                    break;
                case StrongRecordKind.Entry when StrongRecords.PlaceOf(record) is var next && next == _place + 1:
                    Content.Apply(next, StrongRecords.BodyOf(record));
                    _place = next;
                    break;
                case StrongRecordKind.End when _place is null || _place == StrongRecords.PlaceOf(record):
                    break;
                default:
                    throw new FormatException($"group {record.Section} lacks the entry after {_place}.");
            }
        }
    }
}
