using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ActiveActive.Traffic;
using Orleans.Runtime;

namespace ActiveActive.Gateway.Dns;

/// <summary>
/// Decides what the shop's name resolves to, from the snapshot that routes calls: health, drains, weights, shifts and network rules. The
/// answer has an address as long as any site has one. Pure.
/// </summary>
internal sealed class DnsAnswers(DnsSettings settings)
{
    private static readonly GrainType Resolver = GrainType.Create("dns.resolver");

    private static readonly (AddressFamily Family, string Record)[] Families =
        [(AddressFamily.InterNetwork, "A"), (AddressFamily.InterNetworkV6, "AAAA")];

    /// <summary>The records for the zone's name or for a name server inside it; null if this server is not responsible.</summary>
    /// <param name="traffic">The current snapshot.</param>
    /// <param name="name">The name, with or without a trailing dot.</param>
    /// <param name="type">The type, or <c>ANY</c>.</param>
    /// <param name="client">The client's network, as the resolver reports it.</param>
    public IReadOnlyList<DnsRecord>? Of(TrafficSnapshot traffic, string name, string type, IPNetwork client)
    {
        if (settings.FindNameServer(name) is { } server)
            return
            [
                .. Families.Where(f => Wants(f.Record)).SelectMany(f => server.Addresses.Where(a => a.AddressFamily == f.Family)
                    .Select(a => Record(f.Record, a.ToString()) with { Qname = server.Name })),
            ];
        if (!settings.IsZone(name)) return null;
        var records = new List<DnsRecord>();
        if (Wants("SOA"))
            records.Add(Record("SOA", $"{settings.NameServers[0].Name} hostmaster.{settings.Zone} 1 3600 600 604800 {Seconds}"));
        if (Wants("NS")) records.AddRange(settings.NameServers.Select(s => Record("NS", s.Name)));
        foreach (var (family, record) in Families.Where(f => Wants(f.Record)))
            records.AddRange(AddressesFor(traffic, client, family)
                .Select(a => Record(record, a.ToString()) with { ScopeMask = client.PrefixLength }));
        return records;

        bool Wants(string wanted) => type is "ANY" || type == wanted;
    }

    private int Seconds => (int)settings.Ttl.TotalSeconds;

    private DnsRecord Record(string type, string content) => new(type, settings.Zone, content, Seconds);

    /// <summary>The addresses of the first site, in routing order, that has any of this family.</summary>
    private IPAddress[] AddressesFor(TrafficSnapshot traffic, IPNetwork client, AddressFamily family)
    {
        // Clients in one network always fall into the same share.
        var grain = GrainId.Create(Resolver, client.ToString());
        var wish = new RouteWish { Caller = new Caller { Address = client.BaseAddress } };
        return traffic.OrderFor(grain, isWrite: false, wish).Concat(traffic.Sites.Select(s => s.Site))
            .Select(site => settings.Addresses.GetValueOrDefault(site)?.Where(a => a.AddressFamily == family).ToArray())
            .FirstOrDefault(addresses => addresses is { Length: > 0 }) ?? [];
    }
}

/// <summary>A record as PowerDNS' remote back end takes it.</summary>
/// <param name="Qtype">Type.</param>
/// <param name="Qname">Name, with a trailing dot.</param>
/// <param name="Content">Value.</param>
/// <param name="Ttl">Time to live, in seconds.</param>
internal sealed record DnsRecord(string Qtype, string Qname, string Content, int Ttl)
{
    /// <summary>How much of the client's network the answer covers.</summary>
    public int ScopeMask { get; init; }
}

/// <summary>Reads the network that a resolver names.</summary>
internal static class ClientNetwork
{
    /// <summary>The network of a header like <c>192.0.2.0/24</c> or <c>192.0.2.7</c>; all addresses if it is neither.</summary>
    public static IPNetwork Read(string? text)
    {
        if (text is null) return default;
        var slash = text.IndexOf('/');
        if (!IPAddress.TryParse(slash < 0 ? text : text[..slash], out var address)) return default;
        var bits = address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128;
        var prefix = slash >= 0 && int.TryParse(text.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var length)
            && length <= bits ? length : bits;
        var bytes = address.GetAddressBytes();
        for (var bit = prefix; bit < bits; bit++) bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        return new IPNetwork(new IPAddress(bytes), prefix);
    }
}
