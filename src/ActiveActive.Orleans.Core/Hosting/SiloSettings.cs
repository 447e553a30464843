using System.Globalization;
using System.Net;
using ActiveActive.Operations;
using ActiveActive.Operations.Web;
using ActiveActive.Security;
using ActiveActive.Silo.InMemory;
using ActiveActive.SiteLink;

namespace ActiveActive.Silo;

/// <summary>All settings of this host, bound and validated together before anything starts.</summary>
/// <param name="Silo">Section <c>Silo</c>.</param>
/// <param name="Membership">Section <c>Membership</c>.</param>
/// <param name="Store">Section <c>Store</c>.</param>
/// <param name="Arbiter">Section <c>Arbiter</c>.</param>
/// <param name="Strong">Section <c>Strong</c>.</param>
/// <param name="Replication">Section <c>Replication</c>.</param>
/// <param name="Faults">Section <c>Faults</c>.</param>
/// <param name="Site">The parsed site id.</param>
/// <param name="Address">The parsed address.</param>
/// <param name="OperationsUrl">The parsed address of the operations listener.</param>
public sealed record SiloSettings(
    SiloOptions Silo, MembershipOptions Membership, StoreOptions Store, ArbiterOptions Arbiter, StrongSection Strong,
    ReplicationSection Replication, FaultOptions Faults, SiteId Site, IPAddress Address, Uri OperationsUrl)
{
    private const int MaxNameLength = 150;

    private static string SiteRule => $"1 to {SiteId.MaxLength} characters of a-z, 0-9 and '-', beginning with a letter.";

    /// <summary>Section <c>Streams</c>.</summary>
    public StreamsSection Streams { get; init; } = new();

    /// <summary>Section <c>Sharing</c>.</summary>
    internal SharingOptions Sharing { get; init; } = new();

    /// <summary>Section <c>FarSite</c>.</summary>
    internal FarSiteSection FarSite { get; init; } = new();

    /// <summary>Section <c>WebKeys</c>.</summary>
    internal WebKeysOptions WebKeys { get; init; } = new();

    /// <summary>The other sites, as section <c>SiteLink</c> names them.</summary>
    public IReadOnlyCollection<SiteId> Peers { get; init; } = [];

    /// <summary>The site's in-process infrastructure; null if it is reached through the settings.</summary>
    internal InMemorySite? Memory { get; init; }

    /// <summary>Whether the application has no settings of a site, and runs as a <see cref="LoneSite"/>.</summary>
    internal bool IsSiteless { get; init; }

    /// <summary>The settings as they were written, without defaults.</summary>
    internal IConfiguration Given { get; init; } = new ConfigurationBuilder().Build();

    /// <summary>Whether a test cluster has chosen its addresses. They may be those of a transport in memory, with no socket.</summary>
    internal bool HasOwnTransport { get; init; }

    /// <summary>Its certificates.</summary>
    internal SiloSecurity Security { get; init; } = new(null, null, []);

    /// <summary>Whether the application runs elsewhere, too.</summary>
    internal bool HasOtherSites => Peers.Count > 0 || (Replication.Enabled && Replication.Hubs.Count > 1);

    /// <summary>The stream providers for the application's events, the local site's first.</summary>
    public IReadOnlyList<string> StreamProviders => Streams.Hub.Length == 0 ? [] :
        [.. (Memory?.World.Sites.Keys.Select(site => site.Value) ?? Replication.Hubs.Keys)
            .OrderBy(site => site != Site.Value).ThenBy(site => site, StringComparer.Ordinal).Select(StreamsHosting.NameOf)];

    /// <summary>Where Orleans' ports listen.</summary>
    internal IPAddress ListenAddress => Silo.ListenAddress.Length == 0 ? Address : IPAddress.Parse(Silo.ListenAddress);

    /// <summary>The address of <see cref="OperationsUrl"/>; IPv4 for <c>localhost</c>.</summary>
    public IPAddress OperationsAddress =>
        OperationsUrl.Host == "localhost" ? IPAddress.Loopback : IPAddress.Parse(OperationsUrl.Host.Trim('[', ']'));

    /// <summary>Lines of <c>--help</c>.</summary>
    public static HostHelp Help { get; } = new("silo", "one Orleans silo of one site.",
    [
        .. OptionsSection.Describe<SiloOptions>("Silo"),
        .. OptionsSection.Describe<SharingOptions>("Sharing"),
        .. OptionsSection.Describe<MembershipOptions>("Membership"),
        .. OptionsSection.Describe<StoreOptions>("Store"),
        .. OptionsSection.Describe<ShardOptions>("Store:Shards:{n}"),
        .. OptionsSection.Describe<ArbiterOptions>("Arbiter"),
        .. OptionsSection.Describe<StrongSection>("Strong"),
        .. OptionsSection.Describe<FarSiteSection>("FarSite"),
        .. OptionsSection.Describe<ReplicationSection>("Replication"),
        new OptionHelp("Replication:Hubs:{site}:BootstrapServers", "", "host:port of the site's Kafka, for each site; or"),
        new OptionHelp("Replication:Hubs:{site}:ConnectionString", "", "connection string of the site's Event Hubs namespace or Redis; or"),
        new OptionHelp("Replication:Hubs:{site}:Namespace", "",
            "its host name, x.servicebus.windows.net, if the silo authenticates without a connection string"),
        new OptionHelp("Replication:Hubs:{site}:Identity", "ManagedIdentity",
            "identity to use: ManagedIdentity, WorkloadIdentity or Environment"),
        new OptionHelp("Replication:Hubs:{site}:ClientId", "", "client id of a user-assigned identity"),
        new OptionHelp("Replication:Hubs:{site}:Hub", "replication",
            "hub or topic name; default: the one in the connection string, if any"),
        new OptionHelp("Replication:Hubs:{site}:Partitions", "8", "partition count: 64, 32, 16, 8, 4, 2 or 1"),
        new OptionHelp("Replication:Hubs:{site}:Protocol", "",
            "Amqp (Azure Event Hubs' native protocol; the default with a Namespace), Kafka or Redis"),
        new OptionHelp("Replication:Hubs:{site}:RetentionBytes", "268435456", "with Redis: bytes of events that the hub keeps"),
        new OptionHelp("Replication:Hubs:{site}:Kind", "", "name of a provider for another kind of hub"),
        new OptionHelp("Replication:Hubs:{site}:UseWebSockets", "false", "with Amqp: connects through port 443"),
        new OptionHelp("Replication:Hubs:{site}:Proxy", "", "with WebSockets: http://host:port of the proxy; default: the system proxy"),
        new OptionHelp("Replication:Hubs:{site}:ConsumerGroup", "$Default", "with Amqp: this site's consumer group"),
        new OptionHelp("Replication:Hubs:{site}:UserName", "", "SASL user name or, with a Namespace, the name of a shared access policy"),
        new OptionHelp("Replication:Hubs:{site}:PasswordFile", "", "file with its password, or with the policy's key"),
        new OptionHelp("Replication:Hubs:{site}:SaslMechanism", "Plain", "Plain, ScramSha256 or ScramSha512"),
        new OptionHelp("Replication:Hubs:{site}:AuthorityFile", "", "PEM file with the CAs to trust; enables TLS"),
        new OptionHelp("Replication:Hubs:{site}:CertificateFile", "", "PEM file with the silo's client certificate for Kafka"),
        new OptionHelp("Replication:Hubs:{site}:PrivateKeyFile", "", "PEM file with its private key"),
        new OptionHelp("Replication:Hubs:{site}:SecurityProtocol", "",
            "SaslSsl, Ssl, SaslPlaintext or Plaintext; default: inferred from the other keys"),
        .. OptionsSection.Describe<StreamsSection>("Streams"),
        new OptionHelp("SiteLink:ListenUrl", "", "https://host:port of this silo's end of the site link; empty disables the link"),
        new OptionHelp("SiteLink:CertificateFile", "", "PEM file of this site's certificate"),
        new OptionHelp("SiteLink:PrivateKeyFile", "", "PEM file of its private key"),
        new OptionHelp("SiteLink:AuthorityFile", "", "PEM file of the CA that both sites trust"),
        new OptionHelp("SiteLink:Peers:{site}:{n}", "",
            "https://host:port of the other site's silos, or of a load balancer in front of them"),
        .. TlsSettings.Help,
        .. OptionsSection.Describe<WebKeysOptions>(WebKeysOptions.Section),
        .. OptionsSection.Describe<FaultOptions>("Faults"),
    ]);

    /// <summary>Reads the settings.</summary>
    /// <exception cref="ConfigurationException">They are invalid; all problems are listed.</exception>
    public static SiloSettings Read(IConfiguration configuration) => Read(configuration, null) is var settings
        && settings.Security.Refusals is [_, ..] refusals ? throw new ConfigurationException(refusals) : settings;

    /// <summary>The same, but <see cref="SiloSecurity.Refusals"/> are left to the <see cref="StartCheck"/>.</summary>
    /// <param name="application">The application's configuration.</param>
    /// <param name="memory">Replaces the servers they would name; null for none.</param>
    /// <param name="mayHaveMembers">Whether the application may still configure its own membership provider.</param>
    internal static SiloSettings Read(IConfiguration application, InMemorySite? memory, bool mayHaveMembers = false)
    {
        var problems = new ConfigurationProblems();
        var configuration = new SettingsView(application, problems);
        var silo = OptionsSection.Bind<SiloOptions>(configuration, "Silo", problems);
        var membership = OptionsSection.Bind<MembershipOptions>(configuration, "Membership", problems);
        var store = OptionsSection.Bind<StoreOptions>(configuration, "Store", problems);
        var arbiter = OptionsSection.Bind<ArbiterOptions>(configuration, "Arbiter", problems);
        var strong = OptionsSection.Bind<StrongSection>(configuration, "Strong", problems);
        var far = OptionsSection.Bind<FarSiteSection>(configuration, "FarSite", problems);
        var replication = OptionsSection.Bind<ReplicationSection>(configuration, "Replication", problems);
        var streams = OptionsSection.Bind<StreamsSection>(configuration, "Streams", problems);
        var sharing = OptionsSection.Bind<SharingOptions>(configuration, "Sharing", problems);
        var faults = OptionsSection.Bind<FaultOptions>(configuration, "Faults", problems);
        var tls = TlsSettings.Read(configuration, ServiceRoles.Silo, problems);
        var webKeys = WebKeysOptions.Read(configuration, problems);

        // The link validates its own values; this only finds what a binder silently ignores.
        var link = OptionsSection.Bind<SiteLinkOptions>(configuration, "SiteLink", problems);
        configuration.RefuseUnknownSections(problems);

        memory?.FillIn(silo, store);
        silo.FillIn();
        FillInTimeouts(configuration, sharing, silo, store, strong);
        var (site, address, url) = ValidateSilo(silo, problems);
        var needsDatabase = membership.ConnectionString.Length > 0 || (memory is null && !mayHaveMembers);
        MembershipOptionsValidator.Validate(membership, needsDatabase, problems);
        StoreOptionsValidator.Validate(store, silo.ResponseTimeout, problems);
        ArbiterOptionsValidator.Validate(arbiter, problems);
        if (memory is not null) arbiter.Kind = ArbiterOptions.InMemory;
        ShardOptionsValidator.Validate(store, arbiter, replication, problems);
        StrongSectionValidator.Validate(strong, arbiter, problems);
        ReplicationSectionValidator.Validate(
            replication, site, memory is null ? [.. link.Peers.Keys.Where(peer => SiteId.TryParse(peer, out _))] : null, problems);
        if (replication.Enabled)
            foreach (var (name, hub) in replication.Hubs) HubSectionValidator.Validate(name, hub, problems);
        StreamsSectionValidator.Validate(streams, replication, problems);
        if (memory is null) SiloPackages.Validate(replication, streams, problems);
        foreach (var peer in link.Peers.Keys)
            problems.Require(
                SiteId.TryParse(peer, out _), $"SiteLink:Peers:{peer}", peer,
                $"the part after 'SiteLink:Peers:' is a site id: {SiteRule}");
        problems.Require(!faults.Enabled || silo.OperationsKeyFile.Length > 0, "Silo:OperationsKeyFile", silo.OperationsKeyFile,
            "Faults:Enabled is true, and injecting faults requires a key: specify a file; it is created if missing.");
        ValidateDuration("Faults:LinkDelay", faults.LinkDelay, TimeSpan.Zero, SiteLinkFault.MaxDelay, problems);
        problems.Require(faults.Enabled || faults.LinkDelay == default, "Faults:LinkDelay", faults.LinkDelay, "needs Faults:Enabled.");
        problems.ThrowIfAny();
        var settings = new SiloSettings(silo, membership, store, arbiter, strong, replication, faults, site, address!, url!)
        {
            Streams = streams,
            Sharing = sharing,
            FarSite = far,
            WebKeys = webKeys,
            Peers = memory?.Others ?? [.. link.Peers.Keys.Select(SiteId.Parse)],
            Memory = memory,
            Given = configuration,
        };
        far.Validate(settings, problems);
        StrongSectionValidator.ValidateHomeSite(settings, problems);
        problems.ThrowIfAny();
        var security = SiloSecurity.Read(settings, tls, problems);
        return settings with { Security = security with { Refusals = problems.All } };
    }

    /// <summary>Whether a setting has a value, rather than its default.</summary>
    internal bool IsGiven(string key) => IsGiven(Given, key);

    private static bool IsGiven(IConfiguration configuration, string key) => !string.IsNullOrWhiteSpace(configuration[key]);

    /// <summary>Fits unset timeouts to the others. All grains of an unchanged application may save at a stop.</summary>
    private static void FillInTimeouts(
        SettingsView configuration, SharingOptions sharing, SiloOptions silo, StoreOptions store, StrongSection strong)
    {
        if (IsUnset("Store:CommandTimeout"))
            store.CommandTimeout =
                TimeSpan.FromSeconds(Math.Clamp(silo.ResponseTimeout.TotalSeconds / 2, 2, Stalls.Tolerance.TotalSeconds));

        strong.WaitsForSaves = IsUnset("Strong:DeactivationTimeout");

        // Only part of the host's shutdown timeout: connections and the site link need time too.
        if (!IsUnset("Silo:ShutdownTimeout")) strong.HandOverTimeout = silo.ShutdownTimeout / 2;
        if (sharing.Default != SharingMode.Strong) return;
        if (IsUnset("Silo:ShutdownTimeout")) silo.ShutdownTimeout = TimeSpan.FromMinutes(2);

        // The group's other callers wait meanwhile.
        if (IsUnset("Strong:DeactivationTimeout"))
            strong.DeactivationTimeout = TimeSpan.FromSeconds(Math.Clamp(silo.ResponseTimeout.TotalSeconds * 2 / 3, 5, 20));

        bool IsUnset(string key) => !IsGiven(configuration, key);
    }

    private static (SiteId Site, IPAddress? Address, Uri? Url) ValidateSilo(SiloOptions silo, ConfigurationProblems problems)
    {
        problems.Require(SiteId.TryParse(silo.Site, out var site), "Silo:Site", silo.Site, SiteRule);
        foreach (var (key, value) in new[] { ("Silo:Name", silo.Name), ("Silo:ServiceId", silo.ServiceId),
            ("Silo:ClusterId", silo.ClusterId) })
            problems.Require(value.Length is > 0 and <= MaxNameLength && !value.Any(char.IsControl), key, value,
                $"1 to {MaxNameLength} characters without control characters.");
        var isAddress = IPAddress.TryParse(silo.Address, out var address);
        problems.Require(isAddress && !address!.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any), "Silo:Address", silo.Address,
            "an IP address of this machine that the other silos and the gateways can reach.");
        problems.Require(silo.ListenAddress.Length == 0 || IPAddress.TryParse(silo.ListenAddress, out _), "Silo:ListenAddress",
            silo.ListenAddress, "an IP address of this machine, or 0.0.0.0; leave it out to listen on Silo:Address.");
        ValidatePort("Silo:SiloPort", silo.SiloPort, problems);
        ValidatePort("Silo:GatewayPort", silo.GatewayPort, problems);
        problems.Require(silo.SiloPort != silo.GatewayPort || silo.SiloPort is null, "Silo:GatewayPort", silo.GatewayPort,
            "the same as Silo:SiloPort; give each its own port.");
        if (problems.Require(TryParseListener(silo.OperationsUrl, out var url), "Silo:OperationsUrl", silo.OperationsUrl,
                "http://HOST:PORT or https://HOST:PORT with an IP address or 'localhost' and no path, e.g. http://127.0.0.1:8081."))
            problems.Require(url!.Port != silo.SiloPort && url.Port != silo.GatewayPort, "Silo:OperationsUrl", silo.OperationsUrl,
                "has the port of Silo:SiloPort or Silo:GatewayPort; give each its own port.");
        ValidateDuration("Silo:ResponseTimeout", silo.ResponseTimeout, TimeSpan.FromMilliseconds(500), TimeSpan.FromMinutes(5), problems);
        ValidateDuration("Silo:ShutdownTimeout", silo.ShutdownTimeout, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5), problems);
        problems.Require(
            silo.RememberedPlaces is >= 100 and <= 10_000_000, "Silo:RememberedPlaces", silo.RememberedPlaces,
            "a number from 100 to 10000000.");
        return (site, address, url);
    }

    internal static void ValidateDuration(string key, TimeSpan value, TimeSpan least, TimeSpan most, ConfigurationProblems problems) =>
        problems.Require(
            value >= least && value <= most, key, value,
            string.Create(CultureInfo.InvariantCulture, $"a duration from {least:g} to {most:g}."));

    private static void ValidatePort(string key, int? port, ConfigurationProblems problems) =>
        problems.Require(port is > 0 and <= ushort.MaxValue, key, port, $"a port from 1 to {ushort.MaxValue}.");

    private static bool TryParseListener(string text, out Uri? url) =>
        Uri.TryCreate(text, UriKind.Absolute, out url) && url.Scheme is "http" or "https" && url.PathAndQuery == "/"
        && url.UserInfo.Length == 0 &&
        (url.Host == "localhost" || IPAddress.TryParse(url.Host.Trim('[', ']'), out _));
}
