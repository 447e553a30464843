using Orleans.Serialization.Invocation;
using Orleans.Transactions;

namespace ActiveActive.Transactions;

/// <summary>What a grain call is to a transaction.</summary>
internal static class TransactionCalls
{
    /// <summary>Whether it goes to a coordinator or a participant, and not to the application.</summary>
    public static bool IsOfProtocol(IInvokable request) =>
        request is IRequest && request.GetInterfaceType() is var of
        && (of == typeof(ITransactionParticipant) || of == typeof(ITransactionCoordinator));

    /// <summary>Whether it is a message of a transaction protocol, ours or Orleans'.</summary>
    public static bool IsOfAnyProtocol(IInvokable request) => request.GetInterfaceType().Assembly is var of
        && (of == typeof(ITransactionCoordinator).Assembly || of == typeof(TransactionInfo).Assembly);

    /// <summary>Whether it becomes part of its caller's transaction, if there is one.</summary>
    public static bool Joins(IInvokable request) => request is TransactionRequestBase { IsAmbientTransactionSuppressed: false };

    /// <summary>Whether others may be waiting for the transaction that makes a call. Such a call waits for nobody.</summary>
    public static bool HoldsLocks(IInvokable request) =>
        IsOfProtocol(request) || (Joins(request) && TransactionContext.GetTransactionInfo() is not null);

    /// <summary>A rejection does not carry the call's transaction, so Orleans would count the call as still running, and abort.</summary>
    public static void CountAsAnswered(IInvokable request)
    {
        if (Joins(request) && TransactionContext.GetTransactionInfo() is { } attempt) attempt.Join(new(attempt));
    }

    /// <summary>
    /// A failure of a call to a method with <c>[Transaction]</c>, as the exception that Orleans programs handle: transient if an owner was
    /// away, in doubt if the transaction may have committed. Call it in the caller's context.
    /// </summary>
    /// <returns>The failure itself if it is neither, or the method has no such attribute.</returns>
    public static Exception AsOrleans(IInvokable request, Exception error)
    {
        if (request is not TransactionRequestBase call) return error;
        if (error is OrleansTransactionException)
            return error is OrleansTransactionAbortedException { InnerException: { } cause } aborted
                && aborted.GetType() == typeof(OrleansTransactionAbortedException)
                ? Transient(aborted.TransactionId, TransactionFailures.OfAborted(cause)) ?? error : error;
        if (Joins(call) && TransactionContext.GetTransactionInfo() is { } attempt)
            return Transient(attempt.Id, TransactionFailures.OfAborted(error)) ?? error;
        if (!call.IsTransactionRequired) return error;
        // The transaction would have begun in the called grain, so there is no id to tell.
        return error is OutcomeUnknownException
            ? new OrleansTransactionInDoubtException(string.Empty, error.Message, error) : Transient(string.Empty, error) ?? error;
    }

    private static OrleansTransactionTransientFailureException? Transient(string id, Exception error) =>
        error is NotOwnerException or OwnerUnreachableException or ArbiterUnreachableException or SiteUnavailableException
            or OverloadedException or TransactionRefusedException { IsTransient: true }
            ? TransactionFailures.Transient(id, error) : null;
}
