using ActiveActive.Store;
using Npgsql;

namespace ActiveActive.PostgreSql;

/// <summary>A server that has the schema, as it was found.</summary>
/// <param name="Settings">How it is set up.</param>
/// <param name="Run">Changes with every restart.</param>
/// <param name="History">Changes with a promotion or a restore, and with every restart if the server hides its timeline.</param>
/// <param name="IsDirect">Whether no pooler is in between, so that a session may keep prepared statements.</param>
internal sealed record PostgresServer(PostgresSettings Settings, string Run, string History, bool IsDirect)
{
    /// <summary>Names a run for those who may not write one down.</summary>
    public const string RunOfReaders = "concat(extract(epoch FROM pg_postmaster_start_time()), '/', to_regclass('aa.run')::oid)";

    private const int TimelineDigits = 8;

    public bool IsOnlyRead { get; private init; }

    public bool HidesTimeline => History.Length > TimelineDigits && History[^TimelineDigits] == 'r';

    /// <summary>How the history of an earlier run begins, if this one has all that it flushed.</summary>
    public string Continues => Settings.FailsOverWhole && !IsOnlyRead ? History[..^TimelineDigits] : History;

    /// <summary>Judges a server's settings, makes or migrates the schema, and names the run.</summary>
    /// <returns>The server, or why it must not be used.</returns>
    public static async Task<(PostgresServer? Server, string? Refusal)> FindAsync(
        NpgsqlConnection connection, PostgresSchema schema, ScriptedStoreOptions options, CancellationToken cancellationToken)
    {
        // One transaction, so that a pooler keeps it on one server.
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await AskAsync("SET LOCAL idle_in_transaction_session_timeout = '10s'", row => 0).ConfigureAwait(false);
        var settings = (await AskAsync(PostgresSettings.Query, row => PostgresSettings.Read(row, options.Declared)).ConfigureAwait(false))!;
        if (options.OnlyReads) settings = settings with { IsReadOnly = settings.IsStandby, SkipsTriggers = false };
        // A silo takes less than a flush only if the operator has declared so.
        var needed = options is { Claim: not null, Declared: null } ? StoreDurability.PowerLoss : options.Needed;
        if (settings.Refusal(needed) is { } refusal) return (null, refusal);
        var check = new PostgresCheck(connection, schema, cancellationToken);
        if (await check.RefuseRestoreAsync().ConfigureAwait(false) is { } restoring) return (null, restoring);
        var version = 0;
        try
        {
            if (!options.OnlyReads) await AskAsync("SELECT pg_advisory_xact_lock(hashtext('aa'), -1)", row => 0).ConfigureAwait(false);
            if (await AskAsync("SELECT FROM pg_tables WHERE schemaname = 'aa' AND tablename = 'format'", row => true).ConfigureAwait(false))
                version = await AskAsync("SELECT version FROM aa.format", row => row.GetInt32(0)).ConfigureAwait(false);
            if (version == 0 && options.OnlyReads)
                throw new EmptyStoreException(
                    $"the database {connection.Database} has nothing in schema {schema.Name}: check its address and the service id.");
            if (version > 0 && options.Claim?.Refuse(await check.ReadLayoutAsync().ConfigureAwait(false)) is { } other)
                return (null, other);
            if (version < PostgresSchema.Version && !options.OnlyReads)
                await AskAsync(schema.ScriptFrom(version), row => 0).ConfigureAwait(false);
            if (version > PostgresSchema.Version
                && await AskAsync("SELECT oldest FROM aa.format", row => row.GetInt32(0)).ConfigureAwait(false) > PostgresSchema.Version)
                return (null, $"schema {schema.Name} has version {version}, and this program knows {PostgresSchema.Version}: update it.");
            var server = await AskAsync(
                options.OnlyReads ? $"SELECT {RunOfReaders}, '', pg_backend_pid()"
                    : "SELECT run, history, pg_backend_pid() FROM aa.identify()",
                row => new PostgresServer(settings, row.GetString(0), row.GetString(1), row.GetInt32(2) == connection.ProcessID))
                .ConfigureAwait(false);
            if (options.OnlyReads) return (server! with { IsOnlyRead = true }, null);
            if (await check.MendAsync(server!.History).ConfigureAwait(false) is { } unfit) return (null, unfit);
            await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
            return (server, null);
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            if (version is > 0 and < PostgresSchema.Version)
                return (null, $"its user may not migrate schema {schema.Name}. Have its owner run what 'activeactive schema "
                    + $"--from {version} --for USER' prints.");
            return (null, $"its user may not make or use schema {schema.Name} ({error.MessageText}). Grant it CREATE on the database, or "
                + "have an administrator run what 'activeactive schema --for USER' prints.");
        }

        async Task<T?> AskAsync<T>(string statement, Func<NpgsqlDataReader, T> read)
        {
            await using var command = new NpgsqlCommand(schema.Qualify(statement), connection);
            await using var rows = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
            return await rows.ReadAsync(cancellationToken).ConfigureAwait(false) ? read(rows) : default;
        }
    }
}

