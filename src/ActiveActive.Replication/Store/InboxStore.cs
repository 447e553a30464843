using System.Globalization;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <summary>How far other sites' events are applied here, and whether a site has to ask another for a partition's state.</summary>
internal sealed class InboxStore
{
    private const char ChainSeparator = ' ';
    private static readonly RedisValue[] InboxFields =
        ["i", "hub", "offset", "chains", "asked", "answered", "whole", "owed", "told", "received"];
    private static readonly StoreScript Advance = Script("inbox-advance");
    private static readonly StoreScript Repair = Script("inbox-repair");
    private static readonly StoreScript Inboxes = Script("inboxes-read");

    private readonly PartitionedStore _store;
    private readonly StoreLane<AdvanceRequest, bool>[] _advances;
    private readonly StoreLane<ReadRequest, RedisValue[]>[] _inboxes;

    public InboxStore(PartitionedStore store)
    {
        _store = store;
        _advances = store.Lanes<AdvanceRequest, bool>(AdvanceBatchAsync, store.Options.BatchSize);
        _inboxes = store.Lanes<ReadRequest, RedisValue[]>(ReadBatchAsync, ReadAtOnce);
    }

    public static StoreScript[] Scripts => [Advance, Repair, Inboxes];

    /// <summary>What is applied here of a partition of another site.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<StoredInbox> ReadAsync(int partition, SiteId origin, CancellationToken cancellationToken = default)
    {
        var incarnation = _store.Incarnation.Value;
        var fields = await _inboxes[partition % _inboxes.Length].RunAsync(new ReadRequest(partition, _store.Keys.Inbox(partition, origin)))
            .WaitAsync(cancellationToken).ConfigureAwait(false);
        var holds = fields[0] == incarnation && !fields[1].IsNull;
        var checkpoint = holds
            ? new InboxCheckpoint((string)fields[1]!, GrainHash.Number(fields[2]), ReadChains((string?)fields[3] ?? "")) : null;
        return new StoredInbox(
            checkpoint, GrainHash.Number(fields[4]), GrainHash.Number(fields[5]), fields[6] == incarnation, GrainHash.Number(fields[7]),
            GrainHash.Number(fields[8]))
        {
            Received = ReadChains((string?)fields[9] ?? "").FirstOrDefault(),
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
            partition, incarnation, _store.Keys.Inbox(partition, origin), checkpoint.Hub, checkpoint.Offset,
            WriteChains(checkpoint.Chains), shippedUnder);
        return await _advances[partition % _advances.Length].RunAsync(request).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// The last offset of a hub partition that is applied here with everything before it; null if none is known for this life of the hub
    /// and this store incarnation.
    /// </summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<long?> ReadHubCheckpointAsync(
        int hubPartition, SiteId origin, string hub, CancellationToken cancellationToken = default)
    {
        var incarnation = _store.Incarnation.Value;
        var fields = await _store.Redis.ReadAsync(
            _store.Keys.HubCheckpoint(hubPartition, origin), ["i", "hub", "offset"], cancellationToken).ConfigureAwait(false);
        return fields[0] == incarnation && fields[1] == hub ? GrainHash.Number(fields[2]) : null;
    }

