using ActiveActive.Operations.Web;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Gives a silo or a front end a cache that all servers of all sites share.</summary>
public static class ActiveActiveCache
{
    private const long Mebibyte = 1 << 20;
    private const long DefaultSize = 256 * Mebibyte;
    private const long MostSize = 4096 * Mebibyte;

    /// <summary>
    /// Makes <see cref="IDistributedCache"/> a cache in strong state, for ASP.NET's session and <c>HybridCache</c> too.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="sizeLimit">The bytes that it may hold, 1 MiB to 4 GiB. Beyond them the entries go that were used longest ago.</param>
    /// <returns>The services.</returns>
    public static IServiceCollection AddActiveActiveCache(this IServiceCollection services, long sizeLimit = DefaultSize)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentOutOfRangeException.ThrowIfLessThan(sizeLimit, Mebibyte);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(sizeLimit, MostSize);
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton(provider =>
            new SharedCache(provider.GetRequiredService<IGrainFactory>(), sizeLimit, provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<IDistributedCache>(provider => provider.GetRequiredService<SharedCache>());
        return services.AddHostedService<CacheSweeper>();
    }
}
