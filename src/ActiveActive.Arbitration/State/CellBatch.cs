namespace ActiveActive.Arbitration;

/// <summary>Runs a cell's operations on its committed state, and makes one log entry of them. Used by the cell's pump only.</summary>
internal sealed class CellBatch<T>(
    StrongCell<T> cell, RememberedResults results, IStrongStateCodec codec, StrongStateOptions options, TimeProvider time)
    where T : class, new()
{
    /// <summary>Results of one batch; with the state it has to fit into an entry.</summary>
    private const int MaxBatchResultBytes = 32 << 10;

    private readonly Dictionary<OperationId, StoredResult> _new = [];
    private T? _current;
    private bool _isPrivate;
    private ReadOnlyMemory<byte>? _encoded = cell.Committed;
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
            Answers.Add(() => operation.Complete(known.Result, codec));
            return;
        }

        if (Refuse(operation) is { } refusal)
        {
            Answers.Add(() => operation.Fail(refusal));
            return;
        }

        if (operation.ChangesInPlace) MakePrivate();
        var before = _current ??= cell.Value;
        if (operation.Run(before, codec) is not { } done)
        {
            // It may have left its object half changed.
            if (operation.ChangesInPlace) _current = cell.Decode(_encoded!.Value);
            Answers.Add(operation.Complete);
            return;
        }

        if (done.Result is { } result && result.Length > options.MaxResultBytes)
        {
            if (operation.ChangesInPlace) _current = cell.Decode(_encoded!.Value);
            Answers.Add(() => operation.Fail(new StrongStateTooLargeException(
                $"the result of operation '{operation.Id}' has {result.Length} bytes and {options.MaxResultBytes} are "
                + $"allowed (Strong:MaxResultBytes).")));
            return;
        }

        if (!ReferenceEquals(done.State, before)) codec.Follow(before, done.State);
        if (!ReferenceEquals(done.State, before) || operation.ChangesInPlace) (_hasChanged, _encoded) = (true, null);
        _isPrivate &= ReferenceEquals(done.State, before);
        _current = done.State;
        if (done.Result is { } remembered)
        {
            _new.Add(operation.Id, StoredResult.Create(operation.Id, time.GetUtcNow(), remembered));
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
        var isDue = _new.Count > 0 || cell.IsStoredAsPrepared;
        if (!_hasChanged && !isDue) return;
        var state = _encoded ?? Encode();
        if (state.Length > options.MaxStateBytes)
            throw new StrongStateTooLargeException(
                $"{cell.Name} would have more than {options.MaxStateBytes} bytes (Strong:MaxStateBytes).");
        if (!isDue && state.Span.SequenceEqual(cell.Committed.Span)) return;
        body = new CommitBody(cell.Name, [.. _new.Values], results.Expired(time.GetUtcNow() - options.ResultRetention), state);
    }

    private byte[] Encode() => StrongCell<T>.Encode(codec, _current!, cell.Name);

    private StoredResult? Known(OperationId id)
    {
        if (id.IsNone) return null;
        return results.Find(id) ?? (_new.TryGetValue(id, out var known) ? known : null);
    }

    private OverloadedException? Refuse(StrongOperation<T> operation)
    {
        if (operation.Id.IsNone) return null;
        return results.Room + _new.Count < options.MaxResultsPerState
            ? null
            : new OverloadedException(
                $"{cell.Name} remembers {results.Count} results (Strong:MaxResultsPerState): shorten "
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

/// <summary>
/// The results of a cell's committed operations, which make a retry safe. Only the pump changes them, under the cell's lock; so the pump
/// may read them without it.
/// </summary>
internal sealed class RememberedResults
{
    /// <summary>How many expired results one batch forgets at most.</summary>
    private const int MaxForgotten = 64;

    private readonly Dictionary<OperationId, StoredResult> _results = [];
    private readonly Queue<OperationId> _byAge = [];

    public RememberedResults(IEnumerable<StoredResult> stored)
    {
        foreach (var result in stored.OrderBy(r => r.At)) Remember(result);
    }

    public int Count => _results.Count;

    /// <summary>What they count towards <see cref="StrongStateOptions.MaxResultsPerState"/>.</summary>
    public int Room { get; private set; }

    public StoredResult? Find(OperationId operation) => _results.TryGetValue(operation, out var known) ? known : null;

    /// <summary>Results no newer than a time, oldest first. They stay until the entry that forgets them is committed.</summary>
    public List<OperationId> Expired(DateTimeOffset until)
    {
        var limit = until.ToUnixTimeMilliseconds();
        var expired = new List<OperationId>();
        foreach (var operation in _byAge)
        {
            if (!_results.TryGetValue(operation, out var result)) continue;
            if (result.At > limit || expired.Count == MaxForgotten) break;
            expired.Add(operation);
        }

        return expired;
    }

    public void OnCommitted(CommitBody body)
    {
        foreach (var operation in body.Forgotten)
            if (_results.Remove(operation, out var forgotten)) Room -= forgotten.Room;
        while (_byAge.TryPeek(out var oldest) && !_results.ContainsKey(oldest)) _byAge.Dequeue();
        foreach (var result in body.Results) Remember(result);
    }

    private void Remember(StoredResult result)
    {
        if (!_results.TryAdd(result.Operation, result)) return;
        _byAge.Enqueue(result.Operation);
        Room += result.Room;
    }
}
