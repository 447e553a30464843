namespace ActiveActive.Traffic;

/// <summary>
/// Decides how much of a busy site's traffic spills over: the excess above the limit, capped by the other sites' spare capacity. If all are
/// busy, each keeps its own: shuffling traffic would help nobody. Pure; not for concurrent use.
/// </summary>
/// <remarks>Modelled on Envoy's priority levels, with CPU time instead of healthy hosts. Each sample adjusts only halfway, because the
/// figures are seconds old.</remarks>
/// <param name="sites">Number of sites.</param>
/// <param name="limit">How busy a site may be, 0 to 1.</param>
internal sealed class SiteLoads(int sites, double limit)
{
    /// <summary>Minimum share a site keeps: without calls, its figures are meaningless.</summary>
    private const double LeastKept = 0.1;

    /// <summary>Missed samples after which the last known load is discarded.</summary>
    private const int SilentLooks = 6;

    private readonly double?[] _busy = new double?[sites];
    private readonly int[] _silent = new int[sites];
    private readonly double[] _kept = [.. Enumerable.Repeat(1.0, sites)];

    /// <summary>How busy a site may be, 0 to 1.</summary>
    public double Limit => limit;

    /// <summary>How busy each site is; null where that is not known.</summary>
    public IReadOnlyList<double?> Busy => _busy;

    /// <summary>Share of a site's calls that spills over, in thousandths, in steps of a hundredth.</summary>
    public int Overflow(int site) => (int)Math.Round((1 - _kept[site]) * 100) * 10;

    /// <summary>Records a site's load, or its absence.</summary>
    /// <returns>Whether the overflow changed.</returns>
    public bool Told(int site, double? busy)
    {
        var before = Overflow(site);
        // A site too busy to report its load does not get its calls back because of that.
        _silent[site] = busy is null ? _silent[site] + 1 : 0;
        if (_silent[site] is > 0 and <= SilentLooks) return false;
        _busy[site] = busy;
        _kept[site] += (Wanted(site) - _kept[site]) / 2;
        return Overflow(site) != before;
    }

    private double Wanted(int site)
    {
        if (_busy[site] is not { } busy) return 1;
        var offered = busy / _kept[site];
        if (offered <= limit) return 1;
        // Traffic the others already took is in their figures; it goes back if it overloads them.
        var given = offered - busy;
        var room = 0.0;
        for (var other = 0; other < _busy.Length; other++)
            if (other != site) room += _busy[other] is { } known ? limit - known : 0;
        var taken = Math.Clamp(offered - limit, 0, Math.Max(0, given + room));
        return Math.Max(LeastKept, 1 - (taken / offered));
    }
}
