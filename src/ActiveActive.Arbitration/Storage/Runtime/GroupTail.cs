using System.Runtime.InteropServices;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// The entries of one hold that are committed, but not yet in its own store's cells. Changed within the engine's steps, and read from any
/// thread.
/// </summary>
internal sealed class GroupTail(int filterBytes)
{
    private readonly Lock _gate = new();
    private readonly List<(LogEntry Entry, CommitBody Body)> _entries = [];
    private readonly Dictionary<string, long> _last = new(StringComparer.Ordinal);
    private readonly KnownNames _names = new(filterBytes);
    private long _start;
    private TrimPlan? _plan;

    /// <summary>Its entries follow this position.</summary>
    public long Start => Volatile.Read(ref _start);

    /// <summary>No acknowledged write is beyond this position.</summary>
    public long End
    {
        get
        {
            lock (_gate) return _start + _entries.Count;
        }
    }

    public int Count => _entries.Count;

    /// <summary>The size of their states and results.</summary>
    public long Bytes { get; private set; }

    /// <summary>The term at <see cref="Start"/>; null until it is read from the store, or an entry is trimmed.</summary>
    public string? TermBefore { get; private set; }

    public static int SizeOf(CommitBody body) => body.State.Length
        + (body.Records.Count == 0 ? 0 : body.Records.Sum(static record => StoredRecord.KeyBytes + record.Value.Length));

    public void Begin(long place)
    {
        lock (_gate)
        {
            _start = place;
            _names.Begin(place);
        }
    }

    public void Add(LogEntry entry, CommitBody body)
    {
        lock (_gate)
        {
            _entries.Add((entry, body));
            _last[body.Cell] = entry.Sequence;
            _names.OnEntry(entry.Sequence, body.Cell);
            Bytes += SizeOf(body);
        }
    }

    /// <summary>Drops the entries that the store has put into its cells, and tells their results so.</summary>
    public void Trim(long upTo, GroupResults results)
    {
        lock (_gate)
        {
            var count = (int)Math.Clamp(upTo - _start, 0, _entries.Count);
            foreach (var (entry, body) in _entries.Take(count))
            {
                Bytes -= SizeOf(body);
                results.OnTrimmed(body);
                if (_last[body.Cell] == entry.Sequence) _last.Remove(body.Cell);
            }

            if (count > 0) (_start, TermBefore) = (_start + count, TermOf(_entries[count - 1]));
            _entries.RemoveRange(0, count);
            _plan = null;
        }
    }

    /// <summary>Within a step: the plan for a store that has trimmed up to a position, which it need not be known to have.</summary>
    /// <returns>Null if there is nothing to trim, or an entry is in format 1: its term is the epoch that the store has given it.</returns>
    public TrimPlan? Plan(long trimmed, long upTo)
    {
        var (from, to) = (Math.Max(trimmed, _start), Math.Min(upTo, End));
        if (_plan is { } last && (last.From, last.To) == (from, to)) return last;
        var entries = to > from ? CollectionsMarshal.AsSpan(_entries)[(int)(from - _start)..(int)(to - _start)] : [];
        foreach (var (_, body) in entries)
            if (body.Term is null) return null;
        return _plan = entries.IsEmpty ? null : TrimPlan.Of(entries);
    }

    /// <summary>Takes what the store knows of the entries that earlier holders have trimmed.</summary>
    public void OnLineage(Lineage lineage)
    {
        lock (_gate) TermBefore ??= lineage.TermAt(_start);
    }

    /// <summary>What it says of a cell.</summary>
    public List<(long Place, CommitBody Body)> Of(string cell)
    {
        lock (_gate) return _last.ContainsKey(cell) ? Select((_, body) => body.Cell == cell) : [];
    }

    public List<(long Place, CommitBody Body)> After(long place)
    {
        lock (_gate) return Select((at, _) => at > place);
    }

    /// <summary><see cref="Start"/>, and the position of each cell's last entry.</summary>
    public (long Start, Dictionary<string, long> Last) Places()
    {
        lock (_gate) return (_start, new(_last, StringComparer.Ordinal));
    }

    /// <summary>The entries after a position, up to another. Enumerate them while no step runs.</summary>
    /// <returns>Null if they are no longer in memory, or this history has another term at that position.</returns>
    public IEnumerable<LogEntry>? EntriesAfter(long place, string term, long upTo)
    {
        var index = place - _start;
        if (index < 0 || index > _entries.Count) return null;
        var own = index == 0 ? TermBefore : TermOf(_entries[(int)index - 1]);
        return place == 0 || (term.Length > 0 && term == own)
            ? _entries.Skip((int)index).Select(kept => kept.Entry).TakeWhile(entry => entry.Sequence <= upTo) : null;
    }

    /// <inheritdoc cref="KnownNames"/>
    public bool MayExist(string name)
    {
        lock (_gate) return _names.MayExist(name);
    }

    /// <summary>After which position it wants to hear another store's names; null if it wants none.</summary>
    public long? WantedNames()
    {
        lock (_gate) return _names.WantsMore ? _names.Learned : null;
    }

    public void OnNames(long after, long upTo, IEnumerable<StoredCell> cells)
    {
        lock (_gate) _names.OnPage(after, upTo, cells.Select(cell => cell.Name));
    }

    private static string TermOf((LogEntry Entry, CommitBody Body) kept) => kept.Body.Term ?? Lineage.TermOf(kept.Entry.Epoch);

    private List<(long Place, CommitBody Body)> Select(Func<long, CommitBody, bool> which) =>
        [.. _entries.Where(kept => which(kept.Entry.Sequence, kept.Body)).Select(kept => (kept.Entry.Sequence, kept.Body))];
}
