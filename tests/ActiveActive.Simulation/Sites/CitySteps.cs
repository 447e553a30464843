using ActiveActive.Arbitration;
using ActiveActive.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Simulation.Sites;

/// <summary>The loss of the city, and the operator's answer to it, for sites in memory of which one is far.</summary>
internal static class CitySteps
{
    /// <summary>Kills the near sites and their arbiter.</summary>
    public static Task LoseCityAsync(this TestSites sites)
    {
        sites.World.Arbiter.OnCall = _ => ArbiterFault.Refuse;
        return Task.WhenAll(sites.Near().Select(site => site.KillAsync()));
    }

    /// <summary>As <c>operator</c> does it, but without waiting for leases that nobody has.</summary>
    public static async Task PromoteAsync(this TestSites sites, Action<string>? progress, CancellationToken cancellationToken)
    {
        var far = sites.Far()!;
        await using var store = sites.OpenStore(far);
        await new FarPromotion(sites.World.FarArbiter, far.Id, TimeSpan.Zero, TimeProvider.System)
            .RunAsync(store, "test", "the city is lost", step => progress?.Invoke(step), cancellationToken);
    }

    /// <summary>A site's store, admitted at the far arbiter. Its silos need not run.</summary>
    public static DurableStrongStore OpenStore(this TestSites sites, TestSite site)
    {
        var settings = site.ReadSettings(0);
        return DurableStrongStore.Open(
            site.Memory.ReachStore(TimeSpan.FromMinutes(1)), settings.Silo.ServiceId, site.Id, settings.Strong.Groups,
            sites.World.FarArbiter, NullLogger.Instance);
    }
}
