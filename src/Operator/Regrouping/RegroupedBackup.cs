using System.Runtime.CompilerServices;
using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Operator.Regrouping;

/// <summary>A backup as it would be under another affinity rule (S32). The plan finds every refusal, and writes nothing.</summary>
/// <param name="backup">Its header.</param>
/// <param name="records">Reads it from its start.</param>
/// <param name="rule">The new rule.</param>
internal sealed class RegroupedBackup(
    BackupHeader backup, Func<CancellationToken, IAsyncEnumerable<BackupRecord>> records, AffinityRule rule)
{
    private const string BusyStreams = "aa.streams/";
    private const int ResultsInBatch = 64;

    /// <summary>What a store needs for a result beside its value.</summary>
    private const int ResultBytes = 100;

    private readonly AffinityRule _former = new RecordedAffinity(backup.Affinity).Rule;

    /// <summary>Their keys are digests, which do not say whose they are. So every group gets them all, until they expire (S5).</summary>
    private readonly Dictionary<UInt128, StoredRecord> _results = [];

    private readonly long[] _counts = new long[backup.Groups];
    private BackedUpGroups? _groups;
    private MadeCell[] _made = [];
    private int _planned;

    /// <summary>How much of the backup is in memory at a time, unless one group has more.</summary>
    public long BytesAtOnce { get; init; } = 256 << 20;

    /// <summary>How much the copies of the results may take in a store.</summary>
    public long MostResultBytes { get; init; } = 2L << 30;

    public string Progress => $"regrouping: {_planned} of {backup.Groups} groups read";

    /// <returns>The header for <see cref="ReadAsync"/>.</returns>
    /// <exception cref="BackupException">It cannot be regrouped.</exception>
    public async Task<BackupHeader> PlanAsync(CancellationToken cancellationToken)
    {
        try
        {
            var (reminders, outboxes) = (new RegroupedReminders(GroupOf), new RegroupedOutboxes(GroupOf));
            var streams = new List<(string List, string Key)>();
            _groups = await BackedUpGroups.MeasureAsync(backup.Groups, records, BytesAtOnce, cancellationToken).ConfigureAwait(false);
            await foreach (var (group, content) in _groups.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                var states = StatesIn(group, content).ToArray();
                foreach (var (grain, _) in states) _counts[GroupOf(grain)]++;
                reminders.Take(content);
                outboxes.Take(group, content, states);
                streams.AddRange(BusyStreamsIn(content));
                TakeResults(content);
                _planned++;
            }

            _made = [.. reminders.MakeCells(backup.Groups), .. outboxes.MakeCells(), .. MakeLists(streams)];
            foreach (var cell in _made) _counts[cell.Group]++;
            return backup with { Affinity = rule.IsNone ? null : rule.Text };
        }
        catch (Exception error) when (error is FormatException or OverflowException or ConflictException)
        {
            throw new BackupException($"it cannot be regrouped: {error.Message}");
        }
    }

    public async IAsyncEnumerable<BackupRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var groups = _groups ?? throw new InvalidOperationException("there is no plan yet.");
        await foreach (var record in records(cancellationToken).ConfigureAwait(false))
            if (record.Part != BackupPart.Strong) yield return record;

        // Stores page by position, so each record gets its own. All are above the old ones, which ETags name (S29).
        var batches = _results.Values.OrderBy(result => result.At).Chunk(ResultsInBatch).ToArray();
        var places = Array.ConvertAll(_counts, _ => groups.LastPlace);
        foreach (var (group, count) in _counts.Index()) yield return StrongRecords.Beginning(group, places[group] + count + batches.Length);
        await foreach (var (group, content) in groups.ReadAsync(cancellationToken).ConfigureAwait(false))
            foreach (var (grain, cell) in StatesIn(group, content))
                yield return Place(GroupOf(grain), cell with { State = RegroupedOutboxes.Reset(cell.State) });
        foreach (var cell in _made) yield return Place(cell.Group, new(cell.Name, 0, cell.State, []));
        for (var group = 0; group < places.Length; group++)
        {
            foreach (var batch in batches)
                yield return StrongRecords.Batch(
                    group, ++places[group], batch.Select(r => (StoredRecord.Encode(r.Key), r.Value.ToArray())));
            yield return StrongRecords.End(group, places[group]);
        }

        BackupRecord Place(int group, StoredCell cell) => StrongRecords.Cell(group, cell with { Place = ++places[group] });
    }

    private static bool ListsStreams(string cell) => cell.StartsWith(BusyStreams, StringComparison.Ordinal);

    private static IEnumerable<(string List, string Key)> BusyStreamsIn(CellSet content) =>
        from list in content.Cells.Keys.Where(ListsStreams)
        from key in Encoding.ASCII.GetString(content.StateOf(list).Span).Split('\n', StringSplitOptions.RemoveEmptyEntries)
        select (list, key);

    private IEnumerable<MadeCell> MakeLists(IEnumerable<(string List, string Key)> streams) => streams
        .GroupBy(stream => (Group: GroupOf(GrainId.Parse(AffinityRule.Streams + stream.Key)), stream.List), stream => $"{stream.Key}\n")
        .Select(lines => new MadeCell(lines.Key.Group, lines.Key.List, Encoding.ASCII.GetBytes(string.Concat(lines))));

    private int GroupOf(GrainId grain) => rule.GroupOf(grain, backup.Groups).Value;

    /// <summary>The cells that belong to a grain. Any other is the group's own, and has to be of a kind that is made anew.</summary>
    private IEnumerable<(GrainId Grain, StoredCell Cell)> StatesIn(int group, CellSet content)
    {
        foreach (var (name, cell) in content.Cells)
        {
            if (cell is { IsDeleted: true, Results.Count: 0 }) continue;
            if (RegroupedReminders.Has(name) || RegroupedOutboxes.Has(name) || ListsStreams(name)) continue;
            if (!StateRecord.TryParseCell(name, out var grain, out _) || _former.GroupOf(grain, backup.Groups).Value != group)
                throw new ConflictException($"'{name}' belongs to no grain of group {group}: use the release that has written it.");
            yield return (grain, cell.Whole());
        }
    }

    private void TakeResults(CellSet content)
    {
        foreach (var (key, result) in content.Records)
            if (!_results.TryGetValue(key, out var known) || known.At < result.At) _results[key] = new(key, result.Value.ToArray());
        if (_results.Values.Sum(result => (long)ResultBytes + result.Value.Length) * backup.Groups > MostResultBytes)
            throw new ConflictException(
                $"every group needs a copy of its {_results.Count:N0} or more results of operations, which would take over "
                + $"{MostResultBytes >> 20} MiB. Shorten Strong:ResultRetention to the time for which callers retry, and back up again.");
    }
}

/// <summary>A cell that a group has for itself.</summary>
internal sealed record MadeCell(int Group, string Name, byte[] State);
