using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Ownership;

/// <summary>
/// Queries ownership from the sites and carries out planned moves. All viewers share the result, since it costs one call per group.
/// </summary>
internal sealed class OwnershipSites(IMultiClusterClient clusters, KnownSites sites, TimeProvider time)
{
    private const int MovesAtOnce = 8;
    private const int Redirects = 5;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>By default a holder takes at most 5 s to deactivate a group's grains, and 5 s to hand it over.</summary>
    private static readonly TimeSpan MovePatience = TimeSpan.FromSeconds(15);

    private readonly SharedAnswer<OwnershipDocument> _ownership = new(time);

    /// <summary>
    /// The newest ownership records, and the lease status from their holders. A site that does not answer in time is reported as unknown,
    /// not as an error.
    /// </summary>
    public Task<OwnershipDocument> ReadAsync(CancellationToken cancellationToken) =>
        _ownership.GetAsync(DescribeAllAsync, cancellationToken);

    /// <summary>Hands groups over to a site.</summary>
    /// <param name="groups">Their numbers; null for all.</param>
    /// <param name="to">The site; null: each to its preferred one.</param>
    /// <param name="cancellationToken">Starts no further move.</param>
    /// <exception cref="InvalidRequestException">There is no such group; nothing was moved.</exception>
    public async Task<OwnershipMoves> MoveAsync(IReadOnlyList<int>? groups, SiteId? to, CancellationToken cancellationToken)
    {
        var (records, _) = await RecordsAsync(cancellationToken);
        var chosen = groups is null ? records : [.. records.Where(r => groups.Contains(r.Group.Value))];
        if (groups?.Except(records.Select(r => r.Group.Value)).FirstOrDefault(-1) is { } absent && absent >= 0)
            throw new InvalidRequestException(
                "groups", records.Count == 0
                ? "no group is known: no silo has heard the arbiter, or none was created."
                : $"there is no group {absent}; use 0 to {records.Max(r => r.Group.Value)}.");
        var moves = new OwnershipMove[chosen.Count];
        try
        {
            await Parallel.ForAsync(
                0, chosen.Count, new ParallelOptions { MaxDegreeOfParallelism = MovesAtOnce, CancellationToken = cancellationToken },
                async (i, _) => moves[i] = await MoveAsync(chosen[i], to ?? chosen[i].PreferredSite));
        }
        finally
        {
            // Even if only some moved, so the next reader sees which.
            _ownership.Outdate();
        }

        return new OwnershipMoves(to?.Value ?? "", moves);
    }

    private async Task<OwnershipDocument> DescribeAllAsync()
    {
        var at = time.GetUtcNow();
        var answers = await Task.WhenAll(sites.All.Select(site => AskAsync(site, CancellationToken.None)));
        OwnershipSnapshot[] told = [.. answers.Select(a => a.Snapshot).OfType<OwnershipSnapshot>()];
        var role = FarSiteIn(told);
        var following = role is { IsPromoted: false } ? AskFollowerAsync(role.Site) : null;
        var replicated = role is { IsPromoted: false } ? AskWatermarksAsync(role.Site) : Task.FromResult<long?>(null);
        var groups = await Task.WhenAll(Newest(told).Select(DescribeAsync));
        var far = role is null ? null : Report(role, following is null ? null : await following, [.. groups.Select(g => g.Loss)]);
        return new OwnershipDocument(at, [.. groups.Select(g => g.Entry)], [.. answers.Select(a => a.Unknown).OfType<string>()])
        {
            Far = far is null ? null : far with { ReplicatedMs = await replicated },
        };
    }

    /// <summary>The far site according to the silo that heard an arbiter last; null if there is none.</summary>
    public static FarSiteRole? FarSiteIn(IEnumerable<OwnershipSnapshot> told) => told.Where(s => s.Far is not null).MinBy(s => s.Age)?.Far;

    private static FarSiteReport Report(FarSiteRole role, FarStanding? standing, CityLoss?[] losses) => standing is null
        ? new(role.Site.Value) { IsPromoted = true, Fenced = [.. role.Fenced.Select(site => site.Value)] }
        : new(role.Site.Value)
        {
            BehindMs = (long?)standing.Age?.TotalMilliseconds, Trouble = standing.Trouble,
            LostWrites = losses.Sum(loss => loss?.Writes ?? 0),
            LostMs = (long)losses.Select(loss => loss?.Age.TotalMilliseconds ?? 0).DefaultIfEmpty().Max(),
            IsComplete = losses.Length > 0 && losses.All(loss => loss is { IsComplete: true }),
        };

    private async Task<long?> AskWatermarksAsync(SiteId far)
    {
        try
        {
            var marks = await Task.WhenAll(sites.All.Where(site => site != far)
                .Select(site => Watermarks.AskAsync(clusters.GetCluster(site), [.. sites.All.Except([site])]))).WaitAsync(Patience, time);
            var ages = marks.Select(ofSite => ofSite.FirstOrDefault(mark => mark.Site == far).Time?.Age).ToArray();
            return ages.Contains(null) ? null : (long?)ages.Max()?.TotalMilliseconds;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return null;
        }
    }

