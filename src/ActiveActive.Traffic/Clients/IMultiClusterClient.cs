using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>
/// An Orleans grain factory that routes each call to one of several clusters at call time, not when the reference is obtained. Singleton;
/// safe for concurrent use.
/// </summary>
/// <remarks>
/// <para>References are ordinary typed Orleans references: results, exceptions, cancellation, request context and <c>IAsyncEnumerable</c>
/// behave as with one cluster, and they may be passed as arguments. A call crosses between sites at most once (T4).</para>
/// <para>A call moves to another site only while it is known not to have been applied, or when its method is <c>[ReadOnly]</c>. It fails
/// with <see cref="SiteUnavailableException"/> when it was applied nowhere, with <see cref="OutcomeUnknownException"/> when that is not
/// known, and with <see cref="OverloadedException"/> when it was shed. The grain's own exceptions pass through unchanged.</para>
/// <para>A reference that a grain returns is routed too, also inside a result whose declared type shows it.</para>
/// <para>An observer is reached from every site, and its reference stays valid when one is lost.</para>
/// </remarks>
public interface IMultiClusterClient : IGrainFactory
{
    /// <summary>The caller's own site.</summary>
    SiteId HomeSite { get; }

    /// <summary>The snapshot by which the next call will be routed.</summary>
    TrafficSnapshot Traffic { get; }

    /// <summary>Raised after every new snapshot; see <see cref="ITrafficControl.Changed"/>.</summary>
    event Action<TrafficSnapshot>? TrafficChanged;

    /// <summary>Which site a call would go to at this moment, and why.</summary>
    /// <param name="grain">The called grain.</param>
    /// <param name="isWrite">Whether it writes: its method is not <c>[ReadOnly]</c>.</param>
    /// <param name="wish">The caller's routing preferences.</param>
    RouteExplanation Explain(GrainId grain, bool isWrite, RouteWish wish = default) =>
        RouteExplanation.Of(Traffic, grain, isWrite, wish, isStrong: false, owner: -1);

    /// <summary>The client of one cluster, without routing, retries or health.</summary>
    /// <exception cref="InvalidRequestException">There is no such site.</exception>
    /// <exception cref="SiteUnavailableException">This process has never connected to its cluster.</exception>
    IClusterClient GetCluster(SiteId site);
}

/// <summary>Waiting for clusters.</summary>
public static class MultiClusterClientReadiness
{
    /// <summary>Waits until a site is up. Earlier calls are allowed; they go elsewhere, or fail as not applied.</summary>
    /// <param name="client">The client, started with its application.</param>
    /// <param name="site">The site; the default value means any that is not drained.</param>
    /// <param name="timeout">Longest wait.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="SiteUnavailableException">It was not up in time; the message gives each site's state.</exception>
    public static async Task WaitForSiteAsync(
        this IMultiClusterClient client, SiteId site, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var up = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Look(TrafficSnapshot snapshot)
        {
            if (snapshot.Sites.Any(s => s.Health == SiteHealth.Up && (site.IsNone ? !s.Drained : s.Site == site))) up.TrySetResult();
        }

        client.TrafficChanged += Look;
        try
        {
            Look(client.Traffic);
            await up.Task.WaitAsync(timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException error)
        {
            var sites = string.Join(", ", client.Traffic.Sites.Select(s => $"{s.Site} {s.Health}{(s.Drained ? " (drained)" : "")}"));
            throw new SiteUnavailableException(
                $"{(site.IsNone ? "no site has" : $"site {site} has not")} come up within {timeout.TotalSeconds:0.#} s ({sites}): check "
                + $"that the clusters run and the clients' clustering settings.", error);
        }
        finally
        {
            client.TrafficChanged -= Look;
        }
    }
}
