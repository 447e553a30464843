using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Admin.Replication;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Failover;

/// <summary>One observation.</summary>
/// <param name="Sites">Each site.</param>
/// <param name="Groups">Every group of strong state.</param>
/// <param name="TakeOvers">Whether silos take groups over from other sites; null when no silo says so.</param>
internal sealed record FailoverLook(
    IReadOnlyDictionary<SiteId, FailoverSight> Sites, IReadOnlyList<GroupOwnership> Groups, TakeOverRule? TakeOvers);

/// <summary>
/// Queries the two witnesses about each site: whether the gateways reach its cluster, and whether its silos renew their sessions at the
/// arbiter. Not for concurrent use.
/// </summary>
internal sealed class FailoverWatch(
    TrafficWatch watch, IMultiClusterClient clusters, OwnershipSites ownership, ReplicationSites replication, KnownSites sites,
    TimeProvider time)
{
    /// <summary>A silo out of contact with the arbiter for longer cannot speak for it.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(3);

    /// <summary>In a longer gap between two observations, anything may have happened.</summary>
    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(15);

    private readonly long _began = time.GetTimestamp();
    private readonly Dictionary<SiteId, (Lasting Gone, Lasting Whole)> _lasting =
        sites.All.ToDictionary(s => s, _ => (new Lasting(LongestGap), new Lasting(LongestGap)));

    /// <summary>Looks once.</summary>
    public async Task<FailoverLook> LookAsync(FailoverPolicy policy, CancellationToken stop)
    {
        var told = await ownership.SnapshotsAsync(stop);
        var groups = OwnershipSites.Newest(told);
        var seen = new Dictionary<SiteId, FailoverSight>();
        foreach (var site in sites.All)
        {
            var (isReached, isHeard) = (IsReached(site), IsHeard(site, told));
            var isOut = policy.Of(site).Phase is not (FailoverPhase.Serving or FailoverPhase.LossProposed);
            var lag = isOut && isReached == true ? await LagAsync(policy, site, stop) : null;
            // This observation stays the latest briefly after the site is lost, and must not claim then that it lacks nothing.
            // A far site needs no group in order to serve its callers.
            var isFar = OwnershipSites.FarSiteIn(told) is { IsPromoted: false } far && far.Site == site;
            var missing = isOut ? await MissingAsync(policy, site, isHeard, isFar ? [] : groups, lag, stop)
                : "it has not been checked since it was lost";
            var now = time.GetElapsedTime(_began);
            seen[site] = new FailoverSight
            {
                IsReached = isReached, IsHeard = isHeard, Missing = missing,
                CanOthersServe = clusters.Traffic.Sites.Any(s => s.Site != site && s.IsUsable && s.Health == SiteHealth.Up),
                GoneFor = _lasting[site].Gone.Look(isReached == false && isHeard == false, now),
                WholeFor = _lasting[site].Whole.Look(isOut && missing is null, now),
                Calls = watch.CallsOf(site, lag, FailoverGroups.Moves(policy.Of(site), groups, policy).Count == 0),
            };
        }

        return new FailoverLook(seen, groups, told.Select(t => t.TakeOvers).OfType<TakeOverRule>().Aggregate(
            (TakeOverRule?)null, (newest, rule) => newest is null || rule.IsNewerThan(newest) ? rule : newest));
    }

    private bool? IsReached(SiteId site)
    {
        var views = watch.ViewsOf(site).Select(v => v.Seen.Health).ToArray();
        return views.Contains("up") ? true : views.All(h => h == "down") ? false : null;
    }

    /// <summary>Trusts only silos in contact with the arbiter: one cut off with its site thinks the others are gone.</summary>
    internal static bool? IsHeard(SiteId site, IEnumerable<OwnershipSnapshot> told)
    {
        var speaking = told.Where(t => t.Age < Fresh && t is { LiveSites: not null, KnownSites: not null }).ToArray();
        return speaking.Any(t => t.LiveSites!.Contains(site)) ? true : speaking.Any(t => t.KnownSites!.Contains(site)) ? false : null;
    }

    private async Task<string?> MissingAsync(
        FailoverPolicy policy, SiteId site, bool? isHeard, IReadOnlyList<GroupOwnership> groups, TimeSpan? lag, CancellationToken stop)
    {
        if (watch.ViewsOf(site).FirstOrDefault(v => v.Seen.Health != "up").Gateway is { } blind) return $"{blind} does not reach it";
        if (isHeard != true) return "the arbiter does not hear its silos";
        if (groups.Count(g => g.InSync.All(m => m.Site != site)) is > 0 and var lacking)
            return $"its store lacks {lacking} of {groups.Count} groups of strong state";
        var report = (await replication.ReadAsync(stop)).Sites.FirstOrDefault(s => s.Site == site)?.Report;
        if (report?.Received.Sum(r => r.StatePending) is > 0 and var partitions)
            return $"it is still fetching {partitions} partitions of replicated state";
        return ShiftDecision.Behind(lag, policy.Limits);
    }

    /// <summary>Between this site and the serving ones; other lost sites are ignored.</summary>
    private Task<TimeSpan?> LagAsync(FailoverPolicy policy, SiteId site, CancellationToken stop) =>
        watch.LagAsync([.. sites.All.Where(s => s == site || policy.Of(s).Share > 0)], stop);
}

/// <summary>How long a condition has held continuously; a gap in observations resets it. Pure; not for concurrent use.</summary>
/// <param name="longestGap">Longest gap between observations.</param>
internal sealed class Lasting(TimeSpan longestGap)
{
    private TimeSpan? _since;
    private TimeSpan _lookedAt;

    /// <summary>Observes.</summary>
    /// <param name="holds">Whether it holds now.</param>
    /// <param name="now">Time since any origin.</param>
    public TimeSpan Look(bool holds, TimeSpan now)
    {
        if (!holds) _since = null;
        else if (_since is null || now - _lookedAt > longestGap) _since = now;
        _lookedAt = now;
        return now - (_since ?? now);
    }
}
