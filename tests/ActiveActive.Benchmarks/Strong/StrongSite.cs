using ActiveActive.Arbitration;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Benchmarks.Replicated;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.AspNetCore.Builder;
using Orleans.Persistence;
using Orleans.Storage;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>The one silo of a site with strong state, and with Orleans' own storage on the same Redis.</summary>
internal sealed class StrongSite : IAsyncDisposable
{
    public static readonly SiteId A = SiteId.Parse("a");
    public static readonly SiteId B = SiteId.Parse("b");
    private static readonly TimeSpan LongestFault = TimeSpan.FromMinutes(10);
    private readonly WebApplication _app;

    private StrongSite(WebApplication app) => _app = app;

    public IGrainFactory Grains => _app.Services.GetRequiredService<IGrainFactory>();

    public int GatewayPort => _app.Services.GetRequiredService<ILocalSiloDetails>().GatewayAddress.Endpoint.Port;

    public IGroupOwnership Ownership => _app.Services.GetRequiredService<IGroupOwnership>();

    public IStrongTransactions Transactions => _app.Services.GetRequiredService<IStrongTransactions>();

    /// <summary>Starts it.</summary>
    /// <param name="place">Where it is.</param>
    /// <param name="arbiter">Where ownership is recorded.</param>
    /// <param name="timings">The durations of ownership.</param>
    /// <param name="configure">Changes the other options.</param>
    public static async Task<StrongSite> StartAsync(
        StrongPlace place, IArbiter arbiter, LeaseTimings timings, Action<StrongStateOptions>? configure = null)
    {
        var site = SiteId.Parse(place.Site);
        var other = site == A ? B : A;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<TimeProvider>(new PreciseClock()); // the injected delay is to be what it says
        builder.Services.AddSingleton<ISiteIdentity>(new Identity(site));
        builder.Services.AddSingleton(arbiter);
        builder.Services.AddSiteLink(builder.Configuration.GetSection("SiteLink"), link =>
        {
            (link.Site, link.Name, link.ServiceId, link.ListenUrl, link.FaultsEnabled) =
                (place.Site, $"{site}-1", Connect.ServiceId, place.LinkUrl, true);
            var files = place.Certificates[site];
            (link.CertificateFile, link.PrivateKeyFile, link.AuthorityFile) =
                (files.CertificateFile, files.PrivateKeyFile, files.AuthorityFile);
            link.Peers[other.Value] = [place.OtherLinkUrl];
        });
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(place.SiloPort, place.GatewayPort, serviceId: Connect.ServiceId, clusterId: place.Site);
            silo.Configure<Orleans.Configuration.SiloOptions>(o => o.SiloName = $"{site}-1");
            silo.UseStrongState(options =>
            {
                options.Sites.Add(A);
                options.Sites.Add(B);
                options.Timings = timings;
                configure?.Invoke(options);
            });
            silo.AddRedisStrongStore(options => (options.ConnectionString, options.Needed) = (place.Redis, StoreDurability.ProcessDeath));
            silo.AddRedisGrainStorage(ReplicatedSilo.PlainStorage);
            silo.Services.AddOptions<RedisStorageOptions>(ReplicatedSilo.PlainStorage).Configure<OrleansGrainStorageSerializer>(
                (storage, serializer) => (storage.ConfigurationOptions, storage.GrainStorageSerializer) =
                    (StoreConnectionString.Parse(place.Redis), serializer));
        });
        builder.Services.AddSingleton<OrleansGrainStorageSerializer>();
        var app = builder.Build();
        app.MapSiteLink();
        await app.StartAsync();
        return new StrongSite(app);
    }

    /// <summary>Delays every message of the link with the other site, half of the round trip each way; for ten minutes.</summary>
    public void SetRoundTrip(TimeSpan roundTrip)
    {
        var faults = _app.Services.GetRequiredService<ISiteLinkFaults>();
        faults.HealAll();
        if (roundTrip == TimeSpan.Zero) return;
        var peer = Peer;
        foreach (var direction in Enum.GetValues<SiteLinkDirection>())
            faults.Inject(new SiteLinkFault(peer.Site, direction, Cut: false, roundTrip / 2, LongestFault));
    }

    /// <summary>Cuts the link, until the next <see cref="SetRoundTrip"/>.</summary>
    public void Cut()
    {
        var faults = _app.Services.GetRequiredService<ISiteLinkFaults>();
        faults.HealAll();
        foreach (var direction in Enum.GetValues<SiteLinkDirection>())
            faults.Inject(new SiteLinkFault(Peer.Site, direction, Cut: true, TimeSpan.Zero, LongestFault));
    }

    public Task WhenConnectedAsync() => Peer.WaitForConnectionAsync();

    /// <summary>Median of some round trips over the link as it is now.</summary>
    public async Task<TimeSpan> MeasureRoundTripAsync()
    {
        var trips = new TimeSpan[15];
        for (var i = 0; i < trips.Length; i++) trips[i] = await Peer.MeasureRoundTripAsync(TimeSpan.FromSeconds(5));
        Array.Sort(trips);
        return trips[trips.Length / 2];
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    private ISiteLinkPeer Peer => _app.Services.GetRequiredService<ISiteLink>().Peers.Single();

    private sealed record Identity(SiteId Site) : ISiteIdentity;
}

/// <summary>Where a site is.</summary>
/// <param name="Site">Its name.</param>
/// <param name="Redis">Its store.</param>
/// <param name="SiloPort">Port of its silo.</param>
/// <param name="GatewayPort">Port of its silo's gateway.</param>
/// <param name="LinkUrl">Where its end of the link listens.</param>
/// <param name="OtherLinkUrl">Where the other's does.</param>
/// <param name="Folder">Where the certificates of both are, and are made.</param>
internal sealed record StrongPlace(
    string Site, string Redis, int SiloPort, int GatewayPort, string LinkUrl, string OtherLinkUrl, string Folder)
{
    public IReadOnlyDictionary<SiteId, SiteLinkCertificateFiles> Certificates =>
        SiteLinkCertificateFiles.Ensure(Folder, [StrongSite.A, StrongSite.B], ["127.0.0.1"], TimeProvider.System);
}
