using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>One grain's state within a hold: the committed value, remembered results, and operations in flight.</summary>
internal abstract class StrongCell(string name, HeldGroup held)
{
    public string Name { get; } = name;

    public HeldGroup Held { get; } = held;

    /// <summary>Facets that use it; guarded by the engine.</summary>
    public int Users { get; set; }

    /// <summary>Whether nothing is in flight.</summary>
    public abstract bool IsIdle { get; }

    public abstract CellWriter Writer { get; }

    /// <summary>Set if it was loaded only to be tidied, without its type. Completes when it has left memory.</summary>
    public TaskCompletionSource? Borrowed { get; init; }

    public static OverloadedException Overfull(string name, StrongStateOptions options) => new(
        $"{options.MaxQueuedOperations} operations of {name} are already queued (StrongStateOptions.MaxQueuedOperations).",
        options.Timings.ResendEvery);

    /// <summary>Stamps the events of a committed transaction, and removes those that have been passed on.</summary>
    /// <returns>Whether none is left.</returns>
    public abstract Task<bool> TidyAsync();

    /// <summary>Under the engine's lock.</summary>
    public void RemoveUnused()
    {
        if (Users != 0 || !IsIdle || Held.FindCell(Name) != this) return;
        Held.RemoveCell(Name);
        Borrowed?.SetResult();
    }
}

/// <summary>One grain's state within a hold.</summary>
/// <remarks>
/// <para>Operations queue up while a batch is in flight and form the next one. Each batch is one log entry, with the resulting state and
/// the operations' results. So an operation always sees committed state plus the earlier changes of its own batch, and nothing is answered
/// before the batch commits.</para>
/// <para>The pump runs in the turns of the first enqueuer. Everything else may be called from any thread.</para>
/// </remarks>
internal sealed class StrongCell<T> : StrongCell, IParticipantCell where T : class, new()
{
    private readonly OwnershipEngine _engine;
    private readonly IStrongStateCodec _codec;
    private readonly Lock _gate = new();
    private readonly Queue<StrongOperation<T>> _queue = [];
    private readonly CellWriter _writer;
    private RememberedResults _results;
    private ReadOnlyMemory<byte> _state;
    private long _index;
    private T? _value;
    private string? _eTag;
    private bool _isPumping;
    private int _oneByOne;
    private volatile Participant? _participant;

    /// <summary>Whether a batch is in flight; it may predate the lock.</summary>
    private bool _isWriting;

    /// <param name="held">The hold.</param>
    /// <param name="engine">The engine.</param>
    /// <param name="codec">Reads and writes the state.</param>
    /// <param name="stored">The cell, with everything that was committed for it.</param>
    public StrongCell(HeldGroup held, OwnershipEngine engine, IStrongStateCodec codec, StoredCell stored)
        : base(stored.Name, held)
    {
        (_engine, _codec, _index, _writer) = (engine, codec, stored.Place, new(engine, held, stored));
        _results = stored.Results.Count == 0 ? RememberedResults.None : new(stored.Results.Select(r => new StoredResult(r.Key, r.Value)));
        var prepared = PreparedState.TryDecode(stored.State);
        (_state, Envelope) = Envelope.Open(prepared?.Before ?? stored.State);
        if (prepared is not null) _participant = new(this, engine.Transactions.Participants, prepared, isBeingWritten: false);
    }

    /// <summary>As committed.</summary>
    public Envelope Envelope { get; private set; }

    public override CellWriter Writer => _writer;

    public override bool IsIdle
    {
        get
        {
            lock (_gate) return !_isPumping;
        }
    }

    /// <summary>Whether nothing is stored: it was never written, or was cleared.</summary>
    public bool IsNew => _state.IsEmpty;

    /// <summary>The committed state.</summary>
    /// <exception cref="FormatException">This version cannot read it; <see cref="CellLoader.AttachAsync"/> detects that before anyone
    /// gets the cell.</exception>
    public T Value
    {
        get
        {
            if (Volatile.Read(ref _value) is { } value) return value;
            lock (_gate) return _value ??= Decode(_state);
        }
    }

    /// <summary>Made when it is first needed, so that a state without transactions pays nothing for them.</summary>
    public Participant Participant
    {
        get
        {
            if (_participant is { } participant) return participant;
            lock (_gate) return _participant ??= new(this, _engine.Transactions.Participants, found: null, _isWriting);
        }
    }

    /// <summary>Null while no transaction has used the state.</summary>
    public Participant? ParticipantIfAny => _participant;

    /// <summary>The committed state, and the log index of the last ordinary write.</summary>
    public (long Index, ReadOnlyMemory<byte> State) LastWrite
    {
        get
        {
            lock (_gate) return (_index, _state);
        }
    }

    /// <inheritdoc cref="Participant.IsInDoubt"/>
    public bool IsInDoubt => _participant is { IsInDoubt: true };

    /// <summary>The encoded state, without prepared changes; empty if never written.</summary>
    public ReadOnlyMemory<byte> Committed => LastWrite.State;

    ReadOnlyMemory<byte> IParticipantCell.Committed => Envelope.Around(Committed);

