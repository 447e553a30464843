using ActiveActive.InMemory;
using ActiveActive.Silo.InMemory;
using Microsoft.Extensions.Logging;
using Orleans.Hosting;

namespace ActiveActive.Testing;

/// <summary>
/// Runs an application in two sites inside the test process: production silos, with everything else in memory. The test controls the clocks
/// and the network between the sites.
/// </summary>
/// <example><code>
/// await using var sites = await TwoSites.StartAsync();
/// await sites.A.Grains.GetGrain&lt;IVotes&gt;("x").Cast(OperationId.Parse("1"));
/// await sites.SettledAsync();
/// Assert.Equal(2, await sites.B.Grains.GetGrain&lt;IVotes&gt;("x").Cast(OperationId.Parse("2")));
/// </code></example>
public sealed class TwoSites : IAsyncDisposable
{
    internal static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly InMemoryWorld _world;

    private TwoSites(TwoSitesOptions options, Action<ISiloBuilder>? configure)
    {
        _world = new InMemoryWorld([SiteId.Parse("a"), SiteId.Parse("b")], TimeProvider.System, options.Seed, hubBytes: options.HubBytes);
        (A, B) = (Site("a"), Site("b"));

        TestSite Site(string name) => new(_world.Sites[SiteId.Parse(name)], options, configure);
    }

    /// <summary>One site. At the start it owns the strong state.</summary>
    public TestSite A { get; }

    /// <summary>The other.</summary>
    public TestSite B { get; }

    /// <summary>Starts both sites, empty.</summary>
    /// <param name="configure">Configures each silo as the application does in production.</param>
    /// <param name="options">Options for both sites.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task<TwoSites> StartAsync(
        Action<ISiloBuilder>? configure = null, TwoSitesOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new TwoSitesOptions();
        if (options.Silos is < 1 or > 5)
            throw new ArgumentOutOfRangeException(nameof(options), options.Silos, "a site has 1 to 5 silos in a test.");
        if (options.Stores.Keys.Any(site => site is not ("a" or "b")) || options.Stores.Values.Distinct().Count() < options.Stores.Count)
            throw new ArgumentException("Stores has the keys 'a' and 'b', and each site needs a store of its own.", nameof(options));
        var sites = new TwoSites(options, configure);
        try
        {
            await sites._world.CreateGroupsAsync(sites.A.ReadSettings(0), cancellationToken).ConfigureAwait(false);
            await Task.WhenAll(sites.A.StartAsync(cancellationToken), sites.B.StartAsync(cancellationToken)).ConfigureAwait(false);
            await Task.WhenAll(
                    sites.A.WhenCompleteAsync(sites.B.Id, cancellationToken), sites.B.WhenCompleteAsync(sites.A.Id, cancellationToken))
                .ConfigureAwait(false);
            await Task.WhenAll(sites.A.WhenAcquaintedAsync(cancellationToken), sites.B.WhenAcquaintedAsync(cancellationToken))
                .ConfigureAwait(false);
            return sites;
        }
        catch
        {
            await sites.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Cuts the network between the sites: nothing passes until <see cref="Heal"/>.</summary>
    public void Cut() => OnNetworks(network => network.Cut());

    /// <summary>Delays all traffic between the sites until <see cref="Heal"/>.</summary>
    /// <param name="delay">One way.</param>
    public void Delay(TimeSpan delay)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        OnNetworks(network => network.Delay(delay));
    }

    /// <summary>
    /// Drops this fraction of cross-site messages, with their connections, until <see cref="Heal"/>. An affected call's outcome is unknown.
    /// </summary>
    /// <param name="share">0 to 1.</param>
    public void Lose(double share)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(share);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(share, 1);
        OnNetworks(network => network.Lose(share));
    }

    /// <summary>Removes all network faults.</summary>
    public void Heal() => OnNetworks(network => network.Heal());

    /// <summary>Skips time forward in both sites, firing every timer and reminder due in between.</summary>
    /// <param name="time">How much.</param>
    public void Advance(TimeSpan time)
    {
        A.Clock.Advance(time);
        B.Clock.Advance(time);
    }

    /// <summary>Waits until everything that was written in one site before this call can be read in the other.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The sites did not converge within a minute, e.g. because the network is cut.</exception>
    public async Task SettledAsync(CancellationToken cancellationToken = default)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Patience);
        try
        {
            await Task.WhenAll(SettledAsync(A, limit.Token), SettledAsync(B, limit.Token)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"the sites did not get each other's writes within {Patience}"
                + (_world.Hubs.IsCut ? ": the network between them is cut." : "."));
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(A.KillAsync(), B.KillAsync()).ConfigureAwait(false);
        await _world.DisposeAsync().ConfigureAwait(false);
    }

    private void OnNetworks(Action<VolatileNetwork> change)
    {
        change(_world.Links.Network);
        change(_world.Hubs);
    }

    private static async Task SettledAsync(TestSite site, CancellationToken cancellationToken)
    {
        var from = site.Clock.GetUtcNow();
        while (await site.Grains.GetGrain<ISettledGrain>(0).GetAsync().WaitAsync(cancellationToken).ConfigureAwait(false) is not { } settled
            || settled.Until < from)
            await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
    }
}

/// <summary>Options for <see cref="TwoSites"/>.</summary>
public sealed class TwoSitesOptions
{
    /// <summary>Silos of each site; 1 to 5.</summary>
    public int Silos { get; set; } = 1;

    /// <summary>Random seed for message loss (<see cref="TwoSites.Lose"/>).</summary>
    public int Seed { get; set; } = 1;

    /// <summary>Silo settings as in <c>docs/configuration.md</c>, e.g. <c>Replication:TombstoneAge</c>.</summary>
    public IDictionary<string, string?> Settings { get; } = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// For site <c>a</c> or <c>b</c>, the connection string of an empty Redis or PostgreSQL to use in place of the store in memory.
    /// </summary>
    public IDictionary<string, string> Stores { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Receives the silos' logs; null for none.</summary>
    public ILoggerProvider? Log { get; set; }

    /// <summary>What each partition of a hub retains; null for its default.</summary>
    internal long? HubBytes { get; set; }
}
