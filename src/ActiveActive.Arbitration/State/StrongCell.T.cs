using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>One grain's state within a hold.</summary>
/// <remarks>
/// <para>Operations queue up while a batch is in flight and form the next one. Each batch is one log entry, with the resulting state and
/// the operations' results. So an operation always sees committed state plus the earlier changes of its own batch, and nothing is answered
/// before the batch commits.</para>
/// <para>The pump runs in the turns of the first enqueuer. Everything else may be called from any thread.</para>
/// </remarks>
internal sealed partial class StrongCell<T> : StrongCell where T : class, new()
{
    /// <summary>Results of one batch; with the state it has to fit into an entry.</summary>
    private const int MaxBatchResultBytes = 32 << 10;

    /// <summary>How many expired results one batch forgets at most.</summary>
    private const int MaxForgotten = 64;

    private readonly OwnershipEngine _engine;
    private readonly IStrongStateCodec _codec;
    private readonly Lock _gate = new();
    private readonly Queue<StrongOperation<T>> _queue = [];
    private readonly Dictionary<OperationId, StoredResult> _results = [];
    private readonly Queue<OperationId> _resultsByAge = [];
    private int _remembered;
    private ReadOnlyMemory<byte> _state;
    private T? _value;
    private bool _isPumping;
    private int _oneByOne;

    public StrongCell(
        string name, HeldGroup held, OwnershipEngine engine, IStrongStateCodec codec, StoredCell stored,
        IEnumerable<(long Place, CommitBody Body)> tail)
        : base(name, held)
    {
        (_engine, _codec, _state) = (engine, codec, stored.State);
        var results = stored.Results.ToDictionary(r => r.Key, r => new StoredResult(r.Key, r.Value));
        foreach (var (place, body) in tail)
        {
            foreach (var operation in body.Forgotten) results.Remove(operation);
            foreach (var result in body.Results) results[result.Operation] = result;
            if (place > stored.Place) _state = body.State;
        }

        foreach (var result in results.Values.OrderBy(r => r.At)) Remember(result);
        if (PreparedState.TryDecode(_state) is not { } prepared) return;
        (_state, _participant) = (prepared.Before, new(this, engine.Transactions.Participants, prepared, isBeingWritten: false));
    }

    public override bool IsIdle
    {
        get
        {
            lock (_gate) return !_isPumping;
        }
    }

    /// <summary>Whether nothing was ever written.</summary>
    public bool IsNew => _state.IsEmpty;

    /// <summary>The committed state.</summary>
    /// <exception cref="FormatException">This version cannot read it; <see cref="OwnershipEngine.AttachAsync"/> detects that before anyone
    /// gets the cell.</exception>
    public T Value
    {
        get
        {
            if (Volatile.Read(ref _value) is { } value) return value;
            lock (_gate) return _value ??= Decode(_state);
        }
    }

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

    /// <summary>The encoded result of a committed operation; null when none is remembered.</summary>
    public ReadOnlyMemory<byte>? Recall(OperationId operation)
    {
        lock (_gate) return _results.TryGetValue(operation, out var known) ? known.Result : default(ReadOnlyMemory<byte>?);
    }

    public async Task<TResult> RunAsync<TResult>(StrongOperation<T, TResult> operation, CancellationToken cancellationToken)
    {
        bool begins;
        lock (_gate)
        {
            if (_queue.Count >= _engine.Options.MaxQueuedOperations)
                throw new OverloadedException(
                    $"{_engine.Options.MaxQueuedOperations} operations of {Name} wait already.", _engine.Options.Timings.ResendEvery);
            _queue.Enqueue(operation);
            begins = !_isPumping;
            _isPumping = true;
        }

        if (begins) _ = PumpAsync();
        if (!cancellationToken.CanBeCanceled) return await operation.Done;
        await using var registration = cancellationToken.Register(() => operation.Abandon(cancellationToken));
        return await operation.Done;
    }

