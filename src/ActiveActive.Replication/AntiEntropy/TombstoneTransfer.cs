using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Fetches a partition's tombstones from another site, after a <see cref="PartitionRepair"/> has fetched everything else. No digest covers
/// them, and without them an older event would resurrect removed data. They can come last because until then grains are loaded with the
/// help of the other site, which knows of the removal.
/// </summary>
internal sealed class TombstoneTransfer(StoreConnection connection, RepairPace pace, int partition, PartitionRepair repair)
{
    /// <summary>Fetches and merges those that differ.</summary>
    /// <exception cref="SiteLinkException">The other site did not answer. What was received is kept; start over.</exception>
    /// <exception cref="ActiveActiveException">A store or grain did not answer.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await pace.EnterAsync(cancellationToken);
        try
        {
            var latest = await ReceiveAsync(before: -1, cancellationToken);
            // Tombstones that were postponed meanwhile got a newer time, so the first pass has missed them.
            await ReceiveAsync(latest, cancellationToken);
        }
        catch (SiteLinkException error) when (error.Error == SiteLinkError.UnknownHandler)
        {
            // The other site runs older code: its removals arrive with its events, as between older sites.
        }
        finally
        {
            pace.Leave();
        }
    }

    /// <summary>Pages through them, newest first, back to a time.</summary>
    /// <returns>When the latest was made.</returns>
    private async Task<long> ReceiveAsync(long before, CancellationToken cancellationToken)
    {
        var (latest, until, seen) = (before, long.MaxValue, 0);
        while (until > before && await ListAsync(until, seen, cancellationToken) is { Length: > 0 } page)
        {
            latest = Math.Max(latest, page[0].Since);
            var last = page[^1].Since;
            seen = page.Count(t => t.Since == last) + (last == until ? seen : 0);
            until = last;
            await ReceiveAsync(page, cancellationToken);
        }

        return latest;
    }

    private async Task ReceiveAsync(ListedTombstone[] page, CancellationToken cancellationToken)
    {
        var own = await TombstonesHandler.ReadMarksAsync(connection.Store, [.. page.Select(t => t.Grain)], cancellationToken);
        await pace.SpendAsync(page.Length, 0, 0, cancellationToken);
        string[] lacking = [.. page.Where((theirs, i) => theirs.Mark != own[i]).Select(t => t.Grain)];
        // Refusals are ignored: a tombstone that cannot be merged removes nothing that can.
        for (var done = 0; done < lacking.Length;) done += (await repair.FetchAsync(lacking[done..], cancellationToken)).Length;
    }

    private async Task<ListedTombstone[]> ListAsync(long until, int skip, CancellationToken cancellationToken) =>
        TombstonesHandler.ReadAnswer(
            await repair.CallAsync(TombstonesHandler.Name, TombstonesHandler.WriteRequest(partition, until, skip), cancellationToken),
            connection.Keys, partition);
}
