using System.Net.Sockets;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Tests.Store;

/// <summary>S5: "not applied" is reported exactly when it is known.</summary>
public sealed class StoreFailuresTests
{
    [Theory]
    [InlineData("LOADING Redis is loading the dataset in memory", CallOutcome.NotApplied)]
    [InlineData("BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.", CallOutcome.NotApplied)]
    [InlineData("NOSCRIPT No matching script. Please use EVAL.", CallOutcome.NotApplied)]
    [InlineData("NOAUTH Authentication required.", CallOutcome.NotApplied)]
    [InlineData("READONLY You can't write against a read only replica. script: 1f, on @user_script:7.", CallOutcome.NotApplied)]
    [InlineData("OOM command not allowed when used memory > 'maxmemory'. script: 1f, on @user_script:7.", CallOutcome.NotApplied)]
    [InlineData("MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk.", CallOutcome.NotApplied)]
    [InlineData("NOREPLICAS Not enough good replicas to write. script: 1f, on @user_script:1.", CallOutcome.NotApplied)]
    [InlineData("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.", CallOutcome.NotApplied)]
    [InlineData("CLUSTERDOWN Hash slot not served", CallOutcome.NotApplied)]
    [InlineData("TRYAGAIN Multiple keys request during rehashing of slot", CallOutcome.NotApplied)]
    [InlineData("ASK 3999 127.0.0.1:6381", CallOutcome.NotApplied)]
    [InlineData("CROSSSLOT Keys in request don't hash to the same slot", CallOutcome.NotApplied)]
    [InlineData("WRONGPASS invalid username-password pair or user is disabled.", CallOutcome.NotApplied)]
    [InlineData("NOPERM this user has no permissions to run the 'evalsha' command", CallOutcome.NotApplied)]
    [InlineData("NOPERM this user has no permissions to access one of the keys used as arguments", CallOutcome.NotApplied)]
    [InlineData("ERR Script killed by user with SCRIPT KILL... script: 1f, on @user_script:1.", CallOutcome.NotApplied)]
    // Errors in mid-script, which may have written already, as Redis and Garnet word them.
    [InlineData("ERR The user executing the script can't run this command or subcommand script: 1f, on @user_script:1.",
        CallOutcome.Unknown)]
    [InlineData("NOPERM this user has no permissions to run the command", CallOutcome.Unknown)]
    [InlineData("WRONGTYPE Operation against a key holding the wrong kind of value script: 1f, on @user_script:1.", CallOutcome.Unknown)]
    [InlineData("ERR user_script:3: LOADING is only a word here", CallOutcome.Unknown)]
    [InlineData("LOADINGS", CallOutcome.Unknown)]
    [InlineData("", CallOutcome.Unknown)]
    public void ServerError_ByItsFirstWord_SaysWhatIsKnown(string answer, CallOutcome expected) =>
        Assert.Equal(expected, StoreFailures.OutcomeOf(new RedisServerException(RedisErrorKind.Unknown, CommandFlags.None, answer)));

    /// <summary>How the client library reports a break in mid-reply.</summary>
    [Fact]
    public void Connection_BrokenAsTheSystemTellsIt_IsAFailureOfTheStore()
    {
        var reset = new IOException("Connection reset by peer", new SocketException((int)SocketError.ConnectionReset));

        Assert.True(StoreFailures.IsOfTheStore(reset));
        Assert.True(StoreFailures.IsOfTheStore(reset.InnerException!));
        Assert.Equal(CallOutcome.Unknown, StoreFailures.OutcomeOf(reset));
        Assert.False(StoreFailures.IsOfTheStore(new InvalidOperationException("a bug")));
    }

    [Fact]
    public void Connection_EndsInTheMiddle_IsUnknownWhateverTheLibraryThrew()
    {
        Exception[] thrown =
            [new TaskCanceledException(), new InvalidOperationException("Reading is not allowed after reader was completed.")];
        foreach (var failure in thrown.Select(StoreFailures.OfConnection))
        {
            Assert.True(StoreFailures.IsOfTheStore(failure));
            Assert.Equal(CallOutcome.Unknown, StoreFailures.OutcomeOf(failure));
            Assert.False(StoreFailures.IsElsewhere(failure));
        }

        var own = new RedisTimeoutException(CommandFlags.None, "late", CommandStatus.WaitingToBeSent);
        Assert.Same(own, StoreFailures.OfConnection(own));
    }

    [Fact]
    public void Connection_LostOrSlow_IsKnownOnlyBeforeSending()
    {
        Assert.Equal(CallOutcome.NotApplied,
            StoreFailures.OutcomeOf(new RedisConnectionException(
                ConnectionFailureType.UnableToResolvePhysicalConnection, CommandFlags.None, "none", null, CommandStatus.WaitingToBeSent)));
        Assert.Equal(CallOutcome.Unknown,
            StoreFailures.OutcomeOf(new RedisConnectionException(
                ConnectionFailureType.SocketClosed, CommandFlags.None, "gone", null, CommandStatus.WaitingToBeSent)));
        Assert.Equal(CallOutcome.Unknown,
            StoreFailures.OutcomeOf(new RedisConnectionException(
                ConnectionFailureType.SocketClosed, CommandFlags.None, "gone", null, CommandStatus.Sent)));
        Assert.Equal(CallOutcome.NotApplied,
            StoreFailures.OutcomeOf(new RedisConnectionException(
                ConnectionFailureType.UnableToConnect, CommandFlags.None, "a server named by another is away")));
        Assert.Equal(CallOutcome.Unknown,
            StoreFailures.OutcomeOf(new RedisTimeoutException(CommandFlags.None, "late", CommandStatus.WaitingToBeSent)));
        Assert.Equal(CallOutcome.Unknown,
            StoreFailures.OutcomeOf(new RedisTimeoutException(CommandFlags.None, "late", CommandStatus.WaitingInBacklog)));
        Assert.Equal(CallOutcome.Unknown, StoreFailures.OutcomeOf(new TimeoutException()));
    }
}
