using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Conflicts;

/// <summary>Lists the sites' conflicts, and asks one site to replay a discarded value.</summary>
internal sealed class ConflictSites(IMultiClusterClient clusters, KnownSites sites, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>
    /// A page of the conflicts of all sites. A site that does not answer in time is named, and left out of the pages that follow.
    /// </summary>
    /// <param name="query">The query; its <see cref="ConflictQuery.After"/> is this listing's own.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="InvalidRequestException">The query is invalid.</exception>
    public async Task<ConflictListing> ListAsync(ConflictQuery query, CancellationToken cancellationToken)
    {
        var places = query.After.Length == 0 ? sites.All.ToDictionary(site => site, _ => "") : ReadPlaces(query.After);
        var answers = await Task.WhenAll(
            places.OrderBy(p => p.Key).Select(p => AskAsync(p.Key, query with { After = p.Value }, cancellationToken)));
        var (items, next) = ConflictMerge.Combine(
            [.. answers.Where(a => a.Page is not null).Select(a => (a.Site, places[a.Site], a.Page!))], query.Most);
        return new ConflictListing(
            items, next.Count == 0 ? null : WritePlaces(next),
            [.. answers.Where(a => a.Unknown is not null).Select(a => $"site {a.Site}: {a.Unknown}")]);
    }

    /// <summary>Replays the discarded value at a site that recorded the conflict.</summary>
    /// <exception cref="ActiveActiveException">No reachable site has recorded it, or the one that has did not answer.</exception>
    public async Task<ConflictReplayed> ReplayAsync(string grain, string state, string id, CancellationToken cancellationToken)
    {
        SiteUnavailableException? away = null;
        // Local site first: both sites usually record the conflict.
        foreach (var site in sites.All.OrderBy(s => s != sites.Home))
        {
            try
            {
                var fate = await clusters.GetCluster(site).GetGrain<IConflictGrain>(0).ReplayAsync(grain, state, id)
                    .WaitAsync(cancellationToken);
                if (fate != ConflictReplayFate.NotFound) return new ConflictReplayed(site.Value, fate);
            }
            catch (SiteUnavailableException error)
            {
                // Known not applied, so the next may be asked.
                away = error;
            }
        }

        return away is null ? new ConflictReplayed(null, ConflictReplayFate.NotFound) : throw away;
    }

    private async Task<(SiteId Site, ConflictPage? Page, string? Unknown)> AskAsync(
        SiteId site, ConflictQuery query, CancellationToken cancellationToken)
    {
        try
        {
            return (site, await clusters.GetCluster(site).GetGrain<IConflictGrain>(0).ListAsync(query)
                .WaitAsync(Patience, time, cancellationToken), null);
        }
        catch (Exception error) when (error is not InvalidRequestException && !cancellationToken.IsCancellationRequested)
        {
            return (site, null, CallWords.Why(error));
        }
    }

    private static string WritePlaces(IReadOnlyDictionary<SiteId, string> places) =>
        string.Join('&', places.OrderBy(p => p.Key).Select(p => $"{p.Key}={Uri.EscapeDataString(p.Value)}"));

    private Dictionary<SiteId, string> ReadPlaces(string text)
    {
        var places = new Dictionary<SiteId, string>();
        foreach (var part in text.Split('&'))
        {
            if (part.Split('=', 2) is not [var name, var place] || !SiteId.TryParse(name, out var site) || !sites.Contains(site)
                || !places.TryAdd(site, Uri.UnescapeDataString(place)))
                throw new InvalidRequestException("after", "this is not the end of an earlier page.");
        }

        return places;
    }
}

/// <summary>Merges several sites' ledgers, newest first, without duplicates. Pure.</summary>
internal static class ConflictMerge
{
    /// <summary>Combines one page of each site.</summary>
    /// <param name="pages">Per site, the cursor its page starts after, and the page.</param>
    /// <param name="most">Maximum conflicts.</param>
    /// <returns>The conflicts, and a cursor for each site that may have more.</returns>
    public static (IReadOnlyList<ListedConflict> Items, IReadOnlyDictionary<SiteId, string> Next) Combine(
        IReadOnlyList<(SiteId Site, string After, ConflictPage Page)> pages, int most)
    {
        // A site may have entries older than its page covers, so nothing older than the newest page end can be ordered yet.
        var end = pages.Where(p => p.Page.Next is not null).Select(p => p.Page.Until).DefaultIfEmpty(DateTimeOffset.MinValue).Max();
        var found = new Dictionary<(string, string, string), ListedConflict>();
        var taken = pages.ToDictionary(p => p.Site, _ => 0);
        foreach (var (site, entry) in pages.SelectMany(p => p.Page.Items.Select(entry => (p.Site, Entry: entry)))
            .OrderByDescending(e => e.Entry.At))
        {
            var name = (entry.Grain, entry.State, entry.Id);
            if (entry.At < end || (found.Count == most && !found.ContainsKey(name))) break;
            found[name] = found.TryGetValue(name, out var other)
                ? other with { At = entry.At, RecordedAt = [.. other.RecordedAt.Append(site.Value).Order(StringComparer.Ordinal)] }
                : new ListedConflict(
                    entry.Id, entry.Grain, entry.State, entry.Path, entry.At, entry.Rule, entry.Kept, entry.Discarded, entry.IsReplayable,
                    [site.Value]);
            if (entry.ReplayedAt > (found[name].ReplayedAt ?? DateTimeOffset.MinValue))
                found[name] = found[name] with { ReplayedAt = entry.ReplayedAt };
            taken[site]++;
        }

        var next = new Dictionary<SiteId, string>();
        foreach (var (site, after, page) in pages)
        {
            if (taken[site] < page.Items.Count) next[site] = taken[site] == 0 ? after : page.Items[taken[site] - 1].Place;
            else if (page.Next is { } more) next[site] = more;
        }

        return ([.. found.Values.OrderByDescending(c => c.At)], next);
    }
}
