using ActiveActive.Replication;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="ITombstoneTable"/>
internal sealed class PostgresTombstones(PostgresCalls store, IncarnationGuard guard, TimeProvider time) : ITombstoneTable
{
    public async Task<IReadOnlyList<(string Grain, long Since)>> ListOldestAsync(
        int partition, int most, CancellationToken cancellationToken) => await store.ReadAsync(
        "SELECT key, since FROM aa.tombstone WHERE partition = $1 ORDER BY since LIMIT $2", [partition, most], Timed, cancellationToken)
        .ConfigureAwait(false);

    public async Task<IReadOnlyList<(string Grain, long Since)>> ListLatestAsync(
        int partition, long until, int skip, int most, CancellationToken cancellationToken) => await store.ReadAsync(
        "SELECT key, since FROM aa.tombstone WHERE partition = $1 AND since <= $2 ORDER BY since DESC OFFSET $3 LIMIT $4",
        [partition, until, skip, most], Timed, cancellationToken).ConfigureAwait(false);

    public Task SettleAsync(
        int partition, string incarnation, IReadOnlyList<(string Grain, long Version)> living, IReadOnlyList<string> postponed,
        CancellationToken cancellationToken) => guard.WriteAsync(
        "SELECT aa.settle_tombstones($1, $2, $3, $4, $5, $6)",
        [
            incarnation, partition, living.Select(one => Utf8(one.Grain)).ToArray(), living.Select(one => one.Version).ToArray(),
            postponed.Select(Utf8).ToArray(), time.GetUtcNow().ToUnixTimeMilliseconds(),
        ],
        cancellationToken);

    public async Task<(long Version, string Untold)> ReadVersionAsync(int partition, CancellationToken cancellationToken) =>
        (await store.ReadAsync(
            "SELECT retired, untold FROM aa.partition, aa.lives l WHERE number = $1 AND l.partition = $1", [partition],
            row => (row.GetInt64(0), row.GetString(1)), cancellationToken).ConfigureAwait(false))[0];

    public async Task<LivesPage> ReadLivesAsync(int partition, long after, int places, CancellationToken cancellationToken) =>
        (await store.ReadAsync(
            """
            SELECT (SELECT incarnation FROM aa.identity), retired, one_value, trimmed, last_part, weight,
                ARRAY(SELECT content FROM aa.lives_part p WHERE p.partition = $1 AND place > $2 AND place <= $2 + $3)
            FROM aa.partition, aa.lives l WHERE number = $1 AND l.partition = $1
            """,
            [partition, after, places],
            row => new LivesPage(
                row.GetString(0), row.GetInt64(1), row.GetFieldValue<byte[]>(2), row.GetInt64(3), row.GetInt64(4), row.GetInt64(5),
                row.GetFieldValue<byte[][]>(6)),
            cancellationToken).ConfigureAwait(false))[0];

    public Task<bool> ReplaceLivesAsync(
        int partition, string incarnation, long version, byte[] lives, int intervals, bool areUntold,
        CancellationToken cancellationToken) => guard.WriteAsync<bool>(
        "SELECT aa.replace_lives($1, $2, $3, $4, $5, $6)", [incarnation, partition, version, lives, intervals, areUntold],
        cancellationToken);

    public Task<bool> AppendLivesAsync(
        int partition, string incarnation, byte[] part, AddedLives? added, CancellationToken cancellationToken) => guard.WriteAsync(
        "SELECT aa.append_lives($1, $2, $3, $4, $5, $6)",
        [incarnation, partition, part, added?.Weight ?? 0, added?.Intervals ?? 0, added?.AreUntold ?? false], cancellationToken);

    public Task TrimLivesAsync(int partition, StoredLives read, CancellationToken cancellationToken) => guard.WriteAsync(
        "SELECT aa.trim_lives($1, $2, $3, $4)", [read.Incarnation, partition, read.LastPart, read.OneValue], cancellationToken);

    public Task NoteToldAsync(int partition, string incarnation, string untold, CancellationToken cancellationToken) =>
        guard.WriteAsync("SELECT aa.note_told($1, $2, $3)", [incarnation, partition, untold], cancellationToken);
}
