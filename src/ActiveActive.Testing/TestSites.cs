using ActiveActive.InMemory;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using Orleans.Hosting;

namespace ActiveActive.Testing;

/// <summary>
/// Like <see cref="TwoSites"/>, with two to eight sites of your naming. The test controls the clocks and the network between each pair.
/// </summary>
/// <example><code>
/// await using var sites = await TestSites.StartAsync(["a", "b", "c"]);
/// await sites["a"].Grains.GetGrain&lt;IVotes&gt;("x").Cast(OperationId.Parse("1"));
/// await sites.SettledAsync();
/// Assert.Equal(2, await sites["c"].Grains.GetGrain&lt;IVotes&gt;("x").Cast(OperationId.Parse("2")));
/// </code></example>
public sealed class TestSites : IAsyncDisposable
{
    private const int MostSites = 8;
    private const string Far = ":far";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly InMemoryWorld _world;
    private readonly Lock _gate = new();
    private Task? _groups;

    private TestSites(SiteId[] ids, TwoSitesOptions options, Action<ISiloBuilder>? configure)
    {
        _world = new InMemoryWorld(ids, TimeProvider.System, options.Seed, hubBytes: options.HubBytes)
        {
            SpreadsGroups = options.LikeProduction,
        };
        All = [.. ids.Select(id => new TestSite(_world.Sites[id], options, configure))];
    }

    /// <summary>The sites, in the order given. At the start the first owns the strong state, by default.</summary>
    public IReadOnlyList<TestSite> All { get; }

    internal InMemoryWorld World => _world;

    private IEnumerable<(TestSite One, TestSite Other)> Pairs =>
        from one in All.Index() from other in All.Skip(one.Index + 1) select (one.Item, other);

    /// <summary>The site with an id.</summary>
    /// <exception cref="ArgumentException">There is none.</exception>
    public TestSite this[string id] => All.FirstOrDefault(site => site.Id.Value == id)
        ?? throw new ArgumentException($"there is no site '{id}': the sites are {string.Join(", ", All.Select(s => s.Id))}.", nameof(id));

    /// <summary>Starts the sites, empty.</summary>
    /// <param name="sites">Their ids, e.g. <c>["a", "b", "c"]</c>. One may be declared far, as in <c>"c:far"</c>.</param>
    /// <param name="configure">Configures each silo as the application does in production.</param>
    /// <param name="options">Options for all sites.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The ids are not two to eight different ones, or the options do not fit them.</exception>
    public static Task<TestSites> StartAsync(
        IEnumerable<string> sites, Action<ISiloBuilder>? configure = null, TwoSitesOptions? options = null,
        CancellationToken cancellationToken = default) => StartAsync(sites, later: [], configure, options, cancellationToken);

    /// <summary>Cuts the network between two sites: nothing passes until <see cref="Heal"/>.</summary>
    /// <param name="one">A site's id.</param>
    /// <param name="other">Another's.</param>
    public void Cut(string one, string other) => Between(one, other, network => network.Cut());

