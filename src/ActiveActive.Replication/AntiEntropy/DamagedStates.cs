using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Triggers the repair of states that were damaged in the store. A grain repairs its state whenever it reads it, from its own memory and
/// from the other sites; this class only tells it to read. Thread-safe.
/// </summary>
internal sealed partial class DamagedStates(
    StoreConnection connection, GrainMerger merger, StopSignal stop, ILogger<AntiEntropyAgent> logger)
{
    private const string ReadAgainRequest = "aa.read-again";

    /// <summary>Whether the current call asks for a state to be reread.</summary>
    /// <param name="state">Its key in the store.</param>
    public static bool IsToBeReadAgain(string state) => HiddenContext.Get(ReadAgainRequest) as string == state;

    /// <summary>Makes a grain reread a damaged state, which repairs it.</summary>
    /// <param name="key">The state's key in the store.</param>
    /// <param name="theirs">Another site's copy; schema 0 for none.</param>
    /// <returns>False if the stored state is still not intact; the log says why.</returns>
    public async Task<bool> MendAsync(string key, EncodedDelta theirs = default)
    {
        try
        {
            if (!connection.Keys.TryParse(key, out var grain, out var state) || merger.Reach(grain) is not { } replica)
            {
                LogNotMended(logger, key, "no grain class of this site has such a state");
                return false;
            }

            RequestContext.Set(ReadAgainRequest, key);
            if (theirs.Schema > 0) MissingStates.SendWithCall(key, theirs);
            await replica.Merge(
                state, theirs.Schema > 0 ? [theirs] : [], connection.Store.IncarnationOf(connection.Keys.PartitionFor(grain)));
            return (await connection.Store.Digests.ReadCheckedAsync(key, stop.Token)).IsSound;
        }
        catch (Exception error) when (error is ActiveActiveException or OrleansException or TimeoutException or OperationCanceledException)
        {
            LogNotMended(logger, key, error.Message);
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{State} is damaged in this site's store and was not mended now: {Reason}")]
    private static partial void LogNotMended(ILogger logger, string state, string reason);
}
