using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>
/// Turns a failure of replicated state into a well-known error without an inner exception, since callers cannot load the types of the
/// store's client. The cause is in the log.
/// </summary>
internal static class ToldFailures
{
    /// <summary>Waits for a change.</summary>
    public static async Task<bool> TellAsync(Task<bool> change)
    {
        try
        {
            return await change;
        }
        catch (ActiveActiveException error) when (Told(error) is { } told)
        {
            throw told;
        }
    }

    /// <summary>
    /// Waits for a grain call. Only failures of the store are replaced: callers may rely on the type of every other error.
    /// </summary>
    public static async Task TellAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (ActiveActiveException error)
            when (error is StoreException or SiteUnavailableException or OutcomeUnknownException && Told(error) is { } told)
        {
            throw told;
        }
    }

    /// <summary>Waits for an operator's request. The store client's message goes only to the log.</summary>
    public static async Task TellOperatorAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (StoreException error) when (error.InnerException is not (null or RedisServerException))
        {
            const string Silent = "the site's store does not answer.";
            throw error.Outcome == CallOutcome.NotApplied ? new SiteUnavailableException(Silent) : new OutcomeUnknownException(Silent);
        }
        catch (ActiveActiveException error)
            when (error is StoreException or SiteUnavailableException or OutcomeUnknownException && Told(error) is { } told)
        {
            throw told;
        }
    }

    /// <summary>The replacement; null for an error that can be passed on as it is.</summary>
    internal static ActiveActiveException? Told(ActiveActiveException error) => error switch
    {
        StateTooLargeException => new ConflictException($"it would hold more than fits: {error.Message}"),
        { Outcome: CallOutcome.Applied } => null,
        { InnerException: null } when error.GetType().Assembly == typeof(ActiveActiveException).Assembly => null,
        { Outcome: CallOutcome.NotApplied } => new SiteUnavailableException($"{error.Message} Nothing was changed. Try again."),
        _ => new OutcomeUnknownException($"{error.Message} It may have been applied. Retry with the same operation id."),
    };
}
