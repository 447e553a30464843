using System.Text;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;

namespace ActiveActive.Arbitration;

/// <summary>
/// A holder's access to all sites' stores: the local one directly, the others through their silos.
/// </summary>
internal sealed class GroupStores(IStrongStore own, SiteId ownSite, ISiteLink? link, TimeSpan peerDeadline)
{
    /// <summary>Maximum size of one part of a copy.</summary>
    private const int MaxPartBytes = 256 << 10;

    /// <summary>Attempts at the final step of a copy when its outcome is unknown.</summary>
    private const int InstallAttempts = 4;

    /// <summary>Longest that a takeover waits for another store's word, which it can do without.</summary>
    private static readonly TimeSpan LongestQuestion = TimeSpan.FromSeconds(1);

    public IStrongStore Own => own;

    /// <summary>Each of the site's stores.</summary>
    public IStrongStore[] Each { get; } = own is ShardedStrongStore several ? [.. several.Stores.Values] : [own];

    /// <summary>The local store, unless it is an application's own, which knows only format 1.</summary>
    public ICellStore? OwnCells { get; } = own as ICellStore;

    /// <summary>Whether the link to another site is up.</summary>
    public bool IsConnected(SiteId site) => link?.Peers.Any(peer => peer.Site == site && peer.Status.IsConnected) == true;

    /// <inheritdoc cref="IStalledCalls.Abandon"/>
    public void AbandonStalledCalls(SiteId site) => (link?.GetPeer(site) as IStalledCalls)?.Abandon();

    /// <inheritdoc cref="ICellStore.ExecuteAsync"/>
    public async Task<CellStanding?> ExecuteAsync(
        SiteId site, GroupId group, StoreHolder holder, CellRequest request, TimeSpan deadline, CancellationToken cancellationToken) =>
        site == ownSite
            ? await OwnCells!.ExecuteAsync(group, holder, request, cancellationToken).ConfigureAwait(false)
            : StoreCodec.DecodeStanding(await Peer(site)
                .CallAsync(StoreTraffic.Requests, StoreCodec.EncodeCells(group, holder, request), deadline, cancellationToken)
                .ConfigureAwait(false));

    public Task<LogReply> ExecuteAsync(
        SiteId site, GroupId group, StoreRequest request, CancellationToken cancellationToken, TimeSpan? deadline = null) =>
        site == ownSite
        ? own.ExecuteAsync(group, request, cancellationToken)
        : CallAsync(site, group, request, deadline ?? peerDeadline, cancellationToken);

    /// <summary>
    /// Fences the local store for a new holder, unless another store of the set knows of committed entries that the local one lacks. The
    /// holder would serve what is left as if it were all (S2).
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="fence">The request.</param>
    /// <param name="set">The in-sync set.</param>
    /// <param name="isStarting">Whether a link that is not connected yet is worth waiting for.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="Store.StoreException">The store has lost data, and has begun a new incarnation; or it did not answer.</exception>
    public async Task<LogReply> FenceAsync(
        GroupId group, StoreRequest fence, IEnumerable<InSyncMember> set, bool isStarting, CancellationToken cancellationToken)
    {
        var store = (own as ShardedStrongStore)?.For(group, fence.StoreIncarnation) ?? DurableStrongStore.Behind(own);
        // Nothing was written before a group's first holder.
        if (store is null || fence.Epoch.Value <= 1)
            return await own.ExecuteAsync(group, fence, cancellationToken).ConfigureAwait(false);
        // The others first: a fence may be a repeated one, and this holder may commit more meanwhile.
        var committed = await Task.WhenAll(set.Where(member => member.Site != ownSite)
            .Select(member => CommittedAsync(member, group, fence, isStarting, cancellationToken))).ConfigureAwait(false);
        var reply = await own.ExecuteAsync(group, fence, cancellationToken).ConfigureAwait(false);
        return reply.Status == LogStatus.Accepted && committed.Any(position => position > reply.Confirmed)
            ? throw await store.CondemnAsync(fence.StoreIncarnation, cancellationToken).ConfigureAwait(false) : reply;
    }

