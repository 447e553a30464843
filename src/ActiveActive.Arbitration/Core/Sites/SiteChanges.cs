using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>Judges, from one listing of the arbiter, whether a site may join or leave.</summary>
/// <remarks>
/// These rules spare operators an outage. No guarantee rests on them, so a change between the listing and the act does no harm: a holder
/// never drops its own store from a set, and drops one that it cannot reach before it acknowledges a write.
/// </remarks>
internal sealed class SiteChanges
{
    private readonly OwnershipView _view = new();

    public SiteChanges(IReadOnlyCollection<ArbiterEntry> listing) => _view.OnListing(listing, default, default);

    /// <summary>The list; null if there are no groups.</summary>
    public ListedSites? Sites => _view.Sites;

    public Authority Authority => _view.Authority;

    public RecordedAffinity Affinity => _view.Affinity;

    /// <inheritdoc cref="OwnershipView.Followers"/>
    public IReadOnlyList<SiteId> Followers => _view.Followers;

    public IEnumerable<GroupRecord> Groups => _view.Groups.Select(group => _view.Group(group).Record);

    /// <summary>Those that have not ended.</summary>
    public IEnumerable<SeenSession> Sessions => _view.Sessions.Where(session => !session.Record.IsTombstone);

    /// <summary>A site with a store in some in-sync set that a silo's settings lack; null if there is none.</summary>
    public SiteId? FindUnknown(IEnumerable<SiteId> configured) => Groups.SelectMany(group => group.InSync).Select(member => member.Site)
        .Where(site => Sites!.Includes(site)).Except(configured).Order().Cast<SiteId?>().FirstOrDefault();

    /// <summary>
    /// If a site is not on the list: the sessions of silos that cannot work with it. A second site is always let in: silos of one
    /// or two sites do not say which they know.
    /// </summary>
    public IReadOnlyList<SeenSession> Unaware(SiteId site) => Sites is not { } list || list.Includes(site) || list.Members.Count() < 2
        ? [] : [.. Sessions.Where(session => list.Includes(session.Site) && session.Record.Sites?.Contains(site) != true)];

    /// <summary>The sessions of a site's silos that use its first store.</summary>
    public IReadOnlyList<SeenSession> SessionsOf(SiteId site) =>
        [.. Sessions.Where(session => session.Site == site && ((session.Record.Stores ?? 1) & 1) != 0)];

    /// <summary>The sessions of a site's silos that hold groups.</summary>
    public IReadOnlyList<SeenSession> HoldersIn(SiteId site) =>
        [.. Sessions.Where(session => Groups.Any(group => group.Holder == new SiloIncarnation(site, session.Silo, session.Record.Nonce)))];

    /// <summary>How many groups no other site on the list has in full.</summary>
    public int CountOnlyIn(SiteId site) => Groups.Count(group => group.InSync.Any(member => member.Site == site)
        && !group.InSync.Any(member => member.Site != site && Sites!.Includes(member.Site)));

    /// <summary>Those of an earlier listing's sessions that have been renewed since, so that their silos run.</summary>
    public IReadOnlyList<SeenSession> Renewed(IEnumerable<SeenSession> earlier) =>
    [
        .. earlier.Where(before => _view.Session(before.Site, before.Silo)?.Record is { IsTombstone: false } now
            && now.Nonce == before.Record.Nonce && now.Renewals > before.Record.Renewals),
    ];
}
