using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <inheritdoc cref="IStrongData"/>
internal sealed class RedisStrongData : IStrongData
{
    private const int PageSize = 32;

    private static readonly StoreScript Read = GroupScripts.Of("cells-read");
    private static readonly StoreScript Receive = GroupScripts.Of("cells-receive");

    private readonly ScriptedStore _store;
    private readonly StrongKeys _keys;
    private readonly GroupLogStore _logs;
    private readonly GroupAppends? _appends;
    private readonly CellReads? _reads;
    private readonly RedisCells _cells;

    public RedisStrongData(ScriptedStore store, StrongKeys keys, int groups, bool scriptsSpanGroups)
    {
        (_store, _keys, _logs, _cells) = (store, keys, new(store, keys), new(store, keys));
        // A cluster shards the groups across its servers, and a script runs on one server.
        if (scriptsSpanGroups && !store.IsClustered) (_appends, _reads) = (new(store, _logs, keys, groups), new(store, keys));
    }

    public static StoreScript[] Scripts =>
    [
        GroupLogStore.Script, GroupAppends.Script, Read, Receive, RedisMarks.Mark, RedisCells.Change, RedisCells.Query, RedisLeftovers.Drop,
        RedisLeftovers.Sweep, CellReads.Script,
    ];

    public IStoreSession Session => _store;

    public ICellReader Cells => _cells;

    public IBatchedAppends? Batches => _appends;

    public async Task<(string Life, long Count)> ProbeAsync(string silo, CancellationToken cancellationToken)
    {
        // A server may be demoted and promoted again, missing the writes in between, while every connection to it stays open.
        var recognized = _store.RecognizeAsync(cancellationToken);
        var answer = (RedisResult[])(await _store.RunAsync(RedisMarks.Mark, [_keys.Store], ["probe", silo], cancellationToken)
            .ConfigureAwait(false))!;
        await recognized.ConfigureAwait(false);
        return ((string?)answer[0] ?? string.Empty, (long)answer[1]);
    }

    public Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, string life, CancellationToken cancellationToken) =>
        _appends?.ExecuteAsync(group, request, life, cancellationToken) ?? _logs.ExecuteAsync(group, request, life, cancellationToken);

    public Task<CellStanding?> ExecuteAsync(
        GroupId group, StoreHolder holder, CellRequest request, string life, CancellationToken cancellationToken) =>
        _cells.ExecuteAsync(group, holder, request, life, cancellationToken);

    public async Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken)
    {
        var shared = _reads?.TryReadAsync(group, holder, _cells.GenerationOf(group), name, cancellationToken);
        if (shared is not null && await shared.ConfigureAwait(false) is { } cell) return cell.Whole();
        var (_, cells) = await ReadAsync(group, holder, [name], cancellationToken).ConfigureAwait(false);
        return cells?[0].Whole();
    }

    public async Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken)
    {
        // An empty read returns the generation, which is constant while the holder's fence is in place.
        var (generation, none) = await ReadAsync(group, holder, [], cancellationToken).ConfigureAwait(false);
        if (none is null) return null;
        RedisValue[] arguments = [.. Arguments(holder, generation), "list", from, from + PageSize - 1];
        var answer = (RedisResult[])(await _store.QueryAsync(
            Read, [_keys.Log(group), _keys.Index(group, generation)], arguments, cancellationToken).ConfigureAwait(false))!;
        if ((string?)answer[0] != "ok") return null;
        string[] names = [.. answer.Skip(2).Select(n => (string)n!)];
        var (_, cells) = await ReadAsync(group, holder, names, cancellationToken).ConfigureAwait(false);
        return cells is null ? null : new CellPage(cells, names.Length < PageSize ? null : from + PageSize);
    }

    public async Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken)
    {
        var generation = $"{holder.Epoch.Value}.{attempt}";
        RedisKey[] keys =
            [_keys.Log(group), _keys.Generations(group), _keys.Index(group, generation),
                .. cells.Select(c => _keys.Cell(group, generation, c.Name))];
        RedisValue[] arguments =
        [
            holder.Incarnation, holder.Epoch.Value, holder.Nonce, attempt,
            .. cells.SelectMany(
                c => (RedisValue[])[c.Name, c.Place, c.State, c.Results.Count,
                    .. c.Results.SelectMany(r => (RedisValue[])[r.Key.Value, r.Value])]),
        ];
        return (string?)await _store.RunAsync(Receive, keys, arguments, cancellationToken).ConfigureAwait(false) == "ok";
    }

    public Task DropLeftoversAsync(GroupId group) => new RedisLeftovers(_store, _keys).DropAsync(group);

    private static RedisValue[] Arguments(StoreHolder holder, string generation) =>
        [holder.Incarnation, holder.Epoch.Value, holder.Nonce, generation];

    private async Task<(string Generation, IReadOnlyList<StoredCell>? Cells)> ReadAsync(
        GroupId group, StoreHolder holder, string[] names, CancellationToken cancellationToken)
    {
        var generation = _cells.GenerationOf(group);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            RedisKey[] keys = [_keys.Log(group), _keys.Index(group, generation), .. names.Select(n => _keys.Cell(group, generation, n))];
            var answer = (RedisResult[])(await _store.QueryAsync(
                Read, keys, [.. Arguments(holder, generation), "get"], cancellationToken).ConfigureAwait(false))!;
            var (status, current) = ((string?)answer[0], (string)answer[1]!);
            if (status == "ok") return (current, [.. names.Select((name, i) => RedisCells.Cell(name, (RedisResult[])answer[2 + i]!))]);
            if (status != "generation") return (current, null);
            _cells.OnGeneration(group, generation = current);
        }

        return (generation, null);
    }
}
