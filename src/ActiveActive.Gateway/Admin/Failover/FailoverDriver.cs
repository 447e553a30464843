using System.Diagnostics.Metrics;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Failover;

/// <summary>
/// Carries out the decisions of <see cref="FailoverDecision"/>. Each gateway observes on its own, and a decision counts once the arbiter
/// accepts it: if two decide at once, the second finds it already made, and a gateway cut off with its site decides nothing.
/// </summary>
internal sealed partial class FailoverDriver(
    PolicyKeeper policies, FailoverWatch watch, TrafficWatch traffic, IMultiClusterClient clusters, OwnershipSites ownership,
    FailoverMetrics metrics, GatewaySettings settings, TimeProvider time, ILogger<FailoverDriver> logger) : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>Checks skipped while there is nothing to decide; only the silos' view is compared then.</summary>
    private const int IdleLooks = 10;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly ILogger _logger = logger;
    private volatile FailoverLook? _seen;
    private string _trouble = "";
    private long _ticks;

    /// <summary>The last observation; null before the first.</summary>
    public FailoverLook? Seen => _seen;

    /// <summary>Whether there is nothing to decide, and silos know that too.</summary>
    private bool IsIdle => policies.Policy is { Failover: { Mode: FailoverMode.Off } off } policy
        && _seen?.TakeOvers?.IsLike(off.TakeOvers(policy.Version)) != false;

    /// <summary>A phase as people, logs and metrics read it.</summary>
    public static string Word(FailoverPhase phase) => phase switch
    {
        FailoverPhase.LossProposed => "loss-proposed",
        FailoverPhase.ReturnProposed => "return-proposed",
        _ => phase.ToString().ToLowerInvariant(),
    };

    /// <summary>Records a decision if its basis is unchanged; returns whether it was.</summary>
    public async Task<bool> DecideAsync(
        string actor, FailoverMode mode, SiteFailover before, SiteFailover next, bool needsArbiter, CancellationToken stop)
    {
        var isMade = false;
        await policies.ChangeAsync(actor, $"failover.{Word(next.Phase)}", $"site {next.Site}: {next.Why}", policy =>
        {
            isMade = policy.Failover.Mode == mode && IsSame(policy.Failover.Of(next.Site), before);
            return isMade ? policy with { Failover = policy.Failover.With(next) } : policy;
        }, stop, needsArbiter);
        if (!isMade) return false;
        metrics.Decided(next);
        LogDecided(next.Site, Word(next.Phase), next.Share, next.Why);
        return true;
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new Periodic(Period, time) { OnError = OnError }.RunAsync(TickAsync, stoppingToken);

    private async Task TickAsync(CancellationToken stop)
    {
        if (_ticks++ % IdleLooks != 0 && IsIdle) return;
        await LookAsync(stop);
        _trouble = "";
    }

    private void OnError(Exception error)
    {
        if (error.Message != _trouble) LogNotDecided(_trouble = error.Message);
    }

    private async Task LookAsync(CancellationToken stop)
    {
        var failover = policies.Policy.Failover;
        var seen = _seen = await watch.LookAsync(failover, stop);
        foreach (var (site, sight) in seen.Sites)
        {
            var before = failover.Of(site);
            var next = FailoverDecision.Next(failover, before, sight, time.GetUtcNow());
            if (next != before)
                await DecideAsync($"failover:{settings.Gateway.Name}", failover.Mode, before, next, needsArbiter: true, stop);
        }

        var (wanted, version) = (policies.Policy.Failover, policies.Policy.Version);
        if (seen.TakeOvers is { } known && !known.IsLike(wanted.TakeOvers(version)))
            await SetTakeOversAsync(wanted.TakeOvers(version), stop);
        // A duplicate handover would only be rejected, but one gateway is enough.
        if (traffic.Before > 0) return;
        foreach (var (to, groups) in failover.Sites.SelectMany(site => FailoverGroups.Moves(site, seen.Groups, failover)))
            await ownership.MoveAsync(groups, to, stop);
    }

    /// <summary>Whether the site's status is unchanged: a decision made meanwhile is not repeated.</summary>
    private static bool IsSame(SiteFailover one, SiteFailover other) =>
        (one.Phase, one.Since, one.Losses, one.Return?.Step) == (other.Phase, other.Since, other.Losses, other.Return?.Step);

    /// <summary>Through the silos of whichever site answers.</summary>
    private async Task SetTakeOversAsync(TakeOverRule rule, CancellationToken stop)
    {
        var trouble = "";
        foreach (var site in clusters.Traffic.Sites.OrderBy(s => s.Health).ThenBy(s => s.Site != clusters.HomeSite))
        {
            try
            {
                await clusters.GetCluster(site.Site).GetGrain<ITakeOverGrain>(0).SetAsync(rule).WaitAsync(Patience, time, stop);
                LogTakeOvers(rule.IsAutomatic ? "by themselves" : "when told", string.Join(", ", rule.Lost));
                return;
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                trouble = error.Message; // another site may take it
            }
        }

        throw new SiteUnavailableException($"the silos' takeover setting for strong state could not be updated: {trouble}");
    }

    [LoggerMessage(1, LogLevel.Warning, "failover: site {Site} is {Phase} and gets {Share} % of its callers: {Why}")]
    private partial void LogDecided(SiteId site, string phase, int share, string? why);

    [LoggerMessage(2, LogLevel.Warning, "failover: nothing can be decided for now: {Reason}")]
    private partial void LogNotDecided(string reason);

    [LoggerMessage(3, LogLevel.Information, "failover: silos take strong state over from other sites {How}; lost sites: [{Lost}]")]
    private partial void LogTakeOvers(string how, string lost);
}

