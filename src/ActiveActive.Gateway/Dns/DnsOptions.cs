using System.ComponentModel;
using System.Net;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Dns;

/// <summary>Section <c>Dns</c>: answers for a name server (PowerDNS with its remote back end). Off without <see cref="Url"/>.</summary>
public sealed class DnsOptions
{
    /// <summary>Listener for the name server; empty switches it off.</summary>
    [Description("listener for PowerDNS' remote back end (HTTP); empty disables it. Keep it on loopback: it is unauthenticated")]
    public string Url { get; set; } = "";

    /// <summary>The zone, e.g. <c>shop.example</c>: this name resolves to the sites' addresses.</summary>
    [Description("the zone, e.g. shop.example; its apex resolves to the sites")]
    public string Zone { get; set; } = "";

    /// <summary>
    /// The zone's name servers, separated by commas. One inside the zone is followed by its addresses, separated by spaces; by default
    /// those of all sites, where the name servers run beside the gateways.
    /// </summary>
    [Description("names of the name servers, separated by commas; one inside the zone with its address: ns1.shop.example 192.0.2.1")]
    public string NameServer { get; set; } = "";

    /// <summary>How long resolvers may cache an answer; 1 s to 1 h.</summary>
    [Description("how long resolvers may cache an answer, and so how long a shift takes to reach everybody")]
    public TimeSpan Ttl { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Public addresses of each site's gateways, IPv4 and IPv6, separated by commas.</summary>
    [Description("public addresses of a site's gateways, e.g. Dns:Addresses:a=192.0.2.1,2001:db8::1")]
    public Dictionary<string, string> Addresses { get; set; } = [];
}

/// <summary>The validated section.</summary>
/// <param name="Listener">For the name server.</param>
/// <param name="Zone">With a trailing dot.</param>
/// <param name="NameServers">At least one.</param>
/// <param name="Ttl">Time to live.</param>
/// <param name="Addresses">By site.</param>
internal sealed record DnsSettings(
    Listener Listener, string Zone, IReadOnlyList<NameServer> NameServers, TimeSpan Ttl, IReadOnlyDictionary<SiteId, IPAddress[]> Addresses)
{
    /// <summary>Whether a name is the zone's, with or without a trailing dot.</summary>
    public bool IsZone(string name) => Full(name) == Zone;

    /// <summary>The in-zone name server with this name; null if there is none.</summary>
    public NameServer? FindNameServer(string name) =>
        NameServers.FirstOrDefault(server => server.Addresses.Count > 0 && server.Name == Full(name));

    /// <summary>Reads the section; null when it is off, or when there are problems.</summary>
    public static DnsSettings? Read(DnsOptions options, KnownSites? sites, ConfigurationProblems problems)
    {
        if (options.Url.Length == 0) return null;
        problems.Require(Listener.TryParse(options.Url, out var listener), "Dns:Url", options.Url, Listener.Expected);
        var zone = Name("Dns:Zone", options.Zone, problems);
        problems.Require(
            options.Ttl >= TimeSpan.FromSeconds(1) && options.Ttl <= TimeSpan.FromHours(1), "Dns:Ttl", options.Ttl, "1 s to 1 h.");
        problems.Require(
            options.Addresses.Count > 0, "Dns:Addresses", null, "names no site: at least one is needed, as Dns:Addresses:a=192.0.2.1.");
        var addresses = new Dictionary<SiteId, IPAddress[]>();
        foreach (var (name, text) in options.Addresses)
        {
            if (!problems.Require(
                SiteId.TryParse(name.ToLowerInvariant(), out var site) && sites?.Contains(site) != false, $"Dns:Addresses:{name}", name,
                $"the part after 'Addresses:' is one of the sites {sites}.")) continue;
            var parts = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            var parsed = parts.Select(p => IPAddress.TryParse(p, out var address) ? address : null).ToArray();
            if (problems.Require(
                parsed.Length > 0 && parsed.All(a => a is not null), $"Dns:Addresses:{name}", text, "IP addresses separated by commas."))
                addresses[site] = parsed!;
        }

        var servers = options.NameServer.Split(',').Select(text => ReadNameServer(text, zone, addresses, problems)).ToArray();
        return problems.All.Count > 0 ? null : new DnsSettings(listener!, zone, servers, options.Ttl, addresses);
    }

    private static NameServer ReadNameServer(
        string text, string zone, IReadOnlyDictionary<SiteId, IPAddress[]> sites, ConfigurationProblems problems)
    {
        const string Key = "Dns:NameServer";
        var parts = text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var name = Name(Key, parts.FirstOrDefault() ?? "", problems);
        var given = parts.Skip(1).Select(part => IPAddress.TryParse(part, out var address) ? address : null).ToArray();
        problems.Require(given.All(address => address is not null), Key, text.Trim(),
            "a name and its addresses, separated by spaces; several name servers are separated by commas.");
        // Names inside the zone are resolved here: a resolver that finds no address has nowhere else to ask.
        var isInside = name.EndsWith($".{zone}", StringComparison.Ordinal);
        problems.Require(isInside || given.Length == 0, Key, text.Trim(),
            $"is outside the zone {zone}, which cannot hold its address: omit the address.");
        return new NameServer(
            name, !isInside ? [] : given.Length > 0 ? [.. given.OfType<IPAddress>()] : [.. sites.Values.SelectMany(site => site)]);
    }

    private static string Full(string name) => $"{name.TrimEnd('.').ToLowerInvariant()}.";

    private static string Name(string key, string text, ConfigurationProblems problems)
    {
        var name = text.Trim().TrimEnd('.').ToLowerInvariant();
        problems.Require(
            name.Length is > 0 and <= 253 && name.Split('.').All(
                l => l.Length is > 0 and <= 63 && l.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')),
            key, text, "a domain name, e.g. shop.example.");
        return $"{name}.";
    }
}

/// <summary>A name server of the zone.</summary>
/// <param name="Name">With a trailing dot.</param>
/// <param name="Addresses">Its addresses, if it is inside the zone: no other server knows them then.</param>
internal sealed record NameServer(string Name, IReadOnlyList<IPAddress> Addresses);
