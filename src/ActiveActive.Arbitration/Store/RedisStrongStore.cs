using System.Globalization;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>Strong state in redis-server or Garnet.</summary>
/// <remarks>Connects on the first call, and refuses the store if its settings could lose acknowledged writes. After a failed connect, the
/// next call retries.</remarks>
public sealed partial class RedisStrongStore : IStrongStore, ICellStore, IAsyncDisposable
{
    private const int PageSize = 32;
    private static readonly StoreScript Read = GroupScripts.Of("cells-read");
    private static readonly StoreScript Receive = GroupScripts.Of("cells-receive");
    private static readonly StoreScript Mark = StoreScript.FromResource(typeof(RedisStrongStore).Assembly, "store-mark");

    private readonly RedisStrongStoreOptions _options;
    private readonly StrongKeys _keys;
    private readonly StrongStoreAdmission _admission;
    private readonly StoreWitness _witness;
    private readonly int _groups;
    private readonly ILogger _logger;
    private readonly AcknowledgedLogs _acknowledged = new();
    private readonly Lock _gate = new();
    private volatile Probe? _probed;
    private Task<Connection>? _connecting;
    private volatile Connection? _connection;

    /// <summary>Creates the access; connects later.</summary>
    /// <param name="options">Where.</param>
    /// <param name="serviceId">Constant for the life of the data.</param>
    /// <param name="site">Whose store it is.</param>
    /// <param name="groups">Number of groups of the installation.</param>
    /// <param name="arbiter">Records the store's incarnation.</param>
    /// <param name="mint">Generates a never-used incarnation name.</param>
    /// <param name="logger">One line per admission and refusal.</param>
    public RedisStrongStore(
        RedisStrongStoreOptions options, string serviceId, SiteId site, int groups, IArbiter arbiter, Func<string> mint,
        ILogger<RedisStrongStore> logger)
    {
        _options = options;
        _keys = new StrongKeys(serviceId);
        _admission = new StrongStoreAdmission(arbiter, site, _keys, groups, mint);
        _witness = new StoreWitness(_admission);
        _groups = groups;
        _logger = logger;
    }

    /// <inheritdoc/>
    public async Task<string> ProbeAsync(string silo, CancellationToken cancellationToken)
    {
        var writes = _witness.Writes;
        var probe = await CountAsync(silo, cancellationToken).ConfigureAwait(false);
        _witness.OnProbed(probe.Life, new AcknowledgedProbe(silo, probe.Count), writes);
        return probe.Life;
    }

    /// <summary>Records at the arbiter how far the store has come. For a silo that stops, and takes its knowledge with it.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    internal async Task RecordProgressAsync(string silo, CancellationToken cancellationToken)
    {
        if (!await _witness.IsBehindAsync(cancellationToken).ConfigureAwait(false)) return;
        var writes = _witness.Writes;
        var probe = await CountAsync(silo, cancellationToken).ConfigureAwait(false);
        await _witness.RecordAsync(probe.Life, new AcknowledgedProbe(silo, probe.Count), writes, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Ends an incarnation that another store shows to have lost data.</summary>
    /// <returns>What to throw.</returns>
    internal async Task<StoreException> CondemnAsync(string life, CancellationToken cancellationToken) =>
        await CondemnAsync(await ConnectAsync(cancellationToken).ConfigureAwait(false), life, cancellationToken).ConfigureAwait(false);

    private async Task<Probe> CountAsync(string silo, CancellationToken cancellationToken)
    {
        var connection = await ConnectAsync(cancellationToken).ConfigureAwait(false);
        var before = _probed;
        // A server may be demoted and promoted again, missing the writes in between, while every connection to it stays open.
        var recognized = connection.Store.RecognizeAsync(cancellationToken);
        var answer = (RedisResult[])(await connection.Store.RunAsync(Mark, [_keys.Store], ["probe", silo], cancellationToken)
            .ConfigureAwait(false))!;
        await recognized.ConfigureAwait(false);
        var probe = new Probe((string?)answer[0] ?? string.Empty, (long)answer[1]);
        // Another silo noticed a restart first and settled a new incarnation, or someone emptied the store.
        if (probe.Life != _admission.Current)
        {
            await connection.Store.ReadmitAsync(cancellationToken).ConfigureAwait(false);
            throw new StoreException(
                CallOutcome.NotApplied, $"the store's life is '{probe.Life}', not the one this silo knew; it has been checked again.");
        }

        if (before is not null && before.Life == probe.Life && probe.Count <= before.Count)
            throw await CondemnAsync(connection, probe.Life, cancellationToken).ConfigureAwait(false);
        _probed = probe;
        return probe;
    }

    /// <inheritdoc/>
    public async Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, CancellationToken cancellationToken)
    {
        var connection = await ConnectAsync(cancellationToken).ConfigureAwait(false);
        var life = _admission.Current;
        var acknowledged = _acknowledged.Before(group, request);
        var reply = await (connection.Appends?.ExecuteAsync(group, request, life, cancellationToken)
            ?? connection.Logs.ExecuteAsync(group, request, life, cancellationToken)).ConfigureAwait(false);
        // Before the holder learns of it and gives up the group: the next holder would continue from what is left.
        if (!_acknowledged.Judge(group, request, reply, acknowledged))
            throw await CondemnAsync(connection, life, cancellationToken).ConfigureAwait(false);
        if (reply.Status == LogStatus.Accepted && request.Epoch.Value > 0
            && (request.Entries.Count > 0 || request.Kind == StoreRequestKind.Install)) _witness.OnWritten();
        // Each of these supersedes what was there: an earlier log, or a failed join attempt.
        if (request.Kind is StoreRequestKind.Install or StoreRequestKind.BeginJoin or StoreRequestKind.Fence
            && reply.Status == LogStatus.Accepted && request.Epoch.Value > 0)
            _ = DropOldAsync(connection, group);
        if (request.Kind == StoreRequestKind.Fence && reply.Status == LogStatus.Accepted)
            await FinishMergeAsync(connection, group, new(request.StoreIncarnation, request.Epoch, request.Nonce), cancellationToken)
                .ConfigureAwait(false);
        return reply;
    }

    /// <inheritdoc/>
    public async Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken)
    {
        var (_, cells) = await ReadAsync(
            await ConnectAsync(cancellationToken).ConfigureAwait(false), group, holder, [name], cancellationToken).ConfigureAwait(false);
        return cells?[0].Whole();
    }

