using System.Net;
using ActiveActive.Arbitration;
using ActiveActive.SiteLink;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace ActiveActive.Tests.Strong;

/// <summary>One silo with strong state in this process, its site link over loopback TLS.</summary>
internal sealed class StrongSilo : IAsyncDisposable
{
    private readonly WebApplication _app;

    private StrongSilo(WebApplication app, SiteId site, string name, CuttableArbiter arbiter) =>
        (_app, Site, Name, Arbiter) = (app, site, name, arbiter);

    public SiteId Site { get; }

    public string Name { get; }

    public CuttableArbiter Arbiter { get; }

    public IServiceProvider Services => _app.Services;

    public IGrainFactory Grains => Services.GetRequiredService<IGrainFactory>();

    public IGroupOwnership Ownership => Services.GetRequiredService<IGroupOwnership>();

    public StrongDiagnostics Diagnostics => Services.GetRequiredService<StrongDiagnostics>();

    public ISiteLinkFaults Link => Services.GetRequiredService<ISiteLinkFaults>();

    public OwnershipEngine Engine => Services.GetRequiredService<StrongStateRuntime>().Engine;

    public static async Task<StrongSilo> StartAsync(StrongWorld world, StrongPlace place, IPEndPoint? primary)
    {
        var arbiter = new CuttableArbiter(world.Arbiter);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Logging.AddProvider(world.Log.Of(place.Name)).AddFilter(
            (category, level) => category?.StartsWith("ActiveActive.Arbitration", StringComparison.Ordinal) == true
            && level >= LogLevel.Information);
        builder.Services.AddSingleton<ISiteIdentity>(new SiteName(place.Site));
        builder.Services.AddSingleton<TimeProvider>(world.Clock);
        builder.Services.AddSingleton<IArbiter>(arbiter);
        builder.Services.AddSingleton(_ => world.StoreOf(place.Site, arbiter));
        builder.Services.AddSiteLink(builder.Configuration.GetSection("SiteLink"), link =>
        {
            (link.Site, link.Name, link.ServiceId) = (place.Site.Value, place.Name, "test");
            link.ListenUrl = place.LinkUrl;
            var files = world.Files[place.Site];
            (link.CertificateFile, link.PrivateKeyFile, link.AuthorityFile) =
                (files.CertificateFile, files.PrivateKeyFile, files.AuthorityFile);
            link.FaultsEnabled = true;
            link.DrainTimeout = TimeSpan.FromMilliseconds(500);
            foreach (var other in world.Places.GroupBy(p => p.Site).Where(g => g.Key != place.Site))
                link.Peers[other.Key.Value] = [.. other.Select(p => p.LinkUrl)];
        });
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(place.SiloPort, place.GatewayPort, primary, serviceId: "test", clusterId: place.Site.Value);
            silo.Configure<Orleans.Configuration.SiloOptions>(o => o.SiloName = place.Name);
            // Outcomes must come from strong state, not from timeouts on a busy machine.
            silo.Configure<SiloMessagingOptions>(o => o.ResponseTimeout = o.SystemResponseTimeout = LastResort.Limit);
            silo.Configure<ClusterMembershipOptions>(o =>
            {
                // A silo that dies here marks itself dead in the table. One wrongly declared dead would exit this process.
                o.MaxProbeTimeout = TimeSpan.FromSeconds(20);
                o.DefunctSiloExpiration = TimeSpan.FromMinutes(5);
            });
            silo.UseStrongState(world.Configure);
        });
        var app = builder.Build();
        app.MapSiteLink();
        await app.StartAsync(TestContext.Current.CancellationToken);
        return new StrongSilo(app, place.Site, place.Name, arbiter);
    }

    /// <summary>Stops gracefully.</summary>
    public Task StopAsync() => _app.StopAsync();

    /// <summary>Ends without handing anything over.</summary>
    public async Task KillAsync()
    {
        try
        {
            await _app.StopAsync(new CancellationToken(canceled: true));
        }
        catch (OperationCanceledException)
        {
            // Expected: the token was cancelled.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        await _app.DisposeAsync();
    }

    private sealed class SiteName(SiteId site) : ISiteIdentity
    {
        public SiteId Site => site;
    }
}

/// <summary>Where a silo is.</summary>
internal sealed record StrongPlace(SiteId Site, string Name, int SiloPort, int GatewayPort, int LinkPort)
{
    public string LinkUrl => $"https://127.0.0.1:{LinkPort}";
}
