namespace ActiveActive.Traffic;

/// <summary>Reads and changes how this process routes. Safe for concurrent use.</summary>
public interface ITrafficControl
{
    /// <summary>The current snapshot.</summary>
    TrafficSnapshot Snapshot { get; }

    /// <summary>The current policy.</summary>
    TrafficPolicy Policy { get; }

    /// <summary>Recent failovers of calls that reached a site it could not serve; null if there were none lately.</summary>
    /// <param name="site">The site.</param>
    /// <param name="now">Wall time now.</param>
    SiteTrouble? TroubleOf(SiteId site, DateTimeOffset now) => null;

    /// <summary>
    /// Raised after every new snapshot, in order, on the thread that caused it. Handlers must be fast and must not throw.
    /// </summary>
    event Action<TrafficSnapshot>? Changed;

    /// <summary>Applies a policy if its version is higher than the current one.</summary>
    /// <param name="newer">The policy.</param>
    /// <returns>True if it was applied.</returns>
    /// <exception cref="InvalidRequestException">It is invalid for these sites; nothing changed.</exception>
    bool TryApply(TrafficPolicy newer);

    /// <summary>Changes the current policy; retries if another change intervenes.</summary>
    /// <param name="origin">Who makes the change; part of the version.</param>
    /// <param name="change">Maps the current policy to the new one, whose version is set automatically. Must be pure.</param>
    /// <returns>The policy now in effect.</returns>
    /// <exception cref="InvalidRequestException">The new policy is invalid for these sites; nothing changed.</exception>
    TrafficPolicy Change(string origin, Func<TrafficPolicy, TrafficPolicy> change);
}

/// <summary>Common operator changes.</summary>
public static class TrafficControlExtensions
{
    /// <summary>Sends new calls to the other sites; calls in flight finish (T2). Draining a drained site changes nothing.</summary>
    /// <exception cref="InvalidRequestException">The site does not exist, or it is the last one.</exception>
    public static TrafficPolicy Drain(this ITrafficControl control, SiteId site, string origin)
    {
        ArgumentNullException.ThrowIfNull(control);
        return control.Change(origin, policy => policy with { Drained = policy.Drained.Add(site) });
    }

    /// <summary>Ends a drain. Undraining a site that is not drained changes nothing.</summary>
    public static TrafficPolicy Undrain(this ITrafficControl control, SiteId site, string origin)
    {
        ArgumentNullException.ThrowIfNull(control);
        return control.Change(origin, policy => policy with { Drained = policy.Drained.Remove(site) });
    }
}
