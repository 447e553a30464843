using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// One hold of one group in this process: entries committed but not yet in the store's cells, waiters, and the cells in use. Changed only
/// within the engine's steps, unless a member says otherwise.
/// </summary>
internal sealed class HeldGroup : IDisposable
{
    private const int TrimEntries = 256;
    private const int TrimBytes = 128 << 10;

    private readonly List<(LogEntry Entry, CommitBody Body)> _tail = [];
    private readonly Dictionary<string, long> _lastInTail = new(StringComparer.Ordinal);
    private readonly Dictionary<long, Pending> _pending = [];
    private readonly Dictionary<string, StrongCell> _cells = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CellLoad> _loads = new(StringComparer.Ordinal);
    private readonly Dictionary<SiteId, TrimState> _trims = [];
    private readonly Dictionary<OperationId, long> _inherited = [];
    private readonly TrimLag _lag = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile CancellationTokenSource _leased = new();
    private long _tailBytes;
    private long _heartbeatDeadlineTicks = long.MinValue;
    private volatile bool _isServing;

    public HeldGroup(GroupHolder holder, string storeIncarnation, int filterBytes)
    {
        (Term, Results) = (CommitBody.TermOf(holder.Epoch, holder.Nonce), new(filterBytes));
        (Holder, Token) = (holder, new FencingToken(holder.Epoch.Value, holder.Nonce));
        Source = new StoreHolder(storeIncarnation, holder.Epoch, holder.Nonce);
        (OwnershipLost, Names) = (_lost.Token, new(filterBytes));
    }

    public GroupHolder Holder { get; }

    /// <summary>Names this hold in the entries that it makes.</summary>
    public string Term { get; }

    public GroupResults Results { get; }

    public KnownNames Names { get; }

    /// <summary>The records whose copies were found to differ, each with the end of the page that it was in.</summary>
    public Dictionary<string, long> Differing { get; } = new(StringComparer.Ordinal);

    /// <summary>The cells in use that are served as new although a store could not be asked: see <see cref="PresumedStates"/>.</summary>
    public HashSet<string> Presumed { get; } = new(StringComparer.Ordinal);

    /// <summary>The incarnations of the stores that have begun to rejoin with cells of their own.</summary>
    public Dictionary<SiteId, string> Joiners { get; } = [];

    /// <summary>Set once, by <see cref="Outboxes"/>. Any thread.</summary>
    public GroupOutbox? Outbox { get; set; }

    /// <summary>The position of the last entry that deleted a state.</summary>
    public long LastDeletion { get; private set; }

    /// <summary>When the hold began.</summary>
    public MonotonicTime Since { get; init; }

    public GroupId Group => Holder.Group;

    public FencingToken Token { get; }

    /// <summary>Identity for local store reads.</summary>
    public StoreHolder Source { get; }

    /// <summary>Cancelled when the hold ends. Any thread.</summary>
    public CancellationToken OwnershipLost { get; }

    /// <summary>Cancelled when the hold ends or is suspended. One that goes on has a new token. Any thread.</summary>
    public CancellationToken LeaseLost => _leased.Token;

    /// <summary>Whether the state machine serves the group; the lease is checked separately. Any thread.</summary>
    public bool IsServing => _isServing;

    /// <summary>The ticks of <see cref="GroupHolder.HeartbeatDeadline"/>. Any thread.</summary>
    public long HeartbeatDeadlineTicks => Volatile.Read(ref _heartbeatDeadlineTicks);

    /// <summary>Whether the hold is over. Any thread.</summary>
    public bool IsClosed => _closed.Task.IsCompleted;

    /// <summary>Why it is over.</summary>
    public CloseReason Reason { get; private set; }

    /// <summary>Completes with the next change between serving and not serving, or the end. Any thread.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>The state that last refused an operation because it remembers too many results, and when.</summary>
    public (string Cell, MonotonicTime At)? OutOfRoom { get; set; }

    /// <summary>Entries in flight.</summary>
    public int Uncommitted => _pending.Count;

    public int TailEntries => _tail.Count;

    /// <summary>The committed entries after this position are in memory.</summary>
    public long TailStart { get; private set; }

    /// <summary>The term at <see cref="TailStart"/>; null until it is read from the store, or an entry is trimmed.</summary>
    public string? TermBeforeTail { get; set; }

    public FarProgress Far { get; } = new();

    /// <summary>The committed watermark that the hold began with.</summary>
    public long Found { get; private set; }

