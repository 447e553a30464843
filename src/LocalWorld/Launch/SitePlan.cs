using ActiveActive.SiteLink;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>The settings for one site's processes. The roles of backing services fill it in; the hosts read it.</summary>
internal sealed class SitePlan(string site, string clusterId, string folder)
{
    /// <summary>Id of the site.</summary>
    public string Site { get; } = site;

    /// <summary>This run's Orleans cluster. Rows of silos that died with an earlier run belong to another cluster.</summary>
    public string ClusterId { get; } = clusterId;

    /// <summary>Folder of the site's data.</summary>
    public string Folder { get; } = folder;

    /// <summary>The store; set by the role that serves it.</summary>
    public string StoreConnectionString { get; set; } = "";

    /// <summary>Its further stores by number. Each is planned as if it were a site's only one, in a folder of its own.</summary>
    public Dictionary<int, SitePlan> Shards { get; } = [];

    /// <summary>ADO.NET invariant of the membership database.</summary>
    public string MembershipInvariant { get; set; } = "";

    /// <summary>The membership database.</summary>
    public string MembershipConnectionString { get; set; } = "";

    /// <summary>The user that logs in to a hub.</summary>
    public const string HubUser = "site";

    /// <summary>Address of the site's hub, <c>host:port</c>; set by the role that serves it.</summary>
    public string HubServers { get; set; } = "";

    /// <summary>Whether that hub is a redis-server, which has no log-in here and carries no application events.</summary>
    public bool HubIsRedis { get; set; }

    /// <summary>Where the same hub serves clients of Azure Event Hubs.</summary>
    public string HubNamespace { get; set; } = "";

    /// <summary>File with the password of <see cref="HubUser"/>.</summary>
    public string HubKeyFile { get; set; } = "";

    /// <summary>Addresses of the silos' ends of the site link.</summary>
    public List<Uri> LinkUrls { get; } = [];

    /// <summary>PEM files of the site link.</summary>
    public SiteLinkCertificateFiles? Certificates { get; set; }

    /// <summary>The site's Orleans dashboard.</summary>
    public Uri? DashboardUrl { get; set; }

    /// <summary>The silos' operations listeners, where a custom silo has its endpoints.</summary>
    public List<Uri> SiloUrls { get; } = [];

    /// <summary>Where the first silo of the user's program is told to serve only its own endpoints; null if nowhere.</summary>
    public Uri? ApplicationUrl { get; set; }

    /// <summary>HTTP contract of the site's gateway.</summary>
    public Uri? GatewayUrl { get; set; }

    /// <summary>Admin listener of the site's gateway.</summary>
    public Uri? AdminUrl { get; set; }

    /// <summary>Where the gateway answers the site's name server; null when there is none.</summary>
    public Uri? NamesUrl { get; set; }

    /// <summary>The site's name server in <c>dig</c> syntax; null if there is none.</summary>
    public string? NameServer { get; set; }
}
