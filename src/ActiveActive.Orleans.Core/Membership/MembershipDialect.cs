using System.Data.Common;
using ActiveActive.Membership;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace ActiveActive.Silo;

/// <summary>What differs between the databases that can hold membership. Pure but for <see cref="Connect"/>.</summary>
internal sealed class MembershipDialect
{
    /// <summary>Invariant of PostgreSQL.</summary>
    public const string PostgreSql = MembershipDatabase.PostgreSql;

    /// <summary>Invariant under which Orleans loads Microsoft.Data.Sqlite.</summary>
    public const string Sqlite = MembershipDatabase.Sqlite;

    /// <summary>
    /// Maximum connections per silo, unless the connection string says otherwise. Membership needs one or two at a time; three silos and a
    /// gateway at Npgsql's default of 100 each would exhaust a server that allows 100 in all.
    /// </summary>
    private const int MaxPoolSize = 10;

    /// <summary>Seconds a statement or a connection attempt may take, unless the connection string says otherwise.</summary>
    private const int TimeoutSeconds = 5;

    private readonly Func<DbConnection> _connect;

    private MembershipDialect(
        string invariant, string connectionString, string scripts, string begin, Func<string, string> countTables,
        Func<DbConnection> connect)
    {
        Invariant = invariant;
        ConnectionString = connectionString;
        Scripts = scripts;
        BeginExclusive = begin;
        CountTables = countTables;
        _connect = connect;
    }

    /// <summary>The invariant Orleans knows it by.</summary>
    public string Invariant { get; }

    /// <summary>The connection string, with caps where the configured one had none.</summary>
    public string ConnectionString { get; }

    /// <summary>Name of its schema scripts, before <c>-{version}.sql</c>.</summary>
    public string Scripts { get; }

    /// <summary>Begins a transaction that excludes all other silos.</summary>
    public string BeginExclusive { get; }

    /// <summary>Query for whether a table exists: 0 or 1.</summary>
    public Func<string, string> CountTables { get; }

    /// <summary>A new, closed connection.</summary>
    public DbConnection Connect() => _connect();

    /// <summary>Reads the options.</summary>
    /// <exception cref="ArgumentException">The connection string is malformed or incomplete; the message says how, without repeating
    /// it.</exception>
    public static MembershipDialect Create(string invariant, string connectionString)
    {
        var text = MembershipDatabase.Read(invariant, connectionString, "activeactive-silo", MaxPoolSize, TimeoutSeconds).ConnectionString;
        // PostgreSQL's lock ends with the transaction; its number is arbitrary but must be the same in every silo.
        return invariant == PostgreSql
            ? new(invariant, text, "postgresql", "BEGIN; SELECT pg_advisory_xact_lock(4711200110);",
                table => $"SELECT count(to_regclass('{table}'));", () => new NpgsqlConnection(text))
            : new(invariant, text, "sqlite", "BEGIN IMMEDIATE;",
                table => $"SELECT count(*) FROM sqlite_master WHERE name = '{table}';", () => new SqliteConnection(text));
    }
}
