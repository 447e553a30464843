using ActiveActive.Replication;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IDigestTable"/>
/// <remarks>A digest changes in the transaction of its grain, so no restart leaves it wrong.</remarks>
internal sealed class PostgresDigests(PostgresCalls store, ReplicatedKeys keys) : IDigestTable
{
    public async Task<long[]?> ReadAsync(int partition, CancellationToken cancellationToken)
    {
        var digests = new long[ReplicatedKeys.Buckets];
        var rows = await store.ReadAsync(
            "SELECT number, digest FROM aa.bucket WHERE partition = $1", [partition], row => (row.GetInt32(0), row.GetInt64(1)),
            cancellationToken).ConfigureAwait(false);
        foreach (var (bucket, digest) in rows) digests[bucket] = digest;
        return digests;
    }

    public async Task<(int Next, int Grains)> CountAsync(int partition, int first, int end, string run, CancellationToken cancellationToken)
    {
        byte[][] starts = [.. Enumerable.Range(first, end - first + 1).Select(bucket => Utf8(keys.BucketStart(partition, bucket)))];
        var answer = await store.WriteAsync<int[]>(
            "SELECT aa.count_digests($1, $2, $3, $4)", [partition, first, starts, IDigestTable.CountedAtOnce], cancellationToken)
            .ConfigureAwait(false);
        return (answer![0], answer[1]);
    }

    public async Task<long[]> MeasureAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken) =>
        (await store.ReadAsync<long[]>(
            "SELECT ARRAY(SELECT coalesce((SELECT length(state) FROM aa.grain WHERE key = k), 0)::bigint FROM unnest($1) k)",
            [grains.Select(Utf8).ToArray()], cancellationToken).ConfigureAwait(false))!;
}
