namespace ActiveActive.Replication;

/// <summary>
/// Empties the outboxes of all partitions when a silo stops and no other stays in its site. It goes on while it makes progress; the rest
/// stays in the store until the site returns.
/// </summary>
internal sealed class LastShipment(
    IReadOnlyList<PartitionRelay> relays, IReadOnlyList<ShippingLane> lanes, StoreConnection connection, ReplicationPeers peers,
    PartitionAssignment assignment, IClusterMembershipService members, TimeProvider time, UnfinishedWork? unfinished = null)
{
    private const int Page = 1_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(20);

    /// <summary>The fewest grains that the store has had waiting; null until it has said.</summary>
    private long? _left;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (!peers.All.Any() || await IsAnotherActiveAsync(cancellationToken)) return;

        using var stalled = new CancellationTokenSource(Patience, time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stalled.Token);
        foreach (var relay in relays) relay.DropNumbersBelow(long.MaxValue);
        var shipping = Task.WhenAll(lanes.Select(lane => Task.Run(() => lane.RunAsync(over.Token), CancellationToken.None)));
        while (_left != 0 && !over.IsCancellationRequested)
        {
            var before = _left;

            // A store that fails is asked again, and the lanes log why the hub does.
            await LookAsync(over.Token).WaitAsync(over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_left != before) stalled.CancelAfter(Patience);
            if (_left != 0) await Task.Delay(LookEvery, time, CancellationToken.None);
        }

        await over.CancelAsync();
        await shipping.WaitAsync(Patience, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        unfinished?.Add("replicated states that were not shipped", _left ?? relays.Sum(relay => relay.Depth));
    }

    /// <summary>That one takes the partitions over, or comes here itself after this silo's last write.</summary>
    private async Task<bool> IsAnotherActiveAsync(CancellationToken cancellationToken)
    {
        // Left to itself, a refresh in a silo that has stopped never ends.
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Patience / 5);
        await members.Refresh(default, limit.Token).AsTask().WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return members.CurrentSnapshot.Members.Values.Any(
            one => one.Status == SiloStatus.Active && !one.SiloAddress.Equals(assignment.Silo));
    }

    private async Task LookAsync(CancellationToken cancellationToken)
    {
        var waiting = await Task.WhenAll(relays.Select(async relay =>
        {
            await relay.RecordAsync(cancellationToken);
            long dirty = (await connection.Store.Counts.ReadAsync(relay.Partition, cancellationToken)).Dirty;
            if (dirty > 0 && relay.Depth == 0)
                foreach (var (grain, _) in await connection.Store.Outbox.ReadDirtyAsync(relay.Partition, Page, cancellationToken))
                    relay.Mark(grain);
            return dirty;
        }));
        foreach (var lane in lanes) lane.Wake();
        _left = Math.Min(_left ?? long.MaxValue, waiting.Sum());
    }
}
