using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>Asks the sites what their silos say of themselves. All viewers share the result.</summary>
internal sealed class SiteCheckups(IMultiClusterClient clusters, KnownSites sites, TimeProvider time)
{
    /// <summary>Longer than a site waits for its silos.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly SharedAnswer<SiteCheckup[]> _shared = new(time);

    /// <summary>One answer for each site, also for those that give none.</summary>
    public Task<SiteCheckup[]> ReadAsync(CancellationToken cancellationToken) =>
        _shared.GetAsync(() => Task.WhenAll(sites.All.Select(AskAsync)), cancellationToken);

    private static bool IsEarlierRelease(IClusterClient cluster) =>
        cluster.ServiceProvider.GetRequiredService<IClusterManifestProvider>().Current.Silos is { Count: > 0 } silos
        && !silos.Values.Any(silo => silo.Grains.ContainsKey(GrainType.Create(ICheckupGrain.Type)));

    private async Task<SiteCheckup> AskAsync(SiteId site)
    {
        var asked = time.GetUtcNow();
        try
        {
            var cluster = clusters.GetCluster(site);
            var silos = IsEarlierRelease(cluster)
                ? [new("", null, [Concern.OfEarlierRelease])]
                : await cluster.GetGrain<ICheckupGrain>(0).GetAsync().WaitAsync(Patience, time);
            return new(site.Value, asked, time.GetUtcNow(), silos);
        }
        catch (Exception error)
        {
            return new(site.Value, asked, time.GetUtcNow(), []) { Unknown = CallWords.Why(error) };
        }
    }
}

/// <summary>What a site's silos say of themselves.</summary>
/// <param name="Site">The site.</param>
/// <param name="Asked">When it was asked, by the gateway's clock.</param>
/// <param name="Answered">When it answered, by the same.</param>
/// <param name="Silos">The answer.</param>
internal sealed record SiteCheckup(string Site, DateTimeOffset Asked, DateTimeOffset Answered, IReadOnlyList<ProcessCheckup> Silos)
{
    /// <summary>Why there is no answer; null if there is one.</summary>
    public string? Unknown { get; init; }

    /// <summary>Null if there is no answer, or one of an earlier release.</summary>
    public SiteFacts? Facts => Silos.Select(silo => silo.Site).OfType<SiteFacts>().FirstOrDefault();
}
