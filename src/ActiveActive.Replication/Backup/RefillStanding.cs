using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Whether a site's stores have got back from the other sites what they may have lost (O4).</summary>
/// <param name="Incarnations">Of each partition. They change with the next loss.</param>
/// <param name="Unfilled">How many partitions have not been compared with every other site under theirs.</param>
/// <param name="HasSites">Whether silos have listed the sites there.</param>
internal sealed record RefillStanding(IReadOnlyList<string> Incarnations, int Unfilled, bool HasSites)
{
    /// <param name="site">The site.</param>
    /// <param name="notes">Those of its store 0.</param>
    /// <param name="stores">The store of each partition.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">A store did not answer.</exception>
    public static async Task<RefillStanding> ReadAsync(
        string site, INoteTables notes, IEnumerable<IReplicatedData> stores, CancellationToken cancellationToken,
        IEnumerable<SiteId>? without = null)
    {
        var sites = (await notes.ReadAsync(Register.Sites, cancellationToken).ConfigureAwait(false)).Values;
        var peers = sites.Select(ReplicatedStore.ReadSite).Where(each => each.IsRegistered && each.Site.Value != site)
            .ExceptBy(without ?? [], each => each.Site).ToArray();
        var layout = await notes.ReadAsync(Register.Layout, cancellationToken).ConfigureAwait(false);
        var isRestored = layout.ContainsKey(LayoutNotes.Restored) && !layout.ContainsKey(LayoutNotes.Incomplete);
        var partitions = await Task.WhenAll(stores.Select(async (store, partition) =>
        {
            // Only reads that need no script: the server has none until a silo of this version connects.
            var head = await store.Tombstones.ReadLivesAsync(partition, after: 0, places: 0, cancellationToken).ConfigureAwait(false);
            var incarnation = head.Incarnation;
            // Without a list of sites, no silo has replicated since it was new or restored, or else it has lost the list too.
            if (peers.Length == 0) return (incarnation, isWhole: sites.Count > 0 || incarnation.Length == 0 || isRestored);
            var inboxes = await Task.WhenAll(peers.Select(peer => store.Shipping.ReadInboxesAsync([new(partition, peer.Site)])))
                .ConfigureAwait(false);
            return (incarnation, isWhole: incarnation.Length > 0 && inboxes.All(inbox => inbox[0].WholeUnder == incarnation));
        })).WaitAsync(cancellationToken).ConfigureAwait(false);
        return new([.. partitions.Select(each => each.incarnation)], partitions.Count(each => !each.isWhole), sites.Count > 0);
    }

    /// <exception cref="ConflictException">A store has a new incarnation.</exception>
    public void RequireNoLossSince(RefillStanding earlier, string site)
    {
        if (!Incarnations.SequenceEqual(earlier.Incarnations))
            throw new ConflictException($"a store of site {site} may have lost data during the backup: back up again.");
    }
}
