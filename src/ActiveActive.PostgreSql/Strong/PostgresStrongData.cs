using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IStrongData"/>
internal sealed class PostgresStrongData(PostgresStore store) : IStrongData, ICellReader
{
    /// <summary>The cursor of a copy in format 1 is the first 63 bits of a cell's id.</summary>
    private const int CursorShift = 65;

    private const int CellsAtOnce = 32;

    private readonly PostgresLogs _logs = new(store);
    private readonly PostgresCellReads _reads = new(store);

    public IStoreSession Session => store;

    public ICellReader Cells => this;

    public IBatchedAppends Batches => _logs.Appends;

    public async Task<(string Life, long Count)> ProbeAsync(string silo, CancellationToken cancellationToken) =>
        (await store.SendAsync<(string, long)>(
            new("SELECT * FROM aa.count_probe($1)", [silo], row => (row.GetString(0), row.GetInt64(1)), Writes: true)
            {
                IsUrgent = true, StandsFor = PostgresStore.StrongTables,
            },
            cancellationToken).ConfigureAwait(false))[0];

    public Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, string life, CancellationToken cancellationToken) =>
        _logs.ExecuteAsync(group, request, life, cancellationToken);

    public async Task<CellStanding?> ExecuteAsync(
        GroupId group, StoreHolder holder, CellRequest request, string life, CancellationToken cancellationToken)
    {
        (string Text, object[] Values) call = request switch
        {
            TidyCells tidy => ("SELECT aa.tidy($1, $2, $3, $4, $5)", [tidy.ExpiredUpTo, tidy.GravesUpTo, tidy.MostGraves]),
            BeginCopy begin => ("SELECT aa.begin_copy($1, $2, $3, $4, $5, $6)", [begin.Attempt, begin.IsFull, begin.Since, begin.Term]),
            ReceiveChanges part => ("SELECT aa.receive_changes($1, $2, $3, $4, $5, $6, $7, $8)",
            [
                part.Copy, part.Cursor, part.Reach, part.Term, CellData.Of(part.Cells),
                part.Batches.Select(batch => BatchData.Of(batch.Place, batch.Records)).ToArray(),
            ]),
            _ => throw new ArgumentOutOfRangeException(nameof(request)),
        };
        var isAny = holder.Incarnation.Length == 0;
        object[] arguments = [HolderData.Of(group, isAny ? holder with { Incarnation = life } : holder), isAny, .. call.Values];
        return (await store.WriteAsync<StandingData>(call.Text, arguments, cancellationToken).ConfigureAwait(false))?.ToStanding();
    }

    public Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken) =>
        _reads.ReadAsync(group, holder, name, cancellationToken);

    public async Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken)
    {
        var cells = await store.ReadAsync<CellData[]>(
            "SELECT aa.list_cells(grp, generation, $2, $3, $4) FROM aa.readable($1) WHERE NOT is_format_two",
            [HolderData.Of(group, holder), ToUuid((UInt128)from << CursorShift), CellsAtOnce + 1, long.MaxValue], cancellationToken)
            .ConfigureAwait(false);
        return cells is null ? null : new(
            [.. cells.Take(CellsAtOnce).Select(cell => cell.ToCell())],
            cells.Length > CellsAtOnce ? (long)((FromUuid(cells[^1].Id) - 1) >> CursorShift) : null);
    }

    public Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken) =>
        store.WriteAsync<bool>(
            "SELECT aa.receive_cells($1, $2, $3)", [HolderData.Of(group, holder), attempt, CellData.Of(cells)], cancellationToken);

    public async Task DropLeftoversAsync(GroupId group)
    {
        for (var hasMore = true; hasMore;)
            hasMore = await store.WriteAsync<bool>("SELECT aa.drop_leftovers($1)", [group.Value]).ConfigureAwait(false);
    }

    public async Task<CellStanding?> DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken) =>
        (await store.ReadAsync<StandingData>("SELECT aa.standing($1, false)", [HolderData.Of(group, holder)], cancellationToken)
            .ConfigureAwait(false))?.ToStanding();

    public async Task<ChangePage?> ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        (await store.ReadAsync(
            "SELECT * FROM aa.read_changes($1, $2)", [HolderData.Of(group, holder), after],
            row => new ChangePage(
                row.GetFieldValue<StandingData>(0).ToStanding(), row.GetInt64(1),
                [.. row.GetFieldValue<CellData[]>(2).Select(cell => cell.ToCell())],
                [.. row.GetFieldValue<BatchData[]>(3).Select(b => new RecordBatch(b.Place, [.. b.Records.Select(r => r.ToRecord())]))]),
            cancellationToken).ConfigureAwait(false)).FirstOrDefault();

    public async Task<IReadOnlyList<StoredRecord>?> ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> keys, CancellationToken cancellationToken) =>
        (await store.ReadAsync<RecordData[]>(
            "SELECT aa.records_of(grp, generation, $2) FROM aa.readable($1)", [HolderData.Of(group, holder), keys.Select(ToUuid).ToArray()],
            cancellationToken).ConfigureAwait(false))?.Select(record => record.ToRecord()).ToArray();

    public async Task<IReadOnlyList<RecordKeys>?> ReadKeysAsync(
        GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        await store.ReadAsync(
            """
            SELECT b.* FROM aa.readable($1) r LEFT JOIN LATERAL (
                SELECT place, newest, keys FROM aa.batch WHERE grp = r.grp AND generation = r.generation AND place > $2
                ORDER BY place LIMIT 128) b ON true
            """,
            [HolderData.Of(group, holder), after],
            row => row.IsDBNull(0)
                ? null : new RecordKeys(row.GetInt64(0), row.GetInt64(1), Array.ConvertAll(row.GetFieldValue<Guid[]>(2), FromUuid)),
            cancellationToken).ConfigureAwait(false) is [_, ..] rows ? [.. rows.OfType<RecordKeys>().OrderBy(batch => batch.Place)] : null;
}
