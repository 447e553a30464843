namespace ActiveActive;

/// <summary>
/// The sites that take part in the installation, as the arbiter has them. A silo's settings may name more: one that is about to be added,
/// or one that was removed. Nothing waits for those. Only silos with an arbiter have this service. Thread-safe.
/// </summary>
internal interface ISiteList
{
    /// <summary>Whether a site takes part. True unless the arbiter is known to say otherwise.</summary>
    bool Includes(SiteId site);

    /// <summary>The same, but also true of one that was removed.</summary>
    bool HasIncluded(SiteId site);

    /// <summary>Whether work may wait for a site: it is neither removed nor far (S29).</summary>
    bool IsNeeded(SiteId site);

    /// <summary>Asks the arbiter for every site that is on the list, or was, in the order of their ids.</summary>
    /// <exception cref="ActiveActiveException">It did not answer.</exception>
    Task<IReadOnlyList<(SiteId Site, bool IsIncluded)>> ReadAsync();

    /// <summary>Removes a site. Idempotent.</summary>
    /// <exception cref="ConflictException">It owns strong state, or has the only copy of some.</exception>
    /// <exception cref="ActiveActiveException">The arbiter did not answer; safe to retry.</exception>
    Task RemoveAsync(SiteId site, string by, string reason);

    /// <summary>Undoes a removal. Idempotent.</summary>
    /// <exception cref="ConflictException">A running silo does not know the site.</exception>
    /// <exception cref="ActiveActiveException">The arbiter did not answer; safe to retry.</exception>
    Task ReadmitAsync(SiteId site);
}

/// <summary>Narrows the other sites that a silo's settings name.</summary>
/// <remarks>Never to none: a silo that was told of another site must not confirm writes as if they had a second copy.</remarks>
internal static class SiteLists
{
    /// <summary>Those that take part.</summary>
    public static SiteId[] Members(this ISiteList? list, IEnumerable<SiteId> peers) =>
        Narrow(peers, peer => list?.Includes(peer) != false);

    /// <summary>Those that take part, or once did.</summary>
    public static SiteId[] PastAndPresent(this ISiteList? list, IEnumerable<SiteId> peers) =>
        Narrow(peers, peer => list?.HasIncluded(peer) != false);

    /// <summary>Those that work may wait for. Unlike the others, it can be none.</summary>
    public static SiteId[] Needed(this ISiteList? list, IEnumerable<SiteId> peers) =>
        [.. list.PastAndPresent(peers).Where(peer => list?.IsNeeded(peer) != false)];

    private static SiteId[] Narrow(IEnumerable<SiteId> peers, Func<SiteId, bool> stays)
    {
        SiteId[] all = [.. peers];
        return all.Length > 1 && all.Where(stays).ToArray() is { Length: > 0 } some ? some : all;
    }
}
