using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>
/// Grain state that every site writes without coordination, and that merges. Inject it with <see cref="ReplicatedStateAttribute"/> in the
/// grain's constructor.
/// </summary>
/// <typeparam name="T">A plain class of your own: members merge individually and collections entry by entry, and each number has
/// <see cref="AddsUpAttribute"/> or <see cref="LatestWinsAttribute"/>. Or a type that merges by itself: one from
/// <c>ActiveActive.Crdts</c>, or your own <see cref="IDotStore{TSelf}"/>.</typeparam>
/// <remarks>
/// <para>Use it only from its grain, on the grain's scheduler. Other sites' writes are merged between turns, including while a call awaits.
/// <see cref="Value"/> is then a different object, so keep a reference if you need the same value twice.</para>
/// <para>Read on activation. If the store does not answer, the first use throws <see cref="Store.StoreException"/> (known not applied) and
/// the grain deactivates, so the next call retries.</para>
/// <para>Before each call it is compared with the store, unless the last check was within <see cref="ReplicationOptions.MaxMemoryAge"/>. So
/// a call never sees state more stale than that, whatever other activations of the grain do. If the store does not answer, the call fails
/// with <see cref="SiteUnavailableException"/> (known not applied) before it begins.</para>
/// </remarks>
public interface IReplicatedState<T> where T : class
{
    /// <summary>The durable value in this site's store: local and merged writes.</summary>
    /// <remarks>Do not modify it; changes get their own copy.</remarks>
    /// <exception cref="ActiveActiveException">The state could not be read; not applied.</exception>
    T Value { get; }

    /// <summary>
    /// Increases with every write and every merge that adds something; equal in two sites exactly when both have seen the same writes.
    /// </summary>
    ulong Version { get; }

    /// <summary>
    /// Raised after a merge is durable, on the grain's scheduler. Handler exceptions are logged and swallowed. Other sites' writes do not
    /// activate a grain: an inactive grain gets no event, and sees them in <see cref="Value"/> later.
    /// </summary>
    event Action<StateMerged<T>>? Merged;

    /// <summary>Writes. Concurrent writes to one grain, or to grains of one partition, are batched.</summary>
    /// <param name="mutation">Gets the current value and returns the delta, like the mutators of <c>ActiveActive.Crdts</c>; for a class
    /// that does not merge by itself, returns the next value. It may be called again on a newer value if another activation wrote in
    /// between, and must depend on nothing else. If it throws, the exception propagates and nothing is written.
    /// </param>
    /// <param name="write">Write options.</param>
    /// <param name="cancellationToken">Gives up waiting; the write may still happen.</param>
    /// <returns>False if the operation was already applied, so nothing was written. Completes when the write is durable in this site and,
    /// with <see cref="Ack.Remote"/>, in the other sites.</returns>
    /// <exception cref="ConflictException">The operation id was used for another change.</exception>
    /// <exception cref="InvalidRequestException">The grain's id is longer than <see cref="EnvelopeCodec.MaxText"/> bytes; not
    /// applied.</exception>
    /// <exception cref="Protocol.Replication.StateTooLargeException">The state would exceed <see cref="ReplicationOptions.MaxStateBytes"/>;
    /// not applied.</exception>
    /// <exception cref="OverloadedException">Too many writes are queued, or the outbox is full because the hub has been down; not
    /// applied.</exception>
    /// <exception cref="Store.StoreException">The store call failed; <see cref="ActiveActiveException.Outcome"/> says what is
    /// known.</exception>
    /// <exception cref="OutcomeUnknownException">The store did not answer, and the outcome could not be determined.</exception>
    /// <exception cref="RemoteAcknowledgementException">Durable here, but not confirmed by the other site.</exception>
    Task<bool> ApplyAsync(
        Func<T, MutationContext, T> mutation, ReplicatedWrite write = default, CancellationToken cancellationToken = default);
}

/// <summary>Another site's writes have been merged.</summary>
/// <typeparam name="T">The state.</typeparam>
/// <param name="Before">The value before the merge.</param>
/// <param name="Now">The value after it.</param>
public sealed record StateMerged<T>(T Before, T Now) where T : class;

/// <summary>When a replicated write is acknowledged.</summary>
public enum Ack
{
    /// <summary>When it is durable in this site's store, together with the delta to ship (G1). One round trip to the store.</summary>
    Local = 0,

    /// <summary>
    /// When the other sites' stores have it too. Adds a round trip over the site link; fails with
    /// <see cref="RemoteAcknowledgementException"/> if they cannot be reached in time, but the write stays.
    /// </summary>
    Remote = 1,

    /// <summary>
    /// When one other site's store has it too, whichever answers first. So it survives the loss of any one site, and with three or more
    /// also succeeds while one is down. With two sites it is <see cref="Remote"/>.
    /// </summary>
    AnyRemote = 2,
}

