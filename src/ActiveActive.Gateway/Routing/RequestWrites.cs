using ActiveActive.Operations;
using ActiveActive.Transactions;
using Orleans.Serialization.Invocation;
using Orleans.Transactions;

namespace ActiveActive.Gateway.Routing;

/// <summary>
/// Knows whether any grain call of one HTTP request may have changed something. A refusal speaks only of its own call, so the request is
/// <em>not applied</em> only if none did. Safe for concurrent use.
/// </summary>
internal sealed class RequestWrites
{
    /// <summary>Writes that are in flight, answered, or failed with an unknown outcome.</summary>
    private int _possible;

    /// <summary>Those of them that a repeated request would apply again, whatever its <c>Idempotency-Key</c>.</summary>
    private int _unkeyed;

    /// <summary>
    /// Whether a call that is not read-only takes effect by itself. The calls of a transaction do not: only its commit does.
    /// </summary>
    public static bool TakesEffect(IInvokable request)
    {
        if (request is TransactionRequestBase call)
            return call.IsAmbientTransactionSuppressed || TransactionContext.GetTransactionInfo() is null;
        return !TransactionCalls.IsOfAnyProtocol(request)
            || request.GetMethodName() is nameof(ITransactionCoordinator.CommitAsync) or "PrepareAndCommit";
    }

    /// <summary>Whether a failed call is known to have changed nothing.</summary>
    public static bool IsRefusal(Exception error) =>
        TransactionFailures.Translate(error) is ActiveActiveException { Outcome: CallOutcome.NotApplied };

    /// <summary>A write is about to be sent.</summary>
    /// <param name="hasKey">Whether the request has an <c>Idempotency-Key</c>, and the call an operation id.</param>
    public void Begun(bool hasKey) => Add(1, hasKey);

    /// <summary>One of them was refused.</summary>
    public void Refused(bool hasKey) => Add(-1, hasKey);

    /// <summary>The problem, with an outcome and advice that are true for the whole request.</summary>
    public Problem Complete(Problem problem)
    {
        if (Volatile.Read(ref _possible) == 0) return problem;
        var whole = ProblemMap.AfterWrites(problem);
        return whole.Type == ErrorSlugs.OutcomeUnknown && Volatile.Read(ref _unkeyed) == 0
            ? whole with { Detail = $"{whole.Detail} Repeat it with the same Idempotency-Key." } : whole;
    }

    private void Add(int writes, bool hasKey)
    {
        if (!hasKey) Interlocked.Add(ref _unkeyed, writes);
        Interlocked.Add(ref _possible, writes);
    }
}
