using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Arbitration;

/// <summary>
/// The events that one hold has for one subscriber, in order: first those that were moved into a log of their own, then those that are
/// still in their publishers' cells. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle holds nothing to dispose of.")]
internal sealed class SubscriberQueue
{
    public const string LogName = "queue";

    private const int CallEvents = 256;
    private const int CallBytes = 128 << 10;

    private readonly Lock _gate = new();
    private readonly Queue<OutboxEvent> _inCells = [];

    /// <summary>Guards the log, and <see cref="_position"/>.</summary>
    private readonly SemaphoreSlim _storing = new(1);

    private readonly GroupOutbox _outbox;
    private QueueNote _note;
    private Stored? _stored;
    private long _position;
    private long _bytesInCells;

    public SubscriberQueue(GroupOutbox outbox, GrainId subscriber) => (_outbox, _note) = (outbox, new(subscriber, default, default, ""));

    public GrainId Subscriber => _note.Subscriber;

    public string Key => field ??= OutboxHead.KeyOf(Subscriber);

    /// <summary>Why it waits for an operator; empty if it does not.</summary>
    public string Parked => _note.Parked;

    /// <summary>Whether it may have a log in the stores.</summary>
    public bool IsStored => _stored is not null;

    public bool IsEmpty
    {
        get
        {
            lock (_gate) return _inCells.Count == 0 && _note.Last <= _note.Done;
        }
    }

    public (long Events, long Bytes) Size
    {
        get
        {
            lock (_gate)
                return _stored?.Log.Head is { } head && _note.Last > _note.Done
                    ? (_inCells.Count + head.End - _position, _bytesInCells + head.Bytes) : (_inCells.Count, _bytesInCells);
        }
    }

    /// <returns>Null if it is not stored.</returns>
    public static async Task<SubscriberQueue?> LoadAsync(GroupOutbox outbox, string key)
    {
        var stored = await Stored.OpenAsync(outbox, key);
        if (stored.Note is { } note) return new(outbox, note.Subscriber) { _note = note, _stored = stored };
        stored.Cells.Release();
        return null;
    }

    /// <summary>Adds the next event, unless an earlier holder has done so.</summary>
    public void Add(OutboxEvent next)
    {
        lock (_gate)
        {
            if (next.Stamp <= _note.Last || next.Stamp <= _note.Done) return;
            _inCells.Enqueue(next);
            _bytesInCells += next.Bytes;
        }
    }

    /// <summary>Whether an event up to a stamp would be lost with its cell.</summary>
    public bool NeedsCells(EventStamp upTo)
    {
        lock (_gate) return _inCells.TryPeek(out var first) && first.Stamp <= upTo;
    }

    /// <summary>The next events, as many as go into one call.</summary>
    public async ValueTask<OutboxEvent[]> PeekAsync()
    {
        lock (_gate)
            if (_note.Last <= _note.Done) return OneCallOf(_inCells);
        await _storing.WaitAsync();
        try
        {
            return await ReadAsync();
        }
        finally
        {
            _storing.Release();
        }
    }

    /// <summary>The events up to a stamp are delivered or dropped.</summary>
    public void Acknowledge(EventStamp upTo)
    {
        lock (_gate)
        {
            if (upTo > _note.Done) _note = _note with { Done = upTo };
            Release(upTo);
        }
    }

    /// <param name="reason">Empty to resume.</param>
    public void Park(string reason)
    {
        lock (_gate) _note = _note with { Parked = reason };
    }

    /// <summary>Moves the events up to a stamp into the log, and commits how far the subscriber has come.</summary>
    /// <remarks>The group's <see cref="OutboxHead"/> must name the queue already.</remarks>
    public async Task StoreAsync(EventStamp upTo)
    {
        await _storing.WaitAsync();
        try
        {
            var stored = _stored ??= await Stored.OpenAsync(_outbox, Key);
            OutboxEvent[] moved;
            QueueNote note;
            lock (_gate) (moved, note) = ([.. _inCells.TakeWhile(one => one.Stamp <= upTo)], _note);
            if (moved is [.., var last]) note = note with { Last = last.Stamp };
            if (note == stored.Note) return;
            await stored.Log.AppendAsync(moved.Select(one => one.Encode()), note.Encode());
            lock (_gate)
            {
                (stored.Note, _note) = (note, _note with { Last = note.Last });
                Release(note.Last);
            }

            await stored.Log.TrimAsync((_, page) => OutboxEvent.Decode(page.Entries[^1]).Stamp <= note.Done);
        }
        finally
        {
            _storing.Release();
        }
    }

    /// <summary>Deletes a log that has nothing left to tell.</summary>
    /// <param name="settled">That of the committed head. Beyond it, only the note keeps a dropped event in a cell from coming back.</param>
    public async Task DeleteAsync(EventStamp settled)
    {
        await _storing.WaitAsync();
        try
        {
            var note = _note;
            if (_stored is not { } stored || note.Last > note.Done || note.Last > settled || note.Parked.Length > 0) return;
            if (stored.Log.Head.Bytes > 0) await stored.Log.EmptyAsync();
            await stored.Log.DeleteAsync([]);
            stored.Cells.Release();
            lock (_gate) (_stored, _position) = (null, 0);
        }
        finally
        {
            _storing.Release();
        }
    }

    private static OutboxEvent[] OneCallOf(IEnumerable<OutboxEvent> waiting)
    {
        var bytes = 0L;
        return [.. waiting.TakeWhile((next, i) => ((bytes += next.Bytes) <= CallBytes && i < CallEvents) || i == 0)];
    }

    private async Task<OutboxEvent[]> ReadAsync()
    {
        while (_stored?.Log is { } log && await log.FindAsync(_position = Math.Max(_position, log.Head.Start)) is { } page)
        {
            OutboxEvent[] left = [.. page.Entries.Select(OutboxEvent.Decode).SkipWhile(one => one.Stamp <= _note.Done)];
            _position = page.End - left.Length;
            if (left.Length > 0) return left;
        }

        lock (_gate) return OneCallOf(_inCells);
    }

    private void Release(EventStamp upTo)
    {
        while (NeedsCells(upTo)) _bytesInCells -= _inCells.Dequeue().Bytes;
    }

    private sealed class Stored(GrainCells cells)
    {
        public GrainCells Cells => cells;

        public PagedLog Log { get; } = new(cells, LogName);

        /// <summary>As committed; null before the first append.</summary>
        public QueueNote? Note { get; set; }

        public static async Task<Stored> OpenAsync(GroupOutbox outbox, string key)
        {
            var stored = new Stored(outbox.CellsOf(key));
            var other = await stored.Log.OpenAsync(start: 0);
            if (other is { Bytes.IsEmpty: false }) throw stored.Cells.Unreadable(LogName, "it is no log.");
            if (other is null) stored.Note = stored.Cells.Decode(LogName, stored.Log.Head.Note, QueueNote.Decode);
            return stored;
        }
    }
}
