using ActiveActive.Arbitration;

namespace ActiveActive.Protocol.Ownership;

/// <summary>One generation of a group's cells and records, in memory. A deleted cell stays as a grave, without a state.</summary>
internal sealed class CellSet
{
    private readonly Dictionary<string, StoredCell> _cells = new(StringComparer.Ordinal);
    private readonly SortedSet<Change> _changes = [];
    private readonly SortedSet<Change> _graves = [];
    private readonly Dictionary<UInt128, StoredRecord> _records = [];
    private readonly Dictionary<long, RecordKeys> _batches = [];

    public IReadOnlyDictionary<string, StoredCell> Cells => _cells;

    public IReadOnlyDictionary<UInt128, StoredRecord> Records => _records;

    /// <summary>The last position that it contains.</summary>
    public long Newest => _changes.Count == 0 ? 0 : _changes.Max.Place;

    /// <summary>With its patches; empty if there is none.</summary>
    public ReadOnlyMemory<byte> StateOf(string cell) => _cells.TryGetValue(cell, out var found) ? found.Whole().State : default;

    /// <summary>Folds an entry in. A cell that is ahead of it keeps its state.</summary>
    public void Apply(long place, CommitBody body)
    {
        var known = _cells.GetValueOrDefault(body.Cell) ?? StoredCell.None(body.Cell);
        Set(Merged(known.After(place, body), body.Results.Select(r => KeyValuePair.Create(r.Operation, r.Record)), body.Forgotten));
        if (body.Records.Count > 0) Put(new RecordBatch(place, body.Records));
    }

    /// <summary>Takes a cell of a copy, or a part of one.</summary>
    public void Put(StoredCell cell)
    {
        if (!_cells.TryGetValue(cell.Name, out var known) || known.Place < cell.Place) Set(cell);
        else if (known.Place == cell.Place) Set(cell.HasOnlyResults ? Merged(known, cell.Results, []) : Merged(cell, known.Results, []));
    }

    /// <summary>Takes a cell of a copy in format 1, where results only add up.</summary>
    public void Add(StoredCell cell) => Set(
        _cells.TryGetValue(cell.Name, out var known)
            ? Merged(known.Place >= cell.Place && known.Place > 0 ? known : cell with { Results = known.Results }, cell.Results, [])
            : cell);

    public void Put(RecordBatch batch)
    {
        if (batch.Records.Count == 0) return;
        var known = _batches.GetValueOrDefault(batch.Place) ?? new(batch.Place, 0, []);
        _batches[batch.Place] = new(
            batch.Place, Math.Max(known.At, batch.Records.Max(r => r.At)), [.. known.Keys.Union(batch.Records.Select(r => r.Key))]);
        _changes.Add(new(batch.Place, null));
        foreach (var record in batch.Records)
            if (!_records.TryGetValue(record.Key, out var before) || before.At <= record.At) _records[record.Key] = record;
    }

    /// <summary>Takes everything of a copy.</summary>
    public void Put(CellSet copy)
    {
        foreach (var cell in copy._cells.Values) Put(cell);
        foreach (var place in copy._batches.Keys) Put(copy.Batch(place));
    }

    /// <summary>What was last changed after a position, up to a limit.</summary>
    /// <param name="after">The position.</param>
    /// <param name="last">Nothing later is read.</param>
    /// <param name="most">About how many cells and batches.</param>
    public (long UpTo, List<StoredCell> Cells, List<RecordBatch> Batches) Changes(long after, long last, int most)
    {
        var (cells, batches, place) = (new List<StoredCell>(), new List<RecordBatch>(), after);
        foreach (var change in After(after).TakeWhile(change => change.Place <= last))
        {
            if (change.Place > place && cells.Count + batches.Count >= most) return (change.Place - 1, cells, batches);
            place = change.Place;
            if (change.Cell is null) batches.Add(Batch(place));
            else cells.Add(_cells[change.Cell]);
        }

        return (last, cells, batches);
    }

    public List<RecordKeys> Keys(long after, int most) =>
        [.. After(after).Where(change => change.Cell is null).Take(most).Select(change => _batches[change.Place])];

    /// <summary>Drops results no newer than a time, be they records or in cells.</summary>
    public void Expire(long upTo)
    {
        foreach (var batch in _batches.Values.Where(batch => batch.At <= upTo).ToArray())
        {
            foreach (var key in batch.Keys)
                if (_records.TryGetValue(key, out var record) && record.At <= upTo) _records.Remove(key);
            _batches.Remove(batch.Place);
            _changes.Remove(new(batch.Place, null));
        }

        foreach (var cell in _cells.Values.Where(cell => cell.Results.Count > 0).ToArray())
            Set(cell with { Results = [.. cell.Results.Where(result => new StoredResult(result.Key, result.Value).At > upTo)] });
    }

    /// <summary>Forgets the oldest deletions, as <see cref="TidyCells"/> says, but none after a position.</summary>
    /// <returns>The position of the last one; 0 if there was none.</returns>
    public long ForgetGraves(TidyCells tidy, long last)
    {
        var horizon = 0L;
        while (_graves.Count > 0 && _graves.Min is var grave && grave.Place <= last
            && (grave.Place <= tidy.GravesUpTo || _graves.Count > tidy.MostGraves))
        {
            horizon = grave.Place;
            _graves.Remove(grave);
            _changes.Remove(grave);
            _cells.Remove(grave.Cell!);
        }

        return horizon;
    }

    private static StoredCell Merged(
        StoredCell cell, IEnumerable<KeyValuePair<OperationId, ReadOnlyMemory<byte>>> results, IEnumerable<OperationId> forgotten)
    {
        var merged = cell.Results.ToDictionary();
        foreach (var operation in forgotten) merged.Remove(operation);
        foreach (var (operation, record) in results) merged[operation] = record;
        return cell with { Results = [.. merged] };
    }

    private SortedSet<Change> After(long place) => _changes.GetViewBetween(new(place + 1, null), new(long.MaxValue, null));

    private RecordBatch Batch(long place) =>
        new(place, [.. _batches[place].Keys.Where(_records.ContainsKey).Select(key => _records[key])]);

    private void Set(StoredCell cell)
    {
        if (_cells.TryGetValue(cell.Name, out var known))
        {
            _changes.Remove(new(known.Place, cell.Name));
            _graves.Remove(new(known.Place, cell.Name));
        }

        _cells[cell.Name] = cell;
        _changes.Add(new(cell.Place, cell.Name));
        if (cell is { IsDeleted: true, Results.Count: 0 }) _graves.Add(new(cell.Place, cell.Name));
    }

    /// <summary>The last change of a cell, or a batch of records if it names none.</summary>
    private readonly record struct Change(long Place, string? Cell) : IComparable<Change>
    {
        public int CompareTo(Change other) => Place != other.Place ? Place.CompareTo(other.Place) : string.CompareOrdinal(Cell, other.Cell);
    }
}
