using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>
/// The routing decisions of one snapshot, precomputed: for each intended site, the sites to try in order. A lookup allocates nothing and
/// takes no lock. Immutable.
/// </summary>
/// <remarks>Order: pinned; owner of strong state, even if drained, since no other site can serve it; session; rule; preferred; weight, or
/// home if no weights are set. A site that is drained, lost or down, or whose store rejects writes, yields to the others, ordered by health
/// and then weight. If none is left, the intended site is tried anyway (panic mode): probes may be wrong, and a failed call costs no more
/// than a rejected one.</remarks>
internal sealed class RouteTable
{
    /// <summary>Number of slots that keys are hashed into when sites share them.</summary>
    public const int ShareSlots = 1000;

    private readonly RouteCandidate[][] _byPreferred;
    private readonly RouteCandidate[][] _byPinned;
    private readonly RouteCandidate[][] _byIntended;
    private readonly RouteCandidate[][] _byOwner;
    private readonly RouteCandidate[][] _byRule;
    private readonly RouteCandidate[][] _byRuleOnly;
    private readonly RouteCandidate[][] _bySession;
    private readonly RouteCandidate[][] _bySpill;
    private readonly int[] _overflow;
    private readonly int[]? _slots;
    private readonly int _home;

    public RouteTable(IReadOnlyList<SiteTraffic> sites, int home)
    {
        _home = home;
        _byPreferred = [.. sites.Select((_, i) => Order(sites, i, RouteReason.Preferred))];
        _byPinned = [.. sites.Select((_, i) => new[] { new RouteCandidate(i, RouteReason.Pinned) })];
        _byOwner = [.. sites.Select((_, i) => OrderByOwner(sites, i))];
        _byRule = [.. sites.Select((_, i) => Order(sites, i, RouteReason.Policy))];
        _byRuleOnly = [.. sites.Select((_, i) => new[] { new RouteCandidate(i, RouteReason.Policy) })];
        _bySession = [.. sites.Select((_, i) => Order(sites, i, RouteReason.Session))];
        _bySpill = [.. sites.Select((_, i) => OrderBySpill(sites, i))];
        // No spill-over from a site that is not serving, or with no target.
        _overflow = [.. sites.Select(
            (s, i) => !s.IsUsable || _bySpill[i].Length < 2 ? 0 : Math.Max(s.Overflow, ShareSlots - (s.Share * ShareSlots / 100)))];
        _slots = sites.All(s => s.Weight is null) ? null : Slots([.. sites.Select(s => s.Weight ?? 0)]);
        _byIntended = [.. sites.Select(
            (_, i) => Order(sites, i, _slots is not null ? RouteReason.Policy : i == home ? RouteReason.Home : RouteReason.Failover))];
    }

    /// <summary>The sites to try, in order; at least one. Do not modify.</summary>
    /// <param name="pin">Index of the pinned site, or -1.</param>
    /// <param name="preferred">Index of the preferred site, or -1.</param>
    /// <param name="owner">Index of the site that owns the grain's state, or -1.</param>
    /// <param name="grain">The called grain: with weights, a grain sticks to one site as long as the weights are unchanged.</param>
    public RouteCandidate[] Candidates(int pin, int preferred, int owner, GrainId grain)
    {
        if (pin >= 0) return _byPinned[pin];
        if (owner >= 0) return _byOwner[owner];
        if (preferred >= 0) return _byPreferred[preferred];
        var hash = grain.GetUniformHashCode();
        return Spill(_slots is null ? _home : _slots[hash % ShareSlots], hash) ?? Share(hash);
    }

    /// <summary>The sites to try for a call that a rule sends somewhere.</summary>
    public RouteCandidate[] ByRule(CompiledRule rule, GrainId grain)
    {
        var site = rule.Slots is { } slots ? slots[SlotOf(grain)] : rule.Site;
        return rule.Rule.Only ? _byRuleOnly[site] : Spill(site, grain.GetUniformHashCode()) ?? _byRule[site];
    }

    /// <summary>The sites to try for a call whose session has writes that only one site is known to have.</summary>
    public RouteCandidate[] BySession(int site) => _bySession[site];

    /// <summary>The slot of a grain's key: the same in every process, forever.</summary>
    public static uint SlotOf(GrainId grain) => grain.GetUniformHashCode() % ShareSlots;

    /// <summary>The sites to try for a hash, by weight; the home site if no weights are set.</summary>
    public RouteCandidate[] Share(uint hash) => _byIntended[_slots is null ? _home : _slots[hash % ShareSlots]];

