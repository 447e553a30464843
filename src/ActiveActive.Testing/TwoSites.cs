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
    private readonly TestSites _sites;

    private TwoSites(TestSites sites) => _sites = sites;

    /// <summary>One site. At the start it owns the strong state, unless <see cref="TwoSitesOptions.LikeProduction"/> is set.</summary>
    public TestSite A => _sites.All[0];

    /// <summary>The other.</summary>
    public TestSite B => _sites.All[1];

    internal TestSites Sites => _sites;

    /// <summary>Starts both sites, empty.</summary>
    /// <param name="configure">Configures each silo as the application does in production.</param>
    /// <param name="options">Options for both sites.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task<TwoSites> StartAsync(
        Action<ISiloBuilder>? configure = null, TwoSitesOptions? options = null, CancellationToken cancellationToken = default) =>
        new(await TestSites.StartAsync(["a", "b"], configure, options, cancellationToken).ConfigureAwait(false));

    /// <summary>Cuts the network between the sites: nothing passes until <see cref="Heal"/>.</summary>
    public void Cut() => _sites.Cut("a", "b");

    /// <summary>Delays all traffic between the sites until <see cref="Heal"/>.</summary>
    /// <param name="delay">One way.</param>
    public void Delay(TimeSpan delay) => _sites.Delay("a", "b", delay);

    /// <summary>
    /// Drops this fraction of cross-site messages, with their connections, until <see cref="Heal"/>. An affected call's outcome is unknown.
    /// </summary>
    /// <param name="share">0 to 1.</param>
    public void Lose(double share) => _sites.Lose("a", "b", share);

    /// <summary>Removes all network faults.</summary>
    public void Heal() => _sites.Heal();

    /// <summary>Skips time forward in both sites, firing every timer and reminder due in between.</summary>
    /// <param name="time">How much.</param>
    public void Advance(TimeSpan time) => _sites.Advance(time);

    /// <summary>Waits until everything that was written in one site before this call can be read in the other.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The sites did not converge within a minute, e.g. because the network is cut.</exception>
    public Task SettledAsync(CancellationToken cancellationToken = default) => _sites.SettledAsync(_sites.All, cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _sites.DisposeAsync();
}

/// <summary>Options for <see cref="TwoSites"/> and <see cref="TestSites"/>.</summary>
public sealed class TwoSitesOptions
{
    /// <summary>Silos of each site; 1 to 5.</summary>
    public int Silos { get; set; } = 1;

    /// <summary>
    /// Whether each site owns a share of the strong state, and timeouts are those of production. By default the first site owns all of it,
    /// and timeouts are long enough for a debugger or a busy machine.
    /// </summary>
    public bool LikeProduction { get; set; }

    /// <summary>Random seed for message loss (<see cref="TwoSites.Lose"/>).</summary>
    public int Seed { get; set; } = 1;

    /// <summary>Silo settings as in <c>docs/reference/configuration.md</c>, e.g. <c>Replication:TombstoneAge</c>.</summary>
    public IDictionary<string, string?> Settings { get; } = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// By a site's id, the connection string of an empty Redis or PostgreSQL to use in place of the store in memory.
    /// </summary>
    public IDictionary<string, string> Stores { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Receives the silos' logs; null for none.</summary>
    public ILoggerProvider? Log { get; set; }

    /// <summary>What each partition of a hub retains; null for its default.</summary>
    internal long? HubBytes { get; set; }
}
