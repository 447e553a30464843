using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>One state's part in two-phase commit. Made when a transaction first uses the state; ends with its cell.</summary>
/// <remarks>
/// <para>Ordinary writes take the same lock as transactions, so at most one write per state is in flight.</para>
/// <para>Nothing runs while nobody waits. A lock whose caller died, or a prepared state whose coordinator died, stays until someone needs
/// the state. Thread-safe.</para>
/// </remarks>
internal sealed class Participant
{
    /// <summary>Delay of the write that clears a prepared state. On a busy state, the next write does it for free.</summary>
    private static readonly TimeSpan RewriteAfter = TimeSpan.FromSeconds(1);

    /// <summary>Retry interval for an unresponsive coordinator, which may have a new owner by then.</summary>
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>Stands for ordinary writes among the attempts.</summary>
    private static readonly Guid Ordinary = Guid.Empty;

    private readonly IParticipantCell _cell;
    private readonly ParticipantContext _context;
    private readonly Lock _gate = new();
    private readonly StateLock _lock;
    private readonly List<(MonotonicTime Since, TaskCompletionSource Done)> _readers = [];
    private volatile PreparedState? _prepared;
    private Task? _storing;
    private MonotonicTime _askAt = MonotonicTime.Never;
    private Guid? _stored;
    private TaskCompletionSource? _rewritten;
    private int _waiting;
    private bool _isWatched;

    /// <param name="cell">The state.</param>
    /// <param name="context">The silo.</param>
    /// <param name="found">What the store had, if that was prepared.</param>
    /// <param name="isBeingWritten">Whether an ordinary write is in flight.</param>
    public Participant(IParticipantCell cell, ParticipantContext context, PreparedState? found, bool isBeingWritten)
    {
        (_cell, _context, _lock, _prepared, _stored) = (cell, context, new(context.Limits), found, found?.Attempt);
        if (found is not null || isBeingWritten) _lock.AddPinned(found?.Attempt ?? Ordinary);
    }

    /// <summary>Whether the state may differ from <see cref="IParticipantCell.Committed"/> without this silo knowing.</summary>
    public bool IsInDoubt => _prepared is not null;

    /// <summary>What a transaction has prepared and not yet decided.</summary>
    public PreparedState? Prepared => _prepared;

    /// <summary>Whether a transaction would abort if the state left memory now. A prepared one is in the stores, and would not.</summary>
    public bool HasUnpreparedLock
    {
        get
        {
            lock (_gate) return _storing is not null || _lock.IsInUse(Now);
        }
    }

    /// <summary>Whether the last write was of a prepared state. An ordinary operation then writes although it changed nothing.</summary>
    public bool IsStoredAsPrepared
    {
        get
        {
            lock (_gate) return _stored is not null;
        }
    }

    private MonotonicTime Now => new(_context.Time.GetElapsedTime(0));

    public bool IsLockedBy(Guid attempt)
    {
        lock (_gate) return _lock.Find(attempt) is { IsPinned: false };
    }

    /// <summary>Makes the write that clears a prepared state happen now: a handover waits for the call that waits for it.</summary>
    public void RewriteNow()
    {
        lock (_gate)
        {
            _rewritten?.TrySetResult();
            _rewritten = null;
        }
    }

    /// <summary>Waits for the lock.</summary>
    /// <exception cref="ActiveActiveException">Not applied.</exception>
    public Task<LockHolder> LockAsync(Guid attempt, long priority, LockMode mode)
    {
        var request = new Request(attempt, priority, mode, Now);
        lock (_gate)
        {
            RequireRoom();
            _lock.Enqueue(request);
            Advance();
        }

        return request.Done.Task;
    }

    /// <summary>The state as a holder sees it. Counts as an access.</summary>
    /// <exception cref="ActiveActiveException">The lock is lost; not applied.</exception>
    public ReadOnlyMemory<byte> Read(LockHolder holder)
    {
        lock (_gate)
        {
            if (_lock.Find(holder.Attempt) != holder || holder.IsPinned) throw TransactionFailures.LockLost(_cell.Name);
            if (holder.Accesses++ == 0) holder.Grant = _context.NextGrant();
            return holder.Draft is { } draft ? draft : _cell.Committed;
        }
    }

    /// <inheritdoc cref="ITransactionParticipant.ReleaseAsync"/>
    public bool Release(Guid attempt, Enlistment enlistment)
    {
        lock (_gate)
        {
            if (_lock.Find(attempt) is not { IsPinned: false } holder) return false;
            _lock.Release(holder);
            var isIntact = IsIntact(holder, enlistment);
            Advance();
            return isIntact;
        }
    }