    private async Task<FarStanding> AskFollowerAsync(SiteId site)
    {
        try
        {
            return await clusters.GetCluster(site).GetGrain<IFarSiteGrain>(0).GetAsync().WaitAsync(Patience, time);
        }
        catch (Exception error)
        {
            return new(null, $"it does not answer: {CallWords.Why(error)}");
        }
    }

    private async Task<OwnershipMove> MoveAsync(GroupOwnership record, SiteId to)
    {
        var group = record.Group.Value;
        if (record.OwnerSite == to && record.IsOwnerLive) return new OwnershipMove(group, true, null);
        if (record.OwnerSite.IsNone) return new OwnershipMove(group, false, "nobody owns it now");
        try
        {
            await AtHolderAsync(record, holder => holder.HandOverAsync(to)).WaitAsync(MovePatience, time);
            return new OwnershipMove(group, true, null);
        }
        catch (NotOwnerException elsewhere) when (elsewhere.OwnerSite == to)
        {
            return new OwnershipMove(group, true, null);
        }
        catch (Exception error) when (error is ActiveActiveException or TimeoutException or Orleans.Runtime.OrleansException)
        {
            return new OwnershipMove(group, false, CallWords.Why(error));
        }
    }

    /// <summary>
    /// Calls a group's holder. If it has since changed within the site, the silo asked instead says so, and the grain moves there.
    /// </summary>
    private Task<GroupOwnership> AtHolderAsync(GroupOwnership record, Func<IStrongGroupGrain, Task<GroupOwnership>> call) =>
        AtHolderAsync<IStrongGroupGrain, GroupOwnership>(record, call);

    public async Task<T> AtHolderAsync<TGrain, T>(GroupOwnership record, Func<TGrain, Task<T>> call)
        where TGrain : IGrainWithIntegerKey
    {
        var holder = clusters.GetCluster(record.OwnerSite).GetGrain<TGrain>(record.Group.Value);
        for (var redirects = 0; ; redirects++)
        {
            try
            {
                return await call(holder);
            }
            catch (NotOwnerException within) when (within.OwnerSite == record.OwnerSite && redirects < Redirects)
            {
                await Task.Delay(Backoff.FromMilliseconds(20, 320).After(redirects + 1), time);
            }
        }
    }

    /// <summary>The newest record of every group, and the sites that did not answer in time, with the reason.</summary>
    public async Task<(IReadOnlyList<GroupOwnership> Records, IReadOnlyList<string> Unknown)> RecordsAsync(
        CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(sites.All.Select(site => AskAsync(site, cancellationToken)));
        return (Newest(answers.Select(a => a.Snapshot).OfType<OwnershipSnapshot>()), [.. answers.Select(a => a.Unknown).OfType<string>()]);
    }

    /// <summary>The snapshots of the sites that answer in time.</summary>
    public async Task<IReadOnlyList<OwnershipSnapshot>> SnapshotsAsync(CancellationToken cancellationToken) =>
        [.. (await Task.WhenAll(sites.All.Select(site => AskAsync(site, cancellationToken)))).Select(a => a.Snapshot)
            .OfType<OwnershipSnapshot>()];

    /// <summary>The newest reported record of every group, by number.</summary>
    public static IReadOnlyList<GroupOwnership> Newest(IEnumerable<OwnershipSnapshot> told) =>
    [
        .. told.SelectMany(s => s.Groups).GroupBy(g => g.Group.Value).OrderBy(g => g.Key)
            .Select(group => group.MaxBy(g => (g.Epoch, g.InSyncVersion, g.IsOwnerLive))!),
    ];

    private async Task<(OwnershipSnapshot? Snapshot, string? Unknown)> AskAsync(SiteId site, CancellationToken cancellationToken)
    {
        try
        {
            return (await clusters.GetCluster(site).GetGrain<IStrongOwnershipGrain>(0).GetAsync()
                .WaitAsync(Patience, time, cancellationToken), null);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            return (null, $"site {site}: {CallWords.Why(error)}");
        }
    }

    private async Task<(OwnershipEntry Entry, CityLoss? Loss)> DescribeAsync(GroupOwnership record)
    {
        long? lease = null;
        try
        {
            if (record.IsOwnerLive)
            {
                var told = await AtHolderAsync(record, holder => holder.GetAsync()).WaitAsync(Patience, time);
                if (told.Epoch >= record.Epoch) (record, lease) = (told, (long)told.LeaseRemaining.TotalMilliseconds);
            }
        }
        catch (Exception)
        {
            // Then report no lease: ownership is changing hands, or the holder is down.
        }

        var entry = new OwnershipEntry(
            record.Group.Value, record.OwnerSite.IsNone ? null : record.OwnerSite.Value,
            record.OwnerSilo.Length == 0 ? null : record.OwnerSilo, record.Epoch,
            [.. record.InSync.Select(m => m.Site.Value)], record.PreferredSite.Value, record.IsOwnerLive, lease, record.TakeOver)
        {
            FullState = record.FullState,
        };
        return (entry, record.Loss);
    }
}
