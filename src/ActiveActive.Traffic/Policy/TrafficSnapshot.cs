using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>
/// A consistent view of policy, health and load, used to route a call (T1). Immutable; swapped through a single reference.
/// </summary>
public sealed class TrafficSnapshot
{
    internal TrafficSnapshot(
        long number, TrafficPolicy policy, ImmutableArray<SiteId> sites, int home, ReadOnlySpan<SiteHealth> health, RuleBook? rules = null,
        SiteLoads? loads = null, IReadOnlyList<StoreHearing>? stores = null)
    {
        Number = number;
        Policy = policy;
        Rules = rules ?? new RuleBook(policy.Rules, sites);
        var list = ImmutableArray.CreateBuilder<SiteTraffic>(sites.Length);
        for (var i = 0; i < sites.Length; i++)
        {
            int? weight = policy.Weights.IsEmpty ? null : policy.Weights.GetValueOrDefault(sites[i]);
            list.Add(new SiteTraffic(sites[i], health[i], policy.Drained.Contains(sites[i]), weight)
            {
                Busy = loads?.Busy[i], Overflow = loads?.Overflow(i) ?? 0, Share = policy.Failover.Of(sites[i]).Share,
                Store = stores?[i].Trouble,
            });
        }

        BusyLimit = loads?.Limit ?? 1;
        Sites = list.MoveToImmutable();
        Table = new RouteTable(Sites, home);
    }

    /// <summary>Grows by one with every snapshot of this process.</summary>
    public long Number { get; }

    /// <summary>The current policy.</summary>
    public TrafficPolicy Policy { get; }

    /// <summary>The load above which some of a site's calls spill over, 0 to 1.</summary>
    public double BusyLimit { get; }

    /// <summary>All sites, in ordinal order.</summary>
    public ImmutableArray<SiteTraffic> Sites { get; }

    internal RouteTable Table { get; }

    internal RuleBook Rules { get; }

    /// <summary>The sites that a call would try at this moment, in order; none when a rule forbids it. Ignores state ownership.</summary>
    /// <param name="grain">The called grain.</param>
    /// <param name="isWrite">Whether it writes.</param>
    /// <param name="wish">The caller's preferences.</param>
    public IReadOnlyList<SiteId> OrderFor(GrainId grain, bool isWrite, RouteWish wish = default) =>
        [.. Choose(IndexOf(wish.Pin), -1, grain, isWrite, wish, out _).Select(c => Sites[c.Index].Site)];

    /// <summary>The sites to try for a call, in order; none when a rule forbids it.</summary>
    /// <param name="pin">Index of the only site that may serve it, or -1.</param>
    /// <param name="owner">Index of the site that owns the grain's state, or -1.</param>
    /// <param name="grain">The called grain.</param>
    /// <param name="isWrite">Whether it writes.</param>
    /// <param name="wish">The caller's preferences.</param>
    /// <param name="by">The rule that the call matches, if there is one.</param>
    /// <param name="session">Index of the site that has the session's writes, or -1.</param>
    internal RouteCandidate[] Choose(
        int pin, int owner, GrainId grain, bool isWrite, in RouteWish wish, out CompiledRule? by, int session = -1)
    {
        by = Rules.Find(grain, isWrite, wish.Caller);
        if (by is { Rule.ForbidsWrites: true }) return [];
        if (session >= 0 && pin < 0 && owner < 0 && by is not { Rule.Only: true }) return Table.BySession(session);
        return by is null || pin >= 0 || owner >= 0
            ? Table.Candidates(pin, IndexOf(wish.PreferSite), owner, grain) : Table.ByRule(by, grain);
    }

    /// <summary>Position of a site, or -1.</summary>
    internal int IndexOf(SiteId site)
    {
        if (site.IsNone) return -1;
        for (var i = 0; i < Sites.Length; i++)
            if (Sites[i].Site == site) return i;
        return -1;
    }
}

/// <summary>Holds policy and health, and makes a new snapshot of them whenever either changes.</summary>
internal sealed partial class TrafficState : ITrafficControl
{
    private readonly Lock _gate = new();
    private readonly ILogger<TrafficState> _logger;
    private readonly ImmutableArray<SiteId> _sites;
    private readonly SiteHealthMachine[] _machines;
    private readonly SiteTrouble?[] _troubles;
    private readonly StoreHearing[] _stores;
    private readonly SiteLoads _loads;
    private readonly int _home;
    private volatile TrafficSnapshot _snapshot;

    public TrafficState(IOptions<MultiClusterClientOptions> options, ILogger<TrafficState> logger)
    {
        _logger = logger;
        _sites = [.. options.Value.Clusters.Select(c => c.Site).Order()];
        _home = _sites.IndexOf(options.Value.HomeSite);
        _machines = [.. _sites.Select(_ => new SiteHealthMachine(options.Value.Health))];
        _troubles = new SiteTrouble?[_sites.Length];
        _stores = [.. _sites.Select(_ => new StoreHearing())];
        _loads = new SiteLoads(_sites.Length, options.Value.BusyLimit);
        _snapshot = Make(0, TrafficPolicy.Initial);
    }

    public event Action<TrafficSnapshot>? Changed;

    public TrafficSnapshot Snapshot => _snapshot;

    public TrafficPolicy Policy => _snapshot.Policy;

    public bool TryApply(TrafficPolicy newer)
    {
        ArgumentNullException.ThrowIfNull(newer);
        Check(newer);
        lock (_gate)
        {
            if (newer.Version.CompareTo(_snapshot.Policy.Version) <= 0) return false;
            Swap(newer);
            return true;
        }
    }

