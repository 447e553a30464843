using System.Net.Sockets;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>Tells what became of a call to a store from the way it failed. Pure.</summary>
public static class StoreFailures
{
    /// <summary>
    /// Prefixes of errors that mean that the server did not start the request: it restarted and forgot the script, is still loading its
    /// log, is busy with another script, has not authenticated or authorized the caller, or another server of its cluster has or is
    /// getting the key. A script that is refused half-way for lack of a right fails with <c>ERR</c>.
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

    /// <summary>Only a script that has written nothing can be ended.</summary>
    private const string Ended = "ERR Script killed by user";

    /// <summary>What Garnet says both of a script and of what it meets in it.</summary>
    private const string Ambiguous = "NOPERM this user has no permissions to run the command";

    /// <summary>
    /// Those that a server which was looked at before gives when it is not the one to ask any more; of a cluster the client library says so
    /// in its own words.
    /// </summary>
    private static readonly string[] Elsewhere = ["NOSCRIPT ", "READONLY ", "MASTERDOWN ", "MOVED ", "Key has MOVED "];

    /// <summary>What is known of a call's effect.</summary>
    /// <param name="failure">How the call failed.</param>
    /// <returns><see cref="CallOutcome.NotApplied"/> only when it was not sent, or the server says that it ran nothing of it.</returns>
    public static CallOutcome OutcomeOf(Exception failure) => failure switch
    {
        RedisConnectionException { CommandStatus: CommandStatus.WaitingToBeSent } => CallOutcome.NotApplied,
        RedisTimeoutException { Commandstatus: CommandStatus.WaitingToBeSent } => CallOutcome.NotApplied,
        // Of a cluster: the server that another one named could not be reached to ask it.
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
    /// Wraps an error as one of the connection. When a connection ends in the middle of an answer, the client library throws whatever its
    /// parts threw, even a cancellation that would look like the caller's own.
    /// </summary>
    internal static Exception OfConnection(Exception failure) => failure is RedisException or TimeoutException
        ? failure
        : new RedisConnectionException(ConnectionFailureType.InternalFailure, $"the connection ended meanwhile: {failure.Message}", failure);

    /// <summary>
    /// Whether nothing was done because the server is not the one to ask, or not the one it was, or there is no connection to it any more:
    /// then it is worth looking for it again.
    /// </summary>
    internal static bool IsElsewhere(Exception failure) => failure switch
    {
        RedisConnectionException connection => OutcomeOf(connection) == CallOutcome.NotApplied,
        RedisServerException server => BeginsWith(server.Message, Elsewhere),
        _ => false,
    };

    /// <summary>What is known of a call's effect.</summary>
    /// <param name="answer">The error the server answered, from its first word on.</param>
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
