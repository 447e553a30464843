using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>One activation's running calls. Changed in its turns. Any thread may read it, and may see a call that has ended.</summary>
internal struct CallList
{
    private Entry? _newest;

    public readonly Entry? Newest => _newest;

    public Entry Add(string method, MonotonicTime since)
    {
        var entry = new Entry(method, since) { Older = _newest };
        _newest?.Newer = entry;
        Volatile.Write(ref _newest, entry);
        return entry;
    }

    /// <summary>The entry keeps its way to the older ones, since a reader may be standing on it.</summary>
    public void Remove(Entry entry)
    {
        entry.Older?.Newer = entry.Newer;
        if (entry.Newer is { } newer) newer.Older = entry.Older;
        else _newest = entry.Older;
    }

    internal sealed class Entry(string method, MonotonicTime since)
    {
        public string Method => method;

        public MonotonicTime Since => since;

        public Entry? Older { get; set; }

        public Entry? Newer { get; set; }
    }
}
