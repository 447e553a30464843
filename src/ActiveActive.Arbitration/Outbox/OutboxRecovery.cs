using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Finds the events that earlier holders have left in a group, without activating a grain. One attempt.</summary>
/// <remarks>Stores order their cells by last change, for rejoining. So a publisher's write needs no second one that lists it.</remarks>
internal sealed class OutboxRecovery(IStateHost engine, GroupOutbox outbox, GrainCells own)
{
    private readonly HeldGroup _held = outbox.Held;
    private readonly Dictionary<EventStamp, OutboxEvent> _events = [];

    public async Task<OutboxHead> RunAsync()
    {
        var stored = (await engine.Cells.PeekAsync(_held, StateRecord.CellOf(own.Grain, OutboxKeeper.HeadName))).State;
        var (head, queues) = (own.Decode(OutboxKeeper.HeadName, stored, OutboxHead.Decode), new List<SubscriberQueue>());
        // An earlier event may sit uncommitted in one store, and reappear behind later ones. Any entry of this hold rules that out.
        if (!stored.IsEmpty) await own.WriteAsync(OutboxKeeper.HeadName, stored.ToArray(), StateRecord.AnyETag);
        if (head.After is { } after) await ScanAsync(after);
        foreach (var keys in head.Queues.Chunk(OutboxKeeper.QueuesAtOnce))
            queues.AddRange((await Task.WhenAll(keys.Select(key => SubscriberQueue.LoadAsync(outbox, key)))).OfType<SubscriberQueue>());
        outbox.Begin(queues, _events.Values.Where(found => found.Stamp > head.Settled));
        return head;
    }

    /// <summary>Grains write meanwhile, but drop no event. A cell only moves on: from the log into the store, and to its end.</summary>
    private async Task ScanAsync(long after)
    {
        var untrimmed = _held.Tail.After(after).Where(one => one.Body.IsPatch || HasEvents(one.Body.State)).Select(one => one.Body.Cell);
        foreach (var names in untrimmed.Distinct().Chunk(OutboxKeeper.QueuesAtOnce))
            foreach (var cell in await Task.WhenAll(names.Select(name => engine.Cells.PeekAsync(_held, name)))) Take(cell);

        var (store, stop) = (engine.Stores.OwnCells!, _held.OwnershipLost);
        for (var isIndexed = false; !isIndexed;)
            isIndexed = (await store.ExecuteAsync(_held.Group, _held.Source, TidyCells.Nothing, stop) ?? throw Refusal()).IsSettled;
        for (var isLast = false; !isLast;)
        {
            var page = await store.ReadChangesAsync(_held.Group, _held.Source, after, stop) ?? throw Refusal();
            foreach (var cell in page.Cells) Take(cell.Whole());
            (after, isLast) = (page.UpTo, page.IsLast);
        }
    }

    private static OutboxEvent[] EventsOf(ReadOnlyMemory<byte> stored) =>
        Envelope.Open(PreparedState.TryDecode(stored)?.After ?? stored).Envelope.Events;

    private static bool HasEvents(ReadOnlyMemory<byte> stored) => EventsOf(stored).Length > 0;

    /// <summary>Those of a transaction have no stamp. They get it when the cell is tidied, which first asks for the outcome.</summary>
    private void Take(StoredCell cell)
    {
        var events = EventsOf(cell.State);
        if (events.Length > 0) outbox.Keeper.Cells.OnWritten(cell.Name, cell.Place);
        // Copied, so that the event does not keep its state in memory.
        foreach (var found in events.Where(one => !one.Stamp.IsNone)) _events[found.Stamp] = found with { Body = found.Body.ToArray() };
    }

    private OwnerUnreachableException Refusal() => new($"the store does not list the changes of group {_held.Group} now.");
}
