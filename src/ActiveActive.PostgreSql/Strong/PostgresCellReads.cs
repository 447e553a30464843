using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <summary>Reads the cells of many groups in one statement: those that are asked for while others are under way. Thread-safe.</summary>
internal sealed class PostgresCellReads
{
    private const int StatementsAtOnce = 2;

    /// <summary>There is no row for a holder that may not read.</summary>
    private const string Text = """
        SELECT n, aa.cell_of(r.grp, r.generation, ($2)[n])
        FROM generate_subscripts($2, 1) n, LATERAL aa.readable(($1::aa.holder_data[])[n]) r
        """;

    /// <summary>A silo lets fewer reads wait than this queue takes.</summary>
    private static readonly StoreLaneBounds Bounds = new(BatchSize: 16, BatchBytes: int.MaxValue, QueueLength: 1 << 16, Partitions: 1);

    private readonly PostgresCalls _store;
    private readonly StoreLane<Read, Answer> _lane;

    public PostgresCellReads(PostgresCalls store)
    {
        _store = store;
        _lane = new(ReadAllAsync, Bounds, StatementsAtOnce);
    }

    /// <inheritdoc cref="IStrongStore.ReadCellAsync"/>
    public async Task<StoredCell?> ReadAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken)
    {
        var answer = await _lane.RunAsync(new(HolderData.Of(group, holder), IdOf(name))).WaitAsync(cancellationToken).ConfigureAwait(false);

        // Decoded by each reader, so that a damaged cell fails no other.
        return answer.IsReadable ? answer.Cell?.ToCell().Whole() ?? StoredCell.None(name) : null;
    }

    private async Task<IReadOnlyList<Answer>> ReadAllAsync(IReadOnlyList<Read> reads)
    {
        var rows = await _store.ReadAsync(
            Text, [reads.Select(read => read.Holder).ToArray(), reads.Select(read => read.Cell).ToArray()],
            row => (Number: row.GetInt32(0), Cell: row.IsDBNull(1) ? null : row.GetFieldValue<CellData>(1))).ConfigureAwait(false);
        var answers = new Answer[reads.Count];
        foreach (var (number, cell) in rows) answers[number - 1] = new(IsReadable: true, cell);
        return answers;
    }

    private readonly record struct Answer(bool IsReadable, CellData? Cell);

    private readonly record struct Read(HolderData Holder, Guid Cell) : IStoreRequest
    {
        public int Partition => 0;

        public string Incarnation => "";

        public int Grains => 1;

        public int Bytes => 0;

        public string? Name => null;
    }
}
