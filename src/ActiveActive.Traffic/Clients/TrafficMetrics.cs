using System.Diagnostics.Metrics;

namespace ActiveActive.Traffic;

/// <summary>Counts what was routed where, and why.</summary>
internal sealed class TrafficMetrics : IDisposable
{
    /// <summary>Name of the meter.</summary>
    public const string MeterName = "ActiveActive.Traffic";

    private static readonly CallFailure[] Leaving =
        [CallFailure.NotApplied, CallFailure.Overloaded, CallFailure.UnknownToGrain, CallFailure.Unknown];

    private readonly Meter _meter = new(MeterName);
    private readonly Counter<long> _calls;
    private readonly Counter<long> _retries;
    private readonly RareEvents _failures;
    private readonly RareEvents _refused;
    private readonly RareEvents _failovers;
    private readonly KeyValuePair<string, object?>[] _reasons =
        [.. Enum.GetValues<RouteReason>().Select(r => KeyValuePair.Create<string, object?>("activeactive.reason", r.Text()))];

    private readonly KeyValuePair<string, object?>[] _givenUp =
        [.. Enum.GetValues<GivenUp>().Select(g => KeyValuePair.Create<string, object?>("activeactive.reason", Word(g)))];

    public TrafficMetrics()
    {
        _calls = _meter.CreateCounter<long>("activeactive.traffic.calls", "{call}", "Calls answered, by site and reason.");
        _retries = _meter.CreateCounter<long>(
            "activeactive.traffic.retries", "{attempt}", "Attempts after the first, by the site that failed before.");
        _failures = new RareEvents(
            _meter, "activeactive.traffic.failures", "{call}", "Calls given up, by the site tried last, reason and outcome.");
        _refused = new RareEvents(
            _meter, "activeactive.traffic.refusals", "{attempt}", "Attempts not made because too many calls were in flight to the site.");
        _failovers = new RareEvents(
            _meter, "activeactive.traffic.failovers", "{call}",
            "Calls that reached a site and failed over to another, by the site they left and reason.");
    }

    /// <summary>Why a call failed over from a site it had reached.</summary>
    public static string Word(CallFailure failure) => failure switch
    {
        CallFailure.NotApplied => "unavailable",
        CallFailure.Overloaded => "overloaded",
        CallFailure.UnknownToGrain => "unknown",
        _ => "unanswered",
    };

    public void WentElsewhere(KeyValuePair<string, object?> site, CallFailure failure) => _failovers.Add(1, site, Left(failure));

    public void Served(KeyValuePair<string, object?> site, RouteReason reason) => _calls.Add(1, site, _reasons[(int)reason]);

    public void Retried(KeyValuePair<string, object?> site) => _retries.Add(1, site);

    public void Refused(KeyValuePair<string, object?> site) => _refused.Add(1, site);

    public void GivenUp(KeyValuePair<string, object?> site, GivenUp why, bool unknown) =>
        _failures.Add(1, site, _givenUp[(int)why], Outcome(unknown));

    /// <summary>Starts reporting the clusters' metrics.</summary>
    public void Observe(IReadOnlyList<ClusterConnection> clusters, TrafficState state)
    {
        foreach (var site in clusters.Select(c => c.Tag))
        {
            _refused.Expect(site);
            foreach (var failure in Leaving) _failovers.Expect(site, Left(failure));
            foreach (var reason in _givenUp)
                foreach (var unknown in new[] { false, true }) _failures.Expect(site, reason, Outcome(unknown));
        }

        _meter.CreateObservableGauge(
            "activeactive.traffic.in_flight", () => clusters.Select(c => new Measurement<long>(c.InFlight.Count, c.Tag)), "{call}",
            "Calls in flight, by site.");
        _meter.CreateObservableGauge(
            "activeactive.traffic.fill", () => clusters.Select(c => new Measurement<double>(c.InFlight.Fill, c.Tag)), "1",
            "Calls in flight as a fraction of the limit, by site.");
        _meter.CreateObservableGauge("activeactive.traffic.site.up",
            () => state.Snapshot.Sites.Select(
                s => new Measurement<int>(
                    s.Health == SiteHealth.Up ? 1 : 0, KeyValuePair.Create<string, object?>("activeactive.site", s.Site.Value))),
            description: "1 while the site is up.");
        _meter.CreateObservableGauge("activeactive.traffic.site.store",
            () => state.Snapshot.Sites.Select(
                s => new Measurement<int>(
                    s.Store is null ? 1 : 0, KeyValuePair.Create<string, object?>("activeactive.site", s.Site.Value))),
            description: "1 while the site's store takes writes.");
    }

    private static KeyValuePair<string, object?> Left(CallFailure failure) => new("activeactive.reason", Word(failure));

    private static KeyValuePair<string, object?> Outcome(bool unknown) =>
        new("activeactive.outcome", unknown ? "unknown" : "not-applied");

    private static string Word(GivenUp why) => why == Traffic.GivenUp.NotRepeatable ? "not-repeatable" : why.ToString().ToLowerInvariant();

    public void Dispose() => _meter.Dispose();
}
