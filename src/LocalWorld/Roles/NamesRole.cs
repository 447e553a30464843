using System.Globalization;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>
/// Services profile: a name server per site, if PowerDNS is installed. It asks its gateway how to resolve the shop's name; each site is
/// represented by an address, because a name carries no port.
/// </summary>
internal sealed class NamesRole : IWorldRole
{
    /// <summary>The shop's name.</summary>
    public const string Zone = "shop.test";

    /// <summary>The address that stands for a site.</summary>
    public static string AddressOf(int site) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.{site + 1}");

    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<ProcessSpec>>(
            InstalledProgram.Find("pdns_server") is { } program ? [.. plan.Sites.Select(site => Plan(plan, site, program))] : []);

    private static ProcessSpec Plan(WorldPlan plan, SitePlan site, string program)
    {
        var port = plan.Ports.Take();
        site.NamesUrl = plan.TakeUrl();
        site.NameServer = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1 -p {port}");
        var folder = Directory.CreateDirectory(Path.Combine(site.Folder, "names")).FullName;
        File.WriteAllText(Path.Combine(folder, "pdns.conf"), string.Create(CultureInfo.InvariantCulture, $"""
            launch=remote
            remote-connection-string=http:url={site.NamesUrl.Origin()}
            edns-subnet-processing=yes
            cache-ttl=0
            query-cache-ttl=0
            negquery-cache-ttl=0
            zone-cache-refresh-interval=0
            max-cache-entries=1000
            max-packet-cache-entries=1000
            security-poll-suffix=
            local-address=127.0.0.1
            local-port={port}
            socket-dir={folder}
            daemon=no
            guardian=no
            setuid=
            setgid=

            """));
        return new ProcessSpec
        {
            Name = $"names-{site.Site}",
            Site = site.Site,
            Kind = "powerdns",
            Role = ProcessRole.Names,
            FileName = program,
            Arguments = [$"--config-dir={folder}"],
            Endpoint = $"127.0.0.1:{port}",
            Probe = SocketProbe.Dns(port, Zone),
        };
    }
}
