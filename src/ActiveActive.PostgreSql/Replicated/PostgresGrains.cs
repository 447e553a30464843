using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IGrainTable"/>
internal sealed class PostgresGrains(PostgresCalls store, IncarnationGuard guard, ReplicatedStoreOptions options, TimeProvider time)
    : IGrainTable
{
    /// <summary>A lane for each part: reads that wait for a connection share a round trip. Few states do, as each may be large.</summary>
    private readonly StoreLane<ReadRequest<string>, GrainRecord>[] _reads =
    [
        .. Enum.GetValues<GrainPart>().Select(part => new StoreLane<ReadRequest<string>, GrainRecord>(
            async batch => await GrainRows.ReadAsync(store, batch.Select(request => request.Key), part).ConfigureAwait(false),
            new(part == GrainPart.Version ? 256 : 16, int.MaxValue, options.QueueLength * options.Partitions, 1), atOnce: 2)),
    ];

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<GrainRecord> ReadAsync(string grain, GrainPart part, CancellationToken cancellationToken)
    {
        try
        {
            // Many may be queued, and a silent store would let each batch time out in its turn.
            return GrainRows.Checked(await _reads[(int)part].RunAsync(new(0, grain))
                .WaitAsync(2 * options.Connection.CallTimeout, cancellationToken).ConfigureAwait(false));
        }
        catch (Exception error) when (error is TimeoutException or OverloadedException)
        {
            throw PostgresFailures.Of(error, mayHaveWritten: false);
        }
    }

    public async Task<IReadOnlyList<GrainRecord?>> ReadVersionsAsync(IReadOnlyList<string> grains) =>
        await GrainRows.ReadAsync(store, grains, GrainPart.Version).ConfigureAwait(false);

    public async Task<IReadOnlyList<string>> ListAsync(
        int partition, string after, string before, int most, CancellationToken cancellationToken) => await store.ReadAsync(
        "SELECT key FROM aa.grain WHERE key > $1 AND key < $2 ORDER BY key LIMIT $3", [Utf8(after), Utf8(before), most],
        row => row.GetUtf8(0), cancellationToken).ConfigureAwait(false);

    public async Task<(GrainCommit[] Commits, long Unlisted)?> CommitAsync(IReadOnlyList<WriteRequest> batch)
    {
        var answer = await guard.WriteCountedAsync(
            batch[0].Incarnation, isCommit: true, "SELECT * FROM aa.commit_grains($1, $2, $3, $4, $5, $6)",
            [
                batch.Select(request => request.Partition).ToArray(), batch.Select(WriteData.Of).ToArray(), Now, options.MaxDirtyGrains,
                options.MaxConflicts,
            ]).ConfigureAwait(false);
        return answer is null ? null : ([.. batch.Select((request, i) => (GrainCommitStatus)answer[3 * i] switch
        {
            GrainCommitStatus.Committed => new GrainCommit(GrainCommitStatus.Committed, request.Write.Version, answer[(3 * i) + 1]),
            GrainCommitStatus.Conflict => new(GrainCommitStatus.Conflict, answer[(3 * i) + 1], 0),
            var refusal => new(refusal, request.Write.ExpectedVersion, 0),
        })], answer.Chunk(3).Sum(each => each[2]));
    }

    public Task RenewAsync(int partition, string incarnation, string grain, CancellationToken cancellationToken) =>
        guard.WriteAsync("SELECT aa.renew_grain($1, $2, $3, $4)", [incarnation, partition, Utf8(grain), Now], cancellationToken);

    public async Task<ReservedNumbers?> ReserveAsync(
        int partition, string incarnation, Numbering what, int count, CancellationToken cancellationToken)
    {
        var areLives = what == Numbering.Lives;
        if (await guard.WriteCountedAsync(
                incarnation, isCommit: false, "SELECT * FROM aa.reserve($1, $2, $3, $4)",
                [partition, areLives ? count : 0, areLives ? 0 : count], cancellationToken).ConfigureAwait(false)
            is not [var life, var shipment, var confirmed]) return null;
        var last = areLives ? life : shipment;
        return new(incarnation, last - count + 1, last, confirmed);
    }

    public async Task<IReadOnlyList<PartitionCounts>> CountAsync(IReadOnlyList<int> partitions)
    {
        var counts = await store.ReadAsync(
            """
            SELECT number, grains, dirty,
                coalesce((SELECT waits_since FROM aa.outbox o WHERE o.partition = number AND dirty > 0 ORDER BY 1 LIMIT 1), 0),
                (SELECT count(*) FROM aa.parked k WHERE k.partition = number), (SELECT incarnation FROM aa.identity), confirmed, tombstones,
                coalesce((SELECT since FROM aa.tombstone t WHERE t.partition = number AND tombstones > 0 ORDER BY 1 LIMIT 1), 0),
                intervals, untold <> ''
            FROM aa.partition JOIN aa.lives l ON l.partition = number WHERE number = ANY ($1)
            """,
            [partitions.ToArray()],
            row => new PartitionCounts(
                row.GetInt32(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4), row.GetString(5), row.GetInt64(6))
            {
                Tombstones = row.GetInt64(7), OldestTombstone = row.GetInt64(8), RetiredIntervals = row.GetInt64(9),
                HasUntoldLives = row.GetBoolean(10),
            }).ConfigureAwait(false);
        return [.. partitions.Select(partition => counts.First(found => found.Partition == partition))];
    }
}
