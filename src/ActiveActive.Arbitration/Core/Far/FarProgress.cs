namespace ActiveActive.Protocol.Ownership;

/// <summary>What a holder knows of the far site's copy of its group, and what it keeps for it. Not thread-safe.</summary>
internal sealed class FarProgress
{
    /// <summary>For so long after the far site last asked, it is expected to ask again.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private (long Place, MonotonicTime AsOf)? _kept;
    private (long Place, MonotonicTime At)? _wanted;
    private MonotonicTime _copiedAt = MonotonicTime.Never;

    /// <summary>Deletions up to here are in the far site's copy.</summary>
    public long Kept => _kept?.Place ?? 0;

    /// <summary>The far site has recorded a cut at a position, with all that was acknowledged at a moment.</summary>
    public void OnKept(long place, MonotonicTime asOf) => _kept = (place, asOf);

    /// <summary>It will ask for the entries after a position.</summary>
    public void OnWanted(long place, MonotonicTime now) => _wanted = (place, now);

    /// <summary>It has read a page of cells.</summary>
    public void OnCopied(MonotonicTime now) => _copiedAt = now;

    public bool IsCopying(MonotonicTime now) => now - _copiedAt < Patience;

    /// <summary>
    /// How far the log may be trimmed. Entries wait for the far site only within the limits of <see cref="TrimLag"/>: no write ever does.
    /// </summary>
    /// <param name="committed">The committed watermark.</param>
    /// <param name="bytes">The size of the entries that are not trimmed.</param>
    /// <param name="now">The present.</param>
    public long Trimmable(long committed, long bytes, MonotonicTime now)
    {
        if (_wanted is var (place, at) && now - at < Patience && committed - place <= TrimLag.MostEntries && bytes <= TrimLag.MostBytes)
            return place;
        _wanted = null;
        return long.MaxValue;
    }

    /// <summary>What only the city has of the group (O6).</summary>
    /// <param name="committed">The committed watermark.</param>
    /// <param name="found">The one that this hold began with.</param>
    /// <param name="since">When it began.</param>
    /// <param name="now">The present.</param>
    public CityLoss Loss(long committed, long found, MonotonicTime since, MonotonicTime now)
    {
        var (place, asOf) = _kept ?? (found, since);
        return new(Math.Max(0, committed - place), committed > place ? now - asOf : TimeSpan.Zero, IsComplete: _kept is not null);
    }

    /// <summary>The age of the far site's copy, written to since or not; at least the hold's, if it has not said.</summary>
    public TimeSpan Lag(MonotonicTime since, MonotonicTime now) => now - (_kept?.AsOf ?? since);
}
