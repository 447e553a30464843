using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <inheritdoc cref="ISiteList"/>
internal sealed class SiteList(IOwnership engine, IArbiter arbiter) : ISiteList
{
    private const int Attempts = 5;

    /// <summary>A new site's first session comes before its link is up. Until then, waiting for it would fail calls.</summary>
    private static readonly TimeSpan Arrival = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<SiteId, MonotonicTime> _arriving = [];
    private volatile Heard? _heard;

    /// <summary>After a lease without news, a site may have joined unseen.</summary>
    private ListedSites? Fresh => _heard is { } heard && engine.Now - heard.At < engine.Options.Timings.ChallengerSpan ? heard.Sites : null;

    /// <inheritdoc/>
    public bool Includes(SiteId site) => Fresh?.Includes(site) != false;

    /// <inheritdoc/>
    public bool HasIncluded(SiteId site) => Fresh?.Known.Contains(site) != false;

    public bool IsNeeded(SiteId site) => site != engine.Options.FarSite && _heard?.Sites?.Removed.Contains(site) != true;

    /// <summary>The arbiter has answered a listing.</summary>
    public void OnListed(ListedSites? sites)
    {
        lock (_gate)
        {
            if (sites is not null && _heard?.Sites is { } before)
                sites = sites with { Known = sites.Known.Where(site => before.Known.Contains(site) || HasArrived(site)).ToHashSet() };
            _heard = new(sites, engine.Now);
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<(SiteId Site, bool IsIncluded)>> ReadAsync() =>
        (await ListAsync(CancellationToken.None).ConfigureAwait(false)).Sites is { } sites
            ? [.. sites.Known.Union(sites.Removed).Order().Select(site => (site, sites.Includes(site)))] : [];

    /// <inheritdoc/>
    public async Task RemoveAsync(SiteId site, string by, string reason)
    {
        var listed = await ListAsync(CancellationToken.None).ConfigureAwait(false);
        if (listed.CountOnlyIn(site) is > 0 and var alone)
            throw new ConflictException(
                $"only the store of site {site} has every write of {alone} groups of strong state. Wait until another site is in sync "
                + "('activeactive ownership show'). If that store is gone for good, give the groups to another with "
                + "'activeactive take-over'.");
        if (await FindRunningAsync(listed.HoldersIn(site), CancellationToken.None).ConfigureAwait(false) is [_, ..])
            throw new ConflictException($"site {site} owns groups of strong state: move them first with 'activeactive ownership move'.");
        var removal = OwnershipRecords.Encode(new SiteRemoval(by, reason, engine.Clock.GetUtcNow()));
        await ChangeAsync(site, mark => mark.Exists ? null : ArbiterTransaction.Empty.Put(mark.Key, mark.Revision, removal))
            .ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task ReadmitAsync(SiteId site)
    {
        var listed = await ListAsync(CancellationToken.None).ConfigureAwait(false);
        if (await FindRunningAsync(listed.Unaware(site), CancellationToken.None).ConfigureAwait(false) is [_, ..] unaware)
            throw new ConflictException(Unaware(site, unaware));
        await ChangeAsync(site, mark => mark.Exists ? ArbiterTransaction.Empty.Delete(mark.Key, mark.Revision) : null)
            .ConfigureAwait(false);
    }

    /// <summary>Why a site cannot join yet, with the remedy.</summary>
    public static string Unaware(SiteId site, IEnumerable<SeenSession> silos) =>
        $"site {site} cannot join while these silos do not know it: {Names(silos)}. Restart them one at a time, on this release, with "
        + $"SiteLink:Peers:{site} and Replication:Hubs:{site}.";

    public static string Names(IEnumerable<SeenSession> silos) =>
        string.Join(", ", silos.Select(silo => silo.Silo).Order(StringComparer.Ordinal));

    /// <exception cref="ArbiterUnreachableException">The arbiter did not answer.</exception>
    public async Task<SiteChanges> ListAsync(CancellationToken cancellationToken) =>
        new([.. (await arbiter.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries()]);

    /// <summary>Watches sessions until some are renewed, for at most a lease: that of a killed silo looks like any other.</summary>
    /// <exception cref="ArbiterUnreachableException">The arbiter did not answer.</exception>
    public async Task<IReadOnlyList<SeenSession>> FindRunningAsync(IReadOnlyList<SeenSession> sessions, CancellationToken cancellationToken)
    {
        for (var began = engine.Now; sessions.Count > 0 && engine.Now - began < engine.Options.Timings.HolderSpan;)
        {
            await Task.Delay(1.5 * engine.Options.Timings.RenewEvery, engine.Clock, cancellationToken).ConfigureAwait(false);
            if ((await ListAsync(cancellationToken).ConfigureAwait(false)).Renewed(sessions) is [_, ..] running) return running;
        }

        return [];
    }

    private bool HasArrived(SiteId site)
    {
        _arriving.TryAdd(site, engine.Now);
        return site == engine.Site || engine.Now - _arriving[site] >= Arrival || engine.Stores.IsConnected(site);
    }

    /// <summary>Every site is asked to make the same change at once, so conflicts are usual.</summary>
    private async Task ChangeAsync(SiteId site, Func<ArbiterEntry, ArbiterTransaction?> change)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var mark = await arbiter.RequireEntryAsync(OwnershipKeys.Removal(site), CancellationToken.None).ConfigureAwait(false);
            if (change(mark) is { } transaction
                && !(await arbiter.CommitAsync(transaction, CancellationToken.None).ConfigureAwait(false)).RequireKnown()) continue;
            await engine.Locator.RefreshAsync().ConfigureAwait(false);
            return;
        }

        throw new ConflictException($"somebody else is removing or registering site {site}: try again.");
    }

    private sealed record Heard(ListedSites? Sites, MonotonicTime At);
}