    public TrafficPolicy Change(string origin, Func<TrafficPolicy, TrafficPolicy> change)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(origin);
        ArgumentNullException.ThrowIfNull(change);
        lock (_gate)
        {
            var wanted = change(_snapshot.Policy);
            if (wanted == _snapshot.Policy) return wanted;
            wanted = wanted with { Version = _snapshot.Policy.Version.Next(origin) };
            Check(wanted);
            Swap(wanted);
            return wanted;
        }
    }

    public SiteTrouble? TroubleOf(SiteId site, DateTimeOffset now)
    {
        lock (_gate)
        {
            var index = _sites.IndexOf(site);
            if (index < 0) return null;
            var trouble = _troubles[index] is { } known && !known.IsOver(now) ? known : null;
            // Calls avoid the site, so none would be left to report why.
            return _stores[index].Trouble is { } store
                ? new SiteTrouble("store", $"its store {store.What}", store.Since, now, trouble?.Calls ?? 0) { Remedy = store.Remedy }
                : trouble;
        }
    }

    /// <summary>
    /// Records a call that failed over from a site it had reached. Logged once per period: there may be thousands a second.
    /// </summary>
    public void WentElsewhere(int site, string reason, string detail, DateTimeOffset now)
    {
        SiteTrouble trouble;
        lock (_gate) _troubles[site] = trouble = SiteTrouble.After(_troubles[site], reason, detail, now);
        if (trouble.Calls == 1) LogTrouble(_logger, _sites[site], reason, detail);
    }

    /// <summary>A call was answered. Every successful call comes here: it takes no lock unless there are failures to reset.</summary>
    public void CallAnswered(int site)
    {
        if (_machines[site].HasFailures) Observe(site, static machine => machine.CallAnswered());
    }

    /// <summary>Feeds an observation into a site's health.</summary>
    /// <param name="site">Index of the site.</param>
    /// <param name="observe">Feeds the health machine, and returns whether its verdict changed.</param>
    public void Observe(int site, Func<SiteHealthMachine, bool> observe)
    {
        lock (_gate)
        {
            var before = _machines[site].Health;
            if (!observe(_machines[site])) return;
            LogHealth(_logger, _machines[site].Health == SiteHealth.Down ? LogLevel.Warning : LogLevel.Information, _sites[site],
                _machines[site].Health, before);
            Swap(_snapshot.Policy);
        }
    }

    /// <summary>Records a silo's report on whether its site's store accepts writes.</summary>
    /// <param name="site">Index of the site.</param>
    /// <param name="trouble">What is wrong with it; null when it does.</param>
    public void StoreTold(int site, UnwellStore? trouble)
    {
        lock (_gate)
        {
            if (!_stores[site].Told(trouble)) return;
            if (trouble is not null) LogStoreUnwell(_logger, _sites[site], trouble.What, trouble.Remedy);
            else LogStoreWell(_logger, _sites[site]);
            Swap(_snapshot.Policy);
        }
    }

    /// <summary>Records a site's load, 0 to 1, or its absence.</summary>
    public void Loaded(int site, double? busy)
    {
        lock (_gate)
        {
            var before = _snapshot.Sites[site].Busy;
            if (!_loads.Told(site, busy) && busy.HasValue == before.HasValue && Math.Abs((busy ?? 0) - (before ?? 0)) < 0.05) return;
            Swap(_snapshot.Policy);
        }
    }

    private void Check(TrafficPolicy policy) => policy.Require(_sites);

    /// <summary>Handlers run under the lock, so that they see the snapshots in order.</summary>
    private void Swap(TrafficPolicy policy)
    {
        if (policy.Version != _snapshot.Policy.Version)
            LogPolicy(_logger, policy.Version.Counter, policy.Version.Origin, string.Join(",", policy.Drained),
                string.Join(",", policy.Weights.Select(w => $"{w.Key}={w.Value}")), policy.Rules.Length);
        _snapshot = Make(_snapshot.Number + 1, policy);
        Changed?.Invoke(_snapshot);
    }

    private TrafficSnapshot Make(long number, TrafficPolicy policy)
    {
        Span<SiteHealth> health = stackalloc SiteHealth[_machines.Length];
        for (var i = 0; i < health.Length; i++) health[i] = _machines[i].Health;
        // Health changes often, and a thousand rules take a while to compile.
        return new TrafficSnapshot(number, policy, _sites, _home, health, policy == _snapshot?.Policy ? _snapshot.Rules : null, _loads,
            _stores);
    }

    [LoggerMessage(EventId = 1, Message = "site {Site} is {After}, was {Before}")]
    private static partial void LogHealth(ILogger logger, LogLevel level, SiteId site, SiteHealth after, SiteHealth before);

    [LoggerMessage(EventId = 3, Level = LogLevel.Warning,
        Message = "site {Site} is reachable but does not serve calls, which other sites take ({Reason}): {Detail}")]
    private static partial void LogTrouble(ILogger logger, SiteId site, string reason, string detail);

    [LoggerMessage(EventId = 4, Level = LogLevel.Warning,
        Message = "site {Site} is bypassed: its store {Trouble}. Remedy: {Remedy}")]
    private static partial void LogStoreUnwell(ILogger logger, SiteId site, string trouble, string remedy);

    [LoggerMessage(EventId = 5, Level = LogLevel.Information, Message = "site {Site} gets its callers back: its store takes writes again")]
    private static partial void LogStoreWell(ILogger logger, SiteId site);

    [LoggerMessage(EventId = 2, Level = LogLevel.Information,
        Message = "traffic policy {Counter} of {Origin}: drained [{Drained}], weights [{Weights}], {Rules} rules")]
    private static partial void LogPolicy(ILogger logger, long counter, string origin, string drained, string weights, int rules);
}
