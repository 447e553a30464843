using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <content>Which sites take part in ownership.</content>
public sealed partial class SiloOwnership
{
    /// <summary>The site that the settings declare far; none if there is none.</summary>
    internal SiteId FarSite { get; init; }

    /// <summary>Whether there is such a site, and it is not promoted.</summary>
    internal bool HasFarSite => !FarSite.IsNone && IsFar(FarSite);

    /// <summary>The arbiter's list of sites; null until a listing has shown groups.</summary>
    internal ListedSites? ListedSites => _view.Sites;

    /// <summary>The sites whose stores belong in every in-sync set.</summary>
    internal IReadOnlyList<SiteId> Members => _members;

    /// <summary>Which arbiter decides, as last listed. The city's has only a copy, which may be outdated.</summary>
    internal Authority Authority => _view.Authority.IsCopy ? Authority.Initial : _view.Authority;

    /// <summary>Whether a site follows the others, outside every in-sync set.</summary>
    internal bool IsFar(SiteId site) => Authority.State != AuthorityState.Far && (site == FarSite || _view.Followers.Contains(site));

    /// <remarks>The only other site is missed even if it has never run: until it does, strong state has one copy.</remarks>
    private bool IsMember(SiteId site) => !IsFar(site) && !Authority.Fenced.Contains(site)
        && (_view.Sites is not { } list || (_sites.Count > 2 ? list.Includes(site) : !list.Removed.Contains(site)));

    /// <summary>
    /// Whether the last listing says which sites are fenced for a group as it is at this revision (S24). A promotion opens the groups
    /// first, and a silo that was promoted before may go on asking the far arbiter for a moment.
    /// </summary>
    private bool KnowsFencesFor(ArbiterRevision group) =>
        Authority.State == AuthorityState.City || (Authority.State == AuthorityState.Far && group.CompareTo(_view.ListedRevision) <= 0);

    /// <summary>A removed or far site takes a group only if no other can.</summary>
    private bool LeavesToOthers(GroupRecord record) =>
        (_view.Sites?.Removed.Contains(_self.Site) == true || IsFar(_self.Site)) && record.InSync.Any(m => _members.Contains(m.Site));
}
