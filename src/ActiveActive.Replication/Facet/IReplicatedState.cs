using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>
/// State of a grain that every site writes without asking the others, and that merges. Ask for it with
/// <see cref="ReplicatedStateAttribute"/> in the grain's constructor.
/// </summary>
/// <typeparam name="T">A class of your own, as it is: its members merge one by one, the later one winning unless <see cref="AddsUpAttribute"/>
/// says otherwise, and its collections entry by entry. Or a type that merges by itself: one of <c>ActiveActive.Crdts</c>, or your own
/// <see cref="IDotStore{TSelf}"/>.</typeparam>
/// <remarks>
/// <para>Used by its grain only, on the grain's own scheduler. What other sites wrote is merged between the grain's turns, also while one
/// of its calls awaits something: <see cref="Value"/> is another object then, so hold on to one if a computation needs the same value
/// twice.</para>
/// <para>Read when the grain is activated. If the store does not answer then, the first use throws <see cref="Store.StoreException"/>
/// (known not applied) and the activation ends, so that the next call tries again.</para>
/// <para>Before a call it is compared with the store, unless that was less than <see cref="ReplicationOptions.MaxMemoryAge"/> ago: whatever
/// other activations of the grain do, a call is not shown what the store had no more at that time. If the store does not answer then, the
/// call fails with <see cref="SiteUnavailableException"/> (known not applied) before it begins.</para>
/// </remarks>
public interface IReplicatedState<T> where T : class
{
    /// <summary>The durable value: what the own site's store has, own writes and merged ones.</summary>
    /// <remarks>Must not be changed; changes get an object of their own.</remarks>
    /// <exception cref="ActiveActiveException">The state could not be read; not applied.</exception>
    T Value { get; }

    /// <summary>
    /// Grows with every write and every merge that brought news; equal in two sites exactly when both have seen the same writes.
    /// </summary>
    ulong Version { get; }

    /// <summary>
    /// Raised after a merge is durable, on the grain's scheduler. An exception thrown by a handler is logged and goes no further. Writes
    /// of other sites do not activate a grain: an inactive grain gets no event, and finds them in <see cref="Value"/> later.
    /// </summary>
    event Action<StateMerged<T>>? Merged;

    /// <summary>Writes. Concurrent writes of one grain, and of grains of one partition, travel together.</summary>
    /// <param name="mutation"> Gets the value it is applied to and returns the delta, as the mutators of <c>ActiveActive.Crdts</c> do; for a
    /// class that does not merge by itself it returns the next value. It may be called again on a newer value when another activation wrote in
    /// between, and must depend on nothing else. What it throws is thrown here, and nothing is written.
    /// </param>
    /// <param name="write">How.</param>
    /// <param name="cancellationToken">Gives up waiting; the write may still happen.</param>
    /// <returns>False when the operation had been applied before: nothing was written now. Completes when the write is durable at home, and
    /// with <see cref="Ack.Remote"/> at the other sites.</returns>
    /// <exception cref="ConflictException">The operation id was used for another change.</exception>
    /// <exception cref="InvalidRequestException">The grain's id is longer than <see cref="EnvelopeCodec.MaxText"/> bytes; not
    /// applied.</exception>
    /// <exception cref="Protocol.Replication.StateTooLargeException">The state would exceed <see cref="ReplicationOptions.MaxStateBytes"/>;
    /// not applied.</exception>
    /// <exception cref="OverloadedException">Too many writes wait, or the outbox is full because the hub has been away; not
    /// applied.</exception>
    /// <exception cref="Store.StoreException">The store did not take it; <see cref="ActiveActiveException.Outcome"/> says what is
    /// known.</exception>
    /// <exception cref="OutcomeUnknownException">The store did not answer, and what it did could not be found out.</exception>
    /// <exception cref="RemoteAcknowledgementException">Durable here; that the other site has it is not known.</exception>
    Task<bool> ApplyAsync(
        Func<T, MutationContext, T> mutation, ReplicatedWrite write = default, CancellationToken cancellationToken = default);
}

/// <summary>What another site wrote has been merged.</summary>
/// <typeparam name="T">The state.</typeparam>
/// <param name="Before">The value before the merge.</param>
/// <param name="Now">The value with it.</param>
public sealed record StateMerged<T>(T Before, T Now) where T : class;

/// <summary>When a replicated write is acknowledged.</summary>
public enum Ack
{
    /// <summary>
    /// When it is durable in the own site's store, together with what is to be shipped (G1). One round trip to the store.
    /// </summary>
    Local = 0,

    /// <summary>
    /// When the other sites have it in their stores as well. Takes a round trip over the site link in addition; fails with
    /// <see cref="RemoteAcknowledgementException"/> when they cannot be asked in time, and the write stays.
    /// </summary>
    Remote = 1,
}

/// <summary>The write is durable in this site and will reach the others; that it already has is not known.</summary>
/// <param name="message">Which site did not answer, and why.</param>
/// <param name="inner">The cause.</param>
[GenerateSerializer, Alias("aa.RemoteAcknowledgement")]
public sealed class RemoteAcknowledgementException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.OutcomeUnknown, CallOutcome.Applied, message, inner);

