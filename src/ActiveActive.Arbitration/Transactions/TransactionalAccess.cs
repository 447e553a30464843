using ActiveActive.Transactions;
using Orleans.Runtime;
using Orleans.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>Reads and changes one state of one activation within transactions. Used from the activation's turns.</summary>
/// <remarks>Each access gets an object of its own, so what it throws leaves nothing behind, and its result shares nothing with the
/// state.</remarks>
internal sealed class TransactionalAccess<T>(IGrainContext grain, string name, IStrongStateCodec codec, StrongStateOptions options)
    where T : class, new()
{
    private bool _isWithin;

    /// <param name="participant">The state.</param>
    /// <param name="attempt">The ambient transaction, which is told of the lock.</param>
    /// <param name="writes">Whether the state that the operation returns is to count.</param>
    /// <param name="operation">Gets the state as the transaction sees it.</param>
    public async Task<TResult> RunAsync<TResult>(
        Participant participant, TransactionInfo attempt, bool writes, Func<T, (T State, TResult Result)> operation)
    {
        Require(attempt, writes);
        LockHolder holder;
        ReadOnlyMemory<byte> stored;
        try
        {
            holder = await participant.LockAsync(
                attempt.TransactionId, attempt.Priority.Ticks, writes || attempt.UseExclusiveLock ? LockMode.Exclusive : LockMode.Shared);
            stored = participant.Read(holder);
        }
        catch (ActiveActiveException refusal)
        {
            // What programs for Orleans repeat a transaction on.
            throw new OrleansTransactionTransientFailureException(attempt.Id, refusal.Message, refusal);
        }

        var enlisted = Enlistment.ToParticipant(grain.GrainReference, name, holder.Grant);
        attempt.RecordRead(enlisted, DateTime.MinValue);
        var before = stored.IsEmpty ? new T() : codec.Decode<T>(stored);
        var (after, result) = Run(operation, before);
        if (!writes) return result;
        if (!ReferenceEquals(after, before)) codec.Follow(before, after);
        var draft = Encode(after);
        if (stored.Span.SequenceEqual(draft)) return result;
        holder.Draft = draft;
        attempt.RecordWrite(enlisted, DateTime.MinValue);
        return result;
    }

    private void Require(TransactionInfo attempt, bool writes)
    {
        if (_isWithin) throw new LockRecursionException($"an operation on '{name}' of {grain.GrainId} began within another one.");
        if (writes && attempt.IsReadOnly) throw new OrleansReadOnlyViolatedException(attempt.Id);
        if (!StrongTransactionAgent.HasBegun(attempt))
            throw new TransactionRefusedException(
                TransactionRefusal.CannotTakePart,
                $"strong state '{name}' of {grain.GrainId} cannot take part in a transaction that Orleans' own agent has begun. Remove "
                + "UseTransactions() where it begins: AddActiveActiveSilo and AddActiveActiveClient bring transactions along.");
    }

    private (T, TResult) Run<TResult>(Func<T, (T, TResult)> operation, T state)
    {
        _isWithin = true;
        try
        {
            return operation(state);
        }
        finally
        {
            _isWithin = false;
        }
    }

    private byte[] Encode(T state)
    {
        var bytes = StrongCell<T>.Encode(codec, state, $"{grain.GrainId}|{name}");
        return bytes.Length <= options.MaxStateBytes ? bytes : throw new TransactionRefusedException(
            TransactionRefusal.TooLarge,
            $"'{name}' of {grain.GrainId} would have more than {options.MaxStateBytes} bytes (Strong:MaxStateBytes).");
    }
}
