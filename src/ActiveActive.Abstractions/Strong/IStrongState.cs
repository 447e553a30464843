namespace ActiveActive;

/// <summary>State of a grain that has one owner at a time: the silo that holds the grain's group.</summary>
/// <typeparam name="T">A class with a public parameterless constructor, whose instance is the state before the first write. Stored without
/// type names; <see cref="StateSchemaAttribute"/> gives its version.</typeparam>
/// <remarks>
/// <para>Belongs to one activation and is used from its turns only. Every member but <see cref="OwnershipLost"/> throws, with a typed
/// failure that is known not applied, when the silo does not hold the group: <see cref="NotOwnerException"/> names who does,
/// <see cref="OwnerUnreachableException"/> says that nobody does now, <see cref="ArbiterUnreachableException"/> that ownership cannot be
/// proven (S6).</para>
/// <para>A grain method with Orleans' <c>[ReadOnly]</c> reads and must not run operations: what a failure of it says of its outcome
/// supposes so.</para>
/// <para>In a method with Orleans' <c>[Transaction]</c> operations are part of the transaction: they complete at once, and count when it
/// commits (S8).</para>
/// </remarks>
public interface IStrongState<T> where T : class, new()
{
    /// <summary>
    /// The committed state (S1, S4): answered from memory, and only inside the lease. Never shows a write that is not committed.
    /// </summary>
    /// <remarks>Must not be changed; operations get an object of their own.</remarks>
    /// <exception cref="TransactionRefusedException">The call is part of a transaction, or one has prepared the state since the call began.
    /// <see cref="ReadAsync{TResult}"/> works in both cases.</exception>
    T Value { get; }

    /// <summary>
    /// Reads the state. Within a transaction that locks it, and shows the transaction's own changes. Outside it waits for the outcome of
    /// one that has prepared the state.
    /// </summary>
    /// <param name="read">Gets the state, and leaves it alone.</param>
    Task<TResult> ReadAsync<TResult>(Func<T, TResult> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        return Task.FromResult(read(Value));
    }

    /// <summary>
    /// The term under which the group is held. Hand it to other systems that should refuse what an earlier owner still sends.
    /// </summary>
    FencingToken Token { get; }

    /// <summary>Cancelled when this silo ceases to own the state, so that outbound effects of this activation can stop.</summary>
    CancellationToken OwnershipLost { get; }

    /// <summary>
    /// Runs an operation that changes the state in place, and completes once it is committed at every store of the in-sync set (S2).
    /// </summary>
    /// <typeparam name="TResult">What the operation returns; remembered together with <paramref name="id"/>.</typeparam>
    /// <param name="operation">Synchronous and deterministic; may be run more than once. What it throws is thrown to the caller, and the
    /// state is as before: known not applied.</param>
    /// <param name="id">Names the intended change: the same id again takes no effect and answers the remembered result, also at another
    /// owner (S5). The default value is not remembered.</param>
    /// <param name="cancellationToken">Gives up waiting; the operation may still be applied unless it had not been begun.</param>
    /// <exception cref="OutcomeUnknownException">Ownership was lost while it was under way: it may have been applied. Retry with the same
    /// id.</exception>
    /// <exception cref="OverloadedException">Too much is under way or remembered; not applied.</exception>
    /// <exception cref="ConflictException">The id was used for an operation with another kind of result; not applied.</exception>
    Task<TResult> UpdateAsync<TResult>(Func<T, TResult> operation, OperationId id = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// As <see cref="UpdateAsync{TResult}"/>, for an operation that leaves the state it is given alone and returns another. Cheaper for a
    /// state that many write at once: a failed operation costs nothing to undo.
    /// </summary>
    /// <inheritdoc cref="UpdateAsync{TResult}"/>
    Task<TResult> ReplaceAsync<TResult>(
        Func<T, (T State, TResult Result)> operation, OperationId id = default, CancellationToken cancellationToken = default);
}

/// <summary>How a grain changes its strong state. Replicated state is changed with the same words.</summary>
public static class StrongStateChanges
{
    /// <summary>Changes the state, and completes once that is committed at every store of the in-sync set (S2).</summary>
    /// <param name="state">The state.</param>
    /// <param name="change"> Gets the state, leaves it alone and returns the next one with the answer. Decides within the write, so that
    /// what many callers want at once becomes one. Pure: it may be called again. What it throws is thrown here, and nothing is written.
    /// </param>
    /// <param name="operation">The same one again takes no effect and gets the first answer, at whatever owner (S5).</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    /// <exception cref="ConflictException">The operation's id was used for another change; not applied.</exception>
    /// <exception cref="OutcomeUnknownException">It may have been applied. Retry with the same operation.</exception>
    /// <exception cref="OverloadedException">Not applied.</exception>
    public static Task<TResult> ChangeAsync<T, TResult>(
        this IStrongState<T> state, Func<T, (T State, TResult Result)> change, Operation operation = default,
        CancellationToken cancellationToken = default)
        where T : class, new()
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(change);
        return operation.Id.IsNone
            ? state.ReplaceAsync(change, default, cancellationToken) : ChangeOnceAsync(state, change, operation, cancellationToken);
    }

    /// <summary>Changes the state, for a change that answers nothing.</summary>
    /// <inheritdoc cref="ChangeAsync{T, TResult}"/>
    public static Task ChangeAsync<T>(
        this IStrongState<T> state, Func<T, T> change, Operation operation = default, CancellationToken cancellationToken = default)
        where T : class, new()
    {
        ArgumentNullException.ThrowIfNull(change);
        return state.ChangeAsync(value => (change(value), true), operation, cancellationToken);
    }

    private static async Task<TResult> ChangeOnceAsync<T, TResult>(
        IStrongState<T> state, Func<T, (T State, TResult Result)> change, Operation operation, CancellationToken cancellationToken)
        where T : class, new()
    {
        var written = await state.ReplaceAsync(
            value =>
            {
                var (next, result) = change(value);
                return (next, new Answered<TResult>(operation.Digest, result));
            },
            operation.Id, cancellationToken);
        return written.Arguments == operation.Digest
            ? written.Result : throw new ConflictException($"operation '{operation.Id}' was used for another change.");
    }

    /// <summary>What a retry is answered with. Stored: names and types must stay.</summary>
    /// <param name="Arguments">The operation's digest.</param>
    /// <param name="Result">What came of it.</param>
    internal sealed record Answered<TResult>(ulong Arguments, TResult Result);
}

/// <summary>An operation would have made a strong state, or its own result, larger than the installation allows. Nothing changed.</summary>
[GenerateSerializer, Alias("aa.StrongStateTooLarge")]
public sealed class StrongStateTooLargeException(
    string message) : ActiveActiveException(ErrorSlugs.InvalidRequest, CallOutcome.NotApplied, message);
