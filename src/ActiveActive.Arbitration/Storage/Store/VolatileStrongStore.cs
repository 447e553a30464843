using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>An in-memory store for tests, lost with the process. The silos of a site share one.</summary>
/// <remarks>May be used concurrently.</remarks>
public sealed class VolatileStrongStore : IStrongStore, ICellStore
{
    private const int PageSize = 16;
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, StoredGroup> _groups = [];
    private int _life;
    private string _incarnation;

    /// <summary>An empty store.</summary>
    /// <param name="site">Part of its incarnation names.</param>
    public VolatileStrongStore(SiteId site)
    {
        Site = site;
        _incarnation = $"{site}-{_life}";
    }

    /// <summary>Its site.</summary>
    public SiteId Site { get; }

    /// <summary>Called before each request; its answer is the fault to inject. Null: none.</summary>
    public Func<GroupId, StoreRequest, StoreFault>? OnRequest { get; set; }

    /// <summary>Called with each request that was carried out and its answer.</summary>
    public Action<GroupId, StoreRequest, LogReply>? OnReply { get; set; }

    /// <summary>Called before each request to the cells; it may throw.</summary>
    internal Action<GroupId, CellRequest>? OnCellRequest { get; set; }

    /// <summary>Whether it answers nobody.</summary>
    public bool IsDown { get; set; }

    /// <summary>The log of a group, as it is now.</summary>
    public LogCopy Log(GroupId group)
    {
        lock (_gate) return _groups[group].Log.Copy();
    }

    /// <summary>Names of the cells beneath a group's log.</summary>
    public IReadOnlyList<string> Cells(GroupId group)
    {
        lock (_gate) return [.. _groups[group].Current.Cells.Keys];
    }

    /// <summary>Restarts empty, as a new incarnation.</summary>
    public void LoseData()
    {
        lock (_gate)
        {
            _incarnation = $"{Site}-{++_life}";
            _groups.Clear();
        }
    }

    /// <inheritdoc/>
    public Task<string> ProbeAsync(string silo, CancellationToken cancellationToken)
    {
        RequireUp();
        lock (_gate) return Task.FromResult(_incarnation);
    }