/// <summary>Instruments of the meter <c>ActiveActive.Traffic</c> about lost sites.</summary>
internal sealed class FailoverMetrics
{
    private readonly RareEvents _decisions;

    public FailoverMetrics(IMeterFactory meters, ITrafficControl control)
    {
        var meter = meters.Create("ActiveActive.Traffic");
        _decisions = new RareEvents(
            meter, "activeactive.failover.decisions", "{decision}",
            "This gateway's failover decisions, by site and result.");
        foreach (var site in control.Snapshot.Sites)
            foreach (var phase in Enum.GetValues<FailoverPhase>()) _decisions.Expect(Tags(site.Site, phase));
        meter.CreateObservableGauge(
            "activeactive.failover.share", () => control.Snapshot.Sites.Select(s => new Measurement<int>(s.Share, Site(s.Site))), "%",
            "Share of its callers that a site gets: 0 after it was lost, rising in steps during failback.");
    }

    /// <summary>A decision was made here.</summary>
    public void Decided(SiteFailover site) => _decisions.Add(1, Tags(site.Site, site.Phase));

    private static KeyValuePair<string, object?>[] Tags(SiteId site, FailoverPhase phase) =>
        [Site(site), new("activeactive.phase", FailoverDriver.Word(phase))];

    private static KeyValuePair<string, object?> Site(SiteId site) => new("activeactive.site", site.Value);
}

/// <summary>Decides which groups of strong state go where when a site is lost or comes back. Pure.</summary>
internal static class FailoverGroups
{
    /// <summary>
    /// The handovers still needed: a site gets the same share of the groups that prefer it as of its callers, and a site failed over while
    /// up keeps no group that another site could hold.
    /// </summary>
    public static IReadOnlyList<(SiteId To, int[] Groups)> Moves(
        SiteFailover site, IReadOnlyList<GroupOwnership> groups, FailoverPolicy policy)
    {
        if (site.Phase is FailoverPhase.Serving or FailoverPhase.LossProposed) return [];
        if (site.Share == 0)
            return !site.HandsOver ? [] :
            [
                .. groups.Where(g => g.OwnerSite == site.Site && g.IsOwnerLive)
                    .Select(g => (Group: g.Group.Value, To: Elsewhere(g, policy)))
                    .Where(g => !g.To.IsNone).GroupBy(g => g.To).Select(g => (g.Key, g.Select(m => m.Group).ToArray())),
            ];
        var own = groups.Where(g => g.PreferredSite == site.Site).ToArray();
        var share = own.Take((int)Math.Ceiling(own.Length * site.Share / 100.0));
        int[] coming = [.. share.Where(g => g.OwnerSite != site.Site).Select(g => g.Group.Value)];
        return coming.Length == 0 ? [] : [(site.Site, coming)];
    }

    private static SiteId Elsewhere(GroupOwnership group, FailoverPolicy policy) => group.InSync.Select(m => m.Site)
        .Where(s => s != group.OwnerSite && policy.Of(s).Share > 0).OrderBy(s => s != group.PreferredSite).ThenBy(s => s).FirstOrDefault();
}
