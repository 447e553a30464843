using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="IStrongData"/>
internal sealed class MemoryStrongData(MemorySession store) : IStrongData, ICellReader, IBatchedAppends
{
    public IStoreSession Session => store;

    public ICellReader Cells => this;

    public IBatchedAppends Batches => this;

    public Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken) => store.WriteAsync(
        data => Task.WhenAll(appends.Select(append => data.Strong.Groups.ExecuteAsync(append.Group, append.Request, cancellationToken))),
        cancellationToken).Unwrap();

    public Task<(string Life, long Count)> ProbeAsync(string silo, CancellationToken cancellationToken) => store.WriteAsync(
        data => (data.Strong.Mark, data.Strong.Probes[silo] = data.Strong.CountProbes(silo) + 1), cancellationToken);

    public Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, string life, CancellationToken cancellationToken) =>
        store.WriteAsync(
            data => request.Kind == StoreRequestKind.BeginJoin && life != data.Strong.Mark
                ? Task.FromResult(new LogReply(LogStatus.OtherIncarnation, data.Strong.Mark, 0, default, 0, Log: null))
                : data.Strong.Groups.ExecuteAsync(group, request, cancellationToken),
            cancellationToken).Unwrap();

    public Task<CellStanding?> ExecuteAsync(
        GroupId group, StoreHolder holder, CellRequest request, string life, CancellationToken cancellationToken) => store.WriteAsync(
        data => holder.Incarnation is "" && life != data.Strong.Mark
            ? Task.FromResult<CellStanding?>(null) : data.Strong.Cells.ExecuteAsync(group, holder, request, cancellationToken),
        cancellationToken).Unwrap();

    public Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken) =>
        store.ReadAsync(data => data.Strong.Groups.ReadCellAsync(group, holder, name, cancellationToken), cancellationToken).Unwrap();

    public Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken) =>
        store.ReadAsync(data => data.Strong.Groups.ReadCellsAsync(group, holder, from, cancellationToken), cancellationToken).Unwrap();

    public Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken) =>
        store.WriteAsync(data => data.Strong.Groups.ReceiveCellsAsync(group, holder, attempt, cells, cancellationToken), cancellationToken)
            .Unwrap();

    /// <summary>Nothing refers to them any more, so they are collected.</summary>
    public Task DropLeftoversAsync(GroupId group) => Task.CompletedTask;

    public Task<CellStanding?> DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken) =>
        store.ReadAsync(data => data.Strong.Cells.DescribeAsync(group, holder, cancellationToken), cancellationToken).Unwrap();

    public Task<ChangePage?> ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        store.ReadAsync(data => data.Strong.Cells.ReadChangesAsync(group, holder, after, cancellationToken), cancellationToken).Unwrap();

    public Task<IReadOnlyList<StoredRecord>?> ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> keys, CancellationToken cancellationToken) =>
        store.ReadAsync(data => data.Strong.Cells.ReadRecordsAsync(group, holder, keys, cancellationToken), cancellationToken).Unwrap();

    public Task<IReadOnlyList<RecordKeys>?> ReadKeysAsync(
        GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        store.ReadAsync(data => data.Strong.Cells.ReadKeysAsync(group, holder, after, cancellationToken), cancellationToken).Unwrap();
}

/// <inheritdoc cref="IStoreMarks"/>
internal sealed class MemoryMarks(MemoryStore store, string serviceId, int run) : IStoreMarks
{
    public Task<string> ReadAsync() => CallAsync(tables => tables.Mark);

    public Task<long> CountProbesAsync(string silo) => CallAsync(tables => tables.CountProbes(silo));

    public Task MarkAsync(string life, int groups) => CallAsync(tables =>
    {
        tables.Groups.Become(life);
        return tables.Mark = life;
    });

    public Task ForgetSilosAsync(IReadOnlyList<string> kept) => CallAsync(tables => tables.ForgottenProbes =
        tables.Probes.RemoveAll(probe => !kept.Contains(probe.Key)).Append(tables.ForgottenProbes).Max());

    private Task<T> CallAsync<T>(Func<StrongTables, T> call) => store.CallAsync(serviceId, run, data => call(data.Strong));
}

/// <summary>Strong state in a <see cref="MemoryStore"/>: the reference model, and what tells its incarnations apart.</summary>
internal sealed class StrongTables
{
    public VolatileStrongStore Groups { get; } = new(SiteId.Parse("unmarked"));

    public ICellStore Cells => Groups;

    public string Mark { get; set; } = "";

    public Dictionary<string, long> Probes { get; } = [];

    public long ForgottenProbes { get; set; }

    public long CountProbes(string silo) => Probes.GetValueOrDefault(silo, ForgottenProbes);
}