    private async Task PumpAsync()
    {
        while (true)
        {
            var batch = new List<StrongOperation<T>>();
            Participant? participant;
            lock (_gate)
            {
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

        _engine.With(Held, held => RemoveUnused(held));
    }

    /// <summary>Within the engine.</summary>
    public void RemoveUnused(HeldGroup held)
    {
        if (Users == 0 && IsIdle && held.FindCell(Name) == this) held.RemoveCell(Name);
    }

    /// <returns>Whether an entry was committed.</returns>
    private async Task<bool> RunAsync(List<StrongOperation<T>> batch)
    {
        if (!_engine.Serves(Held) && !await _engine.WaitAsync(Held))
        {
            var refusal = _engine.Refusal(Held.Group);
            foreach (var operation in batch) operation.Fail(refusal);
            if (refusal is not NotOwnerException) _engine.Metrics.Refused(batch.Count);
            return false;
        }

        var work = new Batch(this);
        CommitBody? body;
        try
        {
            foreach (var operation in batch.TakeWhile(_ => !work.IsFull)) work.Take(operation);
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

        if (body is not null && !await CommitAsync(body, work, batch)) return false;
        foreach (var answer in work.Answers) answer();
        _engine.Metrics.Applied(batch.Count);
        return body is not null;
    }

    private async Task<bool> CommitAsync(CommitBody body, Batch work, List<StrongOperation<T>> batch)
    {
        var began = _engine.Clock.GetTimestamp();
        var entry = body.Results.Count > 0 ? body.Results[0].Operation : default;
        if (_engine.Submit(Held, entry, body.Encode()) is not { } committed)
        {
            Requeue(batch, oneByOne: false); // it ceased to be served this moment; the next round finds out what that means
            return false;
        }

        _engine.Metrics.Batch(batch.Count);
        await committed;
        _engine.Metrics.Committed(_engine.Clock.GetElapsedTime(began));
        lock (_gate)
        {
            (_state, _value) = (body.State, work.Shared);
            foreach (var operation in body.Forgotten)
                if (_results.Remove(operation, out var forgotten)) _remembered -= forgotten.Room;
            while (_resultsByAge.TryPeek(out var oldest) && !_results.ContainsKey(oldest)) _resultsByAge.Dequeue();
            foreach (var result in body.Results) Remember(result);
        }

        return true;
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

    private T Decode(ReadOnlyMemory<byte> state) => state.IsEmpty ? new T() : _codec.Decode<T>(state);

    private void Remember(StoredResult result)
    {
        if (!_results.TryAdd(result.Operation, result)) return;
        _resultsByAge.Enqueue(result.Operation);
        _remembered += result.Room;
    }

    /// <summary>Results that are old enough, oldest first. They stay until the entry that forgets them is committed.</summary>
    private List<OperationId> Expired()
    {
        var limit = (_engine.Clock.GetUtcNow() - _engine.Options.ResultRetention).ToUnixTimeMilliseconds();
        var expired = new List<OperationId>();
        foreach (var operation in _resultsByAge)
        {
            if (!_results.TryGetValue(operation, out var result)) continue;
            if (result.At > limit || expired.Count == MaxForgotten) break;
            expired.Add(operation);
        }

        return expired;
    }

    /// <summary>The result of one batch.</summary>
    private sealed class Batch(StrongCell<T> cell)
    {
        private readonly Dictionary<OperationId, StoredResult> _new = [];
        private T? _current;
        private bool _isPrivate;
        private ReadOnlyMemory<byte>? _encoded = cell._state;
        private bool _hasChanged;
        private int _bytes;

        public List<Action> Answers { get; } = [];

        public int Taken { get; private set; }

        /// <summary>Whether further operations should go into the next entry.</summary>
        public bool IsFull => _bytes >= MaxBatchResultBytes;

        /// <summary>The state object, when nobody can change it in place later.</summary>
        public T? Shared => _isPrivate ? null : _current;

        public void Take(StrongOperation<T> operation)
        {
            Taken++;
            if (Known(operation.Id) is { } known)
            {
                Answers.Add(() => operation.Complete(known.Result, cell._codec));
                return;
            }

            if (Refuse(operation) is { } refusal)
            {
                Answers.Add(() => operation.Fail(refusal));
                return;
            }

            if (operation.ChangesInPlace) MakePrivate();
            var before = _current ??= cell.Value;
            if (operation.Run(before, cell._codec) is not { } done)
            {
                // It may have left its object half changed.
                if (operation.ChangesInPlace) _current = cell.Decode(_encoded!.Value);
                Answers.Add(operation.Complete);
                return;
            }

            if (done.Result is { } result && result.Length > cell._engine.Options.MaxResultBytes)
            {
                if (operation.ChangesInPlace) _current = cell.Decode(_encoded!.Value);
                Answers.Add(() => operation.Fail(new StrongStateTooLargeException(
                    $"the result of operation '{operation.Id}' has {result.Length} bytes and {cell._engine.Options.MaxResultBytes} are "
                    + $"allowed (Strong:MaxResultBytes).")));
                return;
            }

            if (!ReferenceEquals(done.State, before)) cell._codec.Follow(before, done.State);
            if (!ReferenceEquals(done.State, before) || operation.ChangesInPlace) (_hasChanged, _encoded) = (true, null);
            _isPrivate &= ReferenceEquals(done.State, before);
            _current = done.State;
            if (done.Result is { } remembered)
            {
                _new.Add(operation.Id, StoredResult.Create(operation.Id, cell._engine.Clock.GetUtcNow(), remembered));
                _bytes += remembered.Length + (3 * operation.Id.Value.Length);
            }

            Answers.Add(operation.Complete);
        }

        /// <summary>Encodes what has to be committed; null when nothing has.</summary>
        /// <exception cref="StateNotKeptException">The state would not round-trip unchanged.</exception>
        /// <exception cref="StrongStateTooLargeException">It is too large.</exception>
        public void Finish(out CommitBody? body)
        {
            body = null;
            var isDue = _new.Count > 0 || cell._participant is { IsStoredAsPrepared: true };
            if (!_hasChanged && !isDue) return;
            var state = _encoded ?? Encode();
            if (state.Length > cell._engine.Options.MaxStateBytes)
                throw new StrongStateTooLargeException(
                    $"{cell.Name} would have more than {cell._engine.Options.MaxStateBytes} bytes (Strong:MaxStateBytes).");
            if (!isDue && state.Span.SequenceEqual(cell._state.Span)) return;
            body = new CommitBody(cell.Name, [.. _new.Values], cell.Expired(), state);
        }

        private byte[] Encode() => StrongCell<T>.Encode(cell._codec, _current!, cell.Name);

        private StoredResult? Known(OperationId id)
        {
            if (id.IsNone) return null;
            return cell._results.TryGetValue(id, out var known) || _new.TryGetValue(id, out known) ? known : null;
        }

        private OverloadedException? Refuse(StrongOperation<T> operation)
        {
            if (operation.Id.IsNone) return null;
            return cell._remembered + _new.Count < cell._engine.Options.MaxResultsPerState
                ? null
                : new OverloadedException(
                    $"{cell.Name} remembers {cell._results.Count} results (Strong:MaxResultsPerState): shorten "
                    + $"Strong:ResultRetention or spread the load over more grains.",
                    TimeSpan.FromMinutes(1));
        }

        /// <summary>Gives a mutating operation a private copy, and keeps the previous state for rollback.</summary>
        private void MakePrivate()
        {
            _encoded ??= Encode();
            if (_isPrivate) return;
            (_current, _isPrivate) = (cell.Decode(_encoded.Value), true);
        }
    }
}