    /// <summary>How far another store knows a log to be committed; 0 if it does not say in time.</summary>
    private async Task<long> CommittedAsync(
        InSyncMember member, GroupId group, StoreRequest fence, bool isStarting, CancellationToken cancellationToken)
    {
        var patience = peerDeadline < LongestQuestion ? peerDeadline : LongestQuestion;
        try
        {
            if (isStarting)
                await Peer(member.Site).WaitForConnectionAsync(cancellationToken).WaitAsync(patience, cancellationToken)
                    .ConfigureAwait(false);
            // A trim of nothing: it only sets the fence, as the holder's first append would.
            var ask = new StoreRequest(fence.Id, StoreRequestKind.Trim, fence.Epoch, fence.Nonce)
            {
                StoreIncarnation = member.StoreIncarnation,
            };
            var reply = await CallAsync(member.Site, group, ask, patience, cancellationToken).ConfigureAwait(false);
            return reply.Status == LogStatus.Accepted ? reply.Committed : 0;
        }
        catch (Exception error) when (error is ActiveActiveException or TimeoutException)
        {
            return 0;
        }
    }

    /// <summary>Prepares the logs of new groups at a site's store.</summary>
    /// <returns>Its incarnation; null if a log has been written to.</returns>
    public async Task<string?> PrepareAsync(SiteId site, IReadOnlyList<GroupId> groups, CancellationToken cancellationToken)
    {
        if (site == ownSite) return await own.PrepareAsync(groups, cancellationToken).ConfigureAwait(false);
        await Peer(site).WaitForConnectionAsync(cancellationToken).ConfigureAwait(false);
        var answer = await Peer(site).CallAsync(
            StoreTraffic.Requests, StoreCodec.EncodePrepare(groups), TimeSpan.FromSeconds(30), cancellationToken).ConfigureAwait(false);
        return answer.IsEmpty ? null : Encoding.UTF8.GetString(answer.Span);
    }

    /// <summary>
    /// Runs an install in format 1: reads the local log, then the cells beneath it, and sends both. In this order, anything missing from a
    /// cell is in the log's entries or in those the joining store receives directly. The latter are received before they are trimmed into a
    /// cell (<see cref="GroupHolder.Trimmable"/>).
    /// </summary>
    /// <param name="site">Whose store joins.</param>
    /// <param name="group">The group.</param>
    /// <param name="request">The install.</param>
    /// <param name="deadline">For each part, and for what the joining store does at the end.</param>
    /// <param name="onPart">Called when a part has arrived; tells whether the attempt goes on.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>The joining store's answer; null if this is no longer the holder, or the join is not in progress.</returns>
    public async Task<LogReply?> InstallAsync(
        SiteId site, GroupId group, StoreRequest request, TimeSpan deadline, Func<bool> onPart, CancellationToken cancellationToken)
    {
        var source = new StoreHolder(request.SourceIncarnation, request.Epoch, request.Nonce);
        if (await ReadLogAsync(group, request, cancellationToken).ConfigureAwait(false) is not { } log) return null;
        for (long? from = 0; from is { } at;)
        {
            if (await own.ReadCellsAsync(group, source, at, cancellationToken).ConfigureAwait(false) is not { } page) return null;
            foreach (var part in Parts(page.Cells))
            {
                var call = StoreCodec.EncodeReceive(group, source with { Incarnation = request.StoreIncarnation }, request.Attempt, part);
                var answer = await Peer(site).CallAsync(StoreTraffic.Requests, call, deadline, cancellationToken).ConfigureAwait(false);
                if (answer.Span is not [1] || !onPart()) return null;
            }

            from = page.Next;
        }

        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await CallAsync(site, group, request with { Copy = log }, deadline / InstallAttempts, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (ActiveActiveException) when (attempt < InstallAttempts)
            {
                // A slow, large install may have succeeded: the store says so when asked again, and nothing needs to be recopied.
                await Peer(site).WaitForConnectionAsync(cancellationToken).WaitAsync(deadline / InstallAttempts, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!onPart()) return null;
            }
        }
    }

