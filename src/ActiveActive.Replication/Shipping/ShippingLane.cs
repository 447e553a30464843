using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Streams;

namespace ActiveActive.Replication;

/// <summary>
/// Ships the partitions that map to one hub partition. Writes made while a request is in flight or the lane rests
/// (<see cref="ShippingPace"/>) form the next request. So batches grow with the load, an idle silo does not wait, and a broker that is down
/// blocks only its own partitions.
/// </summary>
internal sealed partial class ShippingLane(
    int hubPartition, IReadOnlyList<PartitionRelay> relays, ReplicationMetrics metrics, Func<IAsyncStream<byte[]>> stream, StopSignal stop,
    IOptions<ReplicationOptions> options, TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly Backoff Retries = Backoff.FromMilliseconds(50, 2_000);

    private readonly WakeSignal _signal = new();
    private readonly ShippingPace _pace = new(options.Value.ShipInterval, options.Value.BusyShipInterval);
    private readonly HubRoom _room = new();
    private int _largest;
    private int _writes;
    private bool _hasBacklog;

    /// <summary>One of the partitions has something to ship.</summary>
    public void Wake()
    {
        Interlocked.Increment(ref _writes);
        _signal.Wake();
    }

    /// <summary>Ships until it is cancelled; without rests if the silo is stopping.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var failures = 0;
        while (!cancellationToken.IsCancellationRequested)
        {
            var underWay = new List<PartitionRelay>();
            try
            {
                await _signal.WaitAsync(cancellationToken);
                while (await ShipAsync(underWay, cancellationToken))
                {
                    underWay.Clear();
                    var rest = _pace.RestAfter(Interlocked.Exchange(ref _writes, 0), _hasBacklog, time.GetUtcNow());
                    if (rest > TimeSpan.Zero && !stop.Token.IsCancellationRequested)
                        await Task.Delay(rest, time, cancellationToken);
                }

                failures = 0;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                foreach (var relay in underWay) relay.OnFailed();
                return;
            }
            catch (Exception error)
            {
                foreach (var relay in underWay) relay.OnFailed();
                metrics.ShipFailed();
                LogNotShipped(logger, hubPartition, relays.Sum(r => r.Depth), error.Message);
                if (error.GetBaseException() is InvalidRequestException) LearnRoom();
                await Task.Delay(Retries.After(++failures), time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Wake();
            }
        }
    }

    public void Dispose() => _signal.Dispose();

    /// <summary>Ships what there is; false when there was nothing.</summary>
    private async Task<bool> ShipAsync(List<PartitionRelay> underWay, CancellationToken cancellationToken)
    {
        // Yields to runnable work, such as the other grains of the commit that woke this lane, so their deltas join the batch.
        await Task.Yield();
        _room.Pass(time.GetUtcNow());
        var shipments = new List<PartitionShipment>();
        List<Task>? reserving = null;
        var bytes = 0;
        _hasBacklog = false;
        foreach (var relay in relays)
        {
            if (bytes >= options.Value.ShipBatchBytes) break;
            var step = relay.Next();
            if (step.Kind == OutboxStepKind.None) continue;
            underWay.Add(relay);
            if (step.Kind == OutboxStepKind.ReserveNumbers)
            {
                (reserving ??= []).Add(relay.ReserveAsync(cancellationToken));
                _hasBacklog = true;
                continue;
            }

            var shipment = await relay.TakeAsync(step.Grains, options.Value.ShipBatchBytes - bytes, _room, cancellationToken);
            bytes += shipment.Bytes;
            shipments.Add(shipment);
            _hasBacklog |= step.Grains.Count == options.Value.ShipBatchSize || shipment.Later.Count > 0
                || bytes >= options.Value.ShipBatchBytes;
        }

        try
        {
            List<byte[]> events = shipments.Count == 1 ? shipments[0].Events : [.. shipments.SelectMany(s => s.Events)];
            var messages = EnvelopePack.Pack(events, _room.PackBytes);
            _largest = messages.Count == 0 ? 0 : messages.Max(message => message.Length);
            // A stopping silo does not wait for a hub that is down; the next owner reships what is in flight.
            if (messages.Count > 0) await stream().OnNextBatchAsync(messages).WaitAsync(cancellationToken);
        }
        finally
        {
            if (reserving is not null) await Task.WhenAll(reserving);
        }

        foreach (var shipment in shipments)
        {
            shipment.Relay.OnShipped(shipment);
            underWay.Remove(shipment.Relay);
        }

        foreach (var shipment in shipments)
            if (shipment.Relay.MustRecord) await shipment.Relay.RecordAsync(cancellationToken);
        return shipments.Count > 0 || reserving is not null;
    }

    private void LearnRoom()
    {
        _room.OnRefused(_largest, time.GetUtcNow());
        LogTooLarge(logger, hubPartition, _largest);
    }

    [LoggerMessage(3, LogLevel.Warning,
        "partition {HubPartition} of the local hub rejects messages of {Bytes} bytes. Smaller ones are still shipped; a single change of "
        + "that size goes over the site link, with its whole state. To avoid that, use a hub with a higher limit (the standard tier of "
        + "Event Hubs, max.message.bytes of Kafka)")]
    private static partial void LogTooLarge(ILogger logger, int hubPartition, int bytes);

    [LoggerMessage(2, LogLevel.Warning, "partition {HubPartition} of the local hub: {Depth} grains are waiting to be shipped: {Reason}")]
    private static partial void LogNotShipped(ILogger logger, int hubPartition, int depth, string reason);
}

/// <summary>
/// The hub's message size limit, learned from its refusals. Packs are sized to fit, and a message that can never fit is not retried forever
/// while the rest waits. Decides only; not thread-safe.
/// </summary>
internal sealed class HubRoom
{
    /// <summary>Fits every hub: with overhead, below the 256 KB of the Azure Event Hubs basic tier.</summary>
    public const int UsualPack = 240 << 10;

    /// <summary>A larger delta is offered to no hub. It is also the largest state of earlier releases.</summary>
    public const int MostDelta = 900_000;

    /// <summary>After this the hub is tried again; its limit may have been raised.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);

    private int _refused = int.MaxValue;
    private DateTimeOffset _until;

    /// <summary>Maximum pack size.</summary>
    public int PackBytes => Math.Min(UsualPack, _refused / 2);

    /// <summary>Whether the hub may take a message of this size.</summary>
    public bool Fits(int bytes) => bytes < _refused;

    /// <summary>The hub has refused messages because one of them was too large.</summary>
    /// <param name="largest">Size of the largest: whichever one was refused, this one would be too.</param>
    /// <param name="now">The time.</param>
    public void OnRefused(int largest, DateTimeOffset now) => (_refused, _until) = (Math.Min(_refused, largest), now + Remembered);

    /// <summary>Expires an old limit.</summary>
    public void Pass(DateTimeOffset now)
    {
        if (_refused != int.MaxValue && now >= _until) _refused = int.MaxValue;
    }
}