    /// <inheritdoc/>
    public Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, CancellationToken cancellationToken)
    {
        RequireUp();
        var fault = OnRequest?.Invoke(group, request) ?? StoreFault.None;
        if (fault == StoreFault.Refuse) throw new StoreException(CallOutcome.NotApplied, "injected");
        LogReply reply;
        lock (_gate) reply = Execute(group, request);
        OnReply?.Invoke(group, request, reply);
        return fault == StoreFault.LoseAnswer ? throw new StoreException(CallOutcome.Unknown, "injected") : Task.FromResult(reply);
    }

    /// <inheritdoc/>
    public Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken) =>
        ReadAsync(group, holder, found => found.Current.Cells.GetValueOrDefault(name)?.Whole() ?? StoredCell.None(name));

    /// <inheritdoc/>
    public Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken) =>
        ReadAsync(group, holder, found =>
        {
            if (found.Standing.IsFormatTwo) return null;
            StoredCell[] cells =
                [.. found.Current.Cells.Values.OrderBy(c => c.Name, StringComparer.Ordinal).Skip((int)from).Take(PageSize)];
            return new CellPage(cells, cells.Length < PageSize ? null : from + PageSize);
        });

    /// <inheritdoc/>
    public Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken)
    {
        RequireUp();
        lock (_gate) return Task.FromResult(Find(group, holder)?.Receive(holder.Epoch, attempt, cells) ?? false);
    }

    /// <inheritdoc/>
    public Task<string?> PrepareAsync(IReadOnlyList<GroupId> groups, CancellationToken cancellationToken)
    {
        RequireUp();
        lock (_gate)
        {
            foreach (var group in groups)
            {
                if (_groups.TryGetValue(group, out var known) && (known.Log.FenceEpoch.Value > 0 || known.Log.Last > 0))
                    return Task.FromResult<string?>(null);
                foreach (var request in GroupLogStore.Creation(_incarnation)) Execute(group, request);
            }

            return Task.FromResult<string?>(_incarnation);
        }
    }

    /// <inheritdoc/>
    Task<CellStanding?> ICellStore.ExecuteAsync(GroupId group, StoreHolder holder, CellRequest request, CancellationToken cancellationToken)
    {
        RequireUp();
        OnCellRequest?.Invoke(group, request);
        lock (_gate)
        {
            if (holder.Incarnation.Length == 0) _groups.TryAdd(group, new(_incarnation));
            return Task.FromResult(_groups.GetValueOrDefault(group)?.Execute(holder, request));
        }
    }

    /// <inheritdoc/>
    Task<CellStanding?> ICellReader.DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken) =>
        ReadAsync(group, holder, found => found.Standing);

    /// <inheritdoc/>
    Task<ChangePage?> ICellReader.ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        ReadAsync(group, holder, found => found.ReadChanges(after, PageSize));

    /// <inheritdoc/>
    Task<IReadOnlyList<StoredRecord>?> ICellReader.ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> keys, CancellationToken cancellationToken) =>
        ReadAsync<IReadOnlyList<StoredRecord>>(
            group, holder, found => [.. keys.Where(found.Current.Records.ContainsKey).Select(key => found.Current.Records[key])]);

    /// <inheritdoc/>
    Task<IReadOnlyList<RecordKeys>?> ICellReader.ReadKeysAsync(
        GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        ReadAsync<IReadOnlyList<RecordKeys>>(group, holder, found => found.Current.Keys(after, PageSize));

    /// <summary>Goes on as another incarnation, whose cells are not trusted before a full copy.</summary>
    internal void Become(string incarnation)
    {
        lock (_gate)
        {
            if (_incarnation == incarnation) return;
            _incarnation = incarnation;
            foreach (var (id, group) in _groups.ToArray()) _groups[id] = group.AfterLoss(incarnation, group.Log.Copy());
        }
    }

    /// <summary>Looks at all groups at one moment.</summary>
    internal T Inspect<T>(Func<IEnumerable<StoredGroup>, T> look)
    {
        lock (_gate) return look(_groups.Values);
    }

    /// <summary>Looks at one group; null if there is no such.</summary>
    internal T? LookAt<T>(GroupId group, Func<StoredGroup, T> look)
        where T : class
    {
        lock (_gate) return _groups.TryGetValue(group, out var found) ? look(found) : null;
    }

    /// <inheritdoc cref="Inspect"/>
    internal T[] Select<T>(Func<GroupId, StoredGroup, T> look)
    {
        lock (_gate) return [.. _groups.Select(group => look(group.Key, group.Value))];
    }

    private LogReply Execute(GroupId group, StoreRequest request)
    {
        if (request.Kind == StoreRequestKind.BeginJoin) _groups.TryAdd(group, new(_incarnation));
        return _groups.GetValueOrDefault(group)?.Execute(request) ?? new(LogStatus.OtherIncarnation, string.Empty, 0, default, 0, null);
    }

    private Task<T?> ReadAsync<T>(GroupId group, StoreHolder holder, Func<StoredGroup, T?> read) where T : class
    {
        RequireUp();
        lock (_gate) return Task.FromResult(Find(group, holder) is { } found ? read(found) : null);
    }

    private StoredGroup? Find(GroupId group, StoreHolder holder) =>
        _groups.TryGetValue(group, out var found) && found.IsHeldBy(holder) ? found : null;

    private void RequireUp()
    {
        if (IsDown) throw new StoreException(CallOutcome.NotApplied, "the store is down");
    }
}

/// <summary>What a <see cref="VolatileStrongStore"/> does to a request.</summary>
public enum StoreFault
{
    /// <summary>Nothing: it is carried out and answered.</summary>
    None = 0,

    /// <summary>It is refused: known not applied.</summary>
    Refuse = 1,

    /// <summary>It is applied, but the response is lost.</summary>
    LoseAnswer = 2,
}
