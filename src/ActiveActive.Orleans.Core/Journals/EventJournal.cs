using ActiveActive.Arbitration;
using Orleans.EventSourcing;
using Orleans.EventSourcing.LogStorage;

namespace ActiveActive.Silo.Journals;

/// <summary>Stands in for Orleans' <c>LogStorage</c>: appends each event once, and activates from a snapshot.</summary>
internal sealed class EventJournal<TView, TEvent>(
    ILogViewAdaptorHost<TView, TEvent> host, TView initial, JournalPlace place, JournalSnapshots snapshots)
    : StrongJournal<TView, TEvent>(host, initial, place)
    where TView : class, new()
    where TEvent : class
{
    private const int LeastBetweenSnapshots = 4 * LogHead.PageBytes;

    private readonly PagedLog _log = new(place.Cells, place.Name);

    /// <summary>Bytes of events to go. A snapshot is due once they are as large as the last, so its cost per event is constant.</summary>
    private long _untilSnapshot = LeastBetweenSnapshots;

    private string SnapshotName => $"{Place.Name}#snapshot";

    private bool AllowsSnapshots => snapshots.Allows<TView, TEvent>(Host.GetType(), Place.Storage.Forms);

    /// <param name="fromVersion">The first.</param>
    /// <param name="length">The version after the last, whatever Orleans calls it.</param>
    public override async Task<IReadOnlyList<TEvent>> RetrieveLogSegment(int fromVersion, int length)
    {
        var events = new List<TEvent>();
        await ReadAsync(_log.Head.Start + fromVersion, _log.Head.Start + length, events.Add);
        return events;
    }

    protected override async Task OpenAsync()
    {
        if (await _log.OpenAsync(start: 0) is not { } other) await _log.SweepAsync();
        else if (await Place.Storage.PeekAsync<LogStateWithMetaData<TEvent>>(Place.Name, Services.GrainId, other) is { } former)
            await _log.AppendAsync(former.Log.Select(raised => (ReadOnlyMemory<byte>)Encode(raised)));
    }

    protected override async Task LoadAsync() => Confirmed = (await ReplayAsync(), checked((int)(_log.Head.End - _log.Head.Start)));

    protected override async Task StoreAsync(RaisedEvent<TEvent>[] events, Envelope envelope)
    {
        // Before, because Orleans counts the events as pending until this returns: no other turn may find them confirmed as well.
        if (_untilSnapshot <= 0 && AllowsSnapshots) await ReplayAsync();
        var version = checked(Confirmed.Version + events.Length);
        await _log.AppendAsync(events.Select(raised => raised.Bytes), envelope: envelope);
        foreach (var raised in events) Apply(Confirmed.View, raised.Entry!);
        _untilSnapshot -= events.Sum(raised => LogPage.SizeOf(raised.Bytes));
        Confirmed = (Confirmed.View, version);
    }

    protected override async Task ClearAsync(Envelope envelope)
    {
        var mark = await Place.Storage.MarkOfClearedAsync<LogStateWithMetaData<TEvent>>(Place.Name, Services.GrainId);
        await Place.Cells.WriteAsideAsync(SnapshotName, []);
        await _log.EmptyAsync(envelope);
        _untilSnapshot = LeastBetweenSnapshots;
        try
        {
            await _log.DeleteAsync(mark);
        }
        catch (ActiveActiveException)
        {
            // It is cleared. The next activation deletes the pages.
        }
    }

    /// <summary>Also reads it back: one event that cannot be read would keep the grain from ever activating again.</summary>
    protected override byte[] Encode(TEvent raised)
    {
        var bytes = Place.Storage.Forms.Encode(raised);
        if (bytes.Length > _log.MaxEntryBytes)
            throw new StrongStateTooLargeException(
                $"an event of {Services.GrainId} has {bytes.Length} bytes, and {_log.MaxEntryBytes} are allowed ({Place.Cells.Limit}).");
        try
        {
            Place.Storage.Forms.Decode<TEvent>(bytes);
            return bytes;
        }
        catch (FormatException error)
        {
            throw new StateNotKeptException($"the event {raised.GetType()} would not be read back: {error.Message}");
        }
    }

    /// <returns>Their size.</returns>
    private async Task<long> ReadAsync(long from, long to, Action<TEvent> take)
    {
        var size = 0L;
        while (from < to)
        {
            var page = await _log.FindAsync(from) ?? throw new InvalidOperationException("the log was cleared while it was read.");
            for (; from < Math.Min(to, page.End); size += LogPage.SizeOf(page[from++]))
                take(Place.Storage.Forms.Read<TEvent>(page[from], Place.Name, Services.GrainId));
        }

        return size;
    }

    private void Apply(TView view, TEvent raised)
    {
        // In Orleans, State is the object to which confirmed events are applied, and a transition may use either.
        var before = Confirmed;
        Confirmed = (view, before.Version);
        try
        {
            Host.UpdateView(view, raised);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            Services.CaughtUserCodeException(nameof(Host.UpdateView), nameof(Apply), error);
        }

        Confirmed = before;
    }

    /// <summary>Makes the state of what is stored, and a snapshot if one is due. The grain may have changed its own object.</summary>
    private async Task<TView> ReplayAsync()
    {
        var (head, grain) = (_log.Head, Host.GetType());
        var stored = head.Bytes < LeastBetweenSnapshots ? default : await Place.Cells.ReadAsideAsync(SnapshotName);
        var (view, from) = snapshots.Read<TView>(grain, stored) ?? (InitialState, head.Start);
        _untilSnapshot = Math.Max(LeastBetweenSnapshots, stored.Length) - await ReadAsync(from, head.End, raised => Apply(view, raised));
        if (_untilSnapshot > 0 || !AllowsSnapshots) return view;
        var snapshot = snapshots.Make(grain, view, head.End, Place.Cells.MaxBytes);
        if (snapshot is not null) await Place.Cells.WriteAsideAsync(SnapshotName, snapshot);
        _untilSnapshot = snapshot is null ? long.MaxValue : Math.Max(LeastBetweenSnapshots, snapshot.Length);
        return view;
    }
}
