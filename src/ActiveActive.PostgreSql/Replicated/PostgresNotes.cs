using System.Text;
using ActiveActive.Replication;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="INoteTables"/>
internal sealed class PostgresNotes(PostgresCalls store, IncarnationGuard guard, ReplicatedStoreOptions options) : INoteTables
{
    public Task<bool?> ParkAsync(
        int partition, string incarnation, string id, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        guard.WriteAsync<bool?>(
            "SELECT aa.park($1, $2, $3, $4, $5)", [incarnation, partition, Utf8(id), content, options.MaxParked], cancellationToken);

    public Task UnparkAsync(int partition, string incarnation, string id, CancellationToken cancellationToken) =>
        guard.WriteAsync("SELECT aa.unpark($1, $2, $3)", [incarnation, partition, Utf8(id)], cancellationToken);

    public async Task<IReadOnlyList<string>> ListParkedAsync(int partition, CancellationToken cancellationToken) => await store.ReadAsync(
        "SELECT id FROM aa.parked WHERE partition = $1", [partition], row => row.GetUtf8(0), cancellationToken).ConfigureAwait(false);

    public Task<byte[]?> ReadParkedAsync(int partition, string id, CancellationToken cancellationToken) =>
        store.ReadAsync<byte[]>("SELECT content FROM aa.parked WHERE partition = $1 AND id = $2", [partition, Utf8(id)], cancellationToken);

    public async Task<IReadOnlyList<ConflictMark>> ListConflictsAsync(int partition, long since, long until, int skip, int most) =>
        await store.ReadAsync(
            """
            SELECT at, name FROM aa.conflict WHERE partition = $1 AND at >= 0 AND at BETWEEN $2 AND $3
            ORDER BY at DESC, name DESC OFFSET $4 LIMIT $5
            """,
            [partition, since, until, skip, most], row => new ConflictMark(row.GetInt64(0), partition, row.GetUtf8(1)))
            .ConfigureAwait(false);

    public async Task<IReadOnlyList<byte[]>> ReadConflictsAsync(string grain, int first, int count) => await store.ReadAsync(
        """
        SELECT content FROM aa.grain_conflict
        WHERE grain = ANY ((SELECT ARRAY[id, -id] FROM aa.grain WHERE key = $1)::bigint[]) AND slot >= $2 AND slot < $3
        """,
        [Utf8(grain), first, first + count], row => row.GetFieldValue<byte[]>(0)).ConfigureAwait(false);

    public Task NoteReplayAsync(string conflict, long at, int most) =>
        store.WriteAsync("SELECT aa.note_replay($1, $2, $3)", [Utf8(conflict), at, most]);

    public async Task<IReadOnlyList<(string Conflict, long At)>> ReadReplaysAsync(int most) =>
        await store.ReadAsync("SELECT conflict, at FROM aa.replay LIMIT $1", [most], Timed).ConfigureAwait(false);

    public async Task<Dictionary<string, string>> ReadAsync(Register register, CancellationToken cancellationToken) =>
        (await store.ReadAsync(
            "SELECT name, value FROM aa.register WHERE kind = $1", [register.ToString()], row => (row.GetUtf8(0), row.GetUtf8(1)),
            cancellationToken).ConfigureAwait(false)).ToDictionary(StringComparer.Ordinal);

    public async Task<string> RegisterAsync(
        Register register, string name, string value, bool isNew, CancellationToken cancellationToken) =>
        Encoding.UTF8.GetString((await store.WriteAsync<byte[]>(
            """
            INSERT INTO aa.register AS r VALUES ($1, $2, $3, $4)
            ON CONFLICT (kind, id) DO UPDATE SET value = CASE WHEN $5 THEN r.value ELSE $4 END RETURNING value
            """,
            [register.ToString(), IdOf(name), Utf8(name), Utf8(value), isNew], cancellationToken).ConfigureAwait(false))!);
}