/// <summary>The write is durable in this site and will reach the others, but they have not confirmed it.</summary>
/// <param name="message">Which site did not answer, and why.</param>
/// <param name="inner">The cause.</param>
[GenerateSerializer, Alias("aa.RemoteAcknowledgement")]
public sealed class RemoteAcknowledgementException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.OutcomeUnknown, CallOutcome.Applied, message, inner);

/// <summary>Options for one replicated write. The default: not deduplicated, acknowledged by this site.</summary>
/// <param name="Operation">Deduplicates a retry within this site for 24 h; the default value does not.</param>
/// <param name="Fingerprint">Digest of the operation's content; the same id with another fingerprint causes a
/// <see cref="ConflictException"/>.</param>
/// <param name="Ack">When it is acknowledged.</param>
public readonly record struct ReplicatedWrite(OperationId Operation = default, ulong Fingerprint = 0, Ack Ack = Ack.Local)
{
    internal string? Spelling { get; private init; }

    internal static ReplicatedWrite Of(Operation operation, Ack ack) =>
        new(operation.Id, operation.Digest, ack) { Spelling = operation.Spelling };
}

/// <summary>Methods to change a grain's replicated state. Strong state uses the same names.</summary>
public static class ReplicatedStateChanges
{
    /// <summary>Changes the state, and completes once that is durable in this site.</summary>
    /// <param name="state">The state.</param>
    /// <param name="change">Gets the value and returns the delta, like the mutators of <c>ActiveActive.Crdts</c>. It runs inside the write,
    /// so concurrent calls share one write. Must be pure: it may be called again. If it throws, the exception propagates and nothing is
    /// written.
    /// </param>
    /// <param name="operation">Idempotency key: a retry has no effect in this site, even if the original changed nothing. A grain
    /// remembers each for 24 h.</param>
    /// <param name="cancellationToken">Cancels only before the change starts; a change in flight is awaited, so that its outcome is
    /// known.</param>
    /// <returns>False if the operation was already applied.</returns>
    /// <exception cref="ConflictException">The operation's id was used for another change, or the state would be too large; not
    /// applied.</exception>
    /// <exception cref="SiteUnavailableException">Not applied.</exception>
    /// <exception cref="OverloadedException">Not applied.</exception>
    /// <exception cref="OutcomeUnknownException">It may have been applied. Retry with the same operation.</exception>
    /// <exception cref="RemoteAcknowledgementException">Durable here, but not confirmed by the other site.</exception>
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Func<T, MutationContext, T> change, Operation operation = default,
        CancellationToken cancellationToken = default)
        where T : class, IDotStore<T> => state.ChangeAsync(change, operation, Ack.Local, cancellationToken);

    /// <summary>Changes the state, with a choice of acknowledgement.</summary>
    /// <inheritdoc cref="ChangeAsync{T}(IReplicatedState{T}, Func{T, MutationContext, T}, Operation, CancellationToken)"/>
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Func<T, MutationContext, T> change, Operation operation, Ack ack,
        CancellationToken cancellationToken = default)
        where T : class, IDotStore<T> => ApplyAsync(state, change, operation, ack, cancellationToken);

    /// <summary>Changes a state class, and completes once that is durable.</summary>
    /// <param name="state">The state.</param>
    /// <param name="change">Gets the value and returns the next one. Only the difference goes to the other site, so concurrent writes there
    /// are kept. Must be pure: it may be called again. If it throws, the exception propagates and nothing is written.
    /// </param>
    /// <param name="operation">Idempotency key: a retry has no effect in this site for 24 h, even if the original changed nothing.</param>
    /// <param name="ack">When it is acknowledged.</param>
    /// <param name="cancellationToken">Cancels only before the change starts; a change in flight is awaited, so that its outcome is
    /// known.</param>
    /// <inheritdoc cref="ChangeAsync{T}(IReplicatedState{T}, Func{T, MutationContext, T}, Operation, CancellationToken)"/>
    /// <exception cref="StateNotKeptException">The next value would not round-trip; not applied.</exception>
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Func<T, T> change, Operation operation = default, Ack ack = Ack.Local,
        CancellationToken cancellationToken = default)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(change);
        if (MergedClass.MergesItself(typeof(T)))
            throw new ArgumentException(
                $"a {typeof(T).Name} is a CRDT: write (value, mutation) => …, and return the result of its own methods.", nameof(change));
        return ApplyAsync(state, (value, _) => change(value), operation, ack, cancellationToken);
    }

    /// <summary>Changes a state class in place, and completes once that is durable.</summary>
    /// <param name="state">The state.</param>
    /// <param name="change">Gets a private copy and modifies it.</param>
    /// <param name="operation">Idempotency key: a retry has no effect in this site for 24 h, even if the original changed nothing.</param>
    /// <param name="ack">When it is acknowledged.</param>
    /// <param name="cancellationToken">Cancels only before the change starts.</param>
    /// <inheritdoc cref="ChangeAsync{T}(IReplicatedState{T}, Func{T, T}, Operation, Ack, CancellationToken)"/>
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Action<T> change, Operation operation = default, Ack ack = Ack.Local,
        CancellationToken cancellationToken = default)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(change);
        return state.ChangeAsync(
            value =>
            {
                change(value);
                return value;
            },
            operation, ack, cancellationToken);
    }

    /// <summary>Removes a state class's state, as <c>ClearStateAsync</c> does; its record then leaves the store. It wins over concurrent
    /// changes.</summary>
    /// <param name="state">The state.</param>
    /// <param name="operation">Idempotency key: a retry has no effect in this site for 24 h.</param>
    /// <param name="ack">When it is acknowledged.</param>
    /// <returns>False if the operation was already applied.</returns>
    /// <exception cref="ArgumentException">The state merges by itself, and has its own methods.</exception>
    public static Task<bool> ClearAsync<T>(this IReplicatedState<T> state, Operation operation = default, Ack ack = Ack.Local)
        where T : class => state is ReplicatedClassState<T> ofClass
        ? ofClass.ClearAsync(ReplicatedWrite.Of(operation, ack))
        : throw new ArgumentException($"a {typeof(T).Name} is not a state class of a grain: empty it in a change.", nameof(state));

    /// <summary>
    /// Changes a state class, and sets each <see cref="AddsUpAttribute"/> number that it changes, where an ordinary change adds the
    /// difference. Two sites that both reset a sum to 0 leave 0. What another site adds concurrently counts on top.
    /// </summary>
    /// <param name="state">The state.</param>
    /// <param name="change">Gets the value and returns the next one. Must be pure: it may be called again.</param>
    /// <param name="operation">Idempotency key: a retry has no effect in this site for 24 h.</param>
    /// <param name="ack">When it is acknowledged.</param>
    /// <returns>False if the operation was already applied.</returns>
    /// <exception cref="ArgumentException">The state merges by itself, and has its own methods.</exception>
    public static Task<bool> ResetAsync<T>(
        this IReplicatedState<T> state, Func<T, T> change, Operation operation = default, Ack ack = Ack.Local)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(change);
        return state is ReplicatedClassState<T> ofClass
            ? ofClass.ResetAsync(change, ReplicatedWrite.Of(operation, ack))
            : throw new ArgumentException($"a {typeof(T).Name} is not a state class of a grain: use its own methods.", nameof(state));
    }

    /// <summary>Changes a state class in place, and sets each <see cref="AddsUpAttribute"/> number that it changes.</summary>
    /// <param name="state">The state.</param>
    /// <param name="change">Gets a private copy and modifies it.</param>
    /// <param name="operation">Idempotency key: a retry has no effect in this site for 24 h.</param>
    /// <param name="ack">When it is acknowledged.</param>
    /// <inheritdoc cref="ResetAsync{T}(IReplicatedState{T}, Func{T, T}, Operation, Ack)"/>
    public static Task<bool> ResetAsync<T>(
        this IReplicatedState<T> state, Action<T> change, Operation operation = default, Ack ack = Ack.Local)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(change);
        return state.ResetAsync(
            value =>
            {
                change(value);
                return value;
            },
            operation, ack);
    }

    /// <summary>Do not use: an async change would be written before it has finished.</summary>
    [Obsolete("A change cannot be asynchronous: await first, then change the state with the result.", error: true)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<bool> ResetAsync<T>(
        this IReplicatedState<T> state, Func<T, Task> change, Operation operation = default, Ack ack = Ack.Local)
        where T : class => throw new NotSupportedException("a change cannot be asynchronous.");

    /// <summary>Do not use: an async change would be written before it has finished.</summary>
    [Obsolete("A change cannot be asynchronous: await first, then change the state with the result.", error: true)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Func<T, Task> change, Operation operation = default, Ack ack = Ack.Local,
        CancellationToken cancellationToken = default)
        where T : class => throw new NotSupportedException("a change cannot be asynchronous.");

    private static Task<bool> ApplyAsync<T>(
        IReplicatedState<T> state, Func<T, MutationContext, T> change, Operation operation, Ack ack, CancellationToken cancellationToken)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(change);
        if (cancellationToken.IsCancellationRequested) return Task.FromCanceled<bool>(cancellationToken);
        return ToldFailures.TellAsync(
            state.ApplyAsync(
                operation.Id.IsNone ? change : Remembered, ReplicatedWrite.Of(operation, ack),
                CancellationToken.None));

        // Remembered even though nothing changed: a retry must not undo later writes.
        T Remembered(T value, MutationContext mutation)
        {
            var delta = change(value, mutation);
            if (mutation.IsEmpty) mutation.Mint();
            return delta;
        }
    }
}
