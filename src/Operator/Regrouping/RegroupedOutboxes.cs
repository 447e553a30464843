using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Operator.Regrouping;

/// <summary>
/// Moves each undelivered event into a queue of its publisher's new group, ahead of whatever that publishes next (S18). A receipt speaks of
/// a former group, so the events that it covers are dropped here, and it is then reset (S19).
/// </summary>
internal sealed class RegroupedOutboxes(Func<GrainId, int> groupOf)
{
    private static readonly string HeadCell = CellOf(OutboxKeeper.HeadKey, OutboxKeeper.HeadName);

    private readonly List<Waiting> _waiting = [];
    private readonly Dictionary<(GrainId Subscriber, int Group), EventStamp> _applied = [];

    /// <summary>The receipts that count only if a prepared transaction has committed.</summary>
    private readonly Dictionary<(GrainId Subscriber, int Group), EventStamp> _inDoubt = [];

    /// <summary>The new groups with events of such a transaction, which stay in their cells.</summary>
    private readonly HashSet<int> _unstamped = [];

    public static bool Has(string cell) => cell.StartsWith($"{GroupOutbox.CellType}/", StringComparison.Ordinal);

    /// <summary>A grain's stored state without what only its former group would understand.</summary>
    public static ReadOnlyMemory<byte> Reset(ReadOnlyMemory<byte> stored)
    {
        if (PreparedState.TryDecode(stored) is { } prepared)
            return (prepared with { Before = Reset(prepared.Before), After = Reset(prepared.After) }).Encode();
        var (state, (events, receipts)) = Envelope.Open(stored);
        return new Envelope([.. events.Where(one => one.Stamp.IsNone)], [.. receipts.Select(one => one with { Stamp = default })])
            .Around(state);
    }

    /// <summary>Finds what <see cref="OutboxRecovery"/> would.</summary>
    public void Take(int group, CellSet content, IEnumerable<(GrainId Grain, StoredCell Cell)> states)
    {
        var head = OutboxHead.Decode(content.StateOf(HeadCell));
        var events = states.SelectMany(state => Take(state.Grain, state.Cell.State)).Where(one => one.Stamp > head.Settled).ToList();
        var notes = new Dictionary<GrainId, QueueNote>();
        foreach (var key in head.Queues)
        {
            if (content.StateOf(CellOf(key, SubscriberQueue.LogName)) is not { IsEmpty: false } stored) continue;
            var log = LogHead.Decode(stored);
            var note = QueueNote.Decode(log.Note);
            notes[note.Subscriber] = note;
            for (var page = log.FirstPage; page < log.NextPage; page++)
                events.AddRange(LogPage.Decode(content.StateOf(PageOf(key, page))).Entries.Select(OutboxEvent.Decode));
            events.AddRange(log.Tail.Entries.Select(OutboxEvent.Decode));
        }

        foreach (var one in events.DistinctBy(one => one.Stamp))
            if (notes.GetValueOrDefault(one.Subscriber) is var note && one.Stamp > (note?.Done ?? default))
                _waiting.Add(new(group, one with { Body = one.Body.ToArray() }, note?.Parked ?? ""));
    }

    /// <exception cref="ConflictException">Whether an event was applied cannot be told.</exception>
    public IEnumerable<MadeCell> MakeCells()
    {
        var waiting = _waiting.Where(one => !IsApplied(one)).ToLookup(one => groupOf(one.Event.Publisher));
        foreach (var group in waiting.Select(same => same.Key).Union(_unstamped))
        {
            var queues = waiting[group].ToLookup(one => OutboxHead.KeyOf(one.Event.Subscriber));
            var head = new OutboxHead(_unstamped.Contains(group) ? 0 : null, default, queues.Select(queue => queue.Key).ToHashSet());
            yield return new(group, HeadCell, head.Encode());
            foreach (var cell in queues.SelectMany(queue => MakeQueue(group, queue))) yield return cell;
        }
    }

    private static IEnumerable<MadeCell> MakeQueue(int group, IGrouping<string, Waiting> queue)
    {
        var events = queue.Select(one => one.Event with { Stamp = one.Event.Stamp.Leaving(one.Group) }).OrderBy(one => one.Stamp).ToArray();
        var note = new QueueNote(
            events[0].Subscriber, default, events[^1].Stamp, queue.Select(one => one.Parked).FirstOrDefault(why => why.Length > 0, ""));
        var (log, pages) = LogHead.EmptyAt(0).Append(events.Select(one => one.Encode()));
        return pages.Select((page, number) => new MadeCell(group, PageOf(queue.Key, number), page.Encode()))
            .Append(new(group, CellOf(queue.Key, SubscriberQueue.LogName), (log with { Note = note.Encode() }).Encode()));
    }

    private static string CellOf(string key, string name) => StateRecord.CellOf(GrainId.Create(GroupOutbox.CellType, key), name);

    private static string PageOf(string key, long number) => CellOf(key, PagedLog.PageName(SubscriberQueue.LogName, number));

    private static void Raise(Dictionary<(GrainId, int), EventStamp> highest, GrainId subscriber, Envelope envelope)
    {
        foreach (var (group, stamp) in envelope.Receipts)
            if (stamp > highest.GetValueOrDefault((subscriber, group))) highest[(subscriber, group)] = stamp;
    }

    /// <summary>Notes a state's receipts, and returns its events.</summary>
    private OutboxEvent[] Take(GrainId grain, ReadOnlyMemory<byte> stored)
    {
        var prepared = PreparedState.TryDecode(stored);
        var newest = Envelope.Open(prepared?.After ?? stored).Envelope;
        Raise(_applied, grain, prepared is null ? newest : Envelope.Open(prepared.Before).Envelope);
        if (prepared is not null) Raise(_inDoubt, grain, newest);
        if (newest.HasUnstamped) _unstamped.Add(groupOf(grain));
        return newest.Events;
    }

    private bool IsApplied(Waiting one)
    {
        var (receipt, stamp) = ((one.Event.Subscriber, one.Group), one.Event.Stamp);
        if (stamp <= _applied.GetValueOrDefault(receipt)) return true;
        return stamp > _inDoubt.GetValueOrDefault(receipt) ? false : throw new ConflictException(
            $"{one.Event.Subscriber} was handling the event {stamp.IdIn(one.Group)} in a transaction: stop the callers, and back up "
            + "again while the silos run.");
    }

    private sealed record Waiting(int Group, OutboxEvent Event, string Parked);
}
