using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>One grain's state within a hold: its committed bytes, remembered results, and operations in flight. Thread-safe.</summary>
internal partial class StrongCell : IParticipantCell
{
    private readonly IStateHost _engine;
    private readonly Lock _gate = new();
    private RememberedResults _results;
    private ReadOnlyMemory<byte> _state;
    private long _index;
    private object? _value;
    private string? _eTag;
    private volatile Participant? _participant;

    /// <param name="held">The hold.</param>
    /// <param name="engine">The engine.</param>
    /// <param name="stored">The cell, with everything that was committed for it.</param>
    public StrongCell(HeldGroup held, IStateHost engine, StoredCell stored)
    {
        (Name, Held, Writer, _engine, _index) = (stored.Name, held, new(engine, held, stored), engine, stored.Place);
        _results = stored.Results.Count == 0 ? RememberedResults.None : new(stored.Results.Select(r => new StoredResult(r.Key, r.Value)));
        var prepared = PreparedState.TryDecode(stored.State);
        (_state, Envelope) = Envelope.Open(prepared?.Before ?? stored.State);
        if (prepared is not null) _participant = new(this, engine.Transactions.Participants, prepared, isBeingWritten: false);
    }

    public string Name { get; }

    public HeldGroup Held { get; }

    public CellWriter Writer { get; }

    /// <summary>Reads and writes its state and results; null if only its bytes are used.</summary>
    public virtual IStrongStateCodec? Codec => null;

    /// <summary>Facets that use it; guarded by its <see cref="GroupCells"/>.</summary>
    public int Users { get; set; }

    /// <summary>Set if it was loaded only to be tidied or repaired. Completes when it has left memory.</summary>
    public TaskCompletionSource? Borrowed { get; init; }

    /// <summary>As committed.</summary>
    public Envelope Envelope { get; private set; }

    /// <summary>Whether nothing is stored: it was never written, or was cleared.</summary>
    public bool IsNew => _state.IsEmpty;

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

    /// <inheritdoc/>
    public bool IsServed => _engine.Serves(Held);

    /// <inheritdoc/>
    public CancellationToken OwnershipLost => Held.OwnershipLost;

    /// <inheritdoc cref="Participant.IsStoredAsPrepared"/>
    public bool IsStoredAsPrepared => _participant is { IsStoredAsPrepared: true };

    private GroupOutbox Outbox => _engine.Outboxes.Of(Held);

    /// <summary>A record's ETag. That of the last write is kept, since it takes a hash of the state, and the next write needs it.</summary>
    public string? ETagOf(long index, ReadOnlyMemory<byte> bytes)
    {
        lock (_gate)
            if (_eTag is not null && IsLast()) return _eTag;
        var eTag = StorageForms.HasState(bytes.Span) ? StateRecord.ETagOf(index, bytes.Span) : null;
        lock (_gate) return IsLast() ? _eTag = eTag : eTag;

        bool IsLast() => index == _index && bytes.Equals(_state);
    }

    /// <summary>The stored form of an object that an operation has made the state.</summary>
    /// <exception cref="StateNotKeptException">It would not round-trip unchanged.</exception>
    public virtual byte[] Encode(object state) => (byte[])state;

    /// <summary>The encoded result of a committed operation; null when none is remembered.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer; not applied.</exception>
    public async ValueTask<ReadOnlyMemory<byte>?> RecallAsync(OperationId operation)
    {
        lock (_gate)
            if (_results.Find(operation) is { } known) return known.Result;
        var found = await Held.Results.FindAsync(_engine, Held, [StoredRecord.KeyOf(Name, operation)]);
        return found.Count == 0 ? default(ReadOnlyMemory<byte>?) : new StoredResult(operation, found.Values.Single().Value).Result;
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

    /// <summary>Stamps the events of a committed transaction, and removes those that have been passed on.</summary>
    /// <returns>Whether none is left.</returns>
    public async Task<bool> TidyAsync()
    {
        await RunAsync(new BytesChange(change: null), CancellationToken.None);
        return Envelope.Events is [];
    }

    /// <inheritdoc/>
    public Task StoreAsync(PreparedState prepared) => _engine.Format.IsTwo || prepared.Length <= _engine.Options.MaxUncommittedBytes
        ? RetainedAsync(async () =>
        {
            if (Envelope.Open(prepared.After).Envelope.HasUnstamped) await Outbox.Keeper.ExpectAsync(Name);
            _ = await Writer.CommitAsync(default, new(Name, [], [], prepared.Encode())) ?? throw Refusal();
        })
        : throw new TransactionRefusedException(
            TransactionRefusal.TooLarge,
            $"{Name} has {prepared.Length} bytes before and after the transaction together, and {_engine.Options.MaxUncommittedBytes} "
            + "are allowed.");

    /// <inheritdoc/>
    public Task RewriteAsync() => RetainedAsync(() => RunAsync(new BytesChange(static stored => stored), CancellationToken.None));

    /// <summary>Ends one use of it.</summary>
    public void Release() => Held.Cells.Release(this);

    /// <summary>The committed state as an object, which is made once.</summary>
    protected object ValueOr(Func<StrongCell, ReadOnlyMemory<byte>, object> decode)
    {
        if (Volatile.Read(ref _value) is { } value) return value;
        lock (_gate) return _value ??= decode(this, _state);
    }

    /// <summary>Writes may come after the activation has ended. A second cell of this name would know nothing of them.</summary>
    private async Task RetainedAsync(Func<Task> write)
    {
        if (!Held.Cells.Retain(this)) throw new OwnerUnreachableException($"the activation that had {Name} has ended.");
        try
        {
            await write();
        }
        finally
        {
            Release();
        }
    }
}

/// <summary>A cell whose state is of a class, for <see cref="StrongOperation{T, TResult}"/>.</summary>
internal sealed class StrongCell<T>(HeldGroup held, IStateHost engine, IStrongStateCodec codec, StoredCell stored)
    : StrongCell(held, engine, stored) where T : class, new()
{
    public override IStrongStateCodec Codec => codec;

    /// <summary>The committed state.</summary>
    /// <exception cref="FormatException">This version cannot read it; <see cref="CellLoader"/> detects that before anyone gets the cell.
    /// </exception>
    public T Value => (T)ValueOr(static (cell, state) => ((StrongCell<T>)cell).Decode(state));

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

    public override byte[] Encode(object state) => Encode(codec, (T)state, Name);

    /// <summary>Makes a new object from an encoded state.</summary>
    public T Decode(ReadOnlyMemory<byte> state) => state.IsEmpty ? new T() : codec.Decode<T>(state);
}
