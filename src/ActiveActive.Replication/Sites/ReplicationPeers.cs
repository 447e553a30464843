using ActiveActive.EventHubs;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>The other sites, and the two ways to them: the site link and the hubs. Thread-safe.</summary>
internal sealed class ReplicationPeers
{
    private readonly ReplicationOptions _options;
    private readonly Lazy<ISiteLink> _link;
    private readonly Lazy<ISiteList?> _siteList;
    private readonly Dictionary<SiteId, (string Name, int Partitions)> _hubs = [];

    public ReplicationPeers(
        ISiteIdentity identity, IOptions<ReplicationOptions> options, IOptions<SiteLinkOptions> linkOptions, IServiceProvider services)
    {
        _options = options.Value;
        // Resolved late: the link creates its handlers, which need this class, and the site list needs the link.
        _link = new(services.GetRequiredService<ISiteLink>);
        _siteList = new(services.GetService<ISiteList>);
        OwnSite = identity.Site;
        PageBytes = Math.Min(PullHandler.PageBytes, linkOptions.Value.MaxPayloadBytes / 2);
        _hubs[OwnSite] = Describe(_options.Hub!);
        foreach (var (peer, hub) in _options.Peers) _hubs[peer] = Describe(hub);
    }

    public SiteId OwnSite { get; }

    /// <summary>The peers that the settings name.</summary>
    public IEnumerable<SiteId> All => _options.Peers.Keys;

    /// <summary>The peers that take part. Nothing waits for the others.</summary>
    public SiteId[] Members => SiteList.Members(All);

    /// <summary>The members, and any other peer that is connected, and so may have writes.</summary>
    public IEnumerable<SiteId> MembersAndConnected => _options.Peers.Count < 2 ? All : Members.Union(All.Where(IsConnected));

    public ISiteLink Link => _link.Value;

    /// <summary>Null without an arbiter.</summary>
    public ISiteList? SiteList => _siteList.Value;

    /// <summary>Bytes of one page for another site. Leaves room in a message for the entry that fills the page, and for encoding.</summary>
    public int PageBytes { get; }

    public bool IsConnected(SiteId peer) => Link.Peers.Any(other => other.Site == peer && other.Status.IsConnected);

    /// <summary>Name of a site's hub, under which its events are signed.</summary>
    public string HubName(SiteId site) => _hubs[site].Name;

    /// <summary>Number of partitions of a site's hub.</summary>
    public int HubPartitions(SiteId site) => _hubs[site].Partitions;

    private (string Name, int Partitions) Describe(Action<EventHubStreamOptions> configure)
    {
        var hub = new EventHubStreamOptions();
        configure(hub);
        const string EntityPath = "EntityPath=";
        var name = hub.Hub
            ?? hub.ConnectionString?.Split(';').FirstOrDefault(
                p => p.StartsWith(EntityPath, StringComparison.OrdinalIgnoreCase))?[EntityPath.Length..] ?? "";
        return (ReplicatedKeys.Qualify(name, _options.Store.Keys.Count), hub.PartitionCount ?? ReplicationOptions.DefaultHubPartitions);
    }
}
