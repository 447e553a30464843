using ActiveActive.Drills.Reports;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>While a drill has a site down, asks the others whether they can start new grains of the application (S37).</summary>
internal sealed class DrillNewKeys(IMultiClusterClient clusters, KnownSites sites)
{
    public const string Promise = "S37: new grains start while a site is lost";

    private const string SiteTarget = "site:";
    private const int MostCases = 5;

    /// <returns>Null if no site is down, or the application imports nothing.</returns>
    public async Task<DrillVerdict?> TouchAsync(IEnumerable<DrillFault> faults, CancellationToken stop)
    {
        string[] lost = [.. faults.Where(fault => fault.Kind == FaultKinds.Kill).Select(fault => fault.Target)
            .Where(target => target.StartsWith(SiteTarget, StringComparison.Ordinal)).Select(target => target[SiteTarget.Length..])];
        if (lost is []) return null;
        var answers = await Task.WhenAll(sites.All.Where(site => !lost.Contains(site.Value)).Select(AskAsync)).WaitAsync(stop);
        string[] refusals = [.. answers.SelectMany(answer => answer.Refusals)];
        if (refusals is [] && answers.All(answer => answer.Touched == 0)) return null;
        return new(Promise, refusals.Length, [.. refusals.Take(MostCases)]);
    }

    private async Task<NewKeys> AskAsync(SiteId site)
    {
        try
        {
            var cluster = clusters.GetCluster(site);
            // Silos of 0.2.0 and earlier cannot tell.
            if (!cluster.ServiceProvider.GetRequiredService<IClusterManifestProvider>().Current.Silos.Values
                .Any(silo => silo.Grains.ContainsKey(GrainType.Create(INewKeysGrain.Type))))
                return new(0, []);
            var answer = await cluster.GetGrain<INewKeysGrain>(0).TouchAsync();
            return answer with { Refusals = [.. answer.Refusals.Select(refusal => $"site {site}, {refusal}")] };
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return new(0, [$"NOT VERIFIED: site {site} did not answer: {CallWords.Why(error)}"]);
        }
    }
}
