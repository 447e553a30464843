using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Hosting;

namespace Shop.Grains;

/// <summary>Adds the shop to a silo.</summary>
public static class ShopGrainsHosting
{
    /// <summary>
    /// Registers what the shop's grains need besides replicated state, strong state and an <see cref="ActiveActive.ISiteIdentity"/>, which
    /// the host provides.
    /// </summary>
    public static ISiloBuilder AddShopGrains(this ISiloBuilder silo)
    {
        silo.Services.TryAddSingleton(TimeProvider.System);
        silo.Services.TryAddSingleton<ShopMetrics>();
        silo.Services.TryAddSingleton(new ShopStreams([]));
        silo.Services.TryAddSingleton<ConfirmedOrders>();
        return silo;
    }
}

/// <summary>The stream providers that carry the shop's events while there is no outbox. A host registers it before the
/// shop.</summary>
/// <param name="Providers">Their names. An event goes to the first that accepts it; subscribers listen on all of them.</param>
public sealed record ShopStreams(IReadOnlyList<string> Providers);
