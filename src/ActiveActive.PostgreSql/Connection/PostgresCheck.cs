using Npgsql;

namespace ActiveActive.PostgreSql;

/// <summary>
/// Looks for what PostgreSQL's own tools leave out when they copy a schema (O9). Runs in the transaction of an admission.
/// </summary>
internal sealed class PostgresCheck(NpgsqlConnection connection, PostgresSchema schema, CancellationToken cancellationToken)
{
    /// <summary>Has the views built anew that do not hear of every write, and names them.</summary>
    public const string DistrustBlindViews = """
        UPDATE aa.projection p SET shape = '{}', whole = '{}', as_of = NULL, round = NULL
        WHERE current_setting('session_replication_role') = 'replica' OR 2 > (
            SELECT count(*) FROM pg_trigger WHERE tgrelid IN ('aa.cell'::regclass, 'aa.grain'::regclass) AND tgenabled IN ('O', 'A')
                AND tgname IN ((p.name || '_written')::name, (p.name || '_deleted')::name))
        RETURNING name
        """;

    private const string RaiseSequence = "SELECT setval(pg_get_serial_sequence('aa.grain', 'id'), max(id)) FROM aa.grain";

    /// <summary>It drops and makes the tables one by one, and adds their keys and triggers last.</summary>
    public async Task<string?> RefuseRestoreAsync() => await AskAsync(
        "SELECT true FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'pg_restore'")
            .ConfigureAwait(false) is true
        ? "pg_restore is at work in it: wait until that has ended." : null;

    public async Task<Dictionary<string, string>> ReadLayoutAsync()
    {
        await using var command =
            new NpgsqlCommand(schema.Qualify("SELECT name, value FROM aa.register WHERE kind = 'Layout'"), connection);
        await using var rows = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        var notes = new Dictionary<string, string>();
        while (await rows.ReadAsync(cancellationToken).ConfigureAwait(false)) notes[rows.GetUtf8(0)] = rows.GetUtf8(1);
        return notes;
    }

    /// <returns>Why the database cannot be used; null if it can.</returns>
    public async Task<string?> MendAsync(string history)
    {
        await AskAsync(DistrustBlindViews).ConfigureAwait(false);
        // Reading every id takes long, and is needed only for a database that was copied since it was last admitted.
        if (await AskAsync("SELECT history FROM aa.identity").ConfigureAwait(false) as string == history
            || !await IsSequenceBehindAsync().ConfigureAwait(false))
            return null;
        if (await AskAsync("SELECT has_sequence_privilege(pg_get_serial_sequence('aa.grain', 'id'), 'UPDATE')").ConfigureAwait(false)
            is false)
            return "a sequence is behind its table, as after logical replication, so grains would share their operation ids. Have the "
                + $"schema's owner run: {schema.Qualify(RaiseSequence)}";
        await AskAsync(RaiseSequence).ConfigureAwait(false);
        return null;
    }

    /// <summary>A user without a right to the sequence sees it only in a new row.</summary>
    private async Task<bool> IsSequenceBehindAsync() => await AskAsync(
        """
        SAVEPOINT trial;
        WITH next AS (INSERT INTO aa.grain VALUES ('', DEFAULT, 0, 0, 0, 0, 0, 0, 0, 0, 0, '', '', NULL, '') RETURNING id)
        SELECT id <= (SELECT max(id) FROM aa.grain) FROM next;
        ROLLBACK TO trial
        """).ConfigureAwait(false) is true;

    private async Task<object?> AskAsync(string statement)
    {
        await using var command = new NpgsqlCommand(schema.Qualify(statement), connection);
        return await command.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false);
    }
}
