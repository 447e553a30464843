namespace ActiveActive.Arbitration;

/// <summary>
/// Tracks which of a group's tables holds each reminder. Tables are written whole, so they are kept small, and a reminder stays in its
/// table. Not thread-safe.
/// </summary>
/// <remarks>The first release knows only the first table, so that table gets nothing the release would misread.</remarks>
/// <param name="tableBytes">Approximate size of a table.</param>
internal sealed class ReminderPlaces(int tableBytes)
{
    /// <summary>Approximate size of a reminder without its key.</summary>
    private const int EachBytes = 100;

    private readonly Dictionary<string, Place> _places = new(StringComparer.Ordinal);
    private readonly List<int> _bytes = [0];

    /// <summary>Reminders.</summary>
    public int Count => _places.Count;

    public IEnumerable<string> Keys => _places.Keys;

    /// <summary>Whether the first table is far over its target size.</summary>
    public bool IsCrowded => _bytes[0] > 2 * tableBytes;

    /// <summary>Takes a table as it was read.</summary>
    /// <returns>Keys that an earlier table also has. That copy wins: a first-release silo set it there.</returns>
    public IReadOnlyList<string> Load(int table, IEnumerable<string> keys)
    {
        while (_bytes.Count <= table) _bytes.Add(0);
        return [.. keys.Where(key => !Add(key, table))];
    }

    public bool Has(string key) => _places.ContainsKey(key);

    /// <summary>The table to write a reminder to, possibly a new one at the end. It is counted there until <see cref="Leave"/>.</summary>
    public int Enter(string key, bool isOfFirstRelease)
    {
        if (!_places.TryGetValue(key, out var place))
        {
            var table = isOfFirstRelease ? 0 : 1;
            while (table < _bytes.Count && _bytes[table] > 0 && _bytes[table] + Size(key) > tableBytes) table++;
            if (table == _bytes.Count) _bytes.Add(0);
            Add(key, table);
            place = _places[key];
        }

        place.Changes++;
        return place.Table;
    }

    /// <summary>A change is over.</summary>
    /// <param name="key">The reminder.</param>
    /// <param name="isThere">Whether the table has it now.</param>
    public void Leave(string key, bool isThere)
    {
        var place = _places[key];
        if (--place.Changes > 0 || isThere) return;
        _places.Remove(key);
        _bytes[place.Table] -= Size(key);
    }

    /// <summary>Moves the excess out of the first table, left from when it was the only one. No change may be in flight.</summary>
    /// <returns>The reminders that move, by the table they move to.</returns>
    public IReadOnlyDictionary<int, IReadOnlyList<string>> Spread()
    {
        var moves = new Dictionary<int, IReadOnlyList<string>>();
        foreach (var key in _places.Where(p => p.Value.Table == 0).Select(p => p.Key).ToArray())
        {
            if (_bytes[0] <= tableBytes) break;
            Enter(key, isOfFirstRelease: true);
            Leave(key, isThere: false);
            var table = Enter(key, isOfFirstRelease: false);
            Leave(key, isThere: true);
            if (!moves.TryGetValue(table, out var moved)) moves.Add(table, moved = new List<string>());
            ((List<string>)moved).Add(key);
        }

        return moves;
    }

    private static int Size(string key) => key.Length + EachBytes;

    private bool Add(string key, int table)
    {
        if (!_places.TryAdd(key, new(table))) return false;
        _bytes[table] += Size(key);
        return true;
    }

    private sealed class Place(int table)
    {
        public int Table => table;

        public int Changes { get; set; }
    }
}