/// <summary>Decides from a server's settings, and what the operator declares, what may be stored in it.</summary>
internal sealed record PostgresSettings(
    int Major, bool IsReadOnly, bool Flushes, string Encoding, string Isolation, StoreDurability? Declared)
{
    public const string Query = """
        SELECT current_setting('server_version_num')::integer / 10000, current_setting('transaction_read_only')::boolean,
            current_setting('fsync')::boolean, current_setting('server_encoding'), current_setting('default_transaction_isolation'),
            pg_is_in_recovery(), current_setting('session_replication_role') = 'replica'
        """;

    private const int Oldest = 14;

    public bool IsStandby { get; private init; }

    /// <summary>Whether its sessions run no triggers, as migration services set it on their target.</summary>
    public bool SkipsTriggers { get; init; }

    /// <summary><c>synchronous_commit</c> does not count: where it is off or local, each of our transactions turns it on.</summary>
    public StoreDurability Durability => Declared ?? Shown;

    public bool FlushesFirst => Durability == StoreDurability.PowerLoss;

    /// <summary>Whether the operator says that a standby has every acknowledged write when it takes over.</summary>
    public bool FailsOverWhole => Declared == StoreDurability.PowerLoss;

    public string DurabilityName => (Durability == Shown ? "" : "declared-") + (FlushesFirst ? "power-loss" : "process-death");

    private StoreDurability Shown => Flushes ? StoreDurability.PowerLoss : StoreDurability.ProcessDeath;

    public static PostgresSettings Read(NpgsqlDataReader row, StoreDurability? declared) =>
        new(row.GetInt32(0), row.GetBoolean(1), row.GetBoolean(2), row.GetString(3), row.GetString(4), declared)
        {
            IsStandby = row.GetBoolean(5), SkipsTriggers = row.GetBoolean(6),
        };

    /// <returns>Null if it may be used.</returns>
    public string? Refusal(StoreDurability needed) => this switch
    {
        { Major: < Oldest } => $"it is PostgreSQL {Major}: use {Oldest} or later.",
        { IsReadOnly: true } => "it is a standby or read-only, and may lack the newest writes: connect to its primary, or promote it.",
        { Encoding: not "UTF8" } => $"the database's encoding is {Encoding}: create it with ENCODING 'UTF8'.",
        { Isolation: not "read committed" } => $"its default_transaction_isolation is '{Isolation}': run ALTER ROLE … SET "
            + "default_transaction_isolation = 'read committed' for its user.",
        { SkipsTriggers: true } => "its session_replication_role is 'replica', so views would miss every write. Once the migration to it "
            + "is over, reset that for the database and for its user.",
        _ when Durability >= needed => null,
        { Flushes: true } => $"Store:Durability is {Declared}, and a loss of power must be survived: remove Store:Durability.",
        _ => "its fsync is off, so acknowledged writes do not survive a loss of power. Turn it on. If it is a service that keeps them by "
            + "other means, set Store:Durability to PowerLoss.",
    };
}