    /// <summary>Moves the checkpoint of a partition of a hub forward.</summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task AdvanceHubCheckpointAsync(
        int hubPartition, SiteId origin, string hub, long offset, CancellationToken cancellationToken = default) =>
        _advances[hubPartition % _advances.Length].RunAsync(new AdvanceRequest(
            hubPartition, _store.Incarnation.Value, _store.Keys.HubCheckpoint(hubPartition, origin), hub, offset, "", []))
            .WaitAsync(cancellationToken);

    /// <summary>Records durably that another site has to be asked for a partition's state.</summary>
    /// <returns>This request's number; null if this store's incarnation changed, which itself triggers a request.</returns>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public async Task<long?> AskForStateAsync(int partition, SiteId origin, CancellationToken cancellationToken = default)
    {
        var answer = await _store.RunAsync(
            Repair, [_store.Keys.Partition(partition), _store.Keys.Inbox(partition, origin)], [_store.Incarnation.Value, "ask"],
            cancellationToken).ConfigureAwait(false);
        return answer is null ? null : Number(answer[1]);
    }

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
        await _store.RunAsync(
            Repair, [_store.Keys.Partition(partition), _store.Keys.Inbox(partition, origin)],
            shipped is { } chain ? [incarnation, "done", asking, WriteChains([chain])] : [incarnation, "done", asking], cancellationToken)
            .ConfigureAwait(false) is not null;

    /// <summary>
    /// Records the incarnation of another site's store that asks for a partition's state. Call it before the state is read: an event
    /// of an earlier incarnation that is applied afterwards creates a debt, so that the site is told to ask again.
    /// </summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NotePeerAsync(int partition, SiteId peer, string incarnation, CancellationToken cancellationToken = default) =>
        RepairAsync(partition, peer, "peer", incarnation, cancellationToken);

    /// <summary>Notes that an event was applied late, e.g. one that was parked; see <see cref="NotePeerAsync"/>.</summary>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NoteLateAsync(int partition, SiteId origin, string shippedUnder, CancellationToken cancellationToken = default) =>
        RepairAsync(partition, origin, "owe", shippedUnder, cancellationToken);

    /// <summary>Notes that another site was told to ask for state again.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="peer">The other site.</param>
    /// <param name="debt">The debt it settles.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="StoreException">The call failed or its outcome is unknown. Safe to retry.</exception>
    public Task NoteToldAsync(int partition, SiteId peer, long debt, CancellationToken cancellationToken = default) =>
        RepairAsync(partition, peer, "told", debt, cancellationToken);

    private async Task<IReadOnlyList<RedisValue[]>> ReadBatchAsync(IReadOnlyList<ReadRequest> batch)
    {
        var answer = await _store.Redis.ReadAsync(Inboxes, [.. batch.Select(r => r.Key)], InboxFields).ConfigureAwait(false);
        return [.. answer.Chunk(InboxFields.Length)];
    }

    private async Task<IReadOnlyList<bool>> AdvanceBatchAsync(IReadOnlyList<AdvanceRequest> batch)
    {
        var keys = new RedisKey[2 * batch.Count];
        var arguments = new RedisValue[1 + 4 * batch.Count + batch.Sum(r => r.ShippedUnder.Count)];
        arguments[0] = batch[0].Incarnation;
        var (key, argument) = (0, 1);
        foreach (var request in batch)
        {
            (keys[key++], keys[key++]) = (_store.Partitions[request.Partition].Head, request.Inbox);
            (arguments[argument++], arguments[argument++], arguments[argument++], arguments[argument++]) =
                (request.Hub, request.Offset, request.Chains, request.ShippedUnder.Count);
            foreach (var incarnation in request.ShippedUnder) arguments[argument++] = incarnation;
        }

        var advanced = await _store.AskAsync(Advance, keys, arguments, default).ConfigureAwait(false) is not null;
        return [.. Enumerable.Repeat(advanced, batch.Count)];
    }

    private Task<string[]?> RepairAsync(
        int partition, SiteId peer, string what, RedisValue argument, CancellationToken cancellationToken) =>
        _store.RunAsync(
            Repair, [_store.Keys.Partition(partition), _store.Keys.Inbox(partition, peer)], [_store.Incarnation.Value, what, argument],
            cancellationToken);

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
internal readonly record struct AdvanceRequest(
    int Partition, string Incarnation, RedisKey Inbox, string Hub, long Offset, string Chains, IReadOnlyCollection<string> ShippedUnder)
    : IStoreRequest
{
    public int Grains => 1;
    public int Bytes => 0;
    public string? Name => null;
}
