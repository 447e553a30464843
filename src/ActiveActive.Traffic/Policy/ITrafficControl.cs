namespace ActiveActive.Traffic;

/// <summary>Reads and changes how this process routes. Safe for concurrent use.</summary>
public interface ITrafficControl
{
    /// <summary>The snapshot in force.</summary>
    TrafficSnapshot Snapshot { get; }

    /// <summary>The policy in force.</summary>
    TrafficPolicy Policy { get; }

    /// <summary>Whether calls that reach a site go elsewhere because it cannot serve them; null when none did lately.</summary>
    /// <param name="site">The site.</param>
    /// <param name="now">Wall time now.</param>
    SiteTrouble? TroubleOf(SiteId site, DateTimeOffset now) => null;

    /// <summary>
    /// Raised after every new snapshot, in order, on a thread of the cause's choosing. Handlers are quick and do not throw.
    /// </summary>
    event Action<TrafficSnapshot>? Changed;

    /// <summary>Takes a policy over when its version is higher than that of the one in force.</summary>
    /// <param name="newer">The policy.</param>
    /// <returns>True when it was taken over.</returns>
    /// <exception cref="InvalidRequestException">It does not suit the sites; nothing changed.</exception>
    bool TryApply(TrafficPolicy newer);

    /// <summary>Changes the policy in force; retried when another change comes between.</summary>
    /// <param name="origin">Name of who changes it, part of the version.</param>
    /// <param name="change">From the policy in force to the wanted one; its version is set for it. Must be pure.</param>
    /// <returns>The policy now in force.</returns>
    /// <exception cref="InvalidRequestException">The wanted policy does not suit the sites; nothing changed.</exception>
    TrafficPolicy Change(string origin, Func<TrafficPolicy, TrafficPolicy> change);
}

/// <summary>The changes operators make most.</summary>
public static class TrafficControlExtensions
{
    /// <summary>Sends new calls to the other sites; running ones finish (T2). Draining a drained site changes nothing.</summary>
    /// <exception cref="InvalidRequestException">The site does not exist, or it is the last one.</exception>
    public static TrafficPolicy Drain(this ITrafficControl control, SiteId site, string origin)
    {
        ArgumentNullException.ThrowIfNull(control);
        return control.Change(origin, policy => policy with { Drained = policy.Drained.Add(site) });
    }

    /// <summary>Takes a drain back. Undraining a site that is not drained changes nothing.</summary>
    public static TrafficPolicy Undrain(this ITrafficControl control, SiteId site, string origin)
    {
        ArgumentNullException.ThrowIfNull(control);
        return control.Change(origin, policy => policy with { Drained = policy.Drained.Remove(site) });
    }
}
