using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IStrongInspection"/>
internal sealed class PostgresInspection(PostgresStore store) : IStrongInspection
{
    private const int MostCells = 64;
    private const int BytesOfCells = 4 << 20;
    private const int MostBatches = 32;

    private readonly PostgresLogs _logs = new(store);

    public bool SpansGroups => true;

    public Task<bool> IsUsedAsync(CancellationToken cancellationToken) =>
        store.ReadAsync<bool>("SELECT life <> '' OR EXISTS (SELECT FROM aa.probe) FROM aa.mark", [], cancellationToken);

    public Task<string> ReadMarkAsync(CancellationToken cancellationToken) => new PostgresMarks(store).ReadAsync();

    public async Task<LogLook?[]> ReadLogsAsync(int first, long[] known, int bytes, CancellationToken cancellationToken) =>
    [
        .. (await _logs.ReadAsync(first, known, bytes, cancellationToken).ConfigureAwait(false)).Select((log, i) => log is null ? null
            : new LogLook(
                log.Life, new(log.Epoch), log.Generation, log.IsReceiving || log.IsMerging, log.Base, log.Committed, log.Last,
                log.EntriesAfter(known[i]))
            {
                IsFormatTwo = log.IsFormatTwo,
            }),
    ];

    public async IAsyncEnumerable<IEnumerable<BackupRecord>> ReadCellsAsync(
        GroupId group, string generation, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var after = Guid.Empty; await PageAsync(after).ConfigureAwait(false) is [.., var last] cells; after = last.Id)
            yield return cells.Select(cell => StrongRecords.Cell(group.Value, cell.ToCell()));

        Task<CellData[]?> PageAsync(Guid after) => store.ReadAsync<CellData[]>(
            "SELECT aa.list_cells($1, $2, $3, $4, $5)", [group.Value, generation, after, MostCells, BytesOfCells], cancellationToken);
    }

    public async IAsyncEnumerable<IEnumerable<BackupRecord>> ReadBatchesAsync(
        GroupId group, string generation, long upTo, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (; await PageAsync().ConfigureAwait(false) is [.., var last] batches; upTo = last.Place - 1)
            yield return batches.Where(batch => batch.Records.Length > 0).Select(batch => StrongRecords.Batch(
                group.Value, batch.Place, batch.Records.Select(r => (StoredRecord.Encode(FromUuid(r.Key)), r.Value.ToArray()))));

        Task<List<BatchData>> PageAsync() => store.ReadAsync(
            """
            SELECT place, aa.records_of(grp, generation, keys) FROM aa.batch WHERE grp = $1 AND generation = $2 AND place <= $3
            ORDER BY place DESC LIMIT $4
            """,
            [group.Value, generation, upTo, MostBatches], row => new BatchData(row.GetInt64(0), row.GetFieldValue<RecordData[]>(1)),
            cancellationToken);
    }

    public Task<LogReply> FenceAsync(GroupId group, StoreRequest fence, CancellationToken cancellationToken) =>
        _logs.ExecuteAsync(group, fence, fence.StoreIncarnation, cancellationToken);

    public ValueTask DisposeAsync() => store.DisposeAsync();
}
