namespace ActiveActive;

/// <summary>
/// Runs transactions over strong state under a name, so that they can be repeated and asked for (S8, S10). A service of every silo.
/// </summary>
/// <remarks>Orleans' <c>[Transaction]</c> and <c>ITransactionClient</c> begin such transactions too, without a name and without repeating
/// them. Safe for concurrent use.</remarks>
public interface IStrongTransactions
{
    /// <summary>Runs a new transaction, and completes once it has committed.</summary>
    /// <typeparam name="TResult">What it answers; stored like a state when it has a name.</typeparam>
    /// <param name="work">Calls grain methods that have <c>[Transaction(TransactionOption.Join)]</c> or <c>CreateOrJoin</c>, and awaits
    /// them all. It is run again when it loses a lock. What it throws aborts the transaction, and is thrown here.</param>
    /// <param name="operation">Names it throughout the application. The same one again changes nothing and gets the first result, in either
    /// site, for <c>Strong:ResultRetention</c>. Only a commit is remembered.</param>
    /// <param name="cancellationToken">Keeps it from committing, unless that has begun.</param>
    /// <exception cref="TransactionRefusedException">Not applied.</exception>
    /// <exception cref="ConflictException">The operation's id was used for another transaction; not applied.</exception>
    /// <exception cref="OutcomeUnknownException">It may have committed. Repeat it under the same operation, or settle it.</exception>
    Task<TResult> RunAsync<TResult>(Func<Task<TResult>> work, Operation operation = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Says whether a transaction has committed within <c>Strong:ResultRetention</c>. If it has not, attempts that are under way are
    /// aborted, so that the answer stays true until <see cref="RunAsync"/> begins another under that id.
    /// </summary>
    /// <param name="id">Its operation's id; or the <c>TransactionId</c> of an <c>OrleansTransactionInDoubtException</c>.</param>
    /// <exception cref="ActiveActiveException">Its coordinator cannot be reached now. Ask again.</exception>
    Task<bool> SettleAsync(OperationId id);

    /// <summary>The same, with the result of a transaction that has a name.</summary>
    /// <exception cref="ConflictException">It has another kind of result, or none.</exception>
    /// <inheritdoc cref="SettleAsync(OperationId)"/>
    Task<(bool IsCommitted, TResult? Result)> SettleAsync<TResult>(OperationId id);

    /// <summary>Only looks: it writes nothing and ends nothing, so a transaction that has not committed still may.</summary>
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

    /// <summary>Whether the same transaction may well commit when it is repeated.</summary>
    public bool IsTransient => Reason is TransactionRefusal.Contention or TransactionRefusal.Interrupted;
}

/// <summary>Why a transaction was aborted.</summary>
public enum TransactionRefusal
{
    /// <summary>It lost a lock, or did not get one. <see cref="IStrongTransactions"/> has tried again before it says so.</summary>
    Contention = 0,

    /// <summary>An owner did not answer, or somebody settled the transaction while it was under way.</summary>
    Interrupted = 1,

    /// <summary>It has more states than <c>Strong:MaxTransactionStates</c>, or a state or its result has too many bytes.</summary>
    TooLarge = 2,

    /// <summary>It took longer than <c>Strong:TransactionTimeout</c>.</summary>
    TooLong = 3,

    /// <summary>It used a state that cannot be locked and undone, such as replicated state. The message names it.</summary>
    CannotTakePart = 4,
}
