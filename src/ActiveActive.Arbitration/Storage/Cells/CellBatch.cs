using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Applies a cell's operations to its committed state, and makes one log entry of them. Used by the cell's pump only.</summary>
internal sealed class CellBatch(StrongCell cell, RememberedResults results, IOwnership engine)
{
    /// <summary>Results of one batch; with the state it has to fit into an entry.</summary>
    private const int MaxBatchResultBytes = 32 << 10;

    private readonly int? _mostInCell = engine.Format.MaxResultsInCell;
    private readonly int _mostBytes = engine.Format.MaxStateBytes;
    private Dictionary<OperationId, StoredResult>? _new;
    private RememberedResults.Expiry? _expiry;

    /// <summary>The state so far; null while only <see cref="Shared"/> has it.</summary>
    private ReadOnlyMemory<byte>? _encoded = cell.Committed;
    private CellOperation? _lastPut;
    private bool _isEnvelopeDue;
    private int _bytes;

    public StrongCell Cell => cell;

    /// <summary>The record key of each operation id in the batch; null if it has none.</summary>
    public required Dictionary<OperationId, UInt128>? Keys { private get; init; }

    /// <summary>Those of them that were applied before.</summary>
    public required Dictionary<UInt128, StoredRecord>? Records { private get; init; }

    /// <summary>The cell's, so far.</summary>
    public required Envelope Envelope { get; set; }

    /// <summary>The stored form of the state so far.</summary>
    /// <exception cref="StateNotKeptException">What an operation has returned would not round-trip unchanged.</exception>
    public ReadOnlyMemory<byte> State => _encoded ??= cell.Encode(Shared!);

    /// <summary>The state so far as an object that nobody changes; null if there is none.</summary>
    public object? Shared { get; set; }

    /// <summary>Whether there is no state so far.</summary>
    public bool IsBlank => _encoded is { IsEmpty: true };

    /// <summary>The encoded initial value of a state that was never written. Ending with it is no change.</summary>
    public byte[]? Initial { get; set; }

    /// <summary>False if the application has had no part in the entry, which must then keep the state's ETag.</summary>
    public bool HasChanged { get; private set; }

    /// <summary>The first operation with an id that took effect, or else the last write of a guest; it names the entry.</summary>
    public OperationId FirstApplied => _new is null ? _lastPut?.WriteId ?? default : _new.Keys.First();

    /// <summary>Whether an operation was refused because the cell remembers too many results.</summary>
    public bool IsOutOfRoom { get; private set; }

    /// <summary>Whether further operations should go into the next entry.</summary>
    public bool IsFull => _bytes + (_expiry?.Bytes ?? 0) >= MaxBatchResultBytes;

    /// <summary>What has to be committed, after <see cref="Finish"/>; null when nothing has.</summary>
    public CommitBody? Body { get; private set; }

    private RememberedResults.Expiry Expiry => _expiry ??= results.Expire(engine.Clock.GetUtcNow() - engine.Options.ResultRetention);

    private int NewResults => _new?.Count ?? 0;

    /// <exception cref="StateNotKeptException">See <see cref="State"/>.</exception>
    public void Take(CellOperation operation) => operation.Outcome = Known(operation.Id) is { } known ? (null, known.Result)
        : operation.Envelope.Receipts is [_, ..] receipts && receipts.Any(Envelope.Has) ? (EventAppliedException.In(cell.Name), null)
        : (Refuse(operation) ?? operation.Apply(this), default(ReadOnlyMemory<byte>?));

    /// <summary>Replaces the stored form. That is written even if it is the same.</summary>
    /// <returns>Why it cannot be kept.</returns>
    public Exception? Put(ReadOnlyMemory<byte> state, CellOperation operation, byte[]? result = null)
    {
        if (TooLarge(state) is { } refusal) return refusal;
        (_encoded, Shared, _lastPut) = (state, null, operation);
        OnChanged(operation.Id, result, operation.Envelope);
        return null;
    }

    /// <summary>Takes what a function has returned, and has published. A shared state is encoded only when that is needed.</summary>
    /// <returns>Why it cannot be kept.</returns>
    public Exception? Change(object state, bool isShared, CellOperation operation, byte[]? result)
    {
        if (isShared) (_encoded, Shared) = (null, state);
        else if (Keep(state) is { } refusal) return refusal;
        OnChanged(operation.Id, result, operation.Envelope.With(ChangeEvents.Published));
        return null;
    }