    /// <summary>Delays all traffic between two sites until <see cref="Heal"/>.</summary>
    /// <param name="one">A site's id.</param>
    /// <param name="other">Another's.</param>
    /// <param name="delay">One way.</param>
    public void Delay(string one, string other, TimeSpan delay)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        Between(one, other, network => network.Delay(delay));
    }

    /// <summary>
    /// Drops this fraction of the messages between two sites, with their connections, until <see cref="Heal"/>. An affected call's outcome
    /// is unknown.
    /// </summary>
    /// <param name="one">A site's id.</param>
    /// <param name="other">Another's.</param>
    /// <param name="share">0 to 1.</param>
    public void Lose(string one, string other, double share)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(share);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(share, 1);
        Between(one, other, network => network.Lose(share));
    }

    /// <summary>Removes all network faults.</summary>
    public void Heal()
    {
        foreach (var (one, other) in Pairs) Between(one.Id.Value, other.Id.Value, network => network.Heal());
    }

    /// <summary>Skips time forward in all sites, firing every timer and reminder due in between.</summary>
    /// <param name="time">How much.</param>
    public void Advance(TimeSpan time)
    {
        foreach (var site in All) site.Clock.Advance(time);
    }

    /// <summary>Waits until everything that a running site wrote before this call can be read in the other running ones.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The sites did not converge within a minute, e.g. because the network is cut.</exception>
    public Task SettledAsync(CancellationToken cancellationToken = default) =>
        SettledAsync([.. All.Where(site => site.IsRunning)], cancellationToken);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(All.Select(site => site.KillAsync())).ConfigureAwait(false);
        await _world.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The same, with further sites that do not run. No silo knows them until <see cref="InMemorySite.Others"/> is set.</summary>
    internal static async Task<TestSites> StartAsync(
        IEnumerable<string> sites, string[] later, Action<ISiloBuilder>? configure, TwoSitesOptions? options,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(sites);
        var started = Prepare([.. sites, .. later], configure, options ?? new());
        try
        {
            TestSite[] first = [.. started.All.SkipLast(later.Length)];
            foreach (var site in first) site.Memory.Others = [.. first.Where(other => other != site).Select(other => other.Id)];
            foreach (var site in first) site.StartGrace = Patience;
            foreach (var site in first) site.Prepare = settings => started.CreateGroupsOnceAsync(settings, cancellationToken);
            await Task.WhenAll(first.Select(site => site.StartAsync(cancellationToken))).ConfigureAwait(false);
            await Task.WhenAll(first.SelectMany(site => site.Memory.Others, (site, id) => site.WhenCompleteAsync(id, cancellationToken)))
                .ConfigureAwait(false);
            await Task.WhenAll(first.Select(site => site.WhenAcquaintedAsync(cancellationToken))).ConfigureAwait(false);
            return started;
        }
        catch
        {
            await started.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    internal async Task SettledAsync(IReadOnlyList<TestSite> sites, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Patience);
        try
        {
            await Task.WhenAll(sites.Select(site => ReachedAsync(site, [.. sites.Where(s => s != site).Select(s => s.Id)], limit.Token)))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            var isCut = Pairs.Any(pair => _world.Hubs.Between(pair.One.Id, pair.Other.Id).IsCut);
            throw new TimeoutException(
                $"the sites did not get each other's writes within {Patience}" + (isCut ? ": the network between them is cut." : "."));
        }
    }

    /// <summary>Sites of which none runs, with empty stores and no groups, as an operator finds them before the first start.</summary>
    internal static TestSites Prepare(string[] sites, Action<ISiloBuilder>? configure, TwoSitesOptions options)
    {
        string[] ids = [.. sites.Select(id => id.EndsWith(Far, StringComparison.Ordinal) ? id[..^Far.Length] : id)];
        string[] far = [.. ids.Except(sites)];
        if (far.Length > 1) throw new ArgumentException("only one site can be far.", nameof(sites));
        var prepared = new TestSites(Check(ids, options), options, configure);
        if (far is [var one])
            foreach (var site in prepared.All)
                site.Settings["FarSite:Site"] = one;
        return prepared;
    }

    private static SiteId[] Check(string[] sites, TwoSitesOptions options)
    {
        if (sites.Length is < 2 or > MostSites || sites.Distinct().Count() < sites.Length || !sites.All(id => SiteId.TryParse(id, out _)))
            throw new ArgumentException(
                $"'{string.Join(", ", sites)}' are not 2 to {MostSites} different site ids, such as a, b and c.", nameof(sites));
        if (options.Silos is < 1 or > 5)
            throw new ArgumentOutOfRangeException(nameof(options), options.Silos, "a site has 1 to 5 silos in a test.");
        if (options.Stores.Keys.Except(sites).Any() || options.Stores.Values.Distinct().Count() < options.Stores.Count)
            throw new ArgumentException(
                $"Stores has the keys '{string.Join("' and '", sites)}', and each site needs a store of its own.", nameof(options));
        return Array.ConvertAll(sites, SiteId.Parse);
    }

    private static async Task ReachedAsync(TestSite site, SiteId[] readers, CancellationToken cancellationToken)
    {
        var from = site.Clock.GetUtcNow();
        await TestHostAccess.Polling.UntilAsync(
            () => Watermarks.AskAsync(site.Grains, site.Memory.Others).WaitAsync(cancellationToken),
            marks => readers.All(reader => marks.Any(mark => mark.Site == reader && mark.Time?.Until >= from)),
            cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The groups are stored under the service id, which only a built silo knows.</summary>
    private Task CreateGroupsOnceAsync(SiloSettings settings, CancellationToken cancellationToken)
    {
        lock (_gate) return _groups ??= _world.CreateGroupsAsync(settings, cancellationToken);
    }

    private void Between(string one, string other, Action<VolatileNetwork> change)
    {
        if (one == other) throw new ArgumentException("name two different sites.", nameof(other));
        change(_world.LinkNetworks.Between(this[one].Id, this[other].Id));
        change(_world.Hubs.Between(this[one].Id, this[other].Id));
    }
}
