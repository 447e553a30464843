using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Runs a cell's operations on its committed state, and makes one log entry of them. Used by the cell's pump only.</summary>
internal sealed class CellBatch<T>(StrongCell<T> cell, RememberedResults results, IStrongStateCodec codec, OwnershipEngine engine)
    where T : class, new()
{
    /// <summary>Results of one batch; with the state it has to fit into an entry.</summary>
    private const int MaxBatchResultBytes = 32 << 10;

    private readonly Dictionary<OperationId, StoredResult> _new = [];
    private readonly RememberedResults.Expiry _expiry = results.Expire(engine.Clock.GetUtcNow() - engine.Options.ResultRetention);
    private readonly int? _mostInCell = engine.Format.MaxResultsInCell;

    /// <summary>The state so far; null while only <see cref="Shared"/> has it.</summary>
    private ReadOnlyMemory<byte>? _encoded = cell.Committed;

    /// <summary>The encoded initial value of a state that was never written. Ending with it is no change.</summary>
    private byte[]? _initial;

    private bool _hasChanged;
    private bool _isDue;
    private bool _isEnvelopeDue;
    private int _bytes;

    /// <summary>The record key of each operation id in the batch; null if it has none.</summary>
    public required Dictionary<OperationId, UInt128>? Keys { private get; init; }

    /// <summary>Those of them that were applied before.</summary>
    public required Dictionary<UInt128, StoredRecord>? Records { private get; init; }

    /// <summary>The cell's, so far.</summary>
    public required Envelope Envelope { get; set; }

    /// <summary>Whether the application has had no part in the entry, which must then keep the state's ETag.</summary>
    public bool OnlyTidies => !_hasChanged;

    public List<Action> Answers { get; } = [];

    /// <summary>The first operation with an id that took effect, or else the last write of a guest; it names the entry.</summary>
    public OperationId FirstApplied => _new.Count == 0 ? WriteId : _new.Keys.First();

    public int Taken { get; private set; }

    /// <summary>Whether an operation was refused because the cell remembers too many results.</summary>
    public bool IsOutOfRoom { get; private set; }

    /// <summary>Whether further operations should go into the next entry.</summary>
    public bool IsFull => _bytes + _expiry.Bytes >= MaxBatchResultBytes;

    /// <summary>The state so far as an object that nobody changes; null if there is none.</summary>
    public T? Shared { get; private set; }

    private OperationId WriteId { get; set; }

    /// <exception cref="StateNotKeptException">The state that an earlier operation has returned would not round-trip unchanged.</exception>
    public void Take(StrongOperation<T> operation)
    {
        Taken++;
        if (Known(operation.Id) is { } known)
        {
            Answers.Add(() => operation.Complete(known.Result, codec));
            return;
        }

        _isEnvelopeDue |= operation.IsTidying && (Envelope.HasUnstamped || Envelope.Events.Length != cell.Envelope.Events.Length);
        var refusal = operation.IsTidying ? null
            : operation.Envelope.Receipts is [_, ..] receipts && receipts.Any(Envelope.Has) ? EventAppliedException.In(cell.Name)
            : Refuse(operation) ?? (operation.Stores is { } store ? Store(store, operation) : Run(operation));
        Answers.Add(refusal is null ? operation.Complete : () => operation.Fail(refusal));
    }

    /// <summary>Encodes what has to be committed; null when nothing has.</summary>
    /// <exception cref="StateNotKeptException">The state would not round-trip unchanged.</exception>
    /// <exception cref="StrongStateTooLargeException">It is too large.</exception>
    public void Finish(out CommitBody? body)
    {
        body = null;
        var isDue = _isDue || _isEnvelopeDue || _new.Count > 0 || cell.IsStoredAsPrepared;
        if (!_hasChanged && !isDue) return;
        var state = Encoded();
        if (!_isDue && _initial is not null && state.Span.SequenceEqual(_initial)) state = cell.Committed;
        if (!OnlyTidies && (TooLarge(state) ?? Overfull(state)) is { } refusal) throw refusal;
        if (!isDue && state.Span.SequenceEqual(cell.Committed.Span)) return;
        Report(DataLimit.StrongState, state.Length, engine.Format.MaxStateBytes);
        body = new CommitBody(cell.Name, _mostInCell is null ? [] : [.. _new.Values], _expiry.Finish(), state)
        {
            Records = _mostInCell is null && Keys is not null
                ? [.. _new.Values.Select(r => new StoredRecord(Keys[r.Operation], r.Record))] : [],
        };
    }

    private Exception? Store(Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> store, StrongOperation<T> operation)
    {
        ReadOnlyMemory<byte> next;
        try
        {
            next = store(Encoded());
        }
        catch (Orleans.Storage.InconsistentStateException stale)
        {
            return stale;
        }

        if (TooLarge(next) is { } refusal) return refusal;
        (_encoded, Shared, _hasChanged, _isDue) = (next, null, true, true);
        WriteId = operation.WriteId;
        if (!operation.Id.IsNone) Remember(operation.Id, codec.Encode(true));
        Enclose(operation.Envelope);
        return null;
    }

    /// <returns>Why what it returned cannot be kept. An operation that has thrown knows its answer itself.</returns>
    private ActiveActiveException? Run(StrongOperation<T> operation)
    {
        if (_encoded is { IsEmpty: true }) _initial ??= StrongCell<T>.Encode(codec, cell.IsNew ? cell.Value : new T(), cell.Name);
        // A copy is never used twice: the operation may have thrown halfway, or kept a part of it.
        var before = operation.ChangesInPlace ? cell.Decode(Encoded() is { IsEmpty: false } stored ? stored : _initial)
            : Shared ??= _hasChanged ? cell.Decode(Encoded()) : cell.Value;
        using var events = new ChangeEvents(mayPublish: true);
        if (operation.Run(before, codec) is not { } done) return null;
        Report(DataLimit.Result, done.Result?.Length ?? 0, engine.Options.MaxResultBytes);
        if (done.Result is { } result && result.Length > engine.Options.MaxResultBytes)
            return new StrongStateTooLargeException(
                $"the result of operation '{operation.Id}' has {result.Length} bytes and {engine.Options.MaxResultBytes} are "
                + $"allowed (Strong:MaxResultBytes).");
        if (!ReferenceEquals(done.State, before)) codec.Follow(before, done.State);
        if (!operation.ChangesInPlace) (_encoded, Shared) = (null, done.State);
        else if (Keep(done.State) is { } refusal) return refusal;
        _hasChanged = true;
        if (done.Result is { } remembered) Remember(operation.Id, remembered);
        Enclose(operation.Envelope.With(ChangeEvents.Published));
        return null;
    }

    private void Enclose(Envelope added)
    {
        if (added.IsEmpty) return;
        (Envelope, _isEnvelopeDue) = (Envelope.With(added), true);
        _bytes += (int)Math.Min(added.EventBytes, MaxBatchResultBytes);
    }

    private ActiveActiveException? Overfull(ReadOnlyMemory<byte> state) =>
        Envelope.IsEmpty ? null : Envelope.Exceeds(cell.Name, state.Length, engine.Format.MaxStateBytes, engine.Format.StateLimit);

    private void Remember(OperationId id, byte[] result)
    {
        _new.Add(id, StoredResult.Create(id, engine.Clock.GetUtcNow(), result));
        _bytes += result.Length + (_mostInCell is null ? 2 * StoredRecord.KeyBytes : 3 * id.Value.Length);
    }

    private ActiveActiveException? Keep(T copy)
    {
        try
        {
            var next = StrongCell<T>.Encode(codec, copy, cell.Name);
            if (TooLarge(next) is { } refusal) return refusal;
            (_encoded, Shared) = (next, null);
            return null;
        }
        catch (ActiveActiveException refusal)
        {
            return refusal;
        }
    }

    private ReadOnlyMemory<byte> Encoded() => _encoded ??= StrongCell<T>.Encode(codec, Shared!, cell.Name);

    private StrongStateTooLargeException? TooLarge(ReadOnlyMemory<byte> state)
    {
        if (state.Length <= engine.Format.MaxStateBytes) return null;
        Report(DataLimit.StrongState, state.Length, engine.Format.MaxStateBytes);
        return new($"{cell.Name} would have more than {engine.Format.MaxStateBytes} bytes ({engine.Format.StateLimit}).");
    }

    private void Report(DataLimit limit, long used, long most) => limit.Report(engine.Metrics.Limits, used, most, cell.Name);

    private StoredResult? Known(OperationId id)
    {
        if (id.IsNone || Keys is null || Records is null) return null;
        if (Records.TryGetValue(Keys[id], out var record)) return new(id, record.Value);
        return results.Find(id) ?? (_new.TryGetValue(id, out var known) ? known : null);
    }

    private OverloadedException? Refuse(StrongOperation<T> operation)
    {
        if (operation.Id.IsNone || _mostInCell is not { } most) return null;
        var needed = results.Room + _new.Count + 1;
        // Expired results are no reason to warn.
        if (!_expiry.TryFree(needed + 1 - (int)DataLimit.NearFrom(most))) Report(DataLimit.Results, needed - _expiry.Room, most);
        if (_expiry.TryFree(needed - most)) return null;
        IsOutOfRoom = true;
        return new OverloadedException(
            $"{cell.Name} remembers {results.Count + _new.Count} results (Strong:MaxResultsPerState). There is no limit without that "
            + "setting, once every silo of every site has Strong:Format=2.",
            TimeSpan.FromMinutes(1));
    }
}
