using ActiveActive.EventHubs;
using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// How far one partition of another site's hub is applied here: which events of each of our partitions were seen, and up to which offset.
/// Kept in memory and stored a few times a second; after a crash the rest is redelivered, which is harmless. The offset is stored after the
/// events seen up to it, so that none looks missing.
/// </summary>
/// <remarks>Used on the applier's scheduler only.</remarks>
internal sealed class AppliedProgress(StoreConnection connection, SiteId origin)
{
    private readonly Dictionary<int, PartitionInbox> _inboxes = [];
    private readonly Dictionary<int, InboxCheckpoint> _applied = [];
    private readonly Dictionary<int, string> _incarnations = [];

    /// <summary>
    /// By partition and incarnation, the last missing number for which state was requested, until the checkpoint has passed it. A waiting
    /// event is redelivered and shows the same gap each time; with a new request each time, the partition would never be complete.
    /// </summary>
    private readonly Dictionary<(int Partition, string Incarnation), long> _asked = [];

    private Dictionary<int, HashSet<string>> _unrecorded = [];
    private (HubPartition Partition, long Offset)? _reached;

    /// <summary>Whether there is progress to store.</summary>
    public bool IsBehind => _reached is not null;

    /// <summary>
    /// Records a partition's events. If earlier ones are missing, requests its state; that request is durable before the checkpoint passes
    /// the event that revealed the gap.
    /// </summary>
    /// <returns>Whether this call requested it.</returns>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    public async ValueTask<bool> MeetAsync(int partition, ApplyBatch.Section section)
    {
        var inbox = await InboxAsync(partition);
        List<(string Incarnation, long Number)>? missing = null;
        foreach (var (incarnation, number) in section.Numbers)
            if (inbox.Meet(incarnation, number) && number.After > _asked.GetValueOrDefault((partition, incarnation)))
                (missing ??= []).Add((incarnation, number.After));
        if (missing is null) return false;
        await connection.Store.Inbox.AskForStateAsync(partition, origin);
        foreach (var (incarnation, number) in missing) _asked[(partition, incarnation)] = number;
        return true;
    }

    private async ValueTask<PartitionInbox> InboxAsync(int partition)
    {
        var incarnation = connection.Store.IncarnationOf(partition);
        if (incarnation != _incarnations.GetValueOrDefault(partition))
        {
            // The store may have lost applied events: the partition's whole state is requested, and its events count as unseen.
            _inboxes.Remove(partition);
            _applied.Remove(partition);
            _unrecorded.Remove(partition);
            foreach (var gap in _asked.Keys.Where(gap => gap.Partition == partition)) _asked.Remove(gap);
            _incarnations[partition] = incarnation;
        }

        if (_inboxes.TryGetValue(partition, out var inbox)) return inbox;
        var checkpoint = _applied.TryGetValue(partition, out var known)
            ? known : (await connection.Store.Inbox.ReadAsync(partition, origin)).Checkpoint;
        return _inboxes[partition] = new PartitionInbox(checkpoint);
    }

    /// <summary>Events that were seen but not applied count as unseen.</summary>
    public void Forget() => _inboxes.Clear();

    /// <summary>Everything up to an offset is applied or durably parked.</summary>
    public void Advance(IReadOnlyDictionary<int, ApplyBatch.Section> partitions, HubPartition hubPartition, long offset)
    {
        foreach (var (partition, section) in partitions)
        {
            if (_inboxes.TryGetValue(partition, out var inbox))
            {
                _applied[partition] = inbox.Advance(hubPartition.Hub.Value, offset);
                foreach (var (gap, number) in _asked)
                    if (gap.Partition == partition && inbox.Highest(gap.Incarnation) > number) _asked.Remove(gap);
            }

            Add(_unrecorded, partition, section.Incarnations);
        }

        _reached = (hubPartition, offset);
    }

