using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Strong;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using Microsoft.AspNetCore.Builder;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>Both sites in this process on stores that were filled before, with a real link between them.</summary>
internal sealed class RepairSites : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("benchmark-repair-").FullName;
    private readonly List<WebApplication> _apps = [];

    public IGrainFactory A => _apps[0].Services.GetRequiredService<IGrainFactory>();

    public IGrainFactory B => _apps[1].Services.GetRequiredService<IGrainFactory>();

    public IServiceProvider[] Silos => [.. _apps.Select(app => app.Services)];

    public static Task<RepairSites> StartAsync(ReplicatedServices services, Action<AntiEntropyOptions> configure) =>
        StartWithAsync(services, options => configure(options.AntiEntropy));

    public static async Task<RepairSites> StartWithAsync(ReplicatedServices services, Action<ReplicationOptions> configure)
    {
        var sites = new RepairSites();
        var (a, b) = StrongSites.Places(sites._folder, services.StoreA.Connection, services.StoreB.Connection);
        sites._apps.Add(await StartAsync(a, services.HubA.Address, services.HubB.Address, configure));
        sites._apps.Add(await StartAsync(b, services.HubB.Address, services.HubA.Address, configure));
        foreach (var app in sites._apps) await app.Services.GetRequiredService<ISiteLink>().Peers.Single().WaitForConnectionAsync();
        return sites;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var app in _apps)
        {
            await app.StopAsync();
            await app.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<WebApplication> StartAsync(
        StrongPlace place, string hub, string otherHub, Action<ReplicationOptions> configure)
    {
        var (site, other) = (place.Site, place.Site == "a" ? "b" : "a");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<ISiteIdentity>(new Identity(SiteId.Parse(site)));
        builder.Services.AddSiteLink(builder.Configuration.GetSection("SiteLink"), link =>
        {
            (link.Site, link.Name, link.ServiceId, link.ListenUrl) = (site, $"{site}-1", Connect.ServiceId, place.LinkUrl);
            var files = place.Certificates[SiteId.Parse(site)];
            (link.CertificateFile, link.PrivateKeyFile, link.AuthorityFile) =
                (files.CertificateFile, files.PrivateKeyFile, files.AuthorityFile);
            link.Peers[other] = [place.OtherLinkUrl];
        });
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(place.SiloPort, place.GatewayPort, serviceId: Connect.ServiceId, clusterId: site);
            ReplicatedSilo.Replicate(silo, site, place.Redis, hub, otherHub, configure);
        });
        var app = builder.Build();
        app.MapSiteLink();
        await app.StartAsync();
        return app;
    }

    private sealed record Identity(SiteId Site) : ISiteIdentity;
}