    /// <summary>
    /// Reads the part of the local log that the joining store does not receive directly. The cells are updated first, so their content need
    /// not travel with the log. That leaves the last one or two appends, which fit into a call however busy the group is.
    /// </summary>
    private async Task<LogCopy?> ReadLogAsync(GroupId group, StoreRequest install, CancellationToken cancellationToken)
    {
        var trim = new StoreRequest(
            install.Id, StoreRequestKind.Trim, install.Epoch, install.Nonce)
        {
            StoreIncarnation = install.SourceIncarnation,
            Trim = install.After
        };
        for (var (place, before) = (0L, -1L); place < install.After && place > before;)
        {
            var trimmed = await own.ExecuteAsync(group, trim, cancellationToken).ConfigureAwait(false);
            if (trimmed.Status != LogStatus.Accepted) return null;
            (place, before) = (trimmed.Confirmed, place);
        }

        // This holder's own fence is in place: setting it again changes nothing and returns the log.
        var reply = await own.ExecuteAsync(group, trim with { Kind = StoreRequestKind.Fence }, cancellationToken).ConfigureAwait(false);
        return reply.Status == LogStatus.Accepted ? reply.Log?.UpTo(install.After) : null;
    }

    /// <summary>Cuts cells into parts that fit into a call; one with many results comes in several.</summary>
    internal static IEnumerable<IReadOnlyList<StoredCell>> Parts(IEnumerable<StoredCell> cells)
    {
        var (part, bytes) = (new List<StoredCell>(), 0);
        foreach (var cell in cells)
        {
            var results = new List<KeyValuePair<OperationId, ReadOnlyMemory<byte>>>();
            bytes += Size(cell);
            foreach (var result in cell.Results)
            {
                var size = (3 * result.Key.Value.Length) + result.Value.Length + 6;
                if (bytes + size > MaxPartBytes && bytes > 0)
                {
                    part.Add(cell with { Results = [.. results] });
                    yield return part;
                    results.Clear();
                    (part, bytes) = ([], Size(cell));
                }

                results.Add(result);
                bytes += size;
            }

            part.Add(cell with { Results = results });
            if (bytes < MaxPartBytes) continue;
            yield return part;
            (part, bytes) = ([], 0);
        }

        if (part.Count > 0) yield return part;
    }

    private static int Size(StoredCell cell) => cell.State.Length + (3 * cell.Name.Length) + 32;

    /// <summary>Executes a request at another site's store.</summary>
    private async Task<LogReply> CallAsync(
        SiteId site, GroupId group, StoreRequest request, TimeSpan deadline, CancellationToken cancellationToken) => StoreCodec.DecodeReply(
        await Peer(site).CallAsync(StoreTraffic.Requests, StoreCodec.EncodeExecute(group, request), deadline, cancellationToken)
        .ConfigureAwait(false));

    /// <summary>Makes a batch of appends, or one of trims, at another site's store.</summary>
    /// <returns>Null if it was refused for being a batch, and nothing was sent to that store.</returns>
    public async Task<LogReply[]?> WriteAsync(
        SiteId site, IReadOnlyList<GroupAppend> writes, TimeSpan deadline, CancellationToken cancellationToken)
    {
        try
        {
            var call = writes[0].Request.Kind == StoreRequestKind.Trim ? StoreCodec.EncodeTrims(writes) : StoreCodec.EncodeAppends(writes);
            var replies = StoreCodec.DecodeAnswers(
                await Peer(site).CallAsync(StoreTraffic.Requests, call, deadline, cancellationToken).ConfigureAwait(false));
            return replies.Length == writes.Count
                ? replies : throw new FormatException($"site {site} has {replies.Length} answers to {writes.Count} writes.");
        }
        catch (ActiveActiveException refusal)
            when (refusal is { Slug: ErrorSlugs.InvalidRequest } or SiteLinkException { Error: SiteLinkError.PayloadTooLarge })
        {
            return null;
        }
    }

    /// <summary>Reads from any site's store.</summary>
    public async Task<ChangePage?> ReadAsync(InSyncMember member, CopyRead read, TimeSpan deadline)
    {
        read = read with { Holder = read.Holder with { Incarnation = member.StoreIncarnation } };
        return member.Site == ownSite ? await read.RunAsync(own, CancellationToken.None).ConfigureAwait(false)
            : StoreCodec.DecodeFed(await Peer(member.Site).CallAsync(StoreTraffic.CopyReads, read.Encode(), deadline).ConfigureAwait(false))
                .Page;
    }

    private ISiteLinkPeer Peer(SiteId site) =>
        (link ?? throw new SiteUnavailableException($"site {site} cannot be reached without a site link.")).GetPeer(site);
}
