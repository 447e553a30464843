using ActiveActive.Store;
using Npgsql;

namespace ActiveActive.PostgreSql;

/// <summary>Derives a call's outcome from how it failed. Pure.</summary>
internal static class PostgresFailures
{
    /// <summary>Raised by <c>aa.require</c>, whose message ends with the actual one.</summary>
    public const string OtherIncarnation = "AA002";

    /// <summary>Raised by <c>aa.count_write</c>.</summary>
    public const string Behind = "AA003";

    /// <param name="error">What the driver threw.</param>
    /// <param name="mayHaveWritten">Whether the call writes, and may have been sent.</param>
    public static StoreException Of(Exception error, bool mayHaveWritten)
    {
        Exception cause = error is PostgresException answer
            ? new StoreRejectionException(answer.SqlState, answer.MessageText, TroubleOf(answer.SqlState))
            : new IOException(error is OperationCanceledException ? "no connection in time" : error.GetBaseException().Message);
        return mayHaveWritten && !IsRolledBack(error)
            ? new(CallOutcome.Unknown, $"a write was sent to the store and its outcome is unknown: {cause.Message}.", cause)
            : new(CallOutcome.NotApplied, $"the store is unreachable or rejects the call, which changed nothing: {cause.Message}.", cause);
    }

    /// <summary>Whether the server is another one than was admitted, a standby, or one without the schema.</summary>
    /// <remarks>Preparing a statement comes before <c>aa.enter</c>, and fails with an internal error on a type of another server.</remarks>
    public static bool IsElsewhere(StoreException error) => error.Outcome == CallOutcome.NotApplied
        && (error.InnerException as StoreRejectionException)?.Code
            is "AA001" or "0A000" or "25006" or "26000" or "3F000" or ['4', '2', ..] or PostgresErrorCodes.InternalError;

    /// <summary>Whether it is about the values: bad data, a constraint, a limit, or what a user's function has raised.</summary>
    public static bool IsOfARow(Exception error) => error.InnerException is StoreRejectionException { Code: { Length: 5 } code }
        && code[..2] is "22" or "23" or "2F" or "38" or "39" or "54" or "P0";

    /// <summary>Whether the server had no room for a write, or could not reach its disk.</summary>
    public static bool IsOfTheDisk(Exception error) =>
        error.InnerException is StoreRejectionException { Code: PostgresErrorCodes.DiskFull or PostgresErrorCodes.IoError };

    /// <summary>A session may end after its commit, and a pooler reports a server that it has lost as an error.</summary>
    private static bool IsRolledBack(Exception error) =>
        error is PostgresException { InvariantSeverity: "ERROR", SqlState: not (['0', '8', ..] or ['5', '7', 'P', ..] or "40003") };

    private static StoreTrouble TroubleOf(string state) => state switch
    {
        PostgresErrorCodes.DiskFull => new("is full", "give it more disk, and look for old transactions and replication slots"),
        PostgresErrorCodes.LockNotAvailable => new("has a locked table", "find who holds it in pg_locks, and end that"),
        PostgresErrorCodes.TooManyConnections => new("has too many connections", "raise its max_connections, or use pgbouncer"),
        PostgresErrorCodes.CannotConnectNow => new("is starting or stopping", "wait"),
        PostgresErrorCodes.QueryCanceled => new("takes too long", "look for locks in pg_stat_activity, and check its disk"),
        PostgresErrorCodes.InvalidCatalogName => new("has no such database", "create it, or check Store:ConnectionString"),
        ['2', '8', ..] => new("rejects the silos' credentials", "check the password in Store:ConnectionString or Store:PasswordFile"),
        _ => new("takes no writes", "check the silos' logs and its own"),
    };
}