    /// <inheritdoc cref="ITransactionParticipant.PrepareAsync"/>
    public async Task<bool> PrepareAsync(Guid attempt, Enlistment enlistment, int coordinator)
    {
        PreparedState prepared;
        var stored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_lock.Find(attempt) is not { IsPinned: false, Draft: { } draft } holder || !IsIntact(holder, enlistment)) return false;
            holder.IsPinned = true;
            (_prepared, _storing) = (prepared = new(attempt, coordinator, _cell.Committed, draft), stored.Task);
        }

        await StoreAsync(prepared, stored);
        return true;
    }

    /// <summary>At the holder: prepares a change whose lock its activation's own participant has.</summary>
    public async Task PrepareAsync(Guid attempt, int coordinator, Func<ReadOnlyMemory<byte>, byte[]> draft)
    {
        await LockAsync(attempt, _context.Time.GetUtcNow().UtcTicks, LockMode.Pinned);
        PreparedState? prepared = null;
        try
        {
            var before = _cell.Committed;
            prepared = new(attempt, coordinator, before, draft(before));
        }
        finally
        {
            if (prepared is null) Learn(attempt, isCommitted: false);
        }

        var stored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate) (_prepared, _storing) = (prepared, stored.Task);
        await StoreAsync(prepared, stored);
    }

    /// <summary>At the holder: takes a decision that the activation's participant was told.</summary>
    public void Learn(Guid attempt, bool isCommitted)
    {
        lock (_gate) Decide(attempt, isCommitted);
    }

    /// <inheritdoc cref="ITransactionParticipant.FinishAsync"/>
    public async Task FinishAsync(Guid attempt, bool isCommitted)
    {
        Task? storing;
        lock (_gate) storing = _prepared?.Attempt == attempt ? _storing : null;
        if (storing is not null) await storing; // an abort that has overtaken the write
        TaskCompletionSource rewritten;
        lock (_gate)
        {
            // An earlier owner knows nothing of the attempt, and must not say that it is finished.
            if (!_cell.IsServed) throw _cell.Refusal();
            Decide(attempt, isCommitted);
            if (_stored != attempt) return;
            rewritten = _rewritten ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        using (_context.Time.CreateTimer(_ => rewritten.TrySetResult(), null, RewriteAfter, Timeout.InfiniteTimeSpan))
        using (_cell.OwnershipLost.UnsafeRegister(_ => rewritten.TrySetResult(), null))
            await rewritten.Task;
        lock (_gate)
            if (_stored != attempt) return;
        await _cell.RewriteAsync();
    }

    /// <summary>Completes when no prepared state is in doubt. Another may be by the time the caller resumes.</summary>
    /// <exception cref="ActiveActiveException">Not applied.</exception>
    public Task WhenCertainAsync()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            RequireRoom();
            _readers.Add((Now, done));
            Advance();
        }

        return done.Task;
    }

    /// <summary>Takes the lock for a batch of ordinary operations, as a transaction that begins now.</summary>
    public Task BeginWriteAsync() => LockAsync(Ordinary, _context.Time.GetUtcNow().UtcTicks, LockMode.Pinned);

    /// <summary>Ends a batch of ordinary operations, whether it got the lock or not.</summary>
    /// <param name="isStored">Whether it has committed an entry.</param>
    public void EndWrite(bool isStored)
    {
        lock (_gate)
        {
            if (isStored) OnStored(null);
            if (_lock.Find(Ordinary) is { } holder) _lock.Release(holder);
            Advance();
        }
    }

    /// <summary>Includes the lease: a later owner may have changed the state.</summary>
    private bool IsIntact(LockHolder holder, Enlistment enlistment) =>
        holder.Grant == enlistment.Grant && holder.Accesses == enlistment.Accesses && _cell.IsServed;

    private async Task StoreAsync(PreparedState prepared, TaskCompletionSource stored)
    {
        try
        {
            await _cell.StoreAsync(prepared);
            lock (_gate) OnStored(prepared.Attempt);
        }
        catch (ActiveActiveException error) when (error.Outcome == CallOutcome.NotApplied)
        {
            Learn(prepared.Attempt, isCommitted: false);
            throw;
        }
        finally
        {
            lock (_gate) (_storing, _askAt) = (null, Now + _context.Limits.Patience);
            stored.SetResult();
        }
    }

    private void RequireRoom()
    {
        if (_waiting >= _context.MostWaiting)
            throw new OverloadedException(
                $"{_waiting} calls are already waiting for the lock of {_cell.Name} (StrongStateOptions.MaxQueuedOperations).",
                _context.Limits.Patience);
    }

    private void OnStored(Guid? prepared)
    {
        _stored = prepared;
        _rewritten?.TrySetResult();
        _rewritten = null;
    }

    private void Decide(Guid attempt, bool isCommitted)
    {
        if (_prepared is { } prepared && prepared.Attempt == attempt)
        {
            if (isCommitted) _cell.Adopt(prepared.After);
            _prepared = null;
        }

        if (_lock.Find(attempt) is { } holder) _lock.Release(holder);
        Advance();
    }

    /// <summary>Answers the waiters that can be answered, and schedules another look at the rest.</summary>
    private void Advance()
    {
        var now = Now;
        if (_cell.OwnershipLost.IsCancellationRequested)
            foreach (var request in _lock.Clear().Cast<Request>()) request.Done.SetException(_cell.Refusal());
        foreach (var (request, holder) in _lock.Advance(now))
        {
            if (holder is not null) ((Request)request).Done.SetResult(holder);
            else ((Request)request).Done.SetException(Refusal(request));
        }

        _readers.RemoveAll(reader =>
            _prepared is null ? reader.Done.TrySetResult()
            : _cell.OwnershipLost.IsCancellationRequested ? reader.Done.TrySetException(_cell.Refusal())
            : now - reader.Since >= _context.Limits.Longest && reader.Done.TrySetException(NotInTime()));

        var waiting = _lock.Waiting + _readers.Count;
        if (waiting != _waiting) _context.Waiting(waiting - _waiting);
        _waiting = waiting;
        if (waiting == 0) return;
        // Work that begins here serves all waiters, and must not be part of the first one's transaction.
        using var apart = ExecutionContext.SuppressFlow();
        if (_prepared is { } prepared && _storing is null && now >= _askAt)
        {
            _askAt = now + AskAgainAfter;
            _ = AskAsync(prepared);
        }

        if (_isWatched) return;
        _isWatched = true;
        _ = WatchAsync();
    }

    private ActiveActiveException Refusal(LockRequest request) =>
        _lock.HasEnded(request.Attempt) || _lock.Find(request.Attempt) is { IsPinned: true }
            ? TransactionFailures.LockLost(_cell.Name) : NotInTime();

    private ActiveActiveException NotInTime() => _prepared is { } prepared
        ? new OwnerUnreachableException(
            $"{_cell.Name} waits for the outcome of transaction {prepared.Attempt}, whose coordinator has no owner or does not answer.")
        : new TransactionRefusedException(
            TransactionRefusal.Contention,
            $"the lock of {_cell.Name} was not free within {_context.Limits.Longest.TotalSeconds:0.#} s (Strong:TransactionTimeout).");

    private async Task WatchAsync()
    {
        while (true)
        {
            await Task.Delay(_context.Limits.Patience / 2, _context.Time, CancellationToken.None);
            lock (_gate)
            {
                Advance();
                if (_waiting > 0) continue;
                _isWatched = false;
                return;
            }
        }
    }

    private async Task AskAsync(PreparedState prepared)
    {
        await Task.Yield(); // not within the lock
        try
        {
            await FinishAsync(prepared.Attempt, await _context.HasCommitted(prepared.Coordinator, prepared.Attempt));
        }
        catch (Exception)
        {
            // Waiters trigger a retry, and are notified when they time out.
            lock (_gate)
                if (_prepared == prepared) _askAt = Now + _context.Limits.Patience;
        }
    }

    private sealed class Request(Guid attempt, long priority, LockMode mode, MonotonicTime since)
        : LockRequest(attempt, priority, mode, since)
    {
        public TaskCompletionSource<LockHolder> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>What the participants of a silo share.</summary>
/// <param name="Limits">Of their locks.</param>
/// <param name="MostWaiting">How many may wait for one state.</param>
/// <param name="Time">The clock.</param>
/// <param name="NextGrant">A number above 0 that no owner of a state has given before.</param>
/// <param name="HasCommitted">Asks a coordinator what became of an attempt.</param>
/// <param name="Waiting">Receives changes in the number of waiters.</param>
internal sealed record ParticipantContext(
    LockLimits Limits, int MostWaiting, TimeProvider Time, Func<long> NextGrant, Func<int, Guid, Task<bool>> HasCommitted,
    Action<int> Waiting);