    public void OnRecovered(LogCopy log)
    {
        (TailStart, Found) = (log.Base, log.Committed);
        Names.Begin(log.Base);
        foreach (var entry in log.Entries.Where(e => RecordRequest.IsWriteId(e.Operation))) _inherited[entry.Operation] = entry.Sequence;
        foreach (var entry in log.Entries.Where(e => e.Sequence <= log.Committed)) Keep(entry, CommitBody.Decode(entry.Body));
    }

    /// <summary>The log index of a guest's write that an earlier holder has left untrimmed. Any thread, once the hold is served.</summary>
    public long? FindInherited(OperationId write) => _inherited.TryGetValue(write, out var index) ? index : null;

    /// <summary>Takes committed entries and completes their waiters.</summary>
    public void OnCommitted(IReadOnlyList<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            _pending.Remove(entry.Sequence, out var pending);
            Keep(entry, pending?.Body ?? CommitBody.Decode(entry.Body));
            pending?.Room.Dispose();
            pending?.TrySetResult(entry.Sequence);
        }
    }

    /// <summary>Makes the machine's phase visible to other threads. Called at the end of every step.</summary>
    /// <returns>Whether it has begun or ceased to be served.</returns>
    public bool Publish()
    {
        Volatile.Write(ref _heartbeatDeadlineTicks, Holder.HeartbeatDeadline.SinceStart.Ticks);
        if (Holder.IsSuspended) _leased.CancelAsync().Ignore();
        else if (_leased.IsCancellationRequested && !IsClosed) _leased = new();
        var isServing = Holder is { Phase: HolderPhase.Serving, IsSuspended: false };
        if (isServing == _isServing) return false;
        _isServing = isServing;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
        return true;
    }

    public void OnClosed(CloseReason reason)
    {
        (Reason, _isServing) = (reason, false);
        foreach (var pending in _pending.Values)
            pending.TrySetException(
                new OutcomeUnknownException(
                    $"ownership of group {Group} was lost ({reason}) before every store had confirmed; retry with the same operation id."));
        foreach (var pending in _pending.Values) pending.Room.Dispose();
        _pending.Clear();
        _closed.TrySetResult();
        Volatile.Read(ref _changed).TrySetResult();
    }

    /// <summary>Notifies all users of the hold that ownership is lost. Call outside the engine's lock: it runs external code.</summary>
    public void Cancel()
    {
        _lost.Cancel();
        Dispose();
        _leased.Cancel();
    }

    /// <summary>Its token stays usable.</summary>
    public void Dispose() => _lost.Dispose();

    /// <summary>Takes a submitted entry, and gives its room back when that has ended.</summary>
    public Task<long> AddPending(long place, CommitBody body, StoreWindows.Room room)
    {
        var pending = new Pending(body, room);
        _pending.Add(place, pending);
        return pending.Task;
    }

    /// <summary>How far every site's store is known to have trimmed; 0 while one is out of the set.</summary>
    public long TrimmedEverywhere(IEnumerable<SiteId> sites) =>
        sites.Min(site => Holder.Required.Any(member => member.Site == site) && _trims.TryGetValue(site, out var trim) ? trim.Base : 0);

    /// <summary>Begins to load a cell that is not in use. Those who do so at once share the token.</summary>
    public CellLoad BeginLoad(string name)
    {
        if (!_loads.TryGetValue(name, out var load)) _loads.Add(name, load = new());
        load.Count++;
        return load;
    }

    /// <returns>False if the cell has been in use since the load began, so that what was read may be old.</returns>
    public bool EndLoad(string name, CellLoad load)
    {
        var isCurrent = _loads.GetValueOrDefault(name) == load;
        if (--load.Count == 0 && isCurrent) _loads.Remove(name);
        return isCurrent;
    }

    /// <summary>What the log says of a cell.</summary>
    public IEnumerable<(long Place, CommitBody Body)> TailOf(string cell) =>
        _lastInTail.ContainsKey(cell) ? _tail.Where(e => e.Body.Cell == cell).Select(e => (e.Entry.Sequence, e.Body)) : [];

    public IEnumerable<CommitBody> TailAfter(long place) => _tail.Where(e => e.Entry.Sequence > place).Select(e => e.Body);

    /// <summary>The committed entries after a position, up to another.</summary>
    /// <returns>Null if they are no longer in memory, or this history has another term at that position.</returns>
    public IEnumerable<LogEntry>? EntriesAfter(long place, string term, long upTo)
    {
        var index = place - TailStart;
        if (index < 0 || index > _tail.Count) return null;
        var own = index == 0 ? TermBeforeTail : TermOf(_tail[(int)index - 1]);
        return place == 0 || (term.Length > 0 && term == own)
            ? _tail.Skip((int)index).Select(e => e.Entry).TakeWhile(entry => entry.Sequence <= upTo) : null;
    }

    /// <summary>Completes once a submitted position is committed, and fails if the hold ends first.</summary>
    public Task WhenCommitted(long place) => _pending.TryGetValue(place, out var pending) ? pending.Task : Task.CompletedTask;

    public StrongCell? FindCell(string name) => _cells.GetValueOrDefault(name);

    public void AddCell(StrongCell cell)
    {
        _cells.Add(cell.Name, cell);
        _loads.Remove(cell.Name);
    }

    public void RemoveCell(string name)
    {
        _cells.Remove(name);
        Presumed.Remove(name);
    }

    /// <summary>Trims the logs that are due.</summary>
    public void Trim(MonotonicTime now, StrongStateOptions options)
    {
        if (Holder.Phase is not (HolderPhase.Serving or HolderPhase.Draining)) return;
        // An install must catch up with the cells, and each trim would give it the busy ones to send again.
        _lag.Advance(Holder.Committed, now, Holder.IsInstalling ? TimeSpan.MaxValue : 2 * options.TrimEvery);
        var trimmable = Math.Min(Math.Min(Holder.Trimmable, _lag.Released), Far.Trimmable(Holder.Committed, _tailBytes, now));
        foreach (var member in Holder.Required)
        {
            if (!_trims.TryGetValue(member.Site, out var trim)) _trims.Add(member.Site, trim = new());
            var behind = trimmable - trim.Base;
            var isUrgent = behind >= TrimEntries || (behind > 0 && _tailBytes - _lag.Bytes >= TrimBytes);
            if (behind <= 0 || now - trim.SentAt < (isUrgent ? options.Timings.ResendEvery / 2 : options.TrimEvery)) continue;
            trim.SentAt = now;
            Holder.OnCheckpointed(member.Site, Math.Min(trimmable, trim.Base + GroupLog.MaxTrim));
        }
    }

    /// <summary>Records how far a store has trimmed; entries in the local store's cells need not be kept here.</summary>
    public void OnTrimmed(SiteId site, SiteId ownSite, long upTo)
    {
        if (!_trims.TryGetValue(site, out var trim)) return;
        // A full batch: there is more, so trim again without waiting.
        if (upTo - trim.Base >= GroupLog.MaxTrim) trim.SentAt = MonotonicTime.Never;
        trim.Base = upTo;
        if (site != ownSite) return;
        var count = _tail.FindIndex(e => e.Entry.Sequence > upTo);
        if (count < 0) count = _tail.Count;
        foreach (var (entry, body) in _tail.Take(count))
        {
            _tailBytes -= SizeOf(body);
            Results.OnTrimmed(body);
            if (_lastInTail[body.Cell] == entry.Sequence) _lastInTail.Remove(body.Cell);
        }

        if (count > 0) (TailStart, TermBeforeTail) = (_tail[count - 1].Entry.Sequence, TermOf(_tail[count - 1]));
        _tail.RemoveRange(0, count);
    }

    private static string TermOf((LogEntry Entry, CommitBody Body) kept) => kept.Body.Term ?? Lineage.TermOf(kept.Entry.Epoch);

    private static int SizeOf(CommitBody body) =>
        body.State.Length + body.Records.Sum(static record => StoredRecord.KeyBytes + record.Value.Length);

    private void Keep(LogEntry entry, CommitBody body)
    {
        _tail.Add((entry, body));
        _lastInTail[body.Cell] = entry.Sequence;
        var bytes = SizeOf(body);
        _tailBytes += bytes;
        _lag.OnCommitted(bytes);
        Results.OnCommitted(body);
        Names.OnEntry(entry.Sequence, body.Cell);
        if (Presumed.Count > 0) Presumed.Remove(body.Cell);
        if (body.State.IsEmpty && !body.IsHeartbeat) LastDeletion = entry.Sequence;
    }

    private sealed class Pending(CommitBody body, StoreWindows.Room room)
        : TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public CommitBody Body => body;

        public StoreWindows.Room Room => room;
    }

    /// <summary>The loads of one cell that are under way.</summary>
    public sealed class CellLoad
    {
        public int Count { get; set; }
    }

    private sealed class TrimState
    {
        public long Base { get; set; }

        public MonotonicTime SentAt { get; set; } = MonotonicTime.Never;
    }
}