    /// <summary>Has the envelope written if its events have to be stamped, or some have been passed on.</summary>
    public Exception? Tidy()
    {
        _isEnvelopeDue |= Envelope.HasUnstamped || Envelope.Events.Length != cell.Envelope.Events.Length;
        return null;
    }

    public StrongStateTooLargeException? RefuseResult(CellOperation operation, byte[]? result)
    {
        var (bytes, most) = (result?.Length ?? 0, engine.Options.MaxResultBytes);
        Report(DataLimit.Result, bytes, most);
        return bytes <= most
            ? null : new($"the result of operation '{operation.Id}' has {bytes} bytes and {most} are allowed (Strong:MaxResultBytes).");
    }

    /// <summary>Makes the <see cref="Body"/>.</summary>
    /// <exception cref="StateNotKeptException">The state would not round-trip unchanged.</exception>
    /// <exception cref="StrongStateTooLargeException">It is too large.</exception>
    public void Finish()
    {
        var isDue = _lastPut is not null || _isEnvelopeDue || _new is not null || cell.IsStoredAsPrepared;
        if (!HasChanged && !isDue) return;
        var state = State;
        if (_lastPut is null && Initial is not null && state.Span.SequenceEqual(Initial)) state = cell.Committed;
        if (HasChanged && (TooLarge(state) ?? Overfull(state)) is { } refusal) throw refusal;
        if (!isDue && state.Span.SequenceEqual(cell.Committed.Span)) return;
        Report(DataLimit.StrongState, state.Length, _mostBytes);
        IReadOnlyList<StoredResult> inCell = _new is null || _mostInCell is null ? [] : [.. _new.Values];
        Body = new(cell.Name, inCell, results.Count == 0 ? [] : Expiry.Finish(), state)
        {
            Kept = _lastPut?.Kept ?? default,
            Records = _new is null || _mostInCell is not null
                ? [] : [.. _new.Values.Select(result => new StoredRecord(Keys![result.Operation], result.Record))],
        };
    }

    private void OnChanged(OperationId id, byte[]? result, Envelope added)
    {
        HasChanged = true;
        if (result is not null)
        {
            (_new ??= []).Add(id, StoredResult.Create(id, engine.Clock.GetUtcNow(), result));
            _bytes += result.Length + (_mostInCell is null ? 2 * StoredRecord.KeyBytes : 3 * id.Value.Length);
        }

        if (added.IsEmpty) return;
        (Envelope, _isEnvelopeDue) = (Envelope.With(added), true);
        _bytes += (int)Math.Min(added.EventBytes, MaxBatchResultBytes);
    }

    private ActiveActiveException? Overfull(ReadOnlyMemory<byte> state) =>
        Envelope.IsEmpty ? null : Envelope.Exceeds(cell.Name, state.Length, _mostBytes, engine.Format.StateLimit);

    private ActiveActiveException? Keep(object copy)
    {
        try
        {
            var next = cell.Encode(copy);
            if (TooLarge(next) is { } refusal) return refusal;
            (_encoded, Shared) = (next, null);
            return null;
        }
        catch (ActiveActiveException refusal)
        {
            return refusal;
        }
    }

    private StrongStateTooLargeException? TooLarge(ReadOnlyMemory<byte> state)
    {
        if (state.Length <= _mostBytes) return null;
        Report(DataLimit.StrongState, state.Length, _mostBytes);
        return new($"{cell.Name} would have more than {_mostBytes} bytes ({engine.Format.StateLimit}).");
    }

    private void Report(DataLimit limit, long used, long most) => limit.Report(engine.Metrics.Limits, used, most, cell.Name);

    private StoredResult? Known(OperationId id)
    {
        if (id.IsNone || Keys is null || Records is null) return null;
        if (Records.TryGetValue(Keys[id], out var record)) return new(id, record.Value);
        return results.Find(id) ?? (_new?.TryGetValue(id, out var known) == true ? known : null);
    }

    private OverloadedException? Refuse(CellOperation operation)
    {
        if (operation.Id.IsNone || _mostInCell is not { } most) return null;
        var needed = results.Room + NewResults + 1;

        // Expired results are no reason to warn.
        if (!Expiry.TryFree(needed + 1 - (int)DataLimit.NearFrom(most))) Report(DataLimit.Results, needed - Expiry.Room, most);
        if (Expiry.TryFree(needed - most)) return null;
        IsOutOfRoom = true;
        return new OverloadedException(
            $"{cell.Name} remembers {results.Count + NewResults} results (Strong:MaxResultsPerState). There is no limit without that "
            + "setting, once every silo of every site has Strong:Format=2.",
            TimeSpan.FromMinutes(1));
    }
}
