using System.Buffers;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>This site's part in collecting tombstones, for the owner of a partition in this or another site. Thread-safe.</summary>
internal sealed class LocalTombstones(
    StoreConnection connection, ReplicationPeers peers, RepairPace pace, GrainMerger merger, RetiredLivesCache retiredLives,
    ClassFormats formats)
{
    private const int PageSize = 64;
    private static readonly TimeSpan LearnTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Whether nothing of a partition is known to be missing here: missing data could be what a tombstone is for.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<bool> IsWholeAsync(int partition, IReadOnlyList<SiteId> others, CancellationToken cancellationToken)
    {
        foreach (var other in others)
            if ((await connection.Store.Inbox.ReadAsync(partition, other, cancellationToken)).NeedsState) return false;
        return true;
    }

    /// <summary>
    /// Learns which lives are over at another site. Runs before its state is received, so that late events cannot resurrect removed data
    /// meanwhile. The other site first learns what is over here, because the local grains now forget all of it, including this site's cue
    /// to tell the other.
    /// </summary>
    /// <exception cref="Exception">The other site or the local store did not answer; retry.</exception>
    public async Task LearnAsync(int partition, SiteId peer, CancellationToken cancellationToken)
    {
        var (incarnation, link) = (connection.Store.IncarnationOf(partition), peers.Link.GetPeer(peer));
        var intervals = LifePages.IntervalsIn(peers.PageBytes);
        foreach (var page in LifePages.Of((await retiredLives.ReadAsync(partition)).Lives, intervals))
            await link.CallAsync(
                RetireHandler.Name, new TombstoneMessage(partition, [], page.Encode()).Encode(), LearnTimeout, cancellationToken);
        await RetireAsync(
            partition, incarnation, await FetchAsync(link, partition, intervals, cancellationToken), grains: null, cancellationToken);
    }

    /// <summary>Buries grains of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">The local store incarnation it must be durable under.</param>
    /// <param name="grains">Their hashes.</param>
    /// <returns>The result for each; an unreachable grain does not block the others.</returns>
    /// <exception cref="StoreException">The store did not answer; retry.</exception>
    public async Task<IReadOnlyList<Burial>> BuryAsync(int partition, string incarnation, IReadOnlyList<string> grains)
    {
        var retired = (await retiredLives.GetAsync(partition)).Version;
        return await Task.WhenAll(grains.Select(key => BuryAsync(partition, key, incarnation, retired)));
    }

    /// <summary>Retires a partition's lives, and makes grains forget them.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">The local store incarnation it must be durable under.</param>
    /// <param name="lives">The lives.</param>
    /// <param name="grains">Hashes of all grains that may remember one; null if unknown, in which case every grain is checked soon.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>False if the store has another incarnation: nothing is known to be done.</returns>
    /// <exception cref="Exception">A grain was unreachable or a store did not answer; retry the whole call.</exception>
    public async Task<bool> RetireAsync(
        int partition, string incarnation, LifeSet lives, IReadOnlyList<string>? grains, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var known = await retiredLives.GetStoredAsync(partition);
            if (connection.Store.IncarnationOf(partition) != incarnation) return false;
            if (known.Retired.Lives.Covers(lives))
            {
                if (grains is not null) await ForgetAsync(partition, incarnation, known.Retired, grains);
                return true;
            }

            try
            {
                if (formats.Format == ClassFormat.Two)
                    await connection.Store.Tombstones.AddLivesAsync(
                        partition, incarnation, known, lives, grains is null, cancellationToken);
                else
                    await connection.Store.Tombstones.RetireAsync(
                        partition, incarnation, known.Retired, known.Retired.Lives.Union(lives), grains is null, cancellationToken);
            }
            finally
            {
                retiredLives.Forget(partition);
            }
        }
    }

    /// <summary>
    /// Makes every grain of a partition forget lives that were learned in bulk. If there are none, it costs only one read.
    /// </summary>
    /// <exception cref="Exception">A grain was unreachable or its store did not answer; retry.</exception>
    public async Task TellAsync(int partition, string incarnation, CancellationToken cancellationToken)
    {
        var untold = await connection.Store.Tombstones.ReadUntoldAsync(partition, cancellationToken);
        if (untold.Length == 0) return;
        var retired = await retiredLives.ReadAsync(partition);
        if (connection.Store.IncarnationOf(partition) != incarnation) return;
        for (var page = await connection.Store.ListGrainsAsync(partition, "", PageSize, cancellationToken); page.Count > 0;
             page = await connection.Store.ListGrainsAsync(partition, page[^1], PageSize, cancellationToken))
        {
            foreach (var portion in await connection.Store.Digests.PortionAsync(page, cancellationToken))
            {
                var remembered = await Task.WhenAll(
                    portion.Select(async key => Remembers(await connection.Store.ReadStateAsync(key, cancellationToken), retired.Lives)));
                await ForgetAsync(partition, incarnation, retired, [.. portion.Where((_, i) => remembered[i])]);
            }

            await pace.SpendReadsAsync(page.Count, cancellationToken);
        }

        await connection.Store.Tombstones.NoteToldAsync(partition, incarnation, untold, cancellationToken);
    }

    private static async Task<LifeSet> FetchAsync(ISiteLinkPeer link, int partition, int intervals, CancellationToken cancellationToken)
    {
        var pages = new List<LifeSet>();
        try
        {
            do pages.Add(await AskAsync(RetiredPageHandler.Name, RetiredPageHandler.WriteRequest(partition, After(), intervals)));
            while (pages[^1].Intervals >= intervals);
            return LifePages.Join([.. pages]);
        }
        catch (SiteLinkException error) when (error.Error == SiteLinkError.UnknownHandler)
        {
            return await AskAsync(RetiredHandler.Name, PartitionRequest.Write(partition));
        }

        GrainLife? After() => pages.LastOrDefault()?.Last;

        async Task<LifeSet> AskAsync(string handler, byte[] request) =>
            LifeSet.Decode(await link.CallAsync(handler, request, LearnTimeout, cancellationToken), TombstoneStore.AllLives);
    }

    private async Task<Burial> BuryAsync(int partition, string key, string incarnation, long retired)
    {
        try
        {
            if (Find(partition, key) is var (grain, state) && await grain.Bury(state, incarnation, retired) is { } buried)
                return buried.Read();
        }
        catch (Exception error) when (error is ActiveActiveException or OrleansException or TimeoutException)
        {
            // The error concerns either this grain or the store, which will report it to the next caller.
        }

        return new Burial(BurialOutcome.Busy, LifeSet.Empty, 0);
    }

    private static bool Remembers(GrainRecord record, LifeSet retired) =>
        !record.State.IsEmpty && CausalContext.Peek(record.State) is var context && !ReferenceEquals(context.Without(retired), context);

    private Task ForgetAsync(int partition, string incarnation, RetiredLives retired, IReadOnlyList<string> grains) =>
        Task.WhenAll(grains.Select(
            key => Find(partition, key) is var (grain, state) ? grain.Forget(state, incarnation, retired.Version) : Task.CompletedTask));

    private (IReplicaExtension Grain, string State)? Find(int partition, string key) =>
        connection.Keys.TryParse(key, out var grain, out var state) && connection.Keys.PartitionFor(grain) == partition
        && merger.Reach(grain) is { } replica ? (replica, state) : null;
}

/// <summary>Retires lives here that every site has buried, and makes the grains forget them.</summary>
internal sealed class RetireHandler(StoreConnection connection, ReplicationPeers peers, LocalTombstones tombstones) : ISiteLinkHandler
{
    public const string Name = "replication.retire";

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var asked = TombstoneMessage.Decode(request.Payload);
        if (!await tombstones.RetireAsync(
            asked.Partition, connection.Store.IncarnationOf(asked.Partition), Read(asked.Lives),
            asked.Grains.Count > 0 ? asked.Grains : null, cancellationToken))
            throw new SiteUnavailableException($"the store of site {peers.OwnSite} has just started a new incarnation.");
    }

    private static LifeSet Read(byte[] lives)
    {
        try
        {
            return LifeSet.Decode(lives, TombstoneStore.AllLives);
        }
        catch (CrdtFormatException error)
        {
            throw new InvalidRequestException("lives", error.Message);
        }
    }
}
