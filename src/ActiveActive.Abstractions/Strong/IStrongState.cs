using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace ActiveActive;

/// <summary>State of a grain that has one owner at a time: the silo that holds the grain's group.</summary>
/// <typeparam name="T">A class with a public parameterless constructor, which creates the initial state. Stored without type names;
/// <see cref="StateSchemaAttribute"/> gives its version.</typeparam>
/// <remarks>
/// <para>Belongs to one activation; use it only in its turns. If the silo does not hold the group, every member (but for
/// <see cref="OwnershipLost"/> of a state that was loaded) throws a typed failure with the outcome not applied:
/// <see cref="NotOwnerException"/> names the holder,
/// <see cref="OwnerUnreachableException"/> means there is none now, and <see cref="ArbiterUnreachableException"/> means ownership cannot be
/// proven (S6).</para>
/// <para>A grain method with Orleans' <c>[ReadOnly]</c> must not run operations: the outcome reported for its failures assumes it only
/// reads.</para>
/// <para>In a method with Orleans' <c>[Transaction]</c>, operations join the transaction: they complete at once and take effect on commit
/// (S8).</para>
/// </remarks>
public interface IStrongState<T> where T : class, new()
{
    /// <summary>
    /// The committed state (S1, S4), served from memory and only while the lease is valid. Never shows an uncommitted write.
    /// </summary>
    /// <remarks>Do not mutate it; operations get their own instance.</remarks>
    /// <exception cref="TransactionRefusedException">The call is part of a transaction, or one has prepared the state since the call began.
    /// <see cref="ReadAsync{TResult}"/> works in both cases.</exception>
    T Value { get; }

    /// <summary>
    /// Reads the state. In a transaction, it locks the state and sees the transaction's own changes. Otherwise it waits for the outcome of
    /// any that has prepared the state.
    /// </summary>
    /// <param name="read">Reads the state; must not mutate it.</param>
    Task<TResult> ReadAsync<TResult>(Func<T, TResult> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        return Task.FromResult(read(Value));
    }

    /// <summary>
    /// The fencing token of the current term. Pass it to external systems so they can reject requests from a stale owner.
    /// </summary>
    FencingToken Token { get; }

    /// <summary>Cancelled when this silo ceases to own the state, so that outbound effects of this activation can stop.</summary>
    /// <remarks>Also when the lease lapses. An activation that has asked for this token then ends, where others are suspended.</remarks>
    CancellationToken OwnershipLost { get; }

    /// <summary>
    /// Runs an operation that changes the state in place, and completes once it is committed at every store of the in-sync set (S2).
    /// </summary>
    /// <typeparam name="TResult">What the operation returns; remembered together with <paramref name="id"/>.</typeparam>
    /// <param name="operation">Synchronous and deterministic; may run more than once. If it throws, the caller gets the exception and the
    /// state is unchanged: known not applied.</param>
    /// <param name="id">Idempotency key: a retry with the same id has no effect and returns the remembered result, even on another owner
    /// (S5). The default value is not remembered.</param>
    /// <param name="cancellationToken">Stops waiting; an operation that has already started may still be applied.</param>
    /// <exception cref="OutcomeUnknownException">Ownership was lost while it was in flight: it may have been applied. Retry with the same
    /// id.</exception>
    /// <exception cref="OverloadedException">Too much is in flight or remembered; not applied.</exception>
    /// <exception cref="ConflictException">The id was used for an operation with a different result type; not applied.</exception>
    Task<TResult> UpdateAsync<TResult>(Func<T, TResult> operation, OperationId id = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Like <see cref="UpdateAsync{TResult}"/>, but the operation returns the next state: its own copy, changed, or another object. A class
    /// marked with Orleans' <c>[Immutable]</c> is not copied, which is cheaper under many concurrent writes.
    /// </summary>
    /// <inheritdoc cref="UpdateAsync{TResult}"/>
    Task<TResult> ReplaceAsync<TResult>(
        Func<T, (T State, TResult Result)> operation, OperationId id = default, CancellationToken cancellationToken = default);

    /// <summary>Deletes the state from every store. It is then a new object, as if it had never been written.</summary>
    /// <param name="id">Idempotency key, as for <see cref="UpdateAsync{TResult}"/>. Earlier results stay until they expire.</param>
    /// <param name="cancellationToken">Stops waiting; the state may still be deleted.</param>
    /// <exception cref="OutcomeUnknownException">It may have been deleted. Retry with the same id.</exception>
    /// <exception cref="TransactionRefusedException">The call is part of a transaction.</exception>
    Task ClearAsync(OperationId id = default, CancellationToken cancellationToken = default) =>
        ReplaceAsync(_ => (new T(), true), id, cancellationToken);
}

/// <summary>How a grain changes its strong state. Replicated state uses the same method names.</summary>
public static class StrongStateChanges
{
    /// <summary>Changes the state, and completes once that is committed at every store of the in-sync set (S2).</summary>
    /// <param name="state">The state.</param>
    /// <param name="change">Gets its own copy of the state, and returns the next state and the result. Runs inside the write, in its
    /// caller's context, so concurrent changes can share one write. It may run again. If it throws, the exception propagates and nothing is
    /// written.</param>
    /// <param name="operation">Repeating it has no effect and returns the first result, on any owner (S5).</param>
    /// <param name="cancellationToken">Stops waiting; the change may still be applied.</param>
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

    /// <summary>Changes the state without returning a result.</summary>
    /// <inheritdoc cref="ChangeAsync{T, TResult}"/>
    public static Task ChangeAsync<T>(
        this IStrongState<T> state, Func<T, T> change, Operation operation = default, CancellationToken cancellationToken = default)
        where T : class, new()
    {
        ArgumentNullException.ThrowIfNull(change);
        return state.ChangeAsync(value => (change(value), true), operation, cancellationToken);
    }

    /// <summary>Changes the state in place.</summary>
    /// <inheritdoc cref="ChangeAsync{T, TResult}"/>
    [OverloadResolutionPriority(-2)]
    public static Task ChangeAsync<T>(
        this IStrongState<T> state, Action<T> change, Operation operation = default, CancellationToken cancellationToken = default)
        where T : class, new()
    {
        ArgumentNullException.ThrowIfNull(change);
        return state.ChangeAsync(
            value =>
            {
                change(value);
                return (value, true);
            },
            operation, cancellationToken);
    }

    /// <summary>Do not use: an async change would be written before it has finished.</summary>
    [Obsolete("A change cannot be asynchronous: await first, then change the state with the result.", error: true)]
    [EditorBrowsable(EditorBrowsableState.Never), OverloadResolutionPriority(-1)]
    public static Task ChangeAsync<T>(
        this IStrongState<T> state, Func<T, Task> change, Operation operation = default, CancellationToken cancellationToken = default)
        where T : class, new() => throw new NotSupportedException("a change cannot be asynchronous.");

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
        return operation.Matches(written.Arguments)
            ? written.Result : throw new ConflictException($"operation '{operation.Id}' was already used for a different change.");
    }

    /// <summary>The response to a retry. Stored: do not change names or types.</summary>
    /// <param name="Arguments">The operation's digest.</param>
    /// <param name="Result">Its result.</param>
    internal sealed record Answered<TResult>(ulong Arguments, TResult Result);
}

/// <summary>An operation would have made a strong state, or its own result, larger than the installation allows. Nothing changed.</summary>
[GenerateSerializer, Alias("aa.StrongStateTooLarge")]
public sealed class StrongStateTooLargeException(
    string message) : ActiveActiveException(ErrorSlugs.InvalidRequest, CallOutcome.NotApplied, message);
