namespace ActiveActive.Silo.Web.Core;

/// <summary>What the owner of a shard knows: its committed pages, and when their entries were used. Pure; not thread-safe.</summary>
internal sealed class CacheShard
{
    private readonly CachePage[] _pages = [.. Enumerable.Repeat(CachePage.Empty, CachePage.Pages)];
    private readonly Dictionary<string, long> _usedAt = [];

    public long Bytes { get; private set; }

    public CachePage this[int number] => _pages[number];

    /// <summary>Takes a page that is committed.</summary>
    public void Note(int number, CachePage page)
    {
        foreach (var entry in _pages[number].Entries)
            if (page.Find(entry.Key) is null) _usedAt.Remove(entry.Key);
        Bytes += page.Bytes - _pages[number].Bytes;
        _pages[number] = page;
    }

    /// <summary>Notes a read or a write of an entry that one of the pages has.</summary>
    public void NoteUse(string key, long now) => _usedAt[key] = now;

    public bool HasExpired(CacheEntry entry, long now) => entry.HasExpired(now, _usedAt.TryGetValue(entry.Key, out var at) ? at : null);

    /// <summary>A page without what has expired, and with a change.</summary>
    /// <param name="page">The page.</param>
    /// <param name="now">The time.</param>
    /// <param name="removed">Entries to leave out.</param>
    /// <param name="added">An entry in place of any with its key.</param>
    /// <param name="mostBytes">What a cell holds. Other entries make room for the added one.</param>
    public CachePage Change(CachePage page, long now, Predicate<CacheEntry> removed, CacheEntry? added, long mostBytes)
    {
        var kept = page.Entries.Where(entry => !HasExpired(entry, now) && !removed(entry) && entry.Key != added?.Key).ToList();
        while (added is not null && kept.Count > 0 && kept.Sum(entry => entry.Bytes) + added.Bytes > mostBytes)
            kept.Remove(kept.MinBy(LastUse)!);
        if (added is null) return kept.Count == page.Entries.Count ? page : new(kept);
        return new([.. kept, added]);
    }

    /// <summary>The entries that must go for the shard to fit: first the expired ones, then those that were used longest ago.</summary>
    public IReadOnlyList<CacheEntry> Excess(long room, long now)
    {
        if (Bytes <= room) return [];
        // A little more, so that not every write has to sort them all.
        var (excess, wanted) = (new List<CacheEntry>(), Bytes - room + (room / 256));
        foreach (var entry in _pages.SelectMany(page => page.Entries).OrderBy(entry => HasExpired(entry, now) ? 0 : LastUse(entry)))
        {
            excess.Add(entry);
            wanted -= entry.Bytes;
            if (wanted <= 0) break;
        }

        return excess;
    }

    private long LastUse(CacheEntry entry) => _usedAt.GetValueOrDefault(entry.Key, entry.UsedBy - (entry.Sliding / 4));
}
