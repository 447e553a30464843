using System.Data.Common;
using ActiveActive.Operations;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace ActiveActive.Membership;

/// <summary>The SQL membership database of a site, as configured for silo and gateway: this file is compiled into both. Pure.</summary>
/// <param name="Invariant">Orleans' name for the kind of database.</param>
/// <param name="ConnectionString">The connection string, with caps where the configured one had none.</param>
internal sealed record MembershipDatabase(string Invariant, string ConnectionString)
{
    /// <summary>Invariant of PostgreSQL.</summary>
    public const string PostgreSql = "Npgsql";

    /// <summary>Invariant under which Orleans loads Microsoft.Data.Sqlite.</summary>
    public const string Sqlite = "System.Data.SQLite";

    /// <summary>Reads a connection string.</summary>
    /// <param name="invariant">Kind of the database.</param>
    /// <param name="connectionString">As it was configured.</param>
    /// <param name="program">The application name reported to the database.</param>
    /// <param name="maxPoolSize">Maximum connections, unless the string overrides it.</param>
    /// <param name="timeoutSeconds">Command and connection timeout, unless the string overrides it.</param>
    /// <exception cref="ArgumentException">It is invalid; the message says why, without repeating the connection string.</exception>
    public static MembershipDatabase Read(string invariant, string connectionString, string program, int maxPoolSize, int timeoutSeconds) =>
        invariant switch
        {
            PostgreSql => new(invariant, ReadPostgreSql(connectionString, program, maxPoolSize, timeoutSeconds)),
            Sqlite => new(invariant, ReadSqlite(connectionString, timeoutSeconds)),
            _ => throw new ArgumentException($"the invariant is '{PostgreSql}' or '{Sqlite}'."),
        };

    /// <summary>
    /// Checks a valid connection string against the rule. TLS without certificate validation does not stop a man in the middle.
    /// </summary>
    public static void Check(PlainTextRule rule, string key, string invariant, string connectionString)
    {
        if (invariant != PostgreSql || connectionString.Length == 0) return;
        var read = new NpgsqlConnectionStringBuilder(connectionString);
        rule.Check(
            key, connectionString, read.Host!.Split(',', StringSplitOptions.TrimEntries),
            read.SslMode is SslMode.VerifyCA or SslMode.VerifyFull,
            "add SSL Mode=VerifyFull, and Root Certificate=FILE for a private CA");
    }

    private static string ReadPostgreSql(string connectionString, string program, int maxPoolSize, int timeoutSeconds)
    {
        var builder = new NpgsqlConnectionStringBuilder(connectionString);
        if (string.IsNullOrEmpty(builder.Host)) throw new ArgumentException("it has no Host.");
        var given = new DbConnectionStringBuilder { ConnectionString = connectionString };
        if (!Names(given, "Maximum Pool Size", "MaxPoolSize")) builder.MaxPoolSize = maxPoolSize;
        if (!Names(given, "Timeout")) builder.Timeout = timeoutSeconds;
        if (!Names(given, "Command Timeout", "CommandTimeout")) builder.CommandTimeout = timeoutSeconds;
        if (!Names(given, "Application Name", "ApplicationName")) builder.ApplicationName = program;
        return builder.ConnectionString;
    }

    private static string ReadSqlite(string connectionString, int timeoutSeconds)
    {
        var builder = new SqliteConnectionStringBuilder(connectionString);
        if (builder.DataSource.Length == 0) throw new ArgumentException("it has no Data Source.");
        if (builder.DataSource == ":memory:" || builder.Mode == SqliteOpenMode.Memory)
            throw new ArgumentException("an in-memory database is not shared with other processes; name a file as Data Source.");
        var given = new DbConnectionStringBuilder { ConnectionString = connectionString };
        if (!Names(given, "Default Timeout", "Command Timeout")) builder.DefaultTimeout = timeoutSeconds;
        return builder.ConnectionString;
    }

    private static bool Names(DbConnectionStringBuilder given, params ReadOnlySpan<string> keywords)
    {
        foreach (var keyword in keywords)
            if (given.ContainsKey(keyword)) return true;
        return false;
    }
}
