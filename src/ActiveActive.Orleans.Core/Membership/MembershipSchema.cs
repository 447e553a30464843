using System.Data.Common;
using System.Globalization;
using ActiveActive.Operations;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>
/// Migrates the membership database to this silo's schema. Silos may do so concurrently: each runs the whole check in an exclusive
/// transaction, so the others find the work done.
/// </summary>
/// <remarks>Scripts are numbered and never edited once released; the database records the last one applied. A database with a newer schema
/// is rejected, because this silo's queries may no longer be correct on it.</remarks>
internal sealed partial class MembershipSchema(
    MembershipDialect dialect, TimeProvider time, ILogger<MembershipSchema> logger, IOptions<AdoNetClusteringSiloOptions>? orleans = null)
{
    /// <summary>The newest schema version this silo knows.</summary>
    public const int Version = 1;

    private const string Component = "membership";
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Applies what is missing.</summary>
    /// <param name="patience">How long to wait for a database that does not answer yet.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ConfigurationException">The database is newer than this silo.</exception>
    /// <exception cref="HostStartException">The database did not answer in time, or refused the schema.</exception>
    public async Task ApplyAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            try
            {
                // If a server accepts a connection and then stays silent, the client library may ignore its token.
                await ApplyOnceAsync(cancellationToken).WaitAsync(cancellationToken);
                return;
            }
            catch (Exception error) when (error is DbException or IOException or UnauthorizedAccessException)
            {
                var waited = time.GetElapsedTime(started);
                var seconds = waited.TotalSeconds.ToString("0.0", CultureInfo.InvariantCulture);
                if (waited >= patience)
                    throw new HostStartException(
                        $"the database of Membership:ConnectionString ({dialect.Invariant}) cannot be used after "
                        + $"{seconds} s: {error.Message} "
                        + (error is PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege }
                            ? "Allow this user to create tables, or first start a silo whose user can, and grant access to them."
                            : "Start it, or correct the key."), error);
                LogNotYet(error.Message);
            }

            await Task.Delay(RetryInterval, time, cancellationToken);
        }
    }

    /// <summary>Whether a silo has ever begun to join a cluster of this id. Call it after <see cref="ApplyAsync"/>.</summary>
    public async Task<bool> HasClusterAsync(string cluster, CancellationToken cancellationToken)
    {
        await using var connection = Connect();
        await connection.OpenAsync(cancellationToken);
        await using var command = Command(connection, "SELECT 1 FROM OrleansMembershipVersionTable WHERE DeploymentId = @cluster;");
        var parameter = command.CreateParameter();
        parameter.ParameterName = "cluster";
        parameter.Value = cluster;
        command.Parameters.Add(parameter);
        return await command.ExecuteScalarAsync(cancellationToken) is not null;
    }

    private DbConnection Connect() => orleans?.Value.DataSource?.CreateConnection() ?? dialect.Connect();

    private async Task ApplyOnceAsync(CancellationToken cancellationToken)
    {
        await using var connection = Connect();
        await PrepareFileAsync(connection, cancellationToken);
        await ExecuteAsync(connection, dialect.BeginExclusive, cancellationToken);
        // Check first instead of using IF NOT EXISTS, which fails for a user who may not create tables even if they already exist.
        if (await ReadNumberAsync(connection, dialect.CountTables("ActiveActiveSchema"), cancellationToken) == 0)
            await ExecuteAsync(
                connection, "CREATE TABLE ActiveActiveSchema (Component varchar(64) NOT NULL PRIMARY KEY, Version integer NOT NULL);",
                cancellationToken);
        var found = await ReadNumberAsync(
            connection, $"SELECT Version FROM ActiveActiveSchema WHERE Component = '{Component}';", cancellationToken);
        if (found > Version)
            throw new ConfigurationException("Membership:ConnectionString", "(not shown)",
                $"its database has membership schema {found}, this silo knows up to {Version}. Start a silo at least as new "
                + $"as the one that wrote it.");

        // These tables predate the migration: they come from Orleans' own scripts, with matching queries.
        var areKept = found == 0 && await ReadNumberAsync(connection, dialect.CountTables("OrleansMembershipTable"), cancellationToken) > 0;
        if (areKept) LogKept(dialect.Invariant);
        for (var version = areKept ? 2 : found + 1; version <= Version; version++)
        {
            await ExecuteAsync(connection, Script(version), cancellationToken);
            LogApplied(version, dialect.Invariant);
        }

        if (found < Version)
            await ExecuteAsync(connection, string.Create(CultureInfo.InvariantCulture,
                $"DELETE FROM ActiveActiveSchema WHERE Component = '{Component}'; INSERT INTO ActiveActiveSchema (Component, Version) "
                + $"VALUES ('{Component}', {Version});"),
                cancellationToken);
        // Leaving before this line closes the connection, which rolls everything back.
        await ExecuteAsync(connection, "COMMIT;", cancellationToken);
    }

    /// <summary>
    /// Creates the SQLite file and its folder, and permanently enables the write-ahead log, so readers and one writer can run concurrently.
    /// </summary>
    private static async Task PrepareFileAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        if (connection is SqliteConnection file && Path.GetDirectoryName(Path.GetFullPath(file.DataSource)) is { } folder)
            Directory.CreateDirectory(folder);
        await connection.OpenAsync(cancellationToken);
        if (connection is SqliteConnection) await ExecuteAsync(connection, "PRAGMA journal_mode = WAL;", cancellationToken);
    }

    private static async Task<int> ReadNumberAsync(DbConnection connection, string sql, CancellationToken cancellationToken)
    {
        await using var command = Command(connection, sql);
        return Convert.ToInt32(await command.ExecuteScalarAsync(cancellationToken) ?? 0, CultureInfo.InvariantCulture);
    }

    private static async Task ExecuteAsync(DbConnection connection, string sql, CancellationToken cancellationToken)
    {
        await using var command = Command(connection, sql);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private static DbCommand Command(DbConnection connection, string sql)
    {
        var command = connection.CreateCommand();
#pragma warning disable CA2100 // The text comes from this assembly; nothing a caller said is in it.
        command.CommandText = sql;
#pragma warning restore CA2100
        return command;
    }

    private string Script(int version)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"Membership.Sql.{dialect.Scripts}-{version}.sql");
        using var stream = typeof(MembershipSchema).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"the script {name} is not in this assembly.");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    [LoggerMessage(1, LogLevel.Information, "Applied membership schema {Version} ({Invariant})")]
    private partial void LogApplied(int version, string invariant);

    [LoggerMessage(3, LogLevel.Information,
        "The membership database already has the tables from Orleans' own scripts; keeping them ({Invariant})")]
    private partial void LogKept(string invariant);

    [LoggerMessage(2, LogLevel.Information, "The membership database does not answer yet: {Reason}")]
    private partial void LogNotYet(string reason);
}
