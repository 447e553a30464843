namespace ActiveActive;

/// <summary>Runs named transactions over strong state, which can be retried and looked up (S8, S10). A service of every silo.</summary>
/// <remarks>Orleans' <c>[Transaction]</c> and <c>ITransactionClient</c> also start such transactions, but unnamed and without retries.
/// Thread-safe.</remarks>
public interface IStrongTransactions
{
    /// <summary>Runs a new transaction, and completes once it has committed.</summary>
    /// <typeparam name="TResult">The result; stored like a state if the transaction is named.</typeparam>
    /// <param name="work">Calls grain methods marked <c>[Transaction(TransactionOption.Join)]</c> or <c>CreateOrJoin</c>, and awaits them
    /// all. Rerun if it loses a lock. If it throws, the transaction aborts and the exception propagates.</param>
    /// <param name="operation">Application-wide idempotency key. Within <c>Strong:ResultRetention</c>, a retry in either site changes
    /// nothing and returns the first result. Only commits are remembered.</param>
    /// <param name="cancellationToken">Prevents the commit, unless it has already begun.</param>
    /// <exception cref="TransactionRefusedException">Not applied.</exception>
    /// <exception cref="ConflictException">The operation's id was used for another transaction; not applied.</exception>
    /// <exception cref="OutcomeUnknownException">It may have committed. Retry with the same operation, or settle it.</exception>
    Task<TResult> RunAsync<TResult>(Func<Task<TResult>> work, Operation operation = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns whether a transaction has committed within <c>Strong:ResultRetention</c>. If not, aborts any attempts in flight, so the
    /// answer holds until <see cref="RunAsync"/> starts a new one with that id.
    /// </summary>
    /// <param name="id">Its operation's id; or the <c>TransactionId</c> of an <c>OrleansTransactionInDoubtException</c>.</param>
    /// <exception cref="ActiveActiveException">Its coordinator is unreachable now. Retry.</exception>
    Task<bool> SettleAsync(OperationId id);

    /// <summary>The same, also returning the result of a named transaction.</summary>
    /// <exception cref="ConflictException">It has a different result type, or none.</exception>
    /// <inheritdoc cref="SettleAsync(OperationId)"/>
    Task<(bool IsCommitted, TResult? Result)> SettleAsync<TResult>(OperationId id);

    /// <summary>Read-only lookup: it writes and aborts nothing, so an uncommitted transaction may still commit.</summary>
    /// <inheritdoc cref="SettleAsync{TResult}(OperationId)"/>
    Task<(bool IsCommitted, TResult? Result)> FindAsync<TResult>(OperationId id);
}

/// <summary>A transaction was aborted. Nothing changed.</summary>
/// <remarks>Callers of a method with <c>[Transaction]</c> find it inside Orleans' <c>OrleansTransactionAbortedException</c>.</remarks>
[GenerateSerializer, Alias("aa.TransactionRefused")]
public sealed class TransactionRefusedException(TransactionRefusal reason, string message, Exception? inner = null)
    : ActiveActiveException(
        reason is TransactionRefusal.TooLarge or TransactionRefusal.CannotTakePart
            ? ErrorSlugs.InvalidRequest : ErrorSlugs.TransactionAborted,
        CallOutcome.NotApplied, message, inner)
{
    /// <summary>Why.</summary>
    [Id(0)]
    public TransactionRefusal Reason { get; } = reason;

    /// <summary>Whether a retry of the same transaction may well commit.</summary>
    public bool IsTransient => Reason is TransactionRefusal.Contention or TransactionRefusal.Interrupted;
}

/// <summary>Why a transaction was aborted.</summary>
public enum TransactionRefusal
{
    /// <summary>It lost a lock or failed to get one. <see cref="IStrongTransactions"/> retries before reporting this.</summary>
    Contention = 0,

    /// <summary>An owner did not answer, or the transaction was settled while in flight.</summary>
    Interrupted = 1,

    /// <summary>It has more states than <c>Strong:MaxTransactionStates</c>, or a state or its result has too many bytes.</summary>
    TooLarge = 2,

    /// <summary>It took longer than <c>Strong:TransactionTimeout</c>.</summary>
    TooLong = 3,

    /// <summary>It used a state that cannot be locked and undone, such as replicated state. The message names it.</summary>
    CannotTakePart = 4,
}