    /// <inheritdoc/>
    public async Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken)
    {
        var connection = await ConnectAsync(cancellationToken).ConfigureAwait(false);
        // An empty read returns the generation, which is constant while the holder's fence is in place.
        var (generation, none) = await ReadAsync(connection, group, holder, [], cancellationToken).ConfigureAwait(false);
        if (none is null) return null;
        RedisValue[] arguments = [.. Arguments(holder, generation), "list", from, from + PageSize - 1];
        var answer = (RedisResult[])(await connection.Store.QueryAsync(
            Read, [_keys.Log(group), _keys.Index(group, generation)], arguments, cancellationToken).ConfigureAwait(false))!;
        if ((string?)answer[0] != "ok") return null;
        string[] names = [.. answer.Skip(2).Select(n => (string)n!)];
        var (_, cells) = await ReadAsync(connection, group, holder, names, cancellationToken).ConfigureAwait(false);
        return cells is null ? null : new CellPage(cells, names.Length < PageSize ? null : from + PageSize);
    }

    /// <inheritdoc/>
    public async Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken)
    {
        var connection = await ConnectAsync(cancellationToken).ConfigureAwait(false);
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
        return (string?)await connection.Store.RunAsync(Receive, keys, arguments, cancellationToken).ConfigureAwait(false) == "ok";
    }

    /// <inheritdoc/>
    public async Task<string?> PrepareAsync(IReadOnlyList<GroupId> groups, CancellationToken cancellationToken)
    {
        var connection = await ConnectAsync(cancellationToken).ConfigureAwait(false);
        var incarnation = _admission.Current;
        foreach (var group in groups)
            foreach (var request in GroupLogStore.Creation(incarnation))
            {
                var reply = await connection.Logs.ExecuteAsync(group, request, incarnation, cancellationToken).ConfigureAwait(false);
                if (reply.Status != LogStatus.Accepted || reply.Confirmed > 0) return null;
            }

        return incarnation;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Task<Connection>? connecting;
        lock (_gate) connecting = _connecting;
        if (connecting is not null) await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_connection is { } connection) await connection.Store.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Moves the store to a new incarnation that no set relies on: it came back with older data.</summary>
    private async Task<StoreException> CondemnAsync(Connection connection, string life, CancellationToken cancellationToken)
    {
        LogOlder(_logger, life);
        _admission.Condemn(life);
        await connection.Store.ReadmitAsync(cancellationToken).ConfigureAwait(false);
        return new StoreException(
            CallOutcome.NotApplied,
            $"the store lost data that it had acknowledged as life '{life}': it starts a new life, and gets its state from the other "
            + "site.");
    }

    private static RedisValue[] Arguments(StoreHolder holder, string generation) =>
        [holder.Incarnation, holder.Epoch.Value, holder.Nonce, generation];

    private async Task<(string Generation, IReadOnlyList<StoredCell>? Cells)> ReadAsync(
        Connection connection, GroupId group, StoreHolder holder, string[] names, CancellationToken cancellationToken)
    {
        var generation = connection.Cells.GenerationOf(group);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            RedisKey[] keys = [_keys.Log(group), _keys.Index(group, generation), .. names.Select(n => _keys.Cell(group, generation, n))];
            var answer = (RedisResult[])(await connection.Store.QueryAsync(
                Read, keys, [.. Arguments(holder, generation), "get"], cancellationToken).ConfigureAwait(false))!;
            var (status, current) = ((string?)answer[0], (string)answer[1]!);
            if (status == "ok") return (current, [.. names.Select((name, i) => RedisCells.Cell(name, (RedisResult[])answer[2 + i]!))]);
            if (status != "generation") return (current, null);
            connection.Cells.OnGeneration(group, generation = current);
        }

        return (generation, null);
    }

    /// <summary>
    /// Concurrent callers share one attempt to connect, which goes on when they give up. If each restarted it, it would never finish on a
    /// slow store.
    /// </summary>
    private async Task<Connection> ConnectAsync(CancellationToken cancellationToken)
    {
        if (_connection is { } known) return known;
        Task<Connection> connecting;
        lock (_gate) connecting = _connecting is { IsCompleted: false } running
            ? running : _connecting = Task.Run(ConnectAsync, CancellationToken.None);
        return await connecting.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task<Connection> ConnectAsync()
    {
        if (_connection is { } meanwhile) return meanwhile;
        var options = new ScriptedStoreOptions
        {
            ConnectionString = _options.ConnectionString, Password = _options.Password, CurrentPassword = _options.CurrentPassword,
            CallTimeout = _options.CallTimeout, Needed = _options.Needed, Declared = _options.Declared,
            Standings = _options.Standings, TrialKey = _keys.Trial,
        };
        try
        {
            StoreScript[] scripts =
            [
                GroupLogStore.Script, GroupAppends.Script, Read, Receive, Mark, RedisCells.Change, RedisCells.Query, RedisLeftovers.Drop,
                RedisLeftovers.Sweep,
            ];
            var store = await ScriptedStore.ConnectAsync(options, scripts, _admission, _logger).ConfigureAwait(false);
            var logs = new GroupLogStore(store, _keys);
            // A cluster shards the groups across its servers, and a script runs on one server.
            var isWhole = _options.ScriptsSpanGroups && !store.IsClustered;
            return _connection = new Connection(
                store, logs, isWhole ? new GroupAppends(store, logs, _keys, _groups) : null, new(store, _keys), new(store, _keys));
        }
        catch (StoreException refused) when (refused.InnerException is null && !_admission.IsArbiterSilent)
        {
            throw new StrongStoreRefusedException(refused.Message, refused);
        }
    }

    /// <summary>What earlier logs and generations left behind is garbage; what is missed now goes the next time.</summary>
    private async Task DropOldAsync(Connection connection, GroupId group)
    {
        try
        {
            await connection.Leftovers.DropAsync(group).ConfigureAwait(false);
        }
        catch (StoreException error)
        {
            LogDropFailed(_logger, group, error.Message);
        }
    }

    private sealed record Connection(
        ScriptedStore Store, GroupLogStore Logs, GroupAppends? Appends, RedisCells Cells, RedisLeftovers Leftovers);

    private sealed record Probe(string Life, long Count);

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning,
        Message =
            "group {Group}: leftovers of an earlier copy could not be dropped from the store and stay until the next join: {Reason}")]
    private static partial void LogDropFailed(ILogger logger, GroupId group, string reason);

    [LoggerMessage(EventId = 2, Level = LogLevel.Error,
        Message = "the store came back with older data: it lost writes that it had acknowledged as life {Life}, and starts a new life")]
    private static partial void LogOlder(ILogger logger, string life);
}

