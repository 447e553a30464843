using System.ComponentModel;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Application;
using ActiveActive.Gateway.Callers;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Dns;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;
using ActiveActive.Security;

namespace ActiveActive.Gateway.Hosting;

/// <summary>All settings of this host, bound and validated together before anything starts.</summary>
internal sealed record GatewaySettings
{
    /// <summary>Lines of <c>--help</c>.</summary>
    public static HostHelp Help { get; } = new("gateway", "the HTTP contract, the admin endpoints and the console of one site.",
    [
        .. OptionsSection.Describe<GatewayOptions>("Gateway"),
        .. OptionsSection.Describe<ClusterOptions>("Clusters:{site}"),
        .. TlsSettings.Help,
        .. CallerSettings.Help,
        .. OperatorSettings.Help,
        .. OptionsSection.Describe<DnsOptions>("Dns"),
        .. OptionsSection.Describe<DrillOptions>("Drills"),
        .. OptionsSection.Describe<WorldOptions>("World"),
        .. OptionsSection.Describe<TestingOptions>("Testing"),
    ]);

    /// <summary>Section <c>Gateway</c>.</summary>
    public required GatewayOptions Gateway { get; init; }

    /// <summary>Section <c>World</c>.</summary>
    public required WorldOptions World { get; init; }

    /// <summary>Section <c>Testing</c>.</summary>
    public required TestingOptions Testing { get; init; }

    /// <summary>All sites, and the local one.</summary>
    public required KnownSites Sites { get; init; }

    /// <summary>The clusters by site.</summary>
    public required IReadOnlyDictionary<SiteId, ClusterSettings> Clusters { get; init; }

    /// <summary>The other gateways by name.</summary>
    public required IReadOnlyDictionary<string, Uri> Peers { get; init; }

    /// <summary>The application's web servers; none if the gateway forwards nothing.</summary>
    public IReadOnlyList<ServerAddress> Application { get; init; } = [];

    /// <summary>Listener of the HTTP contract.</summary>
    public required Listener Public { get; init; }

    /// <summary>Listener of the admin endpoints and the console.</summary>
    public required Listener Admin { get; init; }

    /// <summary>Listener of the dashboard; null when it is switched off.</summary>
    public Listener? Dashboard { get; init; }

    /// <summary>Control endpoint of the local world; null when there is none.</summary>
    public Uri? Control { get; init; }

    /// <summary>The answers for name servers; null when switched off.</summary>
    public DnsSettings? Dns { get; init; }

    /// <summary>The drill settings.</summary>
    public DrillSettings Drills { get; init; } = new(null, null, []);

    /// <summary>Its certificates.</summary>
    public GatewayTls Tls { get; init; } = new(null, null);

    /// <summary>Warnings about the settings, for every start.</summary>
    public IReadOnlyList<ConfigurationProblem> Warnings { get; init; } = [];

    /// <summary>Who the operators are.</summary>
    public OperatorSettings Operators { get; init; } = new(new OperatorOptions(), [], null, null);

    /// <summary>Who the callers are.</summary>
    public required CallerSettings Callers { get; init; }

    /// <summary>Reads the settings.</summary>
    /// <param name="application">The application's configuration.</param>
    /// <param name="areListed">Whether silos are found in the clusters' membership databases.</param>
    /// <exception cref="ConfigurationException">They are invalid; all problems are listed.</exception>
    public static GatewaySettings Read(IConfiguration application, bool areListed = true)
    {
        var problems = new ConfigurationProblems();
        var configuration = new SettingsView(application, problems);
        var gateway = OptionsSection.Bind<GatewayOptions>(configuration, "Gateway", problems);
        var world = OptionsSection.Bind<WorldOptions>(configuration, "World", problems);
        var testing = OptionsSection.Bind<TestingOptions>(configuration, "Testing", problems);
        var dns = OptionsSection.Bind<DnsOptions>(configuration, "Dns", problems);
        var drills = OptionsSection.Bind<DrillOptions>(configuration, "Drills", problems);
        var tls = TlsSettings.Read(configuration, ServiceRoles.Gateway, problems);
        var clusters = ClusterSettings.ReadAll(configuration, gateway, tls, areListed, problems);
        var callers = CallerSettings.Read(configuration, gateway, problems);
        var parsed = GatewaySettingsValidator.Validate(gateway, world, testing, clusters, callers, problems);
        var names = DnsSettings.Read(dns, parsed?.Sites, problems);
        var made = DrillSettings.Read(drills, parsed?.Sites, problems);
        var certificates = GatewayTls.Read(gateway, dns, world, tls, problems);
        var operators = OperatorSettings.Read(configuration, problems);
        var servers = ApplicationSettings.Read(gateway, clusters.Keys, tls, problems);
        configuration.RefuseUnknownSections(problems);
        problems.ThrowIfAny();
        return parsed! with
        {
            Dns = names,
            Drills = made,
            Tls = certificates,
            Operators = operators,
            Application = servers,
            Warnings = problems.Warnings,
        };
    }
}

