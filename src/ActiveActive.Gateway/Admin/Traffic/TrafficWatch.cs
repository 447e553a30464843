using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>All gateways' combined view of a site, for moving its traffic.</summary>
internal sealed class TrafficWatch(
    GatewayReporter reporter, PolicyExchange exchange, IMultiClusterClient clusters, GatewaySettings settings, TimeProvider time)
{
    /// <summary>How long a site may take to report the others' progress.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>The gateways that answer, this one among them, with what each sees of a site.</summary>
    public IReadOnlyList<(string Gateway, SiteReport Seen)> ViewsOf(SiteId site) =>
    [
        .. Reports().SelectMany(r => r.Sites.Where(s => s.Site == site.Value).Select(s => (r.Name, s))),
    ];

    /// <summary>Responding gateways ahead of this one in name order.</summary>
    public int Before => Reports().Count(r => string.CompareOrdinal(r.Name, settings.Gateway.Name) < 0);

    /// <summary>A site's call statistics.</summary>
    /// <param name="site">The site.</param>
    /// <param name="lag">How far the sites are behind each other; null when that is not known.</param>
    /// <param name="areGroupsMoved">Whether the strong state groups are where they should be.</param>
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

    /// <summary>Age of the oldest write that may exist at only one of these sites; null if one of them does not report.</summary>
    public async Task<TimeSpan?> LagAsync(IReadOnlyCollection<SiteId> sites, CancellationToken stop)
    {
        // With one site left, there is no lag to report.
        if (sites.Count < 2) return TimeSpan.Zero;
        try
        {
            var marks = await Task.WhenAll(sites.Select(site =>
                Watermarks.AskAsync(clusters.GetCluster(site), [.. settings.Sites.All.Where(other => other != site)])
                    .WaitAsync(Patience, time, stop)));
            SettledTime?[] settled = [.. marks.SelectMany(of => of).Where(mark => sites.Contains(mark.Site)).Select(mark => mark.Time)];
            return settled.Length == 0 || settled.Contains(null) ? null : settled.Max(s => s!.Value.Age);
        }
        catch (Exception) when (!stop.IsCancellationRequested)
        {
            return null; // whatever it is, the site does not say
        }
    }

    private IEnumerable<GatewayReport> Reports() =>
        exchange.Peers.Where(p => p.Reachable).Select(p => p.Report).OfType<GatewayReport>().Append(reporter.Report());
}
