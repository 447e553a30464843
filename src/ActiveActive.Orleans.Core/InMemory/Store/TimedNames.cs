namespace ActiveActive.Silo.InMemory;

/// <summary>Names with a time each, in the order of time and name. Not thread-safe.</summary>
internal sealed class TimedNames
{
    /// <summary>The order of every store. It differs from the ordinal one in that surrogates come last.</summary>
    public static readonly Comparer<string> Utf8Order = Comparer<string>.Create(static (one, other) =>
    {
        var at = one.AsSpan().CommonPrefixLength(other);
        return at == one.Length || at == other.Length ? one.Length - other.Length
            : (char.IsSurrogate(one[at]), one[at]).CompareTo((char.IsSurrogate(other[at]), other[at]));
    });

    private static readonly Comparer<(string Name, long At)> ByTime = Comparer<(string Name, long At)>.Create(
        static (one, other) => one.At != other.At ? one.At.CompareTo(other.At) : Utf8Order.Compare(one.Name, other.Name));

    private readonly Dictionary<string, long> _times = [];
    private readonly SortedSet<(string Name, long At)> _ordered = new(ByTime);

    public int Count => _times.Count;

    /// <summary>0 if there is none.</summary>
    public long OldestTime => _ordered.Min.At;

    public IEnumerable<(string Name, long At)> OldestFirst => _ordered;

    public IEnumerable<(string Name, long At)> LatestFirst(long until) => _ordered.Reverse().SkipWhile(entry => entry.At > until);

    public bool Contains(string name) => _times.ContainsKey(name);

    public void Set(string name, long at)
    {
        Remove(name);
        _ordered.Add((name, _times[name] = at));
    }

    public void Remove(string name)
    {
        if (_times.Remove(name, out var at)) _ordered.Remove((name, at));
    }

    /// <returns>How many were removed.</returns>
    public int KeepLatest(int most)
    {
        var before = Count;
        while (Count > most) Remove(_ordered.Min.Name);
        return before - Count;
    }
}

/// <summary>Deletes rows by a condition, where a dictionary is the table.</summary>
internal static class Rows
{
    /// <returns>The values that were removed.</returns>
    public static TValue[] RemoveAll<TKey, TValue>(this Dictionary<TKey, TValue> table, Func<KeyValuePair<TKey, TValue>, bool> goes)
        where TKey : notnull
    {
        var rows = table.Where(goes).ToArray();
        foreach (var row in rows) table.Remove(row.Key);
        return Array.ConvertAll(rows, row => row.Value);
    }
}
