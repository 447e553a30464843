using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Hosting;

namespace ActiveActive.Arbitration;

/// <summary>A silo's part in an installation with a far site. In that site, it keeps the follower active. A singleton.</summary>
internal sealed class FarSiteRuntime(
    IServiceProvider services, FarSiteOptions options, IOptions<StrongStateOptions> strong, ISiteIdentity site, SwitchingArbiter arbiter,
    TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan WakeEvery = TimeSpan.FromSeconds(1);

    public FarSiteOptions Options => options;

    /// <summary>Whether this silo is of the far site.</summary>
    public bool IsHere => strong.Value.FarSite == site.Site;

    /// <summary>Whether it is, and that site is not known to be promoted.</summary>
    public bool IsFollowing => IsHere && arbiter.Known?.State is null or AuthorityState.City;

    public TimeSpan Retention => strong.Value.ResultRetention;

    /// <summary>Resolved late: the site link is built with its handlers, one of which depends on this.</summary>
    public FollowerParts Parts => field ??= new(
        site.Site, services.GetRequiredService<ILocalSiloDetails>().Name, strong.Value.Groups, services.GetRequiredService<ArbiterPair>(),
        services.GetRequiredService<IStrongStore>(), services.GetRequiredService<CityFeed>(), time);

    /// <summary>Adds it to a silo with strong state and an <see cref="ArbiterPair"/>, and makes the deciding one its arbiter.</summary>
    public static void AddTo(ISiloBuilder silo, SiteId farSite, FarSiteOptions options)
    {
        var services = silo.Services.Configure<StrongStateOptions>(strong => strong.FarSite = farSite).AddSingleton(options);
        services.AddSingleton(provider => new SwitchingArbiter(
            provider.GetRequiredService<ArbiterPair>(), farSite, provider.GetRequiredService<IOptions<StrongStateOptions>>().Value.Timings,
            options.StartsAlone, provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<ILogger<SwitchingArbiter>>()));
        services.AddSingleton<IArbiter>(provider => provider.GetRequiredService<SwitchingArbiter>());
        services.AddSingleton<FarSiteRuntime>().AddHostedService(provider => provider.GetRequiredService<FarSiteRuntime>());
        services.AddSiteLinkHandler<CityFeed>(CityFeed.Name).AddSingleton<FeedServiceClient>().AddSingleton<FarReads>();
        services.AddSiteLinkHandler<FeedRelay>(FeedRelay.Name);
        silo.AddGrainService<FeedService>();
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        IsHere ? new Periodic(WakeEvery, time).RunAsync(WakeFollowerAsync, stoppingToken) : Task.CompletedTask;

    private async Task WakeFollowerAsync(CancellationToken stop)
    {
        if (services.GetRequiredService<ISiloStatusOracle>().CurrentStatus != SiloStatus.Active) return;
        var follower = services.GetRequiredService<IGrainFactory>().GetGrain<IFarSiteGrain>(0);
        await ((Task)follower.GetAsync().WaitAsync(stop)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
