using ActiveActive.Store;
using Orleans.Persistence.Redis;
using Orleans.Storage;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>
/// Classifies a failed storage operation. The Redis provider wraps every failure in one exception, which leaves a caller only "unknown";
/// but a command that was never sent was not applied, and a read changes nothing.
/// </summary>
/// <remarks>This way a site whose store is down reports "not applied", and a gateway can fail the call over at once.</remarks>
internal sealed partial class GuardedGrainStorage(
    IGrainStorage inner, IConnectionMultiplexer store, StoreConnections connections, ILogger<GuardedGrainStorage> logger)
    : NotedGrainStorage
{
    private const string ServerError = $"{nameof(StackExchange)}.{nameof(StackExchange.Redis)}.{nameof(RedisServerException)}: ";

    protected override async Task ReadAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        RequireConnection();
        try
        {
            await inner.ReadStateAsync(stateName, grainId, grainState);
        }
        catch (Exception error) when (error is not ActiveActiveException)
        {
            // No inner exception: the caller has no storage provider to load its types from.
            LogUnreadable(stateName, grainId, error.Message);
            throw new SiteUnavailableException($"the state of {grainId} cannot be read from the site's store.");
        }
    }

    protected override async Task ReplaceAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, bool clears)
    {
        RequireConnection();
        try
        {
            await (clears ? inner.ClearStateAsync(stateName, grainId, grainState) : inner.WriteStateAsync(stateName, grainId, grainState));
        }
        catch (RedisStorageException error)
            when (ServerAnswer(error.Message) is { } answer && StoreFailures.OutcomeOf(answer) == CallOutcome.NotApplied)
        {
            if (answer.StartsWith("READONLY ", StringComparison.Ordinal)) connections.Renew();
            throw new SiteUnavailableException($"the site's store is rejecting writes; nothing was changed ({answer}).");
        }
    }

    /// <summary>The provider keeps only the cause's type and text, at the end of its own message.</summary>
    private static string? ServerAnswer(string message)
    {
        var at = message.LastIndexOf(ServerError, StringComparison.Ordinal);
        return at < 0 ? null : message[(at + ServerError.Length)..];
    }

    [LoggerMessage(1, LogLevel.Error, "State {State} of {Grain} cannot be read: {Reason}")]
    private partial void LogUnreadable(string state, GrainId grain, string reason);

    /// <summary>Nothing is queued while the store is down, so a call rejected here was never sent.</summary>
    private void RequireConnection()
    {
        if (!store.IsConnected) throw new SiteUnavailableException("the site's store cannot be reached; nothing was sent to it.");
    }
}