    /// <summary>Stores progress.</summary>
    /// <exception cref="Store.StoreException">The call failed or its outcome is unknown; retry.</exception>
    public async Task RecordAsync()
    {
        if (_reached is not { } reached) return;
        var sending = _unrecorded;
        _unrecorded = [];
        try
        {
            // Refused if this store has a new incarnation; the partitions' full state is requested then.
            await Task.WhenAll(
                sending.Where(s => _applied.ContainsKey(s.Key)).Select(
                    s => connection.Store.Inbox.AdvanceAsync(s.Key, origin, _applied[s.Key], _incarnations[s.Key], s.Value)));
        }
        catch
        {
            foreach (var (partition, incarnations) in sending) Add(_unrecorded, partition, incarnations);
            throw;
        }

        await connection.Store.Inbox.AdvanceHubCheckpointAsync(
            reached.Partition.Partition, origin, reached.Partition.Hub.Value, reached.Offset);
        // While two silos read the partition, a redelivery may have set it back to the same offset, after later events.
        if (_reached == reached && _unrecorded.Count == 0) _reached = null;
    }

    private static void Add(Dictionary<int, HashSet<string>> to, int partition, HashSet<string> incarnations)
    {
        if (!to.TryAdd(partition, incarnations)) to[partition].UnionWith(incarnations);
    }
}

/// <summary>Where to resume in a peer's hub: after what <see cref="AppliedProgress"/> has recorded as applied in the local store.</summary>
internal sealed partial class InboxCheckpoints(
    StoreConnection connection, ReplicationPeers peers, SiteId origin, ILogger<InboxCheckpoints> logger) : ICheckpointStore
{
    /// <summary>
    /// A checkpoint in another life of the hub is all that shows a loss to a reader that was not running at the time. Whatever followed it
    /// there is gone, so the state is requested.
    /// </summary>
    public async ValueTask<long?> ReadAsync(HubPartition partition, CancellationToken cancellationToken)
    {
        if (await connection.Store.Inbox.ReadAnyHubCheckpointAsync(partition.Partition, origin, cancellationToken) is not { } found)
            return null;
        if (found.Hub == partition.Hub.Value) return found.Offset;
        LogOtherHub(logger, origin, partition, found.Hub);
        await HubFailurePolicy.AskForStateAsync(connection, peers, origin, partition.Partition, cancellationToken);
        return null;
    }

    public async ValueTask AdvanceAsync(HubPartition partition, long appliedOffset, CancellationToken cancellationToken) =>
        await connection.Store.Inbox.AdvanceHubCheckpointAsync(
            partition.Partition, origin, partition.Hub.Value, appliedOffset, cancellationToken);

    [LoggerMessage(LogLevel.Warning,
        "site {Origin}: {Partition} was last read in the hub {Before}; events may be missing, so its state will be requested")]
    private static partial void LogOtherHub(ILogger logger, SiteId origin, HubPartition partition, string before);
}

/// <summary>
/// Requests the state in place of events that a peer's hub no longer has. Retries events that cannot be applied now; the applier itself
/// parks those that never can be.
/// </summary>
internal sealed class HubFailurePolicy(
    StoreConnection connection, ReplicationPeers peers, ReplicationMetrics metrics, ReplicationLags lags, SiteId origin) : IHubFailurePolicy
{
    public ValueTask<UndeliverableDecision> OnUndeliverableAsync(UndeliverableEvent undeliverable, CancellationToken cancellationToken) =>
        new(UndeliverableDecision.Retry);

    public ValueTask OnGapAsync(HubGap gap, CancellationToken cancellationToken) => AskAsync(gap.Partition.Partition, cancellationToken);

    public ValueTask OnHubMadeAnewAsync(HubPartition before, HubPartition now, CancellationToken cancellationToken) =>
        AskAsync(now.Partition, cancellationToken);

    public static async ValueTask AskForStateAsync(
        StoreConnection connection, ReplicationPeers peers, SiteId origin, int hubPartition, CancellationToken cancellationToken)
    {
        foreach (var partition in FoldedPartitioner.CarriedBy(hubPartition, peers.HubPartitions(origin), connection.Keys.Count))
            await connection.Store.Inbox.AskForStateAsync(partition, origin, cancellationToken);
    }

    private ValueTask AskAsync(int hubPartition, CancellationToken cancellationToken)
    {
        metrics.Gap(origin);
        lags.Gap(origin);
        return AskForStateAsync(connection, peers, origin, hubPartition, cancellationToken);
    }
}
