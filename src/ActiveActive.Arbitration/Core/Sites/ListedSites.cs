using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// The list of sites in one listing of the arbiter. A site is on it once a group names it or one of its silos has had a session, until an
/// operator removes it. So installations of earlier releases have a list too. Immutable.
/// </summary>
/// <param name="Known">Every site that is on the list, or was.</param>
/// <param name="Removed">Those that an operator has removed.</param>
internal sealed record ListedSites(IReadOnlySet<SiteId> Known, IReadOnlySet<SiteId> Removed)
{
    /// <summary>The sites on the list, by id.</summary>
    public IEnumerable<SiteId> Members => Known.Where(Includes).Order();

    /// <returns>Null without groups: the installation is not created yet, or the arbiter has lost its data.</returns>
    public static ListedSites? Of(IEnumerable<GroupRecord> groups, IEnumerable<SiteId> withSessions, IReadOnlySet<SiteId> removed)
    {
        var known = new HashSet<SiteId>();
        foreach (var group in groups)
        {
            known.Add(group.PreferredSite);
            foreach (var member in group.InSync) known.Add(member.Site);
        }

        if (known.Count == 0) return null;
        known.UnionWith(withSessions);
        return new(known, removed);
    }

    /// <summary>The sites that a listing marks as removed.</summary>
    public static HashSet<SiteId> RemovedIn(IEnumerable<ArbiterEntry> listing)
    {
        var removed = new HashSet<SiteId>();
        foreach (var entry in listing)
            if (OwnershipKeys.TryParseRemoval(entry.Key, out var site)) removed.Add(site);
        return removed;
    }

    public bool Includes(SiteId site) => Known.Contains(site) && !Removed.Contains(site);
}

/// <summary>What the removal of a site leaves at the arbiter.</summary>
/// <param name="Operator">Who did it.</param>
/// <param name="Reason">Why, in the operator's words.</param>
/// <param name="At">When.</param>
internal sealed record SiteRemoval(string Operator, string Reason, DateTimeOffset At);
