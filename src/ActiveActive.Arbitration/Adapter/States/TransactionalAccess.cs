using ActiveActive.Transactions;
using Orleans.Runtime;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Arbitration;

/// <summary>Reads and changes one state of one activation within transactions. Used from the activation's turns.</summary>
/// <remarks>Each access gets its own copy, so an exception leaves no partial change, and its result shares nothing with the
/// state.</remarks>
internal sealed class TransactionalAccess<T>(IGrainContext grain, IStrongFacet state, IStrongStateCodec codec, StrongFormat format)
    where T : class, new()
{
    private bool _isWithin;

    private string Name => $"{grain.GrainId}|{state.Name}";

    /// <summary>The activation will have locks from now on, so it has to outlive its entry in Orleans' directory.</summary>
    public static TransactionalAccess<T> Open(IGrainContext grain, IStrongFacet state, IStrongStateCodec codec, StrongFormat format)
    {
        DirectoryEntries.Outlive(grain);
        return new(grain, state, codec, format);
    }

    /// <param name="attempt">The ambient transaction, which is told of the lock.</param>
    /// <param name="writes">Whether to keep the state that the operation returns.</param>
    /// <param name="operation">Gets the state as the transaction sees it.</param>
    public async Task<TResult> RunAsync<TResult>(TransactionInfo attempt, bool writes, Func<T, (T State, TResult Result)> operation)
    {
        Require(attempt, writes);
        var received = writes && CommitScope.Of(grain) is { } scope ? await scope.JoinAsync(attempt.TransactionId) : Envelope.None;
        LockHolder holder;
        ReadOnlyMemory<byte> stored;
        try
        {
            await state.ReadyAsync();
            var participant = state.Participant;
            holder = await participant.LockAsync(
                attempt.TransactionId, attempt.Priority.Ticks, writes || attempt.UseExclusiveLock ? LockMode.Exclusive : LockMode.Shared);
            stored = participant.Read(holder);
        }
        catch (ActiveActiveException refusal)
        {
            throw TransactionFailures.Transient(attempt.Id, refusal.ForCallers());
        }

        var enlisted = Enlistment.ToParticipant(grain.GrainReference, state.Name, holder.Grant);
        attempt.RecordRead(enlisted, DateTime.MinValue);
        var (encoded, envelope) = Envelope.Open(stored);
        if (received.Receipts is [var receipt] && state.Has(receipt)) throw EventAppliedException.In(Name);
        var before = encoded.IsEmpty ? new T() : codec.Decode<T>(encoded);
        var ((after, result), published) = Run(operation, before, writes);
        if (!writes) return result;
        if (!ReferenceEquals(after, before)) codec.Follow(before, after);
        var draft = Enclose(Encode(after), envelope.With(received).With(published));
        if (stored.Span.SequenceEqual(draft)) return result;
        holder.Draft = draft;
        attempt.RecordWrite(enlisted, DateTime.MinValue);
        return result;
    }

    private void Require(TransactionInfo attempt, bool writes)
    {
        if (_isWithin) throw new LockRecursionException($"an operation on '{state.Name}' of {grain.GrainId} began within another one.");
        if (writes && attempt.IsReadOnly) throw new OrleansReadOnlyViolatedException(attempt.Id);
        if (!StrongTransactionAgent.HasBegun(attempt))
            throw new TransactionRefusedException(
                TransactionRefusal.CannotTakePart,
                $"strong state '{state.Name}' of {grain.GrainId} cannot take part in a transaction started by Orleans' own agent. Remove "
                + "UseTransactions() where it starts: AddActiveActiveSilo and AddActiveActiveClient include transactions.");
    }

    private ((T, TResult), Envelope) Run<TResult>(Func<T, (T, TResult)> operation, T value, bool writes)
    {
        using var events = new ChangeEvents(mayPublish: writes);
        _isWithin = true;
        try
        {
            return (operation(value), ChangeEvents.Published);
        }
        finally
        {
            _isWithin = false;
        }
    }

    private byte[] Enclose(byte[] encoded, Envelope envelope) => envelope.IsEmpty ? encoded
        : envelope.Exceeds(Name, encoded.Length, format.MaxStateBytes, format.StateLimit) is { } refusal ? throw refusal
        : envelope.Around(encoded).ToArray();

    private byte[] Encode(T value)
    {
        var bytes = StrongCell<T>.Encode(codec, value, Name);
        DataLimit.StrongState.Report(grain, bytes.Length, format.MaxStateBytes);
        return bytes.Length <= format.MaxStateBytes ? bytes : throw new TransactionRefusedException(
            TransactionRefusal.TooLarge,
            $"'{state.Name}' of {grain.GrainId} would have more than {format.MaxStateBytes} bytes ({format.StateLimit}).");
    }
}

/// <summary>Strong state behind Orleans' transactional interface, so grains written for it migrate unchanged.</summary>
internal sealed class StrongTransactionalState<T>(TransactionalAccess<T> access) : ITransactionalState<T> where T : class, new()
{
    /// <inheritdoc/>
    public Task<TResult> PerformRead<TResult>(Func<T, TResult> readFunction)
    {
        ArgumentNullException.ThrowIfNull(readFunction);
        return access.RunAsync(TransactionContext.GetRequiredTransactionInfo(), writes: false, state => (state, readFunction(state)));
    }

    /// <inheritdoc/>
    public Task<TResult> PerformUpdate<TResult>(Func<T, TResult> updateFunction)
    {
        ArgumentNullException.ThrowIfNull(updateFunction);
        return access.RunAsync(TransactionContext.GetRequiredTransactionInfo(), writes: true, state => (state, updateFunction(state)));
    }
}
