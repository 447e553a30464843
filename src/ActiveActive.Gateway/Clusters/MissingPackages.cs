using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Clusters;

/// <summary>Finds out from their manifests whether silos were built without one of <see cref="Packages"/>.</summary>
internal static class MissingPackages
{
    /// <summary>False for a site that was never reached, and for earlier releases, which had them all.</summary>
    public static bool Lacks(this IMultiClusterClient clusters, SiteId site, string package)
    {
        try
        {
            return clusters.GetCluster(site).ServiceProvider.GetRequiredService<IClusterManifestProvider>().Current.Silos.Values.Any(silo =>
                silo.Grains.TryGetValue(GrainType.Create(ICheckupGrain.Type), out var checkup)
                && checkup.Properties.ContainsKey(Packages.LackOf(package)));
        }
        catch (SiteUnavailableException)
        {
            return false;
        }
    }
}
