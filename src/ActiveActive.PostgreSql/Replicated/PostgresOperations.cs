using System.Runtime.CompilerServices;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using Npgsql;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IOperationTable"/>
internal sealed class PostgresOperations(PostgresCalls store, IncarnationGuard guard) : IOperationTable
{
    private const int ExpiredAtOnce = 1000;

    public async Task<OperationSlot[]> FindAsync(
        int partition, UInt128 grain, IReadOnlyList<UInt128> operations, CancellationToken cancellationToken) =>
    [
        .. await store.ReadAsync(
            """
            SELECT k, a.* FROM unnest($2) k, LATERAL (SELECT fingerprint, at FROM aa.archive WHERE grain = $1 AND operation = k LIMIT 1) a
            """,
            [ToUuid(grain), operations.Select(ToUuid).ToArray()], Read, cancellationToken).ConfigureAwait(false),
    ];

    public async Task<bool> ArchiveAsync(int partition, string incarnation, UInt128 grain, long mark, OperationSlot[] operations)
    {
        // One that was applied again after it had expired may be in the ring twice.
        OperationSlot[] newest = [.. operations.OrderByDescending(slot => slot.At).DistinctBy(slot => slot.Operation)];
        return await guard.WriteCountedAsync(
            incarnation, isCommit: false, "SELECT * FROM aa.archive_operations($1, $2, $3, $4, $5, $6, $7)",
            [
                partition, ToUuid(grain), mark, Array.ConvertAll(newest, slot => ToUuid(slot.Operation)),
                Array.ConvertAll(newest, slot => slot.At), Array.ConvertAll(newest, slot => (long)slot.Fingerprint),
            ]).ConfigureAwait(false) is not null;
    }

    public async IAsyncEnumerable<(UInt128 Grain, long Mark, OperationSlot[] Operations)> ListAsync(
        int partition, IReadOnlyDictionary<UInt128, long> marks, long since, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var (grain, mark) in marks)
            for (UInt128 after = 0; await PageAsync(grain, mark, after).ConfigureAwait(false) is [.., var last] page;
                after = last.Operation)
                yield return (grain, mark, [.. page]);

        Task<List<OperationSlot>> PageAsync(UInt128 grain, long mark, UInt128 after) => store.ReadAsync(
            "SELECT operation, fingerprint, at FROM aa.archive WHERE grain = $1 AND operation > $2 AND mark <= $3 AND at >= $4 "
            + "ORDER BY 1 LIMIT $5",
            [ToUuid(grain), ToUuid(after), mark, since, IOperationTable.PageSize], Read, cancellationToken);
    }

    public async Task ExpireArchiveAsync(int partition, long before, CancellationToken cancellationToken)
    {
        const string Expire = """
            WITH gone AS (
                DELETE FROM aa.archive WHERE ctid = ANY (ARRAY(
                    SELECT ctid FROM aa.archive WHERE partition = $1 AND at < $2 ORDER BY at LIMIT $3 FOR UPDATE SKIP LOCKED)) RETURNING 1)
            SELECT count(*) = $3 FROM gone
            """;
        for (var hasMore = true; hasMore;)
            hasMore = await store.WriteAsync<bool>(Expire, [partition, before, ExpiredAtOnce], cancellationToken).ConfigureAwait(false);
    }

    public async Task ExpireRingsAsync(int partition, IReadOnlyList<string> grains, long before, CancellationToken cancellationToken)
    {
        // Found without a lock, and emptied a few at a time: the partition's commits wait meanwhile.
        var due = await store.ReadAsync(
            "SELECT key FROM aa.grain g WHERE key = ANY ($1) AND (SELECT min(at) FROM aa.grain_operation WHERE grain = g.id) < $2",
            [grains.Select(Utf8).ToArray(), before], row => row.GetFieldValue<byte[]>(0), cancellationToken).ConfigureAwait(false);
        foreach (var keys in due.Chunk(8))
            await store.WriteAsync("SELECT aa.expire_ring($1, k, $3) FROM unnest($2) k", [partition, keys, before], cancellationToken)
                .ConfigureAwait(false);
    }

    private static OperationSlot Read(NpgsqlDataReader row) => new(0, FromUuid(row.GetGuid(0)), (ulong)row.GetInt64(1), row.GetInt64(2));
}
