using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Failover;

/// <summary>Decides which groups of strong state go where when a site is lost or comes back. Pure.</summary>
internal static class FailoverGroups
{
    /// <summary>
    /// The handovers still needed: a site gets the same share of the groups that prefer it as of its callers, and a site failed over while
    /// up keeps no group that another site could hold.
    /// </summary>
    public static IReadOnlyList<(SiteId To, int[] Groups)> Moves(
        SiteFailover site, IReadOnlyList<GroupOwnership> groups, FailoverPolicy policy)
    {
        if (site.Phase is FailoverPhase.Serving or FailoverPhase.LossProposed) return [];
        if (site.Share == 0)
            return !site.HandsOver ? [] :
            [
                .. groups.Where(g => g.OwnerSite == site.Site && g.IsOwnerLive).Select(g => (Group: g.Group.Value, To: Elsewhere(g, policy)))
                    .Where(g => !g.To.IsNone).GroupBy(g => g.To).Select(g => (g.Key, g.Select(m => m.Group).ToArray())),
            ];
        var own = groups.Where(g => g.PreferredSite == site.Site).ToArray();
        var share = own.Take((int)Math.Ceiling(own.Length * site.Share / 100.0));
        int[] coming = [.. share.Where(g => g.OwnerSite != site.Site).Select(g => g.Group.Value)];
        return coming.Length == 0 ? [] : [(site.Site, coming)];
    }

    private static SiteId Elsewhere(GroupOwnership group, FailoverPolicy policy) => group.InSync.Select(m => m.Site)
        .Where(s => s != group.OwnerSite && policy.Of(s).Share > 0).OrderBy(s => s != group.PreferredSite).ThenBy(s => s).FirstOrDefault();
}
