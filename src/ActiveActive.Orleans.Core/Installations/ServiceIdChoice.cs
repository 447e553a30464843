using ActiveActive.Operations;
using ActiveActive.Store;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>
/// Settles the service id, under which all data is kept. It is the application's own, wherever Orleans reads that, unless the site has
/// its data under <see cref="OfFormat4"/>.
/// </summary>
/// <remarks>The application may set it in code, so <see cref="SiloSettings"/> have it only when they come from the container.</remarks>
internal sealed partial class ServiceIdChoice(SiloSettings settings, IServiceProvider services)
{
    /// <summary>The id under which formats 1 to 4 keep the data of every application without <c>Silo:ServiceId</c>.</summary>
    private const string OfFormat4 = "shop";

    /// <summary>Holds the place of a cluster id that follows from the service id.</summary>
    private const string Derived = "{ServiceId}-{Site}";

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private string? _chosen;

    public static void AddTo(IServiceCollection services, SiloSettings settings)
    {
        var silo = settings.Silo;
        var isClusterGiven = settings.IsGiven("Silo:ClusterId");
        // First, so that another id of the application shows, and StartCheck can refuse the two.
        if (settings.IsGiven("Silo:ServiceId") && silo.ServiceId is var given)
            services.Apply<ClusterOptions>(isGiven: false, cluster => cluster.ServiceId = given);
        services.Configure<ClusterOptions>(cluster => cluster.ClusterId = isClusterGiven ? silo.ClusterId : Derived);
        services.AddSingleton(provider => new ServiceIdChoice(settings, provider));
        services.AddOptions<ClusterOptions>().PostConfigure<ServiceIdChoice>((cluster, choice) =>
        {
            cluster.ServiceId = choice.Choose(cluster.ServiceId);
            if (cluster.ClusterId == Derived) cluster.ClusterId = silo.ClusterOf(cluster.ServiceId);
        });
        services.AddSingleton(provider =>
        {
            silo.ServiceId = provider.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
            settings.Store.Claim!.ServiceId = silo.ServiceId;
            if (!isClusterGiven) silo.ClusterId = silo.ClusterOf(silo.ServiceId);
            return settings;
        });
    }

    /// <summary>Blocks, since options are made synchronously. That is once, before the silo is built.</summary>
    private string Choose(string own)
    {
        var mayConnect = settings is { Memory: null, Security.Refusals: [] } && !CheckHook.IsChecking;
        if (own == OfFormat4 || settings.IsGiven("Silo:ServiceId") || !mayConnect) return own;
        return _chosen ??= Task.Run(() => FindAsync(own)).GetAwaiter().GetResult();
    }

    /// <summary>Asks only the site's own servers. The membership database also knows of a site without shared state.</summary>
    private async Task<string> FindAsync(string own)
    {
        var stop = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var logger = services.GetRequiredService<ILogger<ServiceIdChoice>>();
        LogLooking(logger, own, OfFormat4);
        List<Func<string, Task<bool>>> records = [];
        if (!settings.IsGiven("Silo:ClusterId") && services.GetService<MembershipSchema>() is { } members)
        {
            await members.ApplyAsync(settings.Membership.StartTimeout, stop);
            records.Add(id => members.HasClusterAsync(settings.Silo.ClusterOf(id), stop));
        }

        if (settings.Replication.Enabled || settings.Arbiter.Kind.Length > 0) records.Add(id => IsInStoreAsync(id, stop));
        foreach (var has in records)
        {
            if (await has(own)) return own;
            if (!await has(OfFormat4)) continue;
            LogKept(logger, OfFormat4, own);
            return OfFormat4;
        }

        return own;
    }

    /// <exception cref="StoreException">The store has not answered in the time that a start waits for it.</exception>
    private async Task<bool> IsInStoreAsync(string id, CancellationToken cancellationToken)
    {
        var time = services.GetRequiredService<TimeProvider>();
        var began = time.GetTimestamp();
        var store = new GuardedStore(settings, services.GetRequiredService<SiteConnections>(), 0, "Store", settings.Store)
        {
            Claim = new(id, settings.Site, 0),
        };
        while (true)
        {
            try
            {
                return await store.LookAsync(cancellationToken) is { IsUsed: true } or { Mark.Length: > 0 };
            }
            catch (StoreException) when (time.GetElapsedTime(began) < settings.Replication.StartTimeout)
            {
                await Task.Delay(RetryInterval, time, cancellationToken);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "This site has its data under the service id '{Found}', so that is used in place of '{Own}'. Set it as Silo:ServiceId in all "
        + "silos, and as Gateway:ServiceId in gateways and front ends")]
    private static partial void LogKept(ILogger logger, string found, string own);

    [LoggerMessage(2, LogLevel.Information,
        "Asking this site's servers whether its data is under the service id '{Own}' or '{Former}', since Silo:ServiceId is not set")]
    private static partial void LogLooking(ILogger logger, string own, string former);
}
