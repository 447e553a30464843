using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Arbitration;

/// <summary>
/// A listing that the next one builds on. Every silo lists all groups and sessions once a second, and only the sessions change: so it asks
/// for the keys written since, and keeps the rest.
/// </summary>
/// <param name="Prefix">What was listed.</param>
/// <param name="Read">The snapshot.</param>
/// <param name="AskedAt">Timestamp from before it was asked for.</param>
/// <param name="Updates">Updates since the last listing of everything.</param>
internal sealed record EtcdListing(string Prefix, ArbiterRead Read, long AskedAt, int Updates = 0)
{
    /// <summary>
    /// An etcd that was restored from a backup uses revisions a second time. A restore takes longer than this, so nothing from before it is
    /// built on.
    /// </summary>
    public static readonly TimeSpan MostAge = TimeSpan.FromSeconds(2);

    /// <summary>Bounds for how long a mistake could last, whatever its cause.</summary>
    public const int MostUpdates = 15;

    /// <summary>A smaller listing is cheap anyway, and must not displace the one of the groups.</summary>
    public const int FewestKeys = 16;

    public bool IsBaseFor(string prefix, TimeProvider time) =>
        prefix == Prefix && Updates < MostUpdates && time.GetElapsedTime(AskedAt) <= MostAge;

    /// <summary>The snapshot at a later revision; null when only a listing of everything can tell.</summary>
    /// <param name="changes">The keys written since, at that revision.</param>
    /// <param name="count">How many keys etcd has below the prefix at that revision, changed or not.</param>
    /// <param name="askedAt">Timestamp from before they were asked for.</param>
    public EtcdListing? Update(ArbiterRead changes, long count, long askedAt)
    {
        if (changes.Revision.CompareTo(Read.Revision) < 0) return null;
        ArbiterEntry[] entries =
            [.. changes.Entries.UnionBy(Read.Entries, e => e.Key, StringComparer.Ordinal).OrderBy(e => e.Key, StringComparer.Ordinal)];
        // Deletions are not reported. These are all keys that exist and all that were deleted since: with the same count, none was.
        return entries.Length == count ? new(Prefix, ArbiterRead.Found(changes.Revision, entries), askedAt, Updates + 1) : null;
    }
}
