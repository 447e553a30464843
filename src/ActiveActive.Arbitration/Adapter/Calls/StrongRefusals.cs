using ActiveActive.Transactions;
using Orleans;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>Which refusals of strong state are worth a retry, and how they reach the caller.</summary>
internal static class StrongRefusals
{
    /// <summary>Whether the owner could not be reached or was busy, so that the same call may succeed later.</summary>
    public static bool IsTemporary(Exception error) =>
        error is OwnerUnreachableException or ArbiterUnreachableException or SiteUnavailableException or OverloadedException;

    /// <summary>
    /// Whether a grain that was given a tick or an event, or one that it called, was unreachable or lost its state mid-call; any other
    /// failure is the grain's own. A timeout is neither: the grain may still be at work.
    /// </summary>
    public static bool IsNotItsOwn(Exception error) => TransactionFailures.Translate(error) switch
    {
        AggregateException several => several.InnerExceptions.Any(IsNotItsOwn),
        NotOwnerException or OutcomeUnknownException or OrleansMessageRejectionException or SiloUnavailableException => true,
        TransactionRefusedException refusal => refusal.IsTransient,
        // So Orleans wraps the failures of a storage provider.
        OrleansException { InnerException: { } cause } wrapped when wrapped.GetType() == typeof(OrleansException) => IsNotItsOwn(cause),
        var other => IsTemporary(other),
    };

    /// <summary>The refusal, or an equivalent one if its type is in an assembly that callers may not have.</summary>
    public static ActiveActiveException ForCallers(this ActiveActiveException refusal) =>
        refusal.GetType().Assembly != typeof(ActiveActiveException).Assembly && refusal.Outcome == CallOutcome.NotApplied
        ? new SiteUnavailableException(refusal.Message) : refusal;

    /// <summary>What the calls are told that wait for a grain which cannot activate; null sends them to its next activation.</summary>
    public static Exception? RejectionFor(ActiveActiveException refusal) => refusal switch
    {
        NotOwnerException { IsBeforeCall: true } to =>
            new NotOwnerException(to.Group, to.OwnerSite, to.OwnerSilo, to.Epoch) { IsBeforeCall = true, IsRejection = true },
        NotOwnerException => null,
        _ => refusal.ForCallers(),
    };

    /// <summary>
    /// A refusal as the response to a request. Within a transaction it carries the transaction: otherwise Orleans would count the call as
    /// still running, and abort even on a redirect.
    /// </summary>
    public static Response ResponseTo(IInvokable request, Exception refusal) =>
        request is TransactionRequestBase { TransactionInfo: { } attempt }
            ? TransactionResponse.Create(Response.FromException(refusal), attempt) : Response.FromException(refusal);
}