    private GroupOutbox Outbox => _engine.Outboxes.Of(Held);

    private Envelope Unsettled => Envelope.Events is [] ? Envelope : Outbox.Unsettled(Envelope);

    /// <inheritdoc/>
    public bool IsServed => _engine.Serves(Held);

    /// <inheritdoc/>
    public CancellationToken OwnershipLost => Held.OwnershipLost;

    /// <inheritdoc cref="Participant.IsStoredAsPrepared"/>
    public bool IsStoredAsPrepared => _participant is { IsStoredAsPrepared: true };

    /// <summary>Writes a state.</summary>
    /// <exception cref="StateNotKeptException">It would not round-trip unchanged.</exception>
    public static byte[] Encode(IStrongStateCodec codec, T state, string name)
    {
        try
        {
            return codec.Encode(state);
        }
        catch (Exception error) when (error is not ActiveActiveException)
        {
            throw new StateNotKeptException($"{name} cannot be stored: {error.Message}");
        }
    }

    /// <summary>A record's ETag. That of the last write is kept, since it takes a hash of the state, and the next write needs it.</summary>
    public string? ETagOf(StateRecord record)
    {
        lock (_gate)
            if (_eTag is not null && IsLast()) return _eTag;
        var eTag = record.ETag;
        lock (_gate) return IsLast() ? _eTag = eTag : eTag;

        bool IsLast() => record.Index == _index && record.Bytes.Equals(_state);
    }

    /// <summary>Makes a new object from an encoded state.</summary>
    public T Decode(ReadOnlyMemory<byte> state) => state.IsEmpty ? new T() : _codec.Decode<T>(state);

    /// <summary>The encoded result of a committed operation; null when none is remembered.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer; not applied.</exception>
    public async ValueTask<ReadOnlyMemory<byte>?> RecallAsync(OperationId operation)
    {
        lock (_gate)
            if (_results.Find(operation) is { } known) return known.Result;
        var found = await Held.Results.FindAsync(_engine, Held, [StoredRecord.KeyOf(Name, operation)]);
        return found.Count == 0 ? default(ReadOnlyMemory<byte>?) : new StoredResult(operation, found.Values.Single().Value).Result;
    }

    public Task<TResult> RunAsync<TResult>(StrongOperation<T, TResult> operation, CancellationToken cancellationToken)
    {
        bool begins;
        lock (_gate)
        {
            if (_queue.Count >= _engine.Options.MaxQueuedOperations)
                return Task.FromException<TResult>(Overfull(Name, _engine.Options));
            _queue.Enqueue(operation);
            begins = !_isPumping;
            _isPumping = true;
        }

        if (begins) _ = PumpAsync();
        return cancellationToken.CanBeCanceled ? operation.WaitAsync(cancellationToken) : operation.Done;
    }

    /// <inheritdoc/>
    public ActiveActiveException Refusal() => _engine.Locator.Refusal(Held.Group);

    /// <inheritdoc/>
    public void Adopt(ReadOnlyMemory<byte> state)
    {
        lock (_gate) ((_state, Envelope), _value, _eTag) = (Envelope.Open(state), null, null);
        // Not within the participant's lock. If it fails, the outbox's next round does the same.
        if (Envelope.HasUnstamped)
            ThreadPool.UnsafeQueueUserWorkItem(static cell => cell.RetainedAsync(cell.TidyAsync).Ignore(), this, preferLocal: false);
    }

    public override async Task<bool> TidyAsync()
    {
        await RunAsync(StrongOperation<T>.Tidying(), CancellationToken.None);
        return Envelope.Events is [];
    }

    /// <inheritdoc/>
    public Task StoreAsync(PreparedState prepared) => _engine.Format.IsTwo || prepared.Length <= _engine.Options.MaxUncommittedBytes
        ? RetainedAsync(async () =>
        {
            if (Envelope.Open(prepared.After).Envelope.HasUnstamped) await Outbox.Keeper.ExpectAsync(Name);
            _ = await _writer.CommitAsync(default, new(Name, [], [], prepared.Encode())) ?? throw Refusal();
        })
        : throw new TransactionRefusedException(
            TransactionRefusal.TooLarge,
            $"{Name} has {prepared.Length} bytes before and after the transaction together, and {_engine.Options.MaxUncommittedBytes} "
            + "are allowed.");

    /// <inheritdoc/>
    public Task RewriteAsync() => RetainedAsync(() => RunAsync(StrongOperation<T>.Storing(stored => stored), CancellationToken.None));

