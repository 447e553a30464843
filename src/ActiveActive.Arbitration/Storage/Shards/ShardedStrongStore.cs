using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>The several stores of a site. A request goes to the one whose incarnation it names; a join, to where the layout says.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ShardedStrongStore(IReadOnlyDictionary<int, DurableStrongStore> stores, SiteLayout layout)
    : IStrongStore, ICellStore, IBatchedAppends, IAsyncDisposable
{
    private volatile Task _pause = Task.CompletedTask;

    public IReadOnlyDictionary<int, DurableStrongStore> Stores => stores;

    /// <exception cref="StoreException">This process was not given that store.</exception>
    public DurableStrongStore this[int number] => stores.GetValueOrDefault(number) ?? throw new StoreException(
        CallOutcome.NotApplied, $"store {number} of site {layout.Site} is unknown here: set Store:Shards:{number}:ConnectionString.");

    /// <param name="group">The group.</param>
    /// <param name="incarnation">Empty for whichever store is to have the group.</param>
    public DurableStrongStore For(GroupId group, string incarnation = "") =>
        this[incarnation.Length > 0 ? StoreNumbers.Of(incarnation) : layout.Current.Groups[group.Value]];

    /// <summary>Whether the layout has the group in another store than that of this incarnation.</summary>
    public bool IsLeaving(GroupId group, string incarnation) =>
        layout.Known is { } known && StoreNumbers.Of(incarnation) != known.Groups[group.Value];

    /// <summary>Holds appends back, so that a backup finds all logs still.</summary>
    public void PauseUntil(Task end) => _pause = end;

    public Task<string> ProbeAsync(string silo, CancellationToken cancellationToken) => this[0].ProbeAsync(silo, cancellationToken);

    public async Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, CancellationToken cancellationToken)
    {
        if (request.Kind == StoreRequestKind.Append) await _pause.ConfigureAwait(false);
        return await For(group, request.StoreIncarnation).ExecuteAsync(group, request, cancellationToken).ConfigureAwait(false);
    }

    /// <param name="appends">All for one store.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    public async Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken)
    {
        await _pause.ConfigureAwait(false);
        return await For(appends[0].Group, appends[0].Request.StoreIncarnation).AppendAsync(appends, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <param name="groups">All of one store.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    public Task<string?> PrepareAsync(IReadOnlyList<GroupId> groups, CancellationToken cancellationToken) =>
        groups.Select(group => For(group)).Distinct().ToArray() is [var store] ? store.PrepareAsync(groups, cancellationToken)
        : throw new ConflictException("groups of several stores are prepared one by one: create them with this release.");

    public Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken) =>
        For(group, holder.Incarnation).ReadCellAsync(group, holder, name, cancellationToken);

    public Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken) =>
        For(group, holder.Incarnation).ReadCellsAsync(group, holder, from, cancellationToken);

    public Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken) =>
        For(group, holder.Incarnation).ReceiveCellsAsync(group, holder, attempt, cells, cancellationToken);

    public Task<CellStanding?> ExecuteAsync(GroupId group, StoreHolder holder, CellRequest request, CancellationToken cancellationToken) =>
        For(group, holder.Incarnation).ExecuteAsync(group, holder, request, cancellationToken);

    public Task<CellStanding?> DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken) =>
        For(group, holder.Incarnation).DescribeAsync(group, holder, cancellationToken);

    public Task<ChangePage?> ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        For(group, holder.Incarnation).ReadChangesAsync(group, holder, after, cancellationToken);

    public Task<IReadOnlyList<StoredRecord>?> ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> keys, CancellationToken cancellationToken) =>
        For(group, holder.Incarnation).ReadRecordsAsync(group, holder, keys, cancellationToken);

    public Task<IReadOnlyList<RecordKeys>?> ReadKeysAsync(
        GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        For(group, holder.Incarnation).ReadKeysAsync(group, holder, after, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        foreach (var store in stores.Values) await store.DisposeAsync().ConfigureAwait(false);
    }
}