    /// <summary>
    /// The sites to try when the intended one is too busy for this key, or has not regained it after a loss; otherwise null. Uses different
    /// hash digits than the weights, or all of a site's keys would move or stay together.
    /// </summary>
    private RouteCandidate[]? Spill(int site, uint hash) =>
        _overflow[site] > 0 && hash / ShareSlots % ShareSlots < _overflow[site] ? _bySpill[site] : null;

    /// <summary>The least busy of the others first, and the intended one last.</summary>
    private static RouteCandidate[] OrderBySpill(IReadOnlyList<SiteTraffic> sites, int busy)
    {
        var usable = Enumerable.Range(0, sites.Count).Where(i => sites[i].IsUsable);
        var gaveWay = sites[busy].Share < 100 ? RouteReason.Failover : RouteReason.Load;
        var order = usable.OrderBy(i => i == busy).ThenBy(i => sites[i].Health).ThenBy(i => sites[i].Busy ?? 0).ThenBy(i => i);
        return [.. order.Select(i => new RouteCandidate(i, i == busy ? RouteReason.Failover : gaveWay))];
    }

    /// <summary>The owner first, unless it is down: then another site may have taken over.</summary>
    private static RouteCandidate[] OrderByOwner(IReadOnlyList<SiteTraffic> sites, int owner)
    {
        var order = Enumerable.Range(0, sites.Count).OrderBy(i => sites[i].Health == SiteHealth.Down).ThenBy(i => i != owner)
            .ThenBy(i => sites[i].Health).ThenBy(i => i);
        return [.. order.Select(i => new RouteCandidate(i, i == owner ? RouteReason.Owner : RouteReason.Failover))];
    }

    private static RouteCandidate[] Order(IReadOnlyList<SiteTraffic> sites, int intended, RouteReason reason)
    {
        var usable = Enumerable.Range(0, sites.Count).Where(i => sites[i].IsUsable).ToArray();
        if (usable.Length == 0)
        {
            // Panic mode. A drained site that works is better than none.
            usable = [.. Enumerable.Range(0, sites.Count).OrderBy(i => sites[i].Unfitness).ThenBy(i => i != intended)
                .ThenBy(i => i)];
            return [.. usable.Select(i => new RouteCandidate(i, i == intended ? reason : RouteReason.Failover))];
        }

        var gaveWay = sites[intended].Drained ? RouteReason.Drain : RouteReason.Failover;
        var order = usable.OrderBy(i => i != intended).ThenBy(i => sites[i].Health).ThenByDescending(i => sites[i].Weight).ThenBy(i => i);
        return [.. order.Select(i => new RouteCandidate(i, i == intended ? reason : gaveWay))];
    }

    /// <summary>Which site each slot of the hash space is meant for; null when no site has a share.</summary>
    public static int[]? Slots(ReadOnlySpan<int> shares)
    {
        var total = 0L;
        foreach (var share in shares) total += share;
        if (total == 0) return null;
        var slots = new int[ShareSlots];
        var site = 0;
        long upTo = shares[0];
        for (var slot = 0; slot < ShareSlots; slot++)
        {
            while ((slot + 1) * total > upTo * ShareSlots && site < shares.Length - 1) upTo += shares[++site];
            slots[slot] = site;
        }

        return slots;
    }
}

/// <summary>
/// Why a call went to its site. The texts of <see cref="RouteReasons.Text"/> appear in responses and metrics and are never renamed.
/// </summary>
public enum RouteReason
{
    /// <summary>No call was routed.</summary>
    None = 0,

    /// <summary>The caller's own site.</summary>
    Home = 1,

    /// <summary>Weights or a rule sent it there.</summary>
    Policy = 2,

    /// <summary>The site owns the state.</summary>
    Owner = 3,

    /// <summary>The intended site is down, or is known not to have taken the call.</summary>
    Failover = 4,

    /// <summary>The intended site is drained.</summary>
    Drain = 5,

    /// <summary>The session was there before.</summary>
    Session = 6,

    /// <summary>The caller asked for it.</summary>
    Preferred = 7,

    /// <summary>The caller allowed no other site.</summary>
    Pinned = 8,

    /// <summary>The intended site is too busy.</summary>
    Load = 9,
}

/// <summary>The reasons as callers read them.</summary>
public static class RouteReasons
{
    private static readonly string[] Texts = [.. Enum.GetNames<RouteReason>().Select(n => n.ToLowerInvariant())];

    /// <summary>The reason in lower case, e.g. <c>home</c>.</summary>
    public static string Text(this RouteReason reason) => Texts[(int)reason];
}

/// <summary>A site a call may go to.</summary>
/// <param name="Index">Its position among <see cref="TrafficSnapshot.Sites"/>.</param>
/// <param name="Reason">Why, if it goes there.</param>
public readonly record struct RouteCandidate(int Index, RouteReason Reason);
