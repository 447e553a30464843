using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace ActiveActive.Protocol.Ownership;

/// <summary>Tells without a round trip that no other store has a cell, so that a new grain is really new (S28). Not thread-safe.</summary>
/// <remarks>It has the names that this hold has seen in its log, and learns the earlier ones from another store, page by page.</remarks>
internal sealed class KnownNames(int mostBytes)
{
    private RecordFilter _filter = new(mostBytes);
    private long _start;

    /// <summary>It has the names that the other store last changed up to here.</summary>
    public long Learned { get; private set; }

    public bool WantsMore => Learned < _start && !IsFull;

    private bool IsFull => _filter.IsBlind(0);

    /// <summary>Begins anew: it will be told of every entry after a position.</summary>
    public void Begin(long place) => (_filter, _start, Learned) = (new(mostBytes), place, 0);

    public void OnEntry(long place, string name)
    {
        Add(name);
        // Most of its names may be of states that are long deleted.
        if (IsFull && Learned >= _start) Begin(place);
    }

    public void OnPage(long after, long upTo, IEnumerable<string> names)
    {
        if (!WantsMore || after > Learned) return;
        foreach (var name in names) Add(name);
        Learned = Math.Max(Learned, upTo);
    }

    public bool MayExist(string name) => Learned < _start || _filter.MayContain(KeyOf(name), 0);

    private static UInt128 KeyOf(string name) => XxHash128.HashToUInt128(MemoryMarshal.AsBytes(name.AsSpan()));

    private void Add(string name)
    {
        if (KeyOf(name) is var key && !_filter.MayContain(key, 0)) _filter.Add(key, at: 1);
    }
}
