using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// One hold of one group in this process: its phase, its entries in flight and its trims. Changed only within the engine's steps, unless a
/// member says otherwise.
/// </summary>
internal sealed class HeldGroup : IDisposable
{
    private const int TrimEntries = 256;
    private const int TrimBytes = 128 << 10;

    private readonly Dictionary<long, Pending> _pending = [];
    private readonly Dictionary<SiteId, TrimState> _trims = [];
    private readonly Dictionary<OperationId, long> _inherited = [];
    private readonly TrimLag _lag = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile CancellationTokenSource _leased = new();
    private long _heartbeatDeadlineTicks = long.MinValue;
    private volatile bool _isServing;

    public HeldGroup(GroupHolder holder, string storeIncarnation, int filterBytes)
    {
        (Term, Results) = (CommitBody.TermOf(holder.Epoch, holder.Nonce), new(filterBytes));
        (Holder, Token) = (holder, new FencingToken(holder.Epoch.Value, holder.Nonce));
        Source = new StoreHolder(storeIncarnation, holder.Epoch, holder.Nonce);
        (OwnershipLost, Tail) = (_lost.Token, new(filterBytes));
    }

    public GroupHolder Holder { get; }

    /// <summary>Names this hold in the entries that it makes.</summary>
    public string Term { get; }

    public GroupResults Results { get; }

    public GroupTail Tail { get; }

    public GroupCells Cells { get; } = new();

    /// <summary>The records whose copies were found to differ, each with the end of the page that it was in.</summary>
    public ConcurrentDictionary<string, long> Differing { get; } = new(StringComparer.Ordinal);

    /// <summary>The incarnations of the stores that have begun to rejoin with cells of their own.</summary>
    public ConcurrentDictionary<SiteId, string> Joiners { get; } = [];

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

    public FarProgress Far { get; } = new();

    /// <summary>The committed watermark that the hold began with.</summary>
    public long Found { get; private set; }

    public void OnRecovered(LogCopy log)
    {
        Found = log.Committed;
        Tail.Begin(log.Base);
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
    public Task<long?> AddPending(long place, CommitBody body, StoreWindows.Room room)
    {
        var pending = new Pending(body, room);
        _pending.Add(place, pending);
        return pending.Task;
    }

    /// <summary>How far every site's store is known to have trimmed; 0 while one is out of the set.</summary>
    public long TrimmedEverywhere(IEnumerable<SiteId> sites) =>
        sites.Min(site => Holder.Required.Any(member => member.Site == site) && _trims.TryGetValue(site, out var trim) ? trim.Base : 0);

    /// <summary>Completes once a submitted position is committed, and fails if the hold ends first.</summary>
    public Task WhenCommitted(long place) => _pending.TryGetValue(place, out var pending) ? pending.Task : Task.CompletedTask;

    /// <summary>Trims the logs that are due.</summary>
    public void Trim(MonotonicTime now, StrongStateOptions options)
    {
        if (Holder.Phase is not (HolderPhase.Serving or HolderPhase.Draining)) return;
        // An install must catch up with the cells, and each trim would give it the busy ones to send again.
        _lag.Advance(Holder.Committed, now, Holder.IsInstalling ? TimeSpan.MaxValue : 2 * options.TrimEvery);
        var trimmable = Math.Min(Math.Min(Holder.Trimmable, _lag.Released), Far.Trimmable(Holder.Committed, Tail.Bytes, now));
        var isDue = false;
        foreach (var member in Holder.Required)
        {
            if (!_trims.TryGetValue(member.Site, out var trim)) _trims.Add(member.Site, trim = new());
            var behind = trimmable - trim.Base;
            var isUrgent = behind >= TrimEntries || Tail.Bytes - _lag.Bytes >= TrimBytes;
            isDue |= behind > 0 && now - trim.SentAt >= (isUrgent ? options.Timings.ResendEvery / 2 : options.TrimEvery);
        }

        // All at once: the plan for another store is made of the entries that the own store has yet to trim.
        foreach (var member in isDue ? Holder.Required : [])
        {
            if (_trims[member.Site] is var trim && trimmable <= trim.Base) continue;
            trim.SentAt = now;
            Holder.OnCheckpointed(member.Site, Math.Min(trimmable, trim.Base + GroupLog.MaxTrim));
        }
    }

    /// <summary>A trim with its plan, if there is one.</summary>
    public StoreRequest Planned(SiteId site, StoreRequest trim) =>
        Tail.Plan(_trims.GetValueOrDefault(site)?.Base ?? 0, trim.Trim) is { } plan ? trim with { Plan = plan, Trim = plan.To } : trim;

    /// <summary>Records how far a store has trimmed; entries in the local store's cells need not be kept here.</summary>
    public void OnTrimmed(SiteId site, SiteId ownSite, long upTo)
    {
        if (!_trims.TryGetValue(site, out var trim)) return;
        // A full batch: there is more, so trim again without waiting.
        if (upTo - trim.Base >= GroupLog.MaxTrim) trim.SentAt = MonotonicTime.Never;
        trim.Base = upTo;
        if (site == ownSite) Tail.Trim(upTo, Results);
    }

    private void Keep(LogEntry entry, CommitBody body)
    {
        Results.OnCommitted(body);
        Tail.Add(entry, body);
        Cells.OnCertain(body.Cell);
        _lag.OnCommitted(GroupTail.SizeOf(body));
        if (body.State.IsEmpty && !body.IsHeartbeat) LastDeletion = entry.Sequence;
    }

    private sealed class Pending(CommitBody body, StoreWindows.Room room)
        : TaskCompletionSource<long?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public CommitBody Body => body;

        public StoreWindows.Room Room => room;
    }

    private sealed class TrimState
    {
        public long Base { get; set; }

        public MonotonicTime SentAt { get; set; } = MonotonicTime.Never;
    }
}
