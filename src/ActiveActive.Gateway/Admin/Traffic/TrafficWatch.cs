using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>What all gateways together see of a site, for whoever moves its traffic.</summary>
internal sealed class TrafficWatch(
    GatewayReporter reporter, PolicyExchange exchange, IMultiClusterClient clusters, GatewaySettings settings, TimeProvider time)
{
    /// <summary>How long a site may take to say how far the others are.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>The gateways that answer, this one among them, with what each sees of a site.</summary>
    public IReadOnlyList<(string Gateway, SiteReport Seen)> ViewsOf(SiteId site) =>
    [
        .. Reports().SelectMany(r => r.Sites.Where(s => s.Site == site.Value).Select(s => (r.Name, s))),
    ];

    /// <summary>Gateways that answer and come before this one in the order of their names.</summary>
    public int Before => Reports().Count(r => string.CompareOrdinal(r.Name, settings.Gateway.Name) < 0);

    /// <summary>How the calls to a site go.</summary>
    /// <param name="site">The site.</param>
    /// <param name="lag">How far the sites are behind each other; null when that is not known.</param>
    /// <param name="areGroupsMoved">Whether the groups of strong state are where they are to be.</param>
    public ShiftSight CallsOf(SiteId site, TimeSpan? lag, bool areGroupsMoved)
    {
        var seen = ViewsOf(site).Select(v => v.Seen).ToArray();
        return new ShiftSight(
            IsUp: seen.Any(s => s.Health != "down"), seen.Sum(s => s.Calls.CallsPerSecond), seen.Sum(s => s.Calls.FailuresPerSecond),
            TimeSpan.FromMilliseconds(MeanMilliseconds(seen) ?? 0), lag, areGroupsMoved);
    }

    /// <summary>Mean duration of the calls through all these gateways; null without calls.</summary>
    public static double? MeanMilliseconds(IReadOnlyList<SiteReport> seen) =>
        seen.Sum(s => s.Calls.CallsPerSecond) is > 0 and var calls
            ? seen.Sum(s => s.Calls.MeanMilliseconds * s.Calls.CallsPerSecond) / calls : null;

    /// <summary>How old the oldest write is that one of these sites may have alone; null when one of them does not say.</summary>
    public async Task<TimeSpan?> LagAsync(IReadOnlyCollection<SiteId> sites, CancellationToken stop)
    {
        // With a single site left nobody has anything to say.
        if (sites.Count < 2) return TimeSpan.Zero;
        try
        {
            var settled = await Task.WhenAll(sites.Select(site =>
                clusters.GetCluster(site).GetGrain<ISettledGrain>(0).GetAsync().WaitAsync(Patience, time, stop)));
            return settled.Any(s => s is null) ? null : settled.Max(s => s!.Value.Age);
        }
        catch (Exception) when (!stop.IsCancellationRequested)
        {
            return null; // whatever it is, the site does not say
        }
    }

    private IEnumerable<GatewayReport> Reports() =>
        exchange.Peers.Where(p => p.Reachable).Select(p => p.Report).OfType<GatewayReport>().Append(reporter.Report());
}
