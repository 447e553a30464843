using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>How far other sites' events are applied here, and whether a site has to ask another for a partition's state.</summary>
internal sealed class InboxStore
{
    private const char ChainSeparator = ' ';

    private readonly ConnectedStore _store;
    private readonly ShardLanes<AdvanceRequest, bool> _advances;
    private readonly ShardLanes<ReadRequest<InboxId>, InboxRecord> _inboxes;

    public InboxStore(ConnectedStore store)
    {
        _store = store;
        _advances = new(store, AdvanceBatchAsync, store.Options.BatchSize);
        _inboxes = new(
            store, (shard, batch) => shard.Data.Shipping.ReadInboxesAsync([.. batch.Select(read => read.Key)]), ConnectedStore.ReadAtOnce);
    }

    /// <summary>What is applied here of a partition of another site.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<StoredInbox> ReadAsync(int partition, SiteId origin, CancellationToken cancellationToken = default)
    {
        var incarnation = _store.ShardOf(partition).Incarnation.Value;
        var found = await ReadAsync(new InboxId(partition, origin), cancellationToken).ConfigureAwait(false);
        var checkpoint = found.Incarnation == incarnation ? new InboxCheckpoint(found.Hub, found.Offset, ReadChains(found.Chains)) : null;
        // That a store was whole in an earlier stay of the partition says nothing of what has arrived now.
        var isWhole = found.WholeUnder == incarnation
            && (found.Asked <= found.Answered || _store.RouteOf(partition).Phase is MovePhase.None or MovePhase.Leaving);
        return new StoredInbox(checkpoint, found.Asked, found.Answered, isWhole, found.Owed, found.Told)
        {
            Received = ReadChains(found.Received).FirstOrDefault(),
        };
    }

    /// <summary>Moves a checkpoint forward.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="origin">The site that shipped.</param>
    /// <param name="checkpoint">How far everything is applied.</param>
    /// <param name="incarnation">Incarnation of this store under which it was applied.</param>
    /// <param name="shippedUnder">Incarnations of the origin's store under which the events were shipped.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>False when the incarnation of this store changed: read the inbox again.</returns>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public async Task<bool> AdvanceAsync(
        int partition, SiteId origin, InboxCheckpoint checkpoint, string incarnation, IReadOnlyCollection<string> shippedUnder,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        ArgumentNullException.ThrowIfNull(shippedUnder);
        var request = new AdvanceRequest(
            new(partition, origin), incarnation, checkpoint.Hub, checkpoint.Offset, WriteChains(checkpoint.Chains), shippedUnder);
        return await _advances.RunAsync(request).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// The last offset of a hub partition that is applied here with everything before it; null if none is known for this life of the hub
    /// and this store incarnation.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<long?> ReadHubCheckpointAsync(
        int hubPartition, SiteId origin, string hub, CancellationToken cancellationToken = default) =>
        await ReadAnyHubCheckpointAsync(hubPartition, origin, cancellationToken).ConfigureAwait(false) is { } found && found.Hub == hub
            ? found.Offset : null;

    /// <summary>The same in whichever life of the hub was read last.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    internal async Task<(string Hub, long Offset)?> ReadAnyHubCheckpointAsync(
        int hubPartition, SiteId origin, CancellationToken cancellationToken)
    {
        var incarnation = _store.ShardOf(hubPartition).Incarnation.Value;
        var found = await ReadAsync(new InboxId(hubPartition, origin, IsOfHub: true), cancellationToken).ConfigureAwait(false);
        return found.Incarnation == incarnation && found.Hub.Length > 0 ? (found.Hub, found.Offset) : null;
    }

    /// <summary>Moves the checkpoint of a partition of a hub forward.</summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task AdvanceHubCheckpointAsync(
        int hubPartition, SiteId origin, string hub, long offset, CancellationToken cancellationToken = default) =>
        _advances.RunAsync(new AdvanceRequest(
            new(hubPartition, origin, IsOfHub: true), _store.ShardOf(hubPartition).Incarnation.Value, hub, offset, "", []))
            .WaitAsync(cancellationToken);

    /// <summary>Records durably that another site has to be asked for a partition's state.</summary>
    /// <returns>This request's number; null if this store's incarnation changed, which itself triggers a request.</returns>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task<long?> AskForStateAsync(int partition, SiteId origin, CancellationToken cancellationToken = default) =>
        NoteAsync(new(partition, origin), InboxNote.Ask, 0, "", cancellationToken);

    /// <summary>Records that a partition's full state was received.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="origin">The other site.</param>
    /// <param name="asking">The last request that was known when the transfer began.</param>
    /// <param name="incarnation">Incarnation of this store when the transfer began.</param>
    /// <param name="shipped">What the other site had shipped before that; null if not reported.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>False when the incarnation changed meanwhile: it has to be received again.</returns>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public async Task<bool> ReceivedStateAsync(
        int partition, SiteId origin, long asking, string incarnation, ShipChain? shipped, CancellationToken cancellationToken) =>
        await _store.CallAsync(partition, shard => shard.Data.Shipping.NoteAsync(
            new(partition, origin), incarnation, InboxNote.Done, asking, shipped is { } chain ? WriteChains([chain]) : "",
            cancellationToken)).ConfigureAwait(false) is not null;

    /// <summary>
    /// Records the incarnation of another site's store that asks for a partition's state. Call it before the state is read: an event
    /// of an earlier incarnation that is applied afterwards creates a debt, so that the site is told to ask again.
    /// </summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NotePeerAsync(int partition, SiteId peer, string incarnation, CancellationToken cancellationToken = default) =>
        NoteAsync(new(partition, peer), InboxNote.Peer, 0, incarnation, cancellationToken);

    /// <summary>Notes that an event was applied late, e.g. one that was parked; see <see cref="NotePeerAsync"/>.</summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NoteLateAsync(int partition, SiteId origin, string shippedUnder, CancellationToken cancellationToken = default) =>
        NoteAsync(new(partition, origin), InboxNote.Owe, 0, shippedUnder, cancellationToken);

    /// <summary>Notes that another site was told to ask for state again.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="peer">The other site.</param>
    /// <param name="debt">The debt it settles.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NoteToldAsync(int partition, SiteId peer, long debt, CancellationToken cancellationToken = default) =>
        NoteAsync(new(partition, peer), InboxNote.Told, debt, "", cancellationToken);

    private static async Task<IReadOnlyList<bool>> AdvanceBatchAsync(StoreShard shard, IReadOnlyList<AdvanceRequest> batch) =>
        [.. Enumerable.Repeat(await shard.Data.Shipping.AdvanceAsync(batch).ConfigureAwait(false), batch.Count)];

    private Task<InboxRecord> ReadAsync(InboxId inbox, CancellationToken cancellationToken) =>
        _inboxes.RunAsync(new(inbox.Partition, inbox)).WaitAsync(cancellationToken);

    private Task<long?> NoteAsync(InboxId inbox, InboxNote note, long number, string text, CancellationToken cancellationToken) =>
        _store.CallAsync(inbox.Partition, shard => shard.Data.Shipping.NoteAsync(
            inbox, shard.Incarnation.Value, note, number, text, cancellationToken));

    private static string WriteChains(IReadOnlyList<ShipChain> chains) =>
        string.Join(ChainSeparator, chains.Select(c => string.Create(CultureInfo.InvariantCulture, $"{c.Incarnation}:{c.Number}")));

    private static List<ShipChain> ReadChains(string text)
    {
        var chains = new List<ShipChain>();
        foreach (var part in text.Split(ChainSeparator, StringSplitOptions.RemoveEmptyEntries))
        {
            var colon = part.LastIndexOf(':');
            if (colon > 0 && long.TryParse(part.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var number))
                chains.Add(new ShipChain(part[..colon], number));
        }

        return chains;
    }
}

