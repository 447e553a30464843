using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Ships one partition: executes what <see cref="PartitionOutbox"/> decides, for the partition's <see cref="ShippingLane"/>. A delta is
/// read at send time, from the activation's memory if it is local, otherwise from the store. It leaves the outbox when the hub acknowledges
/// it. The store is updated shortly after, in a batch or by the grain's next write. After a crash at any point in between, it is shipped
/// again.
/// </summary>
/// <remarks>Exists in every silo, and is idle while another owns the partition. Thread-safe, but only one shipment may be in
/// flight.</remarks>
internal sealed partial class PartitionRelay(
    int partition, Action wakeLane, WakeSignal recordSignal, DirectShipping direct, PartitionSweep sweep, StoreConnection connection,
    ReplicationPeers peers, DamagedStates damaged, ReplicaDirectory directory, SignedEvents events, ReplicationMetrics metrics,
    OperationsVote vote, OlderOperations older, ShippedTotals totals, StopSignal stop, IOptions<ReplicationOptions> options,
    TimeProvider time, ILogger logger) : IDisposable
{
    private const int NumberBlock = 1_000;

    private readonly Lock _gate = new();
    private readonly PartitionOutbox _outbox = new(options.Value.ShipBatchSize);
    private readonly UnconfirmedShipments _unconfirmed = new();
    private readonly Dictionary<string, (string Life, long Dot)> _unrecorded = new(StringComparer.Ordinal);
    private readonly ReportedWrites _reported = new();

    /// <summary>Grains that are with <see cref="DirectShipping"/>. Their later writes wait: they may depend on the large one.</summary>
    private readonly HashSet<string> _direct = new(StringComparer.Ordinal);

    private readonly int _mostUnrecorded = options.Value.Store.MaxDirtyGrains / 4;
    private string _incarnation = "";
    private volatile bool _owned;

    /// <summary>Since the partition last came here. Earlier numbers may be of an incarnation that has ended.</summary>
    private volatile bool _hasReserved;

    public int Partition => partition;

    /// <summary>The incarnation of the current numbers, and the last number known to be in the hub.</summary>
    public (string Incarnation, long Confirmed) Head
    {
        get
        {
            lock (_gate) return _hasReserved ? (_incarnation, _outbox.Confirmed) : ("", 0);
        }
    }

    /// <summary>Grains queued or in flight here.</summary>
    public int Depth
    {
        get
        {
            lock (_gate) return _outbox.Depth + _direct.Count;
        }
    }

    /// <summary>
    /// Whether the store must be updated before more is shipped: it still counts shipped grains as waiting, and their number is limited.
    /// </summary>
    public bool MustRecord
    {
        get
        {
            lock (_gate) return _unrecorded.Count > _mostUnrecorded;
        }
    }

    /// <summary>Whether the hub has shipments not yet recorded in the store.</summary>
    public bool HasToRecord
    {
        get
        {
            lock (_gate) return _unrecorded.Count > 0;
        }
    }

    /// <summary>What was shipped and is not known to be applied elsewhere.</summary>
    public UnconfirmedShipments Unconfirmed => _unconfirmed;

    public void Mark(string grain)
    {
        lock (_gate) _outbox.Mark(grain);
        wakeLane();
    }

    /// <summary>The silo that hosts the grain reports a write.</summary>
    public void MarkTold(string grain)
    {
        lock (_gate)
        {
            _reported.OnReported(grain, time.GetUtcNow().ToUnixTimeMilliseconds());
            _outbox.Mark(grain);
        }

        wakeLane();
    }

    public void OnMapChanged(bool owned)
    {
        var gained = owned && !_owned;
        if (gained) _hasReserved = false;
        if (gained) _unconfirmed.Begin();
        if (gained) DropNumbersBelow(long.MaxValue);
        _owned = owned;
        sweep.OnOwned(owned, Mark);
    }

    /// <inheritdoc cref="PartitionOutbox.DropNumbersBelow"/>
    public void DropNumbersBelow(long usedElsewhere)
    {
        lock (_gate) _outbox.DropNumbersBelow(usedElsewhere);
    }

    public Task SweepAsync(CancellationToken cancellationToken) => sweep.RunAsync(cancellationToken);

    /// <summary>What to do next.</summary>
    public OutboxStep Next()
    {
        lock (_gate)
        {
            // Numbers are per incarnation: sending under a lost one costs the receiver a state transfer.
            if (_outbox.Depth > 0 && _incarnation.Length > 0 && _incarnation != connection.Store.IncarnationOf(partition))
                _outbox.OnNewIncarnation();
            return _outbox.Next();
        }
    }

    public async Task ReserveAsync(CancellationToken cancellationToken)
    {
        await events.PrepareToWriteAsync(cancellationToken);
        var numbers = await connection.Store.ReserveShipNumbersAsync(partition, NumberBlock, cancellationToken);
        lock (_gate)
        {
            if (numbers is not { } block)
            {
                _outbox.OnFailed();
                return;
            }

            if (block.Incarnation != _incarnation)
            {
                if (_incarnation.Length > 0)
                {
                    _outbox.OnNewIncarnation();
                    _unconfirmed.Begin();
                    foreach (var grain in _unrecorded.Keys) _outbox.Mark(grain);
                    _unrecorded.Clear();
                }

                _incarnation = block.Incarnation;
            }

            _outbox.OnNumbers(block.First, block.Last, block.Confirmed);
            _hasReserved = true;
        }
    }

    /// <summary>Collects and signs the pending deltas of a step's grains, up to a byte limit but at least one event.</summary>
    public async ValueTask<PartitionShipment> TakeAsync(
        IReadOnlyList<string> grains, int room, HubRoom hub, CancellationToken cancellationToken)
    {
        var shipment = new PartitionShipment(this, hub);
        List<(string Grain, Task<GrainRecord> Reading)>? elsewhere = null;
        foreach (var grain in grains)
        {
            if (IsDirect(grain)) continue;
            lock (_gate) _reported.OnTaken(grain);
            var replica = directory.Find(grain);
            if (replica?.Pending is { } pending) Add(shipment, grain, replica.Schema, pending, replica, room);
            // Otherwise it was marked again by a write that shipped with the previous one.
            else if (replica is null || !IsInHub(grain))
                (elsewhere ??= []).Add(
                    (grain, connection.Store.ReadRenewedAsync(partition, grain, ReadPendingAsync, cancellationToken)));
        }

        if (elsewhere is null) return shipment;
        await Task.WhenAll(elsewhere.Select(e => e.Reading));
        foreach (var (grain, reading) in elsewhere)
        {
            var record = await reading;
            if (IsInHub(grain, record.Life, record.To)) continue;
            if (IsDamaged(grain, record)) continue;
            if (record.Delta.IsEmpty) shipment.Idle.Add((grain, record.Life, record.Shipped));
            else Add(shipment, grain, record.Schema, PendingOf(grain, record), directory.Find(grain), room);
        }

        return shipment;
    }

    /// <summary>The hub has it.</summary>
    public void OnShipped(PartitionShipment shipment)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var sent in shipment.Grains)
        {
            sent.Replica?.OnShipped(sent.Pending.Life, sent.Pending.Delta.To);
            _unconfirmed.Add(sent.Number, sent.Type);
            metrics.Shipped(sent.Type, Math.Max(0, now - sent.Pending.Delta.Since));
            totals.Add(sent.Type, sent.Bytes);
        }

        if (shipment.Events.Count > 0) metrics.ShippedBytes(shipment.Events.Count, shipment.Bytes);
        lock (_gate)
        {
            _outbox.OnShipped();
            _reported.OnShipped(shipment.Later);
            foreach (var (grain, life, dot) in shipment.Idle) _unrecorded[grain] = (life, dot);
            foreach (var sent in shipment.Grains) _unrecorded[sent.Grain] = (sent.Pending.Life, sent.Pending.Delta.To);
            foreach (var grain in shipment.Later) _outbox.Mark(grain);
        }

        recordSignal.Wake();
    }

    /// <summary>It may or may not be in the hub, and is requeued.</summary>
    public void OnFailed()
    {
        lock (_gate)
        {
            _outbox.OnFailed();
            _reported.OnFailed();
        }
    }

    /// <summary>Tells the store what is in the hub.</summary>
    /// <exception cref="Store.StoreException">The call failed or its outcome is unknown; retried with the next one.</exception>
    public async Task RecordAsync(CancellationToken cancellationToken)
    {
        List<(string Grain, string Life, long Dot)> marks;
        string incarnation;
        long confirmed;
        lock (_gate)
        {
            if (_unrecorded.Count == 0) return;
            // Taken together: an event above the number belongs to a grain that is still dirty, so the next owner ships it again.
            marks = [.. _unrecorded.Select(grain => (grain.Key, grain.Value.Life, grain.Value.Dot))];
            (incarnation, confirmed) = (_incarnation, _outbox.Confirmed);
        }

        var clean = await connection.Store.Outbox.MarkShippedAsync(partition, incarnation, confirmed, marks, cancellationToken);
        var left = false;
        lock (_gate)
        {
            for (var i = 0; i < marks.Count; i++)
            {
                var (grain, life, dot) = marks[i];
                if (_unrecorded.TryGetValue(grain, out var latest) && latest == (life, dot)) _unrecorded.Remove(grain);
                if (clean is not null && clean[i]) continue;
                _outbox.Mark(grain);
                left = true;
            }
        }

        if (left) wakeLane();
    }

    public void Dispose() => sweep.Dispose();

    /// <summary>
    /// Whether the pending delta is the state itself and is damaged; it must not spread. The grain stays in the store's outbox, where the
    /// next sweep finds it repaired.
    /// </summary>
    private bool IsDamaged(string grain, GrainRecord record)
    {
        if (record.State.IsEmpty || GrainHash.IsSound(grain, record)) return false;
        _ = Task.Run(() => damaged.MendAsync(grain));
        return true;
    }

    private bool IsDirect(string grain)
    {
        lock (_gate) return _direct.Contains(grain);
    }

    private async Task ShipDirectlyAsync(string grain, PendingShipment pending, IReplica? replica)
    {
        lock (_gate) _direct.Add(grain);
        replica?.OnShipping(pending.Life, pending.Delta.To);
        var isShipped = await direct.ShipAsync(partition, grain, pending);
        if (isShipped) replica?.OnShipped(pending.Life, pending.Delta.To);
        lock (_gate)
        {
            _direct.Remove(grain);
            if (isShipped) _unrecorded[grain] = (pending.Life, pending.Delta.To);
        }

        if (stop.Token.IsCancellationRequested) return;
        if (isShipped) recordSignal.Wake();
        if (isShipped || _owned) Mark(grain);
    }

    private async Task<GrainRecord> ReadPendingAsync(string grain, CancellationToken cancellationToken)
    {
        var record = await connection.Store.ReadPendingAsync(grain, cancellationToken);
        // One read for both, or the ring could name a write that the delta lacks.
        return record is { OperationCount: > 0, Operations: [], Delta.IsEmpty: false }
            ? await connection.Store.ReadAsync(grain, cancellationToken) : record;
    }

    private PendingShipment PendingOf(string grain, GrainRecord record) =>
        new(record.Life, new PendingDelta(record.Delta, record.From, record.To, SinceOf(grain, record)))
        {
            Operations = SentOperations.Of(record, record.Since),
        };

    private long SinceOf(string grain, GrainRecord record)
    {
        var lastSweep = time.GetUtcNow() - options.Value.SweepPeriod;
        lock (_gate) return _reported.SinceOf(grain, record, lastSweep.ToUnixTimeMilliseconds());
    }

    private bool IsInHub(string grain)
    {
        lock (_gate) return _unrecorded.ContainsKey(grain);
    }

    private bool IsInHub(string grain, string life, long dot)
    {
        lock (_gate) return _unrecorded.TryGetValue(grain, out var shipped) && life == shipped.Life && dot <= shipped.Dot;
    }

    private void Add(PartitionShipment shipment, string key, int schema, PendingShipment pending, IReplica? replica, int room)
    {
        if (pending.Delta.Delta.Length > HubRoom.MostDelta)
        {
            _ = ShipDirectlyAsync(key, pending, replica);
            return;
        }

        var operations = !vote.IsPassed ? SentOperations.None
            : pending.Operations.Newest((HubRoom.MostDelta - pending.Delta.Delta.Length) / OperationSlot.Bytes);
        var encoded = SentOperations.Encode(operations.Slots);
        if (shipment.Events.Count > 0 && shipment.Bytes + pending.Delta.Delta.Length + encoded.Length > room)
        {
            shipment.Later.Add(key);
            return;
        }

        var (grain, state) = (replica?.Grain ?? "", replica?.Name ?? "");
        if (replica is null && !connection.Keys.TryParse(key, out grain, out state))
        {
            LogForeignKey(logger, partition, key);
            return;
        }

        ShipNumber number;
        lock (_gate) number = _outbox.TakeNumber();
        byte[] bytes;
        try
        {
            bytes = events.Write(new ShippedDelta
            {
                Origin = peers.OwnSite, Incarnation = _incarnation, Partition = partition, Number = number, Grain = grain, State = state,
                Schema = Math.Max(1, schema),
                Interval = new ShipInterval(pending.Life, pending.Delta.From, pending.Delta.To), Since = pending.Delta.Since,
                Delta = pending.Delta.Delta, Operations = encoded,
            }, peers.HubName(peers.OwnSite));
        }
        catch (ArgumentException error)
        {
            // It waits in the store's outbox, where it ages and each sweep finds it again. The others go on (G7).
            lock (_gate) _outbox.ReturnNumber();
            LogNoEvent(logger, partition, key, error.Message);
            return;
        }

        if (!shipment.Hub.Fits(bytes.Length))
        {
            lock (_gate) _outbox.ReturnNumber();
            _ = ShipDirectlyAsync(key, pending, replica);
            return;
        }

        if (operations.LeftOutSince is { } since)
            foreach (var site in peers.Members) older.Send(key, site, since);
        replica?.OnShipping(pending.Life, pending.Delta.To);
        shipment.Events.Add(bytes);
        shipment.Bytes += bytes.Length;
        shipment.Grains.Add(new PartitionShipment.Sent(key, GrainTypes.Of(grain), pending, replica, number.Number, bytes.Length));
    }

    [LoggerMessage(3, LogLevel.Error, "partition {Partition}: '{Key}' is in the dirty set but is not a grain")]
    private static partial void LogForeignKey(ILogger logger, int partition, string key);

    [LoggerMessage(5, LogLevel.Error,
        "partition {Partition}: the pending delta of '{Key}' cannot be encoded as an event, and stays in the outbox: {Reason}")]
    private static partial void LogNoEvent(ILogger logger, int partition, string key, string reason);
}
