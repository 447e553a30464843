using Orleans.Runtime.Messaging;
using Orleans.Transactions;

namespace ActiveActive.Tests.Strong;

/// <summary>A caller that retries when the failure says it is safe.</summary>
internal static class Retry
{
    /// <summary>Repeats an idempotent call while its owner is away or changing. Any other failure fails the test.</summary>
    public static Task<T> UntilOwnedAsync<T>(Func<Task<T>> call) => WhileAsync(call, IsUnavailable);

    /// <summary>Whether a failure says that a silo, a store or the arbiter could not be reached.</summary>
    public static bool IsUnavailable(Exception error) => error switch
    {
        TransactionRefusedException refused => refused.IsTransient,
        ActiveActiveException ours => ours.Slug
            is ErrorSlugs.NotOwnerReachable or ErrorSlugs.ArbiterUnreachable or ErrorSlugs.SiteUnavailable or ErrorSlugs.OutcomeUnknown,
        TimeoutException or SiloUnavailableException or OrleansMessageRejectionException or ConnectionFailedException => true,
        OrleansTransactionTransientFailureException or OrleansTransactionInDoubtException or OrleansOrphanCallException => true,
        // Orleans wraps what a transaction or a storage provider throws.
        OrleansException { InnerException: { } cause } => IsUnavailable(cause),
        _ => false,
    };

    /// <summary>Repeats an idempotent call while it fails in a way that may pass.</summary>
    public static async Task<T> WhileAsync<T>(Func<Task<T>> call, Func<Exception, bool> mayPass)
    {
        using var limit = new CancellationTokenSource(StrongWorld.Limit);
        Exception? last = null;
        while (!limit.IsCancellationRequested)
        {
            try
            {
                return await call().WaitAsync(limit.Token);
            }
            catch (Exception error) when (mayPass(error) && !limit.IsCancellationRequested)
            {
                last = error;
                await Task.Delay(20); // a caller's back-off, not a wait for something
            }
            catch (OperationCanceledException)
            {
                break;
            }
        }

        throw new TimeoutException(
            $"not answered within {StrongWorld.Limit}; the last failure: {last?.ToString() ?? "none, the call hangs"}");
    }
}