/// <summary>What a store knows of the events of one partition of another site.</summary>
/// <param name="Checkpoint">How far they are applied; null if there is no checkpoint for this store incarnation.</param>
/// <param name="Asked">How many requests for state were recorded.</param>
/// <param name="Answered">The last request for which the whole state was received.</param>
/// <param name="IsWhole">True if the full state was received at least once under this incarnation.</param>
/// <param name="Owed">How often events were applied that the other site may have lost after it had asked for state.</param>
/// <param name="Told">How many of these it has been told to ask again for.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoredInbox(InboxCheckpoint? Checkpoint, long Asked, long Answered, bool IsWhole, long Owed, long Told)
{
    /// <summary>What the other site had shipped when its whole state was last received. It is here even if no event brought it.</summary>
    internal ShipChain Received { get; init; }

    /// <summary>How far the other site's shipments of one incarnation of its store are applied here.</summary>
    internal long AppliedOf(string incarnation) => Math.Max(
        Checkpoint?.Chains.FirstOrDefault(c => c.Incarnation == incarnation).Number ?? 0,
        Received.Incarnation == incarnation ? Received.Number : 0);

    /// <summary>True if the other site must be told to ask for state again.</summary>
    public bool IsInDebt => Owed > Told;

    /// <summary>
    /// True if the partition's state must be requested from the other site: something is missing, or this store may have lost data.
    /// </summary>
    public bool NeedsState => !IsWhole || Asked > Answered;
}

/// <summary>How far a partition of another site's hub is applied.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct AdvanceRequest(
    InboxId Inbox, string Incarnation, string Hub, long Offset, string Chains, IReadOnlyCollection<string> ShippedUnder)
    : IStoreRequest
{
    public int Partition => Inbox.Partition;
    public int Grains => 1;
    public int Bytes => 0;
    public string? Name => null;
}
