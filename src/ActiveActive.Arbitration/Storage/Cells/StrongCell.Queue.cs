using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>
/// Operations queue up while a batch is in flight and form the next one. Each batch is one log entry, with the resulting state and the
/// operations' results. So an operation always sees committed state plus the earlier changes of its own batch, and nothing is answered
/// before the batch commits. The pump runs in the turns of the first enqueuer.
/// </content>
internal partial class StrongCell
{
    /// <summary>Null while nothing waits, which on most cells is always: a lone operation is its own batch.</summary>
    private List<CellOperation>? _queue;
    private bool _isPumping;
    private int _oneByOne;

    /// <summary>Whether a batch is in flight; it may predate the lock.</summary>
    private bool _isWriting;

    /// <summary>Whether nothing is in flight.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_gate) return !_isPumping;
        }
    }

    private Envelope Unsettled => Envelope.Events is [] ? Envelope : Outbox.Unsettled(Envelope);

    public static OverloadedException Overfull(string name, StrongStateOptions options) => new(
        $"{options.MaxQueuedOperations} operations of {name} are already queued (StrongStateOptions.MaxQueuedOperations).",
        options.Timings.ResendEvery);

    public Task<TResult> RunAsync<TResult>(CellOperation<TResult> operation, CancellationToken cancellationToken)
    {
        bool begins;
        lock (_gate)
        {
            if (_queue?.Count >= _engine.Options.MaxQueuedOperations) return Task.FromException<TResult>(Overfull(Name, _engine.Options));
            (_queue ??= new(capacity: 1)).Add(operation);
            (begins, _isPumping) = (!_isPumping, true);
        }

        if (begins) _ = PumpAsync();
        return cancellationToken.CanBeCanceled ? operation.WaitAsync(cancellationToken) : operation.Done;
    }

    /// <remarks>One method, since each that awaits in a grain's turns costs a task. An ordinary write awaits only its commit.</remarks>
    private async Task PumpAsync()
    {
        while (TakeBatch(out var participant) is { } operations)
        {
            var isStored = false;
            try
            {
                if (participant is not null) await participant.BeginWriteAsync();
                operations.RemoveAll(static operation => operation.IsAbandoned);

                // Before the lease is checked, since it may read the store. Only this pump adds results of this cell.
                var keys = KeysOf(operations);
                var records = keys is null ? null : await Held.Results.FindAsync(_engine, Held, keys.Values);
                if (Envelope.EventBytes > Envelope.CrowdedBytes && Unsettled.EventBytes > Envelope.CrowdedBytes)
                    await Outbox.Keeper.FlushAsync();
                if (!IsServed && !await _engine.WaitAsync(Held)) throw RefusalOf(operations);
                var batch = new CellBatch(this, _results, _engine) { Keys = keys, Records = records, Envelope = Unsettled };
                if (!TryApply(operations, batch)) continue;
                var began = _engine.Clock.GetTimestamp();
                isStored = batch.Body is not null && (batch.Envelope.HasUnstamped
                    ? await CommitWithEventsAsync(batch)
                    : OnLogged(batch, batch.Envelope, await LogAsync(batch, batch.Envelope))) is not null;
                if (isStored) _engine.Metrics.Committed(operations.Count, _engine.Clock.GetElapsedTime(began));

                // It ceased to be served this moment. The next round finds out what that means.
                if (batch.Body is not null && !isStored) Requeue(operations, oneByOne: false);
                else Answer(operations);
            }
            catch (Exception error)
            {
                // Answer everyone, whatever happened; existing answers are kept.
                foreach (var operation in operations) operation.Fail(error);
            }
            finally
            {
                lock (_gate) (participant, _isWriting) = (_participant, false);
                participant?.EndWrite(isStored);
            }
        }

        // A user that leaves later finds it idle. One that has left before is seen here, through the cell's lock.
        if (Users == 0) Held.Cells.Release(this, users: 0);
    }

    /// <returns>Null if this pump ends.</returns>
    private List<CellOperation>? TakeBatch(out Participant? participant)
    {
        lock (_gate)
        {
            participant = _participant;
            if (_queue?.RemoveAll(static operation => operation.IsAbandoned) > 0 && _queue is []) _queue = null;
            _isPumping = _queue is not null;
            if (_queue is not { } waiting) return null;

            // Tidying begins outside the grain, whose functions must run in its turns.
            if (TaskScheduler.Current == TaskScheduler.Default
                && waiting.Find(static queued => queued.Scheduler != TaskScheduler.Default) is { } ofGrain)
            {
                _ = Task.Factory.StartNew(PumpAsync, CancellationToken.None, TaskCreationOptions.None, ofGrain.Scheduler);
                return null;
            }

            var most = _oneByOne > 0 ? 1 : _engine.Options.MaxBatch;
            (_oneByOne, _isWriting) = (Math.Max(0, _oneByOne - 1), true);
            _queue = waiting.Count > most ? waiting[most..] : null;
            return _queue is null ? waiting : waiting[..most];
        }
    }

    private Dictionary<OperationId, UInt128>? KeysOf(List<CellOperation> operations) =>
        operations.TrueForAll(static operation => operation.Id.IsNone) ? null
        : operations.Select(one => one.Id).Where(id => !id.IsNone).Distinct().ToDictionary(id => id, id => StoredRecord.KeyOf(Name, id));

    private ActiveActiveException RefusalOf(List<CellOperation> operations)
    {
        var refusal = Refusal();
        if (refusal is not NotOwnerException) _engine.Metrics.Refused(operations.Count);
        return refusal;
    }

    /// <summary>Leaves in the list those that fit into one entry.</summary>
    /// <returns>False if they have to be tried one by one: only the culprit may get the error.</returns>
    private bool TryApply(List<CellOperation> operations, CellBatch batch)
    {
        try
        {
            var taken = 0;
            while (taken < operations.Count && !batch.IsFull) batch.Take(operations[taken++]);
            if (taken < operations.Count) Requeue(operations[taken..], oneByOne: false);
            operations.RemoveRange(taken, operations.Count - taken);
            batch.Finish();
        }
        catch (ActiveActiveException error) when (operations.Count > 1 && error is StateNotKeptException or StrongStateTooLargeException)
        {
            Requeue(operations, oneByOne: true);
            return false;
        }

        if (batch.IsOutOfRoom) _engine.Reports.OnOutOfRoom(Held, Name);
        return true;
    }

    private Task<long?> CommitWithEventsAsync(CellBatch batch) =>
        Outbox.CommitAsync(Name, batch.Envelope, async stamped => OnLogged(batch, stamped, await LogAsync(batch, stamped)));

    private Task<long?> LogAsync(CellBatch batch, Envelope envelope)
    {
        var body = batch.Body!;
        return Writer.CommitAsync(batch.FirstApplied, envelope.IsEmpty ? body : body with { State = envelope.Around(body.State) });
    }

    private long? OnLogged(CellBatch batch, Envelope envelope, long? committed)
    {
        if (committed is not { } index) return null;
        lock (_gate)
        {
            if (batch.HasChanged) (_state, _value, _index, _eTag) = (batch.Body!.State, batch.Shared, index, null);
            Envelope = envelope;
            _results = _results.OnCommitted(batch.Body!);
        }

        return index;
    }

    private void Answer(List<CellOperation> operations)
    {
        foreach (var operation in operations) operation.Answer(this);
        _engine.Metrics.Applied(operations.Count);
    }

    /// <summary>Requeues at the head, in order; one by one if the batch was too much.</summary>
    private void Requeue(List<CellOperation> operations, bool oneByOne)
    {
        lock (_gate)
        {
            _queue = [.. operations, .. _queue ?? []];
            if (oneByOne) _oneByOne = operations.Count;
        }
    }
}
