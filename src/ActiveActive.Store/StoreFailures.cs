using System.ComponentModel;
using System.Net.Sockets;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>Derives a store call's outcome from how it failed. Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoreFailures
{
    /// <summary>
    /// Error prefixes meaning that the server did not start the request: it restarted and forgot the script, is still loading its log, is
    /// busy with another script, has not authenticated or authorized the caller, or the key is on or moving to another cluster node. A
    /// script denied a permission halfway fails with <c>ERR</c>.
    /// </summary>
    private static readonly string[] NotRun =
    [
        "NOSCRIPT ", "LOADING ", "BUSY ", "NOAUTH ", "WRONGPASS ", "NOPERM ", "MOVED ", "Key has MOVED ", "ASK ", "TRYAGAIN ", "CROSSSLOT ",
        "CLUSTERDOWN ", "MASTERDOWN ",
    ];

    /// <summary>
    /// Prefixes of errors that mean that the server takes no writes: it is full, its disk fails, it has too few replicas, or it is a
    /// replica. Such an error hits a script's first write or none: the condition does not change while a script runs, and a script that
    /// has written may go on.
    /// </summary>
    private static readonly string[] TakesNoWrites = ["OOM ", "MISCONF ", "NOREPLICAS ", "READONLY "];

    /// <summary>Only a script that has written nothing can be killed.</summary>
    private const string Ended = "ERR Script killed by user";

    /// <summary>Garnet returns this both for a script and for a command inside it.</summary>
    private const string Ambiguous = "NOPERM this user has no permissions to run the command";

    /// <summary>
    /// Errors from a previously checked server that is no longer the right one; for a cluster, the client library uses its own wording.
    /// </summary>
    private static readonly string[] Elsewhere = ["NOSCRIPT ", "READONLY ", "MASTERDOWN ", "MOVED ", "Key has MOVED "];

    /// <summary>What is known of a call's effect.</summary>
    /// <param name="failure">How the call failed.</param>
    /// <returns><see cref="CallOutcome.NotApplied"/> only if it was not sent, or the server reports that none of it ran.</returns>
    public static CallOutcome OutcomeOf(Exception failure) => failure switch
    {
        // The status alone is not enough: it changes only after the write, and a timeout or a broken connection can come in between.
        RedisConnectionException
        {
            CommandStatus: CommandStatus.WaitingToBeSent, FailureType: ConnectionFailureType.UnableToResolvePhysicalConnection,
        } => CallOutcome.NotApplied,
        // In a cluster: the target of a redirect could not be reached.
        RedisConnectionException { FailureType: ConnectionFailureType.UnableToConnect } => CallOutcome.NotApplied,
        RedisServerException server => OutcomeOf(server.Message),
        _ => CallOutcome.Unknown,
    };

    /// <summary>
    /// Whether the store failed, and not its caller. A connection that breaks in the middle of an answer surfaces as the operating
    /// system's error.
    /// </summary>
    internal static bool IsOfTheStore(Exception failure) => failure is RedisException or TimeoutException or IOException or SocketException;

    /// <summary>
    /// Wraps an error as a connection error. When a connection ends mid-reply, the client library rethrows whatever its internals threw,
    /// even a cancellation that would look like the caller's own.
    /// </summary>
    internal static Exception OfConnection(Exception failure) => failure is RedisException or TimeoutException
        ? failure
        : new RedisConnectionException(
            ConnectionFailureType.InternalFailure, CommandFlags.CommandRetryNever,
            $"the connection was closed: {failure.Message}", failure);

    /// <summary>
    /// Whether nothing ran because the server is the wrong one, has changed, or is disconnected. If so, it is worth looking for the server
    /// again.
    /// </summary>
    internal static bool IsElsewhere(Exception failure) => failure switch
    {
        RedisConnectionException connection => OutcomeOf(connection) == CallOutcome.NotApplied,
        RedisServerException server => BeginsWith(server.Message, Elsewhere),
        _ => false,
    };

    /// <summary>What is known of a call's effect.</summary>
    /// <param name="answer">The server's error reply, from the first word.</param>
    public static CallOutcome OutcomeOf(ReadOnlySpan<char> answer) =>
        (BeginsWith(answer, NotRun) && !answer.StartsWith(Ambiguous, StringComparison.Ordinal)) || BeginsWith(answer, TakesNoWrites)
        || answer.StartsWith(Ended, StringComparison.Ordinal)
            ? CallOutcome.NotApplied : CallOutcome.Unknown;

    private static bool BeginsWith(ReadOnlySpan<char> answer, string[] words)
    {
        foreach (var word in words)
            if (answer.StartsWith(word, StringComparison.Ordinal)) return true;
        return false;
    }
}
