using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Arbitration;

/// <summary>
/// The base for the next incremental listing. Every silo lists all groups and sessions once a second, and only the sessions change, so it
/// fetches just the keys written since and keeps the rest.
/// </summary>
/// <param name="Prefix">What was listed.</param>
/// <param name="Read">The snapshot.</param>
/// <param name="AskedAt">Timestamp from before it was asked for.</param>
/// <param name="Updates">Updates since the last full listing.</param>
internal sealed record EtcdListing(string Prefix, ArbiterRead Read, long AskedAt, int Updates = 0)
{
    /// <summary>
    /// An etcd restored from a backup reuses revisions. A restore takes longer than this, so no listing from before it is used as a base.
    /// </summary>
    public static readonly TimeSpan MostAge = TimeSpan.FromSeconds(2);

    /// <summary>Limits how long an error can persist, whatever its cause.</summary>
    public const int MostUpdates = 15;

    /// <summary>A smaller listing is cheap anyway, and must not displace the one of the groups.</summary>
    public const int FewestKeys = 16;

    public bool IsBaseFor(string prefix, TimeProvider time) =>
        prefix == Prefix && Updates < MostUpdates && time.GetElapsedTime(AskedAt) <= MostAge;

    /// <summary>The snapshot at a later revision; null if a full listing is needed.</summary>
    /// <param name="changes">The keys written since, at that revision.</param>
    /// <param name="count">How many keys etcd has below the prefix at that revision, changed or not.</param>
    /// <param name="askedAt">Timestamp from before they were asked for.</param>
    public EtcdListing? Update(ArbiterRead changes, long count, long askedAt)
    {
        if (changes.Revision.CompareTo(Read.Revision) < 0) return null;
        ArbiterEntry[] entries =
            [.. changes.Entries.UnionBy(Read.Entries, e => e.Key, StringComparer.Ordinal).OrderBy(e => e.Key, StringComparer.Ordinal)];
        // Deletions are not reported. These entries are all existing keys plus any deleted since, so an equal count means none was.
        return entries.Length == count ? new(Prefix, ArbiterRead.Found(changes.Revision, entries), askedAt, Updates + 1) : null;
    }
}
