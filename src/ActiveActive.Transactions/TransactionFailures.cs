using Orleans.Transactions;

namespace ActiveActive.Transactions;

/// <summary>Maps transaction failures to and from Orleans'.</summary>
internal static class TransactionFailures
{
    public static TransactionRefusedException LockLost(object state) => new(
        TransactionRefusal.Contention,
        $"the transaction has lost its lock on {state}: an older one needed it, it took too long or has ended, or the state changed "
        + "owners. Retry the transaction.");

    /// <summary>Orleans' own messages name silos and types, so they stay in the inner exception.</summary>
    public static TransactionRefusedException Unreachable(object what, Exception cause) => new(
        TransactionRefusal.Interrupted,
        $"the transaction was aborted, because {what} did not answer. Retry it."
        + (cause is ActiveActiveException { Outcome: CallOutcome.NotApplied } ? $" The cause: {cause.Message}" : string.Empty), cause);

    /// <summary>A transient refusal, as the exception that Orleans programs retry on.</summary>
    public static OrleansTransactionTransientFailureException Transient(string id, Exception refusal) =>
        refusal is TransactionRefusedException { Reason: TransactionRefusal.Contention }
            ? new OrleansBrokenTransactionLockException(id, refusal.Message, refusal)
            : new OrleansTransactionTransientFailureException(id, refusal.Message, refusal);

    /// <summary>Inside a transaction, rejects a state that cannot be locked or rolled back.</summary>
    /// <param name="kind">Its kind, as declared.</param>
    /// <param name="state">Its name.</param>
    /// <param name="grain">Its grain.</param>
    /// <param name="remedy">What to do instead.</param>
    public static void RefuseWithin(string kind, string state, IGrainContext grain, string remedy)
    {
        if (TransactionContext.GetTransactionInfo() is null) return;
        throw new TransactionRefusedException(
            TransactionRefusal.CannotTakePart, $"{kind} '{state}' of {grain.GrainId} cannot take part in a transaction. {remedy}");
    }

    /// <summary>Translates an Orleans transaction failure to ours; returns any other unchanged.</summary>
    public static Exception Translate(Exception error) => error switch
    {
        OrleansTransactionInDoubtException => error.InnerException as OutcomeUnknownException ?? new OutcomeUnknownException(error.Message),
        OrleansTransactionTransientFailureException { InnerException: null } =>
            new TransactionRefusedException(TransactionRefusal.Contention, error.Message, error),
        // Also thrown for a call that was retried after an unanswered attempt.
        OrleansOrphanCallException => new TransactionRefusedException(
            TransactionRefusal.Interrupted, "the transaction was aborted: one of its calls was not answered, or not awaited.", error),
        OrleansTransactionAbortedException { InnerException: { } cause } => OfAborted(cause),
        _ => error,
    };

    /// <summary>Why an attempt was aborted. Whatever outcome its calls report, none of them changed anything.</summary>
    public static Exception OfAborted(Exception cause) => cause switch
    {
        // The redirect concerns a different grain than the one called.
        NotOwnerException => new OwnerUnreachableException($"a state of the transaction is changing owners: {cause.Message}", cause),
        ActiveActiveException { Outcome: CallOutcome.NotApplied } => cause,
        OrleansTransactionAbortedException => Translate(cause),
        ActiveActiveException or TimeoutException or OrleansMessageRejectionException or SiloUnavailableException =>
            Unreachable("one of its grains", cause),
        _ => cause,
    };
}