/// <summary>Section <c>World</c>: sources that know more about the processes than clusters do. All optional.</summary>
public sealed class WorldOptions
{
    /// <summary>A <c>world.json</c> that supplies pids and addresses.</summary>
    [Description("a world.json that supplies pids and addresses; optional")]
    public string File { get; set; } = "";

    /// <summary>Control endpoint of the local world; without it faults cannot be injected.</summary>
    [Description("control endpoint of the local world; without it /admin/faults answers 501")]
    public string ControlUrl { get; set; } = "";

    /// <summary>File with the key of the control endpoint. Required with <see cref="ControlUrl"/>.</summary>
    [Description("file with the key of the control endpoint")]
    public string ControlKeyFile { get; set; } = "";
}

/// <summary>Section <c>Testing</c>.</summary>
public sealed class TestingOptions
{
    /// <summary>Whether the <c>/test</c> endpoints are part of the public listener.</summary>
    [Description("serve the /test endpoints")]
    public bool Enabled { get; set; }
}

/// <summary>Validates all sections together.</summary>
internal static class GatewaySettingsValidator
{
    private const int MaxPeers = 16;

    /// <returns>The parsed settings; null if a problem prevents parsing.</returns>
    public static GatewaySettings? Validate(
        GatewayOptions gateway, WorldOptions world, TestingOptions testing, IReadOnlyDictionary<SiteId, ClusterSettings> clusters,
        CallerSettings callers, ConfigurationProblems problems)
    {
        problems.Require(ClusterSettings.IsName(gateway.Name), "Gateway:Name", gateway.Name, ClusterSettings.NameRule);
        ValidateNumbers(gateway, problems);
        problems.Require(
            gateway.SessionCookie.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'), "Gateway:SessionCookie", gateway.SessionCookie,
            "letters, digits, '-' and '_'.");
        var listeners = ValidateListeners(gateway, problems);
        problems.Require(gateway.AdminKeyFile.Length > 0, "Gateway:AdminKeyFile", gateway.AdminKeyFile,
            "the admin listener never works without a key: name a file, which is created if missing.");
        problems.Require(gateway.DataFolder.Length > 0, "Gateway:DataFolder", gateway.DataFolder,
            "the traffic policy and the audit log have to survive a restart: name a folder, which is created if missing.");
        var peers = ValidatePeers(gateway.Peers, problems);
        // Replicas of a gateway all get the same list.
        peers.Remove(gateway.Name);
        var control = ValidateWorld(world, problems);
        if (problems.All.Count > 0) return null;
        return new GatewaySettings
        {
            Gateway = gateway,
            World = world,
            Testing = testing,
            Sites = new KnownSites(SiteId.Parse(gateway.Site), clusters.Keys),
            Clusters = clusters,
            Peers = peers,
            Public = listeners.Public!,
            Admin = listeners.Admin!,
            Dashboard = listeners.Dashboard,
            Control = control,
            Callers = callers,
        };
    }

