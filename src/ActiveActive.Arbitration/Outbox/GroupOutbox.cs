namespace ActiveActive.Arbitration;

/// <summary>
/// The outbox of one hold (S18): takes events from the commits of its cells, and gives them to the couriers in order. An event that is
/// delivered at once is written nowhere but in its cell; <see cref="OutboxKeeper"/> sees to the rest. Thread-safe.
/// </summary>
internal sealed class GroupOutbox
{
    /// <summary>The grain type in the names of its cells.</summary>
    public const string CellType = "aa.outbox";

    /// <summary>Each takes memory, and a line in the head.</summary>
    private const int MostStoredQueues = 10_000;

    private readonly IStateHost _engine;
    private readonly Lock _gate = new();
    private readonly OutboxOrder _order;
    private readonly Dictionary<GrainId, Courier> _couriers = [];
    private bool _hasBegun;

    public GroupOutbox(IStateHost engine, HeldGroup held)
    {
        (_engine, Held, _order) = (engine, held, new(held.Token.Epoch));
        Keeper = new(engine, this);
    }

    /// <inheritdoc/>
    public HeldGroup Held { get; }

    public OutboxKeeper Keeper { get; }

    /// <inheritdoc cref="OutboxOrder.Released"/>
    public EventStamp Released
    {
        get
        {
            lock (_gate) return _order.Released;
        }
    }

    public Courier[] Couriers
    {
        get
        {
            lock (_gate) return [.. _couriers.Values];
        }
    }

    /// <summary>How near it is to refusing events, which it does at 1.</summary>
    public double Fill => Couriers.Select(one => (double)one.Queue.Size.Bytes / _engine.Options.MaxOutboxBytes)
        .Append((double)Keeper.StoredQueues / MaxQueues).Max();

    /// <summary>All may be late at once, and the head has to name them.</summary>
    private int MaxCouriers => _engine.Format.MaxStateBytes / OutboxHead.KeyLength / 2;

    private int MaxQueues => Math.Min(MostStoredQueues, MaxCouriers);

    /// <inheritdoc/>
    public async ValueTask RequireAsync()
    {
        if (!await _engine.WaitAsync(Held)) throw _engine.Locator.Refusal(Held.Group);
    }

    /// <summary>Cells of its own.</summary>
    public GrainCells CellsOf(string key) => new(_engine, GrainId.Create(CellType, key), new HeldRecords(_engine, Held));

    /// <summary>Takes over what earlier holders have left. Comes before any commit with new events.</summary>
    public void Begin(IEnumerable<SubscriberQueue> stored, IEnumerable<OutboxEvent> inCells)
    {
        lock (_gate)
        {
            foreach (var queue in stored) _couriers.Add(queue.Subscriber, new(_engine, Held, queue));
            foreach (var found in inCells.OrderBy(one => one.Stamp)) CourierOf(found.Subscriber).Queue.Add(found);
            foreach (var courier in _couriers.Values) courier.Wake();
            _hasBegun = true;
        }
    }

    /// <param name="subscriber">Who would get an event.</param>
    /// <param name="isHandler">It has twice the room, since it may be the one that drains this backlog.</param>
    /// <exception cref="OverloadedException">There is none.</exception>
    public void RequireRoom(GrainId subscriber, bool isHandler)
    {
        SubscriberQueue? queue;
        int couriers;
        lock (_gate) (queue, couriers) = (_couriers.GetValueOrDefault(subscriber)?.Queue, _couriers.Count);
        var share = isHandler ? 2 : 1;
        var reason = queue?.Size.Bytes / share >= _engine.Options.MaxOutboxBytes
            ? $"{queue!.Size.Bytes} bytes of events wait for {subscriber} in group {Held.Group} (Strong:MaxOutboxBytes)"
            : queue is null && (Keeper.StoredQueues / share >= MaxQueues || couriers >= MaxCouriers)
                ? $"{couriers} subscribers are behind in group {Held.Group}" : null;
        if (reason is not null) throw new OverloadedException($"{reason}. 'activeactive outbox list' says why.", TimeSpan.FromSeconds(5));
    }

    /// <summary>An envelope without the events that are delivered or in a stored queue; the same object if there are none.</summary>
    public Envelope Unsettled(Envelope envelope)
    {
        lock (_gate)
            return _hasBegun && Array.FindAll(envelope.Events, NeedsCell) is var left && left.Length < envelope.Events.Length
                ? envelope with { Events = left } : envelope;
    }

    /// <summary>Stamps the new events of a cell's ordinary write, and delivers them if it commits.</summary>
    /// <param name="cell">Its name.</param>
    /// <param name="envelope">What the cell will have.</param>
    /// <param name="write">Returns the entry's position, or null if it is not applied.</param>
    public async Task<long?> CommitAsync(string cell, Envelope envelope, Func<Envelope, Task<long?>> write)
    {
        await Keeper.ExpectAsync(cell);
        var stamped = Array.FindIndex(envelope.Events, static one => one.Stamp.IsNone);
        OutboxOrder.Commit commit;
        lock (_gate) commit = _order.Begin(envelope.Events.AsSpan(stamped));
        try
        {
            var place = await write(envelope with { Events = [.. envelope.Events.AsSpan(0, stamped), .. commit.Events] });
            if (place is not null) Keeper.Cells.OnWritten(cell, place.Value);
            End(commit, isCommitted: place is not null);
            return place;
        }
        catch (Exception error) when (error is not OutcomeUnknownException)
        {
            End(commit, isCommitted: false);
            throw;
        }
    }

    /// <returns>Whether none is left.</returns>
    public bool DismissIdleCouriers()
    {
        lock (_gate)
        {
            foreach (var (subscriber, courier) in _couriers)
                if (courier.IsIdle) _couriers.Remove(subscriber);
            return _couriers.Count == 0;
        }
    }

    private bool NeedsCell(OutboxEvent one) =>
        one.Stamp.IsNone || one.Stamp > _order.Released || _couriers.GetValueOrDefault(one.Subscriber)?.Queue.NeedsCells(one.Stamp) == true;

    private void End(OutboxOrder.Commit commit, bool isCommitted)
    {
        if (isCommitted) _engine.Outboxes.Reports.OnPublished(commit.Events.Length);
        lock (_gate)
            foreach (var released in _order.End(commit, isCommitted))
            {
                var courier = CourierOf(released.Subscriber);
                courier.Queue.Add(released);
                courier.Wake();
            }
    }

    private Courier CourierOf(GrainId subscriber) =>
        _couriers.TryGetValue(subscriber, out var courier) ? courier : _couriers[subscriber] = new(_engine, Held, new(this, subscriber));
}