/// <summary>Where a site's strong state is kept.</summary>
public sealed class RedisStrongStoreOptions
{
    /// <summary>Address and options as <see cref="StoreConnectionString"/> reads them. May hold a secret: not logged.</summary>
    public string ConnectionString { get; set; } = "";

    /// <summary>The password, if the connection string has none; any characters. Never logged.</summary>
    public string? Password { get; set; }

    /// <summary>Replaces <see cref="Password"/>; called for each new connection.</summary>
    internal Func<string>? CurrentPassword { get; set; }

    /// <summary>Longest wait for an answer. Default 2 s.</summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// What acknowledged writes have to survive; a store that offers less is refused at start-up (S2). Default: loss of power.
    /// </summary>
    /// <remarks>With <see cref="StoreDurability.ProcessDeath"/>, a restarted store is a new incarnation and must be copied from the other
    /// site.</remarks>
    public StoreDurability Needed { get; set; } = StoreDurability.PowerLoss;

    /// <summary>
    /// Whether one script may touch several groups' logs. Default true; set false for a proxy that shards keys across servers. A Redis
    /// cluster is detected automatically.
    /// </summary>
    public bool ScriptsSpanGroups { get; set; } = true;

    /// <summary>What the operator says that acknowledged writes survive, where the server does not show it; null for nothing.</summary>
    internal StoreDurability? Declared { get; set; }

    /// <summary>Where to report whether the store accepts writes; null for tools.</summary>
    internal StoreStandings? Standings { get; set; }
}

/// <summary>
/// The store is unfit for strong state: it evicts, or loses acknowledged writes. Fails silo startup; the message names the remedy.
/// </summary>
[GenerateSerializer, Alias("aa.StrongStoreRefused")]
public sealed class StrongStoreRefusedException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied, message, inner);
