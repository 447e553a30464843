using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>An in-memory store for tests, lost with the process. The silos of a site share one.</summary>
/// <remarks>May be used concurrently.</remarks>
public sealed class VolatileStrongStore : IStrongStore
{
    private const int PageSize = 16;
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, Group> _groups = [];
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
        lock (_gate) return [.. _groups[group].Current.Keys];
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
    public Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken)
    {
        RequireUp();
        lock (_gate) return Task.FromResult(
            Find(group, holder) is { } found ? found.Current.GetValueOrDefault(name) ?? StoredCell.None(name) : null);
    }

    /// <inheritdoc/>
    public Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken)
    {
        RequireUp();
        lock (_gate)
        {
            if (Find(group, holder) is not { } found) return Task.FromResult<CellPage?>(null);
            StoredCell[] cells =
                [.. found.Current.OrderBy(c => c.Key, StringComparer.Ordinal).Skip((int)from).Take(PageSize).Select(c => c.Value)];
            return Task.FromResult<CellPage?>(new(cells, cells.Length < PageSize ? null : from + PageSize));
        }
    }

    /// <inheritdoc/>
    public Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken)
    {
        RequireUp();
        lock (_gate)
        {
            if (Find(group, holder) is not { } found || !found.Log.IsReceiving || found.Attempt != (holder.Epoch, attempt))
                return Task.FromResult(false);
            foreach (var cell in cells) Merge(found.Received, cell.Name, cell.Place, cell.State, cell.Results, []);
            return Task.FromResult(true);
        }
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

    private LogReply Execute(GroupId group, StoreRequest request)
    {
        if (!_groups.TryGetValue(group, out var found))
        {
            if (request.Kind != StoreRequestKind.BeginJoin) return new(LogStatus.OtherIncarnation, string.Empty, 0, default, 0, null);
            _groups.Add(group, found = new(new GroupLog(_incarnation)));
        }

        var before = found.Log.Copy();
        var wasReceiving = found.Log.IsReceiving;
        var reply = request.ApplyTo(found.Log);
        var isNewAttempt = request.Kind == StoreRequestKind.BeginJoin && reply.Status == LogStatus.Accepted
            && found.Attempt != (request.Epoch, request.Attempt);
        if (isNewAttempt) (found.Attempt, found.Received) = ((request.Epoch, request.Attempt), new(StringComparer.Ordinal));
        // The cells are updated before the log drops the entries; readers see both change atomically.
        if (request.Kind == StoreRequestKind.Trim)
            foreach (var entry in before.Entries.Take((int)(found.Log.Base - before.Base))) BringUp(found.Current, entry);
        if (wasReceiving && !found.Log.IsReceiving && request.Kind == StoreRequestKind.Install)
            (found.Current, found.Received) = (found.Received, new(StringComparer.Ordinal));
        return reply;
    }

    private static void BringUp(Dictionary<string, StoredCell> cells, LogEntry entry)
    {
        var body = CommitBody.Decode(entry.Body);
        Merge(cells, body.Cell, entry.Sequence, body.State, body.Results.Select(r => KeyValuePair.Create(r.Operation, r.Record)),
            body.Forgotten);
    }

    private static void Merge(
        Dictionary<string, StoredCell> cells,
        string name,
        long place,
        ReadOnlyMemory<byte> state,
        IEnumerable<KeyValuePair<OperationId, ReadOnlyMemory<byte>>> results,
        IEnumerable<OperationId> forgotten)
    {
        var known = cells.GetValueOrDefault(name) ?? StoredCell.None(name);
        var merged = known.Results.ToDictionary(r => r.Key, r => r.Value);
        foreach (var operation in forgotten) merged.Remove(operation);
        foreach (var (operation, record) in results) merged[operation] = record;
        cells[name] = known.Place >= place && known.Place > 0 ? known with { Results = [.. merged] } : new(name, place, state, [.. merged]);
    }

    private Group? Find(GroupId group, StoreHolder holder) =>
        holder.Incarnation == _incarnation && _groups.TryGetValue(group, out var found) && found.Log.FenceEpoch == holder.Epoch
        && found.Log.FenceNonce == holder.Nonce ? found : null;

    private void RequireUp()
    {
        if (IsDown) throw new StoreException(CallOutcome.NotApplied, "the store is down");
    }

    private sealed class Group(GroupLog log)
    {
        public GroupLog Log { get; } = log;

        public (Epoch Epoch, long Number) Attempt { get; set; }

        public Dictionary<string, StoredCell> Current { get; set; } = new(StringComparer.Ordinal);

        public Dictionary<string, StoredCell> Received { get; set; } = new(StringComparer.Ordinal);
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