    private static void ValidateNumbers(GatewayOptions gateway, ConfigurationProblems problems)
    {
        foreach (var (key, value, least) in new[]
        {
            ("Gateway:MaxConcurrentRequests", gateway.MaxConcurrentRequests, 1),
            ("Gateway:MaxQueuedRequests", gateway.MaxQueuedRequests, 0),
            ("Gateway:MaxConnections", gateway.MaxConnections, 1),
        })
            problems.Require(value >= least && value <= 100_000, key, value, $"{least} to 100000.");
        ClusterSettings.ValidateDuration(
            "Gateway:LeaveTime", gateway.LeaveTime, TimeSpan.Zero, TimeSpan.FromMinutes(5), problems);
        ClusterSettings.ValidateDuration(
            "Gateway:ShutdownTimeout", gateway.ShutdownTimeout, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5), problems);
    }

    private static (Listener? Public, Listener? Admin, Listener? Dashboard) ValidateListeners(
        GatewayOptions gateway, ConfigurationProblems problems)
    {
        var open = Parse("Gateway:PublicUrl", gateway.PublicUrl);
        var admin = Parse("Gateway:AdminUrl", gateway.AdminUrl);
        var dashboard = gateway.DashboardUrl.Length > 0 ? Parse("Gateway:DashboardUrl", gateway.DashboardUrl) : null;
        const string Remedy = "has the port of another listener; give each its own port.";
        if (open is not null && admin is not null) problems.Require(!admin.Collides(open), "Gateway:AdminUrl", gateway.AdminUrl, Remedy);
        if (dashboard is not null)
            problems.Require(
                !(open?.Collides(dashboard) ?? false) && !(admin?.Collides(dashboard) ?? false), "Gateway:DashboardUrl",
                gateway.DashboardUrl, Remedy);
        return (open, admin, dashboard);

        Listener? Parse(string key, string value) =>
            problems.Require(Listener.TryParse(value, out var listener), key, value, Listener.Expected) ? listener : null;
    }

    private static Dictionary<string, Uri> ValidatePeers(Dictionary<string, string> peers, ConfigurationProblems problems)
    {
        problems.Require(peers.Count <= MaxPeers, "Gateway:Peers", peers.Count, $"at most {MaxPeers} other gateways.");
        var parsed = new Dictionary<string, Uri>(StringComparer.Ordinal);
        foreach (var (name, url) in peers)
            if (problems.Require(
                TryParseUrl(url, out var uri), $"Gateway:Peers:{name}", url,
                "the admin listener of another gateway: http://HOST:PORT without a path."))
                parsed[name] = uri!;
        return parsed;
    }

    private static Uri? ValidateWorld(WorldOptions world, ConfigurationProblems problems)
    {
        if (world.ControlUrl.Length == 0) return null;
        problems.Require(
            TryParseUrl(world.ControlUrl, out var control), "World:ControlUrl", world.ControlUrl, "http://HOST:PORT without a path.");
        problems.Require(
            world.ControlKeyFile.Length > 0, "World:ControlKeyFile", world.ControlKeyFile,
            "World:ControlUrl is set and requires a key: name its file.");
        return control;
    }

    private static bool TryParseUrl(string text, out Uri? url) =>
        Uri.TryCreate(text, UriKind.Absolute, out url) && (url.Scheme is "http" or "https") && url.PathAndQuery == "/"
        && url.UserInfo.Length == 0;
}

/// <summary>A gateway's certificates.</summary>
/// <param name="Own">For silos, other gateways and operators; null when there is none.</param>
/// <param name="Public">For callers; the same, unless they get one from a CA they trust.</param>
internal sealed record GatewayTls(WatchedFiles<TlsCredentials>? Own, WatchedFiles<TlsCredentials>? Public)
{
    /// <summary>Reads them, and checks listeners and peers against the plain-text rule.</summary>
    public static GatewayTls Read(
        GatewayOptions gateway, DnsOptions dns, WorldOptions world, TlsSettings tls, ConfigurationProblems problems)
    {
        var open = gateway.PublicCertificateFile.Length == 0 ? tls.Own : TlsSettings.Open(
            "Gateway:PublicCertificateFile", gateway.PublicCertificateFile, problems,
            () => TlsCredentials.Follow(gateway.PublicCertificateFile, gateway.PublicPrivateKeyFile, authority: null));
        foreach (var (key, url, certificate) in new[]
        {
            ("Gateway:PublicUrl", gateway.PublicUrl, open), ("Gateway:AdminUrl", gateway.AdminUrl, tls.Own),
            ("Gateway:DashboardUrl", gateway.DashboardUrl, tls.Own), ("Dns:Url", dns.Url, tls.Own),
        })
        {
            tls.Rule.Check(key, url);
            if (Listener.TryParse(url, out var listener) && listener.IsTls)
                problems.Require(certificate is not null, key, url, $"needs a certificate: {TlsSettings.SetFiles}.");
        }

        foreach (var (name, url) in gateway.Peers) tls.Rule.Check($"Gateway:Peers:{name}", url);
        tls.Rule.Check("World:ControlUrl", world.ControlUrl);
        return new GatewayTls(tls.Own, open);
    }
}
