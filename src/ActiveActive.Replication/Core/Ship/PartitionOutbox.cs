using System.ComponentModel;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// What one silo ships from one partition: which grains are dirty, which are in flight, and their event numbers. Holds keys, not deltas, so
/// writes to a waiting grain ship with it: the backlog grows with the number of dirty grains, not of writes.
/// </summary>
/// <remarks>One batch is in flight at a time; grains that become dirty meanwhile form the next. Two silos may safely ship the same
/// partition for a while: the store issues each number once, and receivers deduplicate by dots. Not thread-safe.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PartitionOutbox
{
    private readonly int _batchSize;
    private readonly Queue<string> _order = new();
    private readonly HashSet<string> _waiting = new(StringComparer.Ordinal);
    private List<string>? _underWay;
    private long _next = 1;
    private long _last;
    private long _firstOfBatch;
    private long _used;
    private bool _reserving;

    /// <summary>Begins with nothing to ship.</summary>
    /// <param name="batchSize">Most grains in one batch; at least 1.</param>
    public PartitionOutbox(int batchSize)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(batchSize, 1);
        _batchSize = batchSize;
    }

    /// <summary>Grains queued or in flight.</summary>
    public int Depth => _waiting.Count + (_underWay?.Count ?? 0);

    /// <summary>Last number known to be in the hub, with everything this silo sent before it.</summary>
    public long Confirmed { get; private set; }

    /// <summary>Marks a grain as dirty. A grain in flight is queued again, since it may have new writes.</summary>
    public void Mark(string grain)
    {
        if (_waiting.Add(grain)) _order.Enqueue(grain);
    }

    /// <summary>What to do next.</summary>
    public OutboxStep Next()
    {
        if (_underWay is not null || _reserving || _order.Count == 0) return new OutboxStep(OutboxStepKind.None, []);
        if (_last - _next + 1 < Math.Min(_batchSize, _order.Count))
        {
            _reserving = true;
            return new OutboxStep(OutboxStepKind.ReserveNumbers, []);
        }

        _underWay = new List<string>(Math.Min(_batchSize, _order.Count));
        while (_underWay.Count < _batchSize && _order.TryDequeue(out var grain))
        {
            _waiting.Remove(grain);
            _underWay.Add(grain);
        }

        _firstOfBatch = _next;
        _used = 0;
        return new OutboxStep(OutboxStepKind.Ship, _underWay);
    }

    /// <summary>The next event number for the batch in flight; at most one per grain.</summary>
    public ShipNumber TakeNumber()
    {
        if (_underWay is null || _used == _underWay.Count)
            throw new InvalidOperationException("there is no batch under way that has a number left.");
        _used++;
        var number = _next++;
        return new ShipNumber(number, number == _firstOfBatch ? Confirmed : number - 1);
    }

    /// <summary>Takes the latest number back: no event carries it, and the receiver must not see a gap.</summary>
    public void ReturnNumber()
    {
        if (_used == 0) throw new InvalidOperationException("no number of this batch is taken.");
        _used--;
        _next--;
    }

    /// <summary>Numbers were reserved in the store; leftovers from an earlier reservation are dropped.</summary>
    /// <param name="first">First number, higher than any reserved before under this incarnation.</param>
    /// <param name="last">Last number.</param>
    /// <param name="confirmed">Last number any silo has recorded as being in the hub.</param>
    public void OnNumbers(long first, long last, long confirmed)
    {
        _reserving = false;
        (_next, _last) = (first, last);
        Confirmed = Math.Max(Confirmed, confirmed);
    }

    /// <summary>Gives up its numbers if another silo may have used higher ones: they would count as applied at once.</summary>
    /// <param name="usedElsewhere">The highest that may have been used.</param>
    internal void DropNumbersBelow(long usedElsewhere)
    {
        if (_last < usedElsewhere) _last = 0;
    }

    /// <summary>The hub has every event of the batch.</summary>
    public void OnShipped()
    {
        if (_underWay is null) throw new InvalidOperationException("there is no batch under way.");
        if (_used > 0) Confirmed = Math.Max(Confirmed, _next - 1);
        _underWay = null;
    }

    /// <summary>The step failed: the batch, if any, is requeued, and its events may or may not be in the hub.</summary>
    public void OnFailed()
    {
        _reserving = false;
        if (_underWay is not { } batch) return;
        _underWay = null;
        foreach (var grain in batch) Mark(grain);
    }

    /// <summary>Forgets all numbers: the store has a new incarnation, whose chain starts over.</summary>
    public void OnNewIncarnation()
    {
        OnFailed();
        (_next, _last, Confirmed) = (1, 0, 0);
    }
}

/// <summary>What a <see cref="PartitionOutbox"/> asks for next.</summary>
/// <param name="Kind">What.</param>
/// <param name="Grains">Keys of the grains whose pending deltas are to be shipped now, in this order.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct OutboxStep(OutboxStepKind Kind, IReadOnlyList<string> Grains);

/// <summary>Kinds of <see cref="OutboxStep"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum OutboxStepKind
{
    /// <summary>Nothing to do, or an answer is awaited.</summary>
    None = 0,

    /// <summary>
    /// Reserve numbers in the store; answer with <see cref="PartitionOutbox.OnNumbers"/> or <see cref="PartitionOutbox.OnFailed"/>.
    /// </summary>
    ReserveNumbers = 1,

    /// <summary>Ship; answer with <see cref="PartitionOutbox.OnShipped"/> or <see cref="PartitionOutbox.OnFailed"/>.</summary>
    Ship = 2,
}

/// <summary>
/// An event's position among those a site ships from one partition under one store incarnation. Used to detect gaps, never to discard.
/// </summary>
/// <param name="Number">Increases from event to event; may skip numbers.</param>
/// <param name="After">An earlier number whose event was in the log before this one was sent; 0 when there was none.</param>
/// <remarks>A chain rather than a count, because a number whose sender died may or may not have reached the log, and must not look like a
/// loss: the next event names the last one known to be there.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ShipNumber(long Number, long After);

/// <summary>The content of one log event: a change to one grain. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ShippedDelta
{
    /// <summary>Site that wrote.</summary>
    public required SiteId Origin { get; init; }

    /// <summary>Incarnation of that site's store.</summary>
    public required string Incarnation { get; init; }

    /// <summary>The grain's partition.</summary>
    public required int Partition { get; init; }

    /// <summary>Position among the partition's shipments.</summary>
    public required ShipNumber Number { get; init; }

    /// <summary>Type and key of the grain.</summary>
    public required string Grain { get; init; }

    /// <summary>Name of the state within the grain.</summary>
    public required string State { get; init; }

    /// <summary>Schema of <see cref="Delta"/>, as the grain class declares it; at least 1.</summary>
    public required int Schema { get; init; }

    /// <summary>The dots of the origin's life that the delta contains.</summary>
    public required ShipInterval Interval { get; init; }

    /// <summary>When the oldest write in it was made, in ms of Unix time at the origin.</summary>
    public required long Since { get; init; }

    /// <summary>The encoded delta.</summary>
    public required ReadOnlyMemory<byte> Delta { get; init; }

    /// <summary>The operations that made it, as <see cref="SentOperations.Encode"/> writes them.</summary>
    internal ReadOnlyMemory<byte> Operations { get; init; }
}
