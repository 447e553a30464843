namespace ActiveActive.Traffic;

/// <summary>How fit a site is for calls, in order of preference.</summary>
public enum SiteHealth
{
    /// <summary>Probes and calls succeed.</summary>
    Up = 0,

    /// <summary>No result yet: not connected, or only just.</summary>
    Unknown = 1,

    /// <summary>Probes or calls keep failing.</summary>
    Down = 2,
}

/// <summary>
/// A period in which a site cannot serve the calls that reach it, so they fail over. Callers notice nothing, but operators need to know.
/// </summary>
/// <param name="Reason">Why, as the metric <c>activeactive.traffic.failovers</c> names it; <c>store</c> while the site's store takes no
/// writes.</param>
/// <param name="Detail">The error that the last of these calls got there.</param>
/// <param name="Since">When it began.</param>
/// <param name="Last">When a call last failed over.</param>
/// <param name="Calls">How many did.</param>
public sealed record SiteTrouble(string Reason, string Detail, DateTimeOffset Since, DateTimeOffset Last, long Calls)
{
    /// <summary>What to do; null when that is not known.</summary>
    public string? Remedy { get; init; }

    /// <summary>How long without a failover until the period ends.</summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromMinutes(1);

    /// <summary>Adds one failed-over call; after a gap longer than <see cref="Quiet"/> it starts a new period.</summary>
    internal static SiteTrouble After(SiteTrouble? before, string reason, string detail, DateTimeOffset now) =>
        before is null || before.IsOver(now)
        ? new SiteTrouble(reason, detail, now, now, 1)
        : before with { Reason = reason, Detail = detail, Last = now, Calls = before.Calls + 1 };

    internal bool IsOver(DateTimeOffset now) => now - Last > Quiet;
}
