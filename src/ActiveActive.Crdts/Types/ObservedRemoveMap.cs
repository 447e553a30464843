using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Crdts;

/// <summary>
/// A map whose values merge. A removal takes only what it saw; concurrent writes under the key stay. A key is present while its value holds
/// a dot.
/// </summary>
/// <typeparam name="TKey">The keys.</typeparam>
/// <typeparam name="TValue">The values: any type of this library, maps included.</typeparam>
/// <typeparam name="TKeyCodec">How keys are ordered and written.</typeparam>
/// <remarks>Immutable: sorted arrays. Reading a key is O(log n), merging O(n). Almeida et al. (2018), section 7.3 ("ORMap"); no tombstones,
/// as in Bieniusa et al., "An optimized conflict-free replicated set" (INRIA RR-8083, 2012).</remarks>
public sealed class ObservedRemoveMap<TKey, TValue, TKeyCodec> : IDotStore<ObservedRemoveMap<TKey, TValue, TKeyCodec>>
    where TValue : class, IDotStore<TValue> where TKeyCodec : IValueCodec<TKey>
{
    private readonly TKey[] _keys;
    private readonly TValue[] _values;

    private ObservedRemoveMap(TKey[] keys, TValue[] values) => (_keys, _values) = (keys, values);

    /// <inheritdoc/>
    public static ObservedRemoveMap<TKey, TValue, TKeyCodec> Empty { get; } = new([], []);

    /// <inheritdoc/>
    public bool IsEmpty => _keys.Length == 0;

    /// <summary>Number of keys present.</summary>
    public int Count => _keys.Length;

    /// <summary>Keys present, in order.</summary>
    public IReadOnlyList<TKey> Keys => Array.AsReadOnly(_keys);

    /// <inheritdoc/>
    public HlcTimestamp LatestStamp
    {
        get
        {
            HlcTimestamp latest = default;
            foreach (var value in _values) latest = HlcTimestamp.Max(latest, value.LatestStamp);
            return latest;
        }
    }

    /// <summary>Whether the key is present.</summary>
    public bool ContainsKey(TKey key) => Find(key) >= 0;

    /// <summary>The value of a key; false when it is not present.</summary>
    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        var at = Find(key);
        value = at >= 0 ? _values[at] : null;
        return at >= 0;
    }

    /// <summary>The delta of a change under a key.</summary>
    /// <param name="mutation">Names the write.</param>
    /// <param name="key">The key; its value is empty before the first change.</param>
    /// <param name="change">Gets the value and returns its delta.</param>
    public ObservedRemoveMap<TKey, TValue, TKeyCodec> Update(
        MutationContext mutation, TKey key, Func<TValue, MutationContext, TValue> change)
    {
        var delta = change(TryGet(key, out var value) ? value : TValue.Empty, mutation);
        return delta.IsEmpty ? Empty : new ObservedRemoveMap<TKey, TValue, TKeyCodec>([key], [delta]);
    }

    /// <summary>Combines the deltas of several values.</summary>
    /// <param name="deltas">By key; any order, no duplicates.</param>
    internal static ObservedRemoveMap<TKey, TValue, TKeyCodec> Of(IReadOnlyCollection<KeyValuePair<TKey, TValue>> deltas)
    {
        var sorted = deltas.Where(delta => !delta.Value.IsEmpty).ToArray();
        Array.Sort(sorted, static (x, y) => TKeyCodec.Compare(x.Key, y.Key));
        return sorted.Length == 0 ? Empty : new([.. sorted.Select(delta => delta.Key)], [.. sorted.Select(delta => delta.Value)]);
    }

    /// <summary>A map of keys in order, and values that are not empty.</summary>
    internal static ObservedRemoveMap<TKey, TValue, TKeyCodec> OfSorted(TKey[] keys, TValue[] values) =>
        keys.Length == 0 ? Empty : new(keys, values);

    /// <summary>The keys, in order.</summary>
    internal ReadOnlySpan<TKey> KeySpan => _keys;

    /// <summary>The values, in the order of their keys.</summary>
    internal ReadOnlySpan<TValue> ValueSpan => _values;

    /// <summary>With other values under some keys; an empty one takes its key out.</summary>
    /// <param name="changes">Any order, no duplicates. It is sorted.</param>
    internal ObservedRemoveMap<TKey, TValue, TKeyCodec> With(List<KeyValuePair<TKey, TValue>> changes)
    {
        changes.Sort(static (x, y) => TKeyCodec.Compare(x.Key, y.Key));
        var (keys, values, from) = (new List<TKey>(_keys.Length + changes.Count), new List<TValue>(_keys.Length + changes.Count), 0);
        foreach (var (key, value) in changes)
        {
            var found = Find(key, from);
            keys.AddRange(_keys.AsSpan(from..(found >= 0 ? found : ~found)));
            values.AddRange(_values.AsSpan(from..(found >= 0 ? found : ~found)));
            from = found >= 0 ? found + 1 : ~found;
            if (value.IsEmpty) continue;
            keys.Add(key);
            values.Add(value);
        }

        return keys.Count == 0 && from == _keys.Length
            ? Empty : new([.. keys, .. _keys.AsSpan(from)], [.. values, .. _values.AsSpan(from)]);
    }

    /// <summary>The delta of a removal; nothing when the key is not present.</summary>
    public ObservedRemoveMap<TKey, TValue, TKeyCodec> Remove(MutationContext mutation, TKey key)
    {
        if (TryGet(key, out var value)) value.Replace(mutation);
        return Empty;
    }

    /// <summary>The delta of the removal of every key present.</summary>
    public ObservedRemoveMap<TKey, TValue, TKeyCodec> Clear(MutationContext mutation)
    {
        Replace(mutation);
        return Empty;
    }

    /// <inheritdoc/>
    public ObservedRemoveMap<TKey, TValue, TKeyCodec> Join(
        ObservedRemoveMap<TKey, TValue, TKeyCodec> other, CausalContext seen, CausalContext otherSeen)
    {
        // Made at the first difference: a map that the other side leaves alone stays the same object.
        var (keys, values) = ((List<TKey>?)null, (List<TValue>?)null);
        for (int i = 0, j = 0; i < _keys.Length || j < other._keys.Length;)
        {
            var order = i == _keys.Length ? 1 : j == other._keys.Length ? -1 : TKeyCodec.Compare(_keys[i], other._keys[j]);
            var mine = order <= 0 ? _values[i] : TValue.Empty;
            var joined = mine.Join(order >= 0 ? other._values[j] : TValue.Empty, seen, otherSeen);
            if (keys is null && !ReferenceEquals(joined, mine))
            {
                (keys, values) = (new(_keys.Length + other._keys.Length), new(_keys.Length + other._keys.Length));
                keys.AddRange(_keys.AsSpan(0, i));
                values.AddRange(_values.AsSpan(0, i));
            }

            if (keys is not null && !joined.IsEmpty)
            {
                keys.Add(order <= 0 ? _keys[i] : other._keys[j]);
                values!.Add(joined);
            }

            if (order <= 0) i++;
            if (order >= 0) j++;
        }

        return keys is null ? this : keys.Count == 0 ? Empty : new ObservedRemoveMap<TKey, TValue, TKeyCodec>([.. keys], [.. values!]);
    }

    /// <inheritdoc/>
    public static int FieldCount => TValue.FieldCount;

    /// <inheritdoc/>
    public void Compare(
        ObservedRemoveMap<TKey, TValue, TKeyCodec> before, ObservedRemoveMap<TKey, TValue, TKeyCodec> arrived, MergeFindings findings)
    {
        // A delta has few of the keys, a full state nearly all: look for each at the last position first, then in the rest.
        var (at, was) = (0, 0);
        for (var i = 0; i < arrived._keys.Length; i++)
        {
            var key = arrived._keys[i];
            if (!Seek(key, ref at)) continue;
            var value = _values[at];
            var old = before.Seek(key, ref was) ? before._values[was] : TValue.Empty;
            if (ReferenceEquals(value, old)) continue;
            var from = findings.Count;
            value.Compare(old, arrived._values[i], findings);
            if (findings.Count > from) findings.InKey<TKey, TKeyCodec>(from, key);
        }
    }

    /// <inheritdoc/>
    public ObservedRemoveMap<TKey, TValue, TKeyCodec> Restore(MutationContext mutation, CrdtReader place) =>
        Update(mutation, TKeyCodec.Read(place), (value, m) => value.Restore(m, place));

    /// <inheritdoc/>
    public void Replace(MutationContext mutation)
    {
        foreach (var value in _values) value.Replace(mutation);
    }

    /// <inheritdoc/>
    public void Write(CrdtWriter writer)
    {
        writer.Enter();
        writer.WriteVarint((ulong)_keys.Length);
        for (var i = 0; i < _keys.Length; i++)
        {
            TKeyCodec.Write(writer, _keys[i]);
            _values[i].Write(writer);
        }

        writer.Leave();
    }

    /// <inheritdoc/>
    public static ObservedRemoveMap<TKey, TValue, TKeyCodec> Read(CrdtReader reader)
    {
        reader.Enter();
        var (keys, values) = (new List<TKey>(), new List<TValue>()); // grown as read: a count alone reserves nothing
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            var key = TKeyCodec.Read(reader);
            if (keys.Count > 0 && TKeyCodec.Compare(keys[^1], key) >= 0) throw new CrdtFormatException("keys are not in order.");
            var value = TValue.Read(reader);
            if (value.IsEmpty) throw new CrdtFormatException("a key without a value.");
            keys.Add(key);
            values.Add(value);
        }

        reader.Leave();
        return keys.Count == 0 ? Empty : new ObservedRemoveMap<TKey, TValue, TKeyCodec>([.. keys], [.. values]);
    }

    /// <summary>Seeks a key at or after a position; if it is absent, stops at its insertion point.</summary>
    private bool Seek(TKey key, ref int at)
    {
        for (var end = Math.Min(at + 2, _keys.Length); at < end; at++)
        {
            var order = TKeyCodec.Compare(_keys[at], key);
            if (order >= 0) return order == 0;
        }

        var found = Find(key, at);
        at = found >= 0 ? found : ~found;
        return found >= 0;
    }

    private int Find(TKey key, int from = 0)
    {
        var (low, high) = (from, _keys.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = TKeyCodec.Compare(_keys[middle], key);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }

        return ~low;
    }
}