/// <summary>How one replicated write is to be made. The default value: not deduplicated, acknowledged by the own site.</summary>
/// <param name="Operation">Deduplicates a retry within this site for 24 h; the default value does not.</param>
/// <param name="Fingerprint">What the operation is to do, digested; the same id with another fingerprint is a
/// <see cref="ConflictException"/>.</param>
/// <param name="Ack">When it is acknowledged.</param>
public readonly record struct ReplicatedWrite(OperationId Operation = default, ulong Fingerprint = 0, Ack Ack = Ack.Local);

/// <summary>How a grain changes its replicated state. Strong state is changed with the same words.</summary>
public static class ReplicatedStateChanges
{
    /// <summary>Changes the state, and completes once that is durable in this site.</summary>
    /// <param name="state">The state.</param>
    /// <param name="change"> Gets the value and returns the delta, as the mutators of <c>ActiveActive.Crdts</c> do. Decides within the
    /// write, so that what many callers want at once becomes one. Pure: it may be called again. What it throws is thrown here, and nothing
    /// is written.
    /// </param>
    /// <param name="operation">The same one again takes no effect in this site for 24 h, also if it had nothing to change.</param>
    /// <param name="cancellationToken">Gives up before the change is begun; one that is under way is waited for, so that its outcome is
    /// known.</param>
    /// <returns>False when the operation had been applied before.</returns>
    /// <exception cref="ConflictException">The operation's id was used for another change, or the state would be too large; not
    /// applied.</exception>
    /// <exception cref="SiteUnavailableException">Not applied.</exception>
    /// <exception cref="OverloadedException">Not applied.</exception>
    /// <exception cref="OutcomeUnknownException">It may have been applied. Retry with the same operation.</exception>
    /// <exception cref="RemoteAcknowledgementException">Durable here; that the other site has it is not known.</exception>
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Func<T, MutationContext, T> change, Operation operation = default,
        CancellationToken cancellationToken = default)
        where T : class, IDotStore<T> => state.ChangeAsync(change, operation, Ack.Local, cancellationToken);

    /// <summary>Changes the state, and says when that is acknowledged.</summary>
    /// <inheritdoc cref="ChangeAsync{T}(IReplicatedState{T}, Func{T, MutationContext, T}, Operation, CancellationToken)"/>
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Func<T, MutationContext, T> change, Operation operation, Ack ack,
        CancellationToken cancellationToken = default)
        where T : class, IDotStore<T> => ApplyAsync(state, change, operation, ack, cancellationToken);

    /// <summary>Changes a state class, and completes once that is durable.</summary>
    /// <param name="state">The state.</param>
    /// <param name="change"> Gets the value and returns the next one. What is different goes to the other site, and only that: what was written
    /// there meanwhile stays. Pure: it may be called again. What it throws is thrown here, and nothing is written.
    /// </param>
    /// <param name="operation">The same one again takes no effect in this site for 24 h, also if it had nothing to change.</param>
    /// <param name="ack">When it is acknowledged.</param>
    /// <param name="cancellationToken">Gives up before the change is begun; one that is under way is waited for, so that its outcome is
    /// known.</param>
    /// <inheritdoc cref="ChangeAsync{T}(IReplicatedState{T}, Func{T, MutationContext, T}, Operation, CancellationToken)"/>
    /// <exception cref="StateNotKeptException">The next value could not be read again as it is; not applied.</exception>
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Func<T, T> change, Operation operation = default, Ack ack = Ack.Local,
        CancellationToken cancellationToken = default)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(change);
        if (MergedClass.MergesItself(typeof(T)))
            throw new ArgumentException(
                $"a {typeof(T).Name} merges by itself: write (value, mutation) => …, which returns what its own methods do.", nameof(change));
        return ApplyAsync(state, (value, _) => change(value), operation, ack, cancellationToken);
    }

    /// <summary>Changes a state class in place, and completes once that is durable.</summary>
    /// <param name="state">The state.</param>
    /// <param name="change"> Gets an object of its own and changes it.</param>
    /// <param name="operation">The same one again takes no effect in this site for 24 h, also if it had nothing to change.</param>
    /// <param name="ack">When it is acknowledged.</param>
    /// <param name="cancellationToken">Gives up before the change is begun.</param>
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

    /// <summary>Not to be used: what is awaited within a change would be written before it is there.</summary>
    [Obsolete("A change cannot wait for anything: await before it, and change the state with what came of it.", error: true)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<bool> ChangeAsync<T>(
        this IReplicatedState<T> state, Func<T, Task> change, Operation operation = default, Ack ack = Ack.Local,
        CancellationToken cancellationToken = default)
        where T : class => throw new NotSupportedException("a change cannot wait for anything.");

    private static Task<bool> ApplyAsync<T>(
        IReplicatedState<T> state, Func<T, MutationContext, T> change, Operation operation, Ack ack, CancellationToken cancellationToken)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(change);
        if (cancellationToken.IsCancellationRequested) return Task.FromCanceled<bool>(cancellationToken);
        return ToldFailures.TellAsync(
            state.ApplyAsync(
                operation.Id.IsNone ? change : Remembered, new ReplicatedWrite(operation.Id, operation.Digest, ack),
                CancellationToken.None));

        // Remembered although nothing changed: its retry must not undo what comes in between.
        T Remembered(T value, MutationContext mutation)
        {
            var delta = change(value, mutation);
            if (mutation.IsEmpty) mutation.Mint();
            return delta;
        }
    }
}