    private async Task PumpAsync()
    {
        while (true)
        {
            var batch = new List<StrongOperation<T>>();
            Participant? participant;
            lock (_gate)
            {
                // Tidying begins outside the grain, whose functions must run in its turns.
                if (TaskScheduler.Current == TaskScheduler.Default
                    && _queue.FirstOrDefault(static queued => queued.Scheduler != TaskScheduler.Default) is { } ofGrain)
                {
                    _ = Task.Factory.StartNew(PumpAsync, CancellationToken.None, TaskCreationOptions.None, ofGrain.Scheduler);
                    return;
                }

                var most = _oneByOne > 0 ? 1 : _engine.Options.MaxBatch;
                if (_oneByOne > 0) _oneByOne--;
                while (batch.Count < most && _queue.TryDequeue(out var operation))
                    if (!operation.IsAbandoned) batch.Add(operation);
                if (batch.Count == 0)
                {
                    _isPumping = false;
                    break;
                }

                (participant, _isWriting) = (_participant, true);
            }

            var isStored = false;
            try
            {
                if (participant is not null)
                {
                    await participant.BeginWriteAsync();
                    batch.RemoveAll(operation => operation.IsAbandoned);
                }

                isStored = await RunAsync(batch);
            }
            catch (Exception error)
            {
                // Answer everyone, whatever happened; existing answers are kept.
                foreach (var operation in batch) operation.Fail(error);
            }

            lock (_gate) (participant, _isWriting) = (_participant, false);
            participant?.EndWrite(isStored);
        }

        // A user that leaves later finds it idle. One that has left before is seen here, through the cell's lock.
        if (Users > 0) return;
        lock (_engine.Gate) RemoveUnused();
    }

    /// <returns>Whether an entry was committed.</returns>
    private async Task<bool> RunAsync(List<StrongOperation<T>> batch)
    {
        // Before the lease is checked, since it may read the store. Only this pump adds results of this cell.
        var keys = batch.TrueForAll(static operation => operation.Id.IsNone) ? null
            : batch.Select(one => one.Id).Where(id => !id.IsNone).Distinct().ToDictionary(id => id, id => StoredRecord.KeyOf(Name, id));
        var records = keys is null ? null : await Held.Results.FindAsync(_engine, Held, keys.Values);
        if (Envelope.EventBytes > Envelope.CrowdedBytes && Unsettled.EventBytes > Envelope.CrowdedBytes) await Outbox.Keeper.FlushAsync();
        if (!_engine.Serves(Held) && !await _engine.WaitAsync(Held))
        {
            var refusal = _engine.Locator.Refusal(Held.Group);
            foreach (var operation in batch) operation.Fail(refusal);
            if (refusal is not NotOwnerException) _engine.Metrics.Refused(batch.Count);
            return false;
        }

        var work = new CellBatch<T>(this, _results, _codec, _engine) { Keys = keys, Records = records, Envelope = Unsettled };
        CommitBody? body;
        try
        {
            while (work.Taken < batch.Count && !work.IsFull) work.Take(batch[work.Taken]);
            if (work.Taken < batch.Count)
            {
                Requeue(batch[work.Taken..], oneByOne: false);
                batch.RemoveRange(work.Taken, batch.Count - work.Taken);
            }

            work.Finish(out body);
        }
        catch (ActiveActiveException error) when (batch.Count > 1 && error is StateNotKeptException or StrongStateTooLargeException)
        {
            // Only the culprit may get the error.
            Requeue(batch, oneByOne: true);
            return false;
        }

        if (work.IsOutOfRoom) _engine.Reports.OnOutOfRoom(Held, Name);
        if (body is not null && !await CommitAsync(body, work, batch)) return false;
        foreach (var answer in work.Answers) answer();
        _engine.Metrics.Applied(batch.Count);
        return body is not null;
    }

    private async Task<bool> CommitAsync(CommitBody body, CellBatch<T> work, List<StrongOperation<T>> batch)
    {
        var began = _engine.Clock.GetTimestamp();
        if (await (work.Envelope.HasUnstamped ? Outbox.CommitAsync(Name, work.Envelope, WriteAsync) : WriteAsync(work.Envelope)) is null)
        {
            Requeue(batch, oneByOne: false); // it ceased to be served this moment; the next round finds out what that means
            return false;
        }

        _engine.Metrics.Batch(batch.Count);
        _engine.Metrics.Committed(_engine.Clock.GetElapsedTime(began));
        return true;

        async Task<long?> WriteAsync(Envelope envelope)
        {
            var stored = envelope.IsEmpty ? body : body with { State = envelope.Around(body.State) };
            if (await _writer.CommitAsync(work.FirstApplied, stored) is not { } index) return null;
            lock (_gate)
            {
                if (!work.OnlyTidies) (_state, _value, _index, _eTag) = (body.State, work.Shared, index, null);
                Envelope = envelope;
                _results = _results.OnCommitted(body);
            }

            return index;
        }
    }

    /// <summary>Requeues at the head, in order; one by one if the batch was too much.</summary>
    private void Requeue(List<StrongOperation<T>> batch, bool oneByOne)
    {
        lock (_gate)
        {
            StrongOperation<T>[] behind = [.. _queue];
            _queue.Clear();
            foreach (var operation in batch.Concat(behind)) _queue.Enqueue(operation);
            if (oneByOne) _oneByOne = batch.Count;
        }
    }

    /// <summary>Writes may come after the activation has ended. A second cell of this name would know nothing of them.</summary>
    private async Task RetainedAsync(Func<Task> write)
    {
        if (!_engine.Cells.Retain(this)) throw new OwnerUnreachableException($"the activation that had {Name} has ended.");
        try
        {
            await write();
        }
        finally
        {
            _engine.Cells.Detach(this);
        }
    }
}
