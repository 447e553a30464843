using System.Security.Cryptography;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>Strong state in a server of any kind, which is watched for writes that it has lost (S2, F12).</summary>
/// <remarks>Connects on the first call, and refuses the store if its settings could lose acknowledged writes. After a failed connect, the
/// next call retries.</remarks>
internal sealed partial class DurableStrongStore(
    IStrongStoreProvider provider, ScriptedStoreOptions options, string serviceId, StrongStoreAdmission admission, ILogger logger)
    : IStrongStore, ICellStore, IBatchedAppends, IAsyncDisposable
{
    private readonly StoreWitness _witness = new(admission);
    private readonly AcknowledgedLogs _acknowledged = new();
    private readonly Lock _gate = new();
    private volatile Probe? _probed;
    private Task<IStrongData>? _connecting;
    private volatile IStrongData? _connection;

    public StrongStoreAdmission Admission => admission;

    /// <summary>A site's store of the kind that the options name, with random names for its incarnations.</summary>
    public static DurableStrongStore Open(
        ScriptedStoreOptions options, string serviceId, SiteId site, int groups, IArbiter arbiter, ILogger logger, int number = 0) => new(
        IStrongStoreProvider.Of(options), options, serviceId,
        new(arbiter, site, groups, () => RandomNumberGenerator.GetHexString(16, lowercase: true))
        {
            Number = number, Claim = options.Claim,
        },
        logger);

    /// <returns>Null for a store that is not one, such as an application's own.</returns>
    public static DurableStrongStore? Behind(IStrongStore store) => (store as RedisStrongStore)?.Inner ?? store as DurableStrongStore;

    /// <summary>How a site's store of an incarnation takes batches; null if it takes none, or is not connected yet.</summary>
    public static IBatchedAppends? BatchesOf(IStrongStore store, string incarnation)
    {
        if (store is ShardedStrongStore several)
            return several.Stores.GetValueOrDefault(StoreNumbers.Of(incarnation))?._connection?.Batches is null ? null : several;
        if (Behind(store) is { } one) return one._connection?.Batches is null ? null : one;
        return store as IBatchedAppends;
    }

    /// <summary>Only for a store that <see cref="BatchesOf"/> has returned.</summary>
    public async Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken)
    {
        var (connection, life) = (_connection!, admission.Current);
        var acknowledged = new long[appends.Count];
        for (var i = 0; i < appends.Count; i++) acknowledged[i] = _acknowledged.Before(appends[i].Group, appends[i].Request);
        var replies = await connection.Batches!.AppendAsync(appends, cancellationToken).ConfigureAwait(false);
        for (var i = 0; i < appends.Count; i++)
            if (!Judge(appends[i].Group, appends[i].Request, replies[i], acknowledged[i]))
                throw await CondemnAsync(connection, life, cancellationToken).ConfigureAwait(false);
        return replies;
    }

    /// <inheritdoc/>
    public async Task<string> ProbeAsync(string silo, CancellationToken cancellationToken)
    {
        var writes = _witness.Writes;
        var probe = await CountAsync(silo, cancellationToken).ConfigureAwait(false);
        _witness.OnProbed(probe.Life, new AcknowledgedProbe(silo, probe.Count), writes);
        return probe.Life;
    }

    /// <summary>The incarnation that was settled last.</summary>
    public async Task<string> IncarnationAsync(CancellationToken cancellationToken)
    {
        await ConnectAsync(cancellationToken).ConfigureAwait(false);
        return admission.Current;
    }

    /// <summary>Records at the arbiter how far the store has come. For a silo that stops, and takes its knowledge with it.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task RecordProgressAsync(string silo, CancellationToken cancellationToken)
    {
        if (!await _witness.IsBehindAsync(cancellationToken).ConfigureAwait(false)) return;
        var writes = _witness.Writes;
        var probe = await CountAsync(silo, cancellationToken).ConfigureAwait(false);
        await _witness.RecordAsync(probe.Life, new AcknowledgedProbe(silo, probe.Count), writes, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Connects for reading, which needs no arbiter.</summary>
    public Task<IStrongInspection> InspectAsync(CancellationToken cancellationToken) =>
        provider.InspectAsync(options, serviceId, mayFence: false, cancellationToken);

    /// <summary>Ends an incarnation that another store shows to have lost data.</summary>
    /// <returns>What to throw.</returns>
    public async Task<StoreException> CondemnAsync(string life, CancellationToken cancellationToken) =>
        await CondemnAsync(await ConnectAsync(cancellationToken).ConfigureAwait(false), life, cancellationToken).ConfigureAwait(false);

    private async Task<Probe> CountAsync(string silo, CancellationToken cancellationToken)
    {
        var connection = await ConnectAsync(cancellationToken).ConfigureAwait(false);
        var before = _probed;
        var (life, count) = await connection.ProbeAsync(silo, cancellationToken).ConfigureAwait(false);
        var probe = new Probe(life, count);
        // Another silo noticed a restart first and settled a new incarnation, or someone emptied the store.
        if (probe.Life != admission.Current)
        {
            await connection.Session.ReadmitAsync(cancellationToken).ConfigureAwait(false);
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
        var life = admission.Current;
        var acknowledged = _acknowledged.Before(group, request);
        var reply = await connection.ExecuteAsync(group, request, life, cancellationToken).ConfigureAwait(false);
        if (!Judge(group, request, reply, acknowledged))
            throw await CondemnAsync(connection, life, cancellationToken).ConfigureAwait(false);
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
    public async Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken) =>
        await (await ConnectAsync(cancellationToken).ConfigureAwait(false))
            .ReadCellAsync(group, holder, name, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken) =>
        await (await ConnectAsync(cancellationToken).ConfigureAwait(false))
            .ReadCellsAsync(group, holder, from, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken) =>
        await (await ConnectAsync(cancellationToken).ConfigureAwait(false))
            .ReceiveCellsAsync(group, holder, attempt, cells, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<string?> PrepareAsync(IReadOnlyList<GroupId> groups, CancellationToken cancellationToken)
    {
        var connection = await ConnectAsync(cancellationToken).ConfigureAwait(false);
        var incarnation = admission.Current;
        foreach (var group in groups)
            foreach (var request in GroupLogStore.Creation(incarnation))
            {
                var reply = await connection.ExecuteAsync(group, request, incarnation, cancellationToken).ConfigureAwait(false);
                if (reply.Status != LogStatus.Accepted || reply.Confirmed > 0) return null;
            }

        return incarnation;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Task<IStrongData>? connecting;
        lock (_gate) connecting = _connecting;
        if (connecting is not null) await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_connection is { } connection) await connection.Session.DisposeAsync().ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<CellStanding?> ExecuteAsync(
        GroupId group, StoreHolder holder, CellRequest request, CancellationToken cancellationToken) =>
        await ChangeAsync(await ConnectAsync(cancellationToken).ConfigureAwait(false), group, holder, request, cancellationToken)
            .ConfigureAwait(false);

    /// <inheritdoc/>
    public Task<CellStanding?> DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken) =>
        QueryAsync(cells => cells.DescribeAsync(group, holder, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task<ChangePage?> ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        QueryAsync(cells => cells.ReadChangesAsync(group, holder, after, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<StoredRecord>?> ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> keys, CancellationToken cancellationToken) =>
        QueryAsync(cells => cells.ReadRecordsAsync(group, holder, keys, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<RecordKeys>?> ReadKeysAsync(
        GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        QueryAsync(cells => cells.ReadKeysAsync(group, holder, after, cancellationToken), cancellationToken);

    /// <summary>Before the holder learns of an answer and gives up the group: the next holder would continue from what is left.</summary>
    /// <returns>False if it shows that the store has lost writes.</returns>
    private bool Judge(GroupId group, StoreRequest request, LogReply reply, long acknowledged)
    {
        if (!_acknowledged.Judge(group, request, reply, acknowledged)) return false;
        if (reply.Status == LogStatus.Accepted && request.Epoch.Value > 0
            && (request.Entries.Count > 0 || request.Kind == StoreRequestKind.Install)) _witness.OnWritten();
        return true;
    }

    private async Task<T> QueryAsync<T>(Func<ICellReader, Task<T>> query, CancellationToken cancellationToken) =>
        await query((await ConnectAsync(cancellationToken).ConfigureAwait(false)).Cells).ConfigureAwait(false);

    private async Task<CellStanding?> ChangeAsync(
        IStrongData connection, GroupId group, StoreHolder holder, CellRequest request, CancellationToken cancellationToken)
    {
        var standing = await connection.ExecuteAsync(group, holder, request, admission.Current, cancellationToken)
            .ConfigureAwait(false);
        // A new copy supersedes the last, and one that has just been merged is no longer needed.
        if (standing is not null
            && (request is BeginCopy || (request == TidyCells.Nothing && standing is { IsSettled: true, HasMore: true })))
            _ = DropOldAsync(connection, group);
        return standing;
    }

    /// <summary>An operator may force a takeover from a store whose holder died between the install and the end of the merge.</summary>
    private async Task FinishMergeAsync(IStrongData connection, GroupId group, StoreHolder holder, CancellationToken cancellationToken)
    {
        var standing = await connection.Cells.DescribeAsync(group, holder, cancellationToken).ConfigureAwait(false);
        while (standing is { IsMerging: true })
            standing = await ChangeAsync(connection, group, holder, TidyCells.Nothing, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Moves the store to a new incarnation that no set relies on: it came back with older data.</summary>
    private async Task<StoreException> CondemnAsync(IStrongData connection, string life, CancellationToken cancellationToken)
    {
        LogOlder(logger, life);
        admission.Condemn(life);
        await connection.Session.ReadmitAsync(cancellationToken).ConfigureAwait(false);
        return new StoreException(
            CallOutcome.NotApplied,
            $"the store lost data that it had acknowledged as life '{life}': it starts a new life, and gets its state from the other "
            + "site.");
    }

    /// <summary>
    /// Concurrent callers share one attempt to connect, which goes on when they give up. If each restarted it, it would never finish on a
    /// slow store.
    /// </summary>
    private async Task<IStrongData> ConnectAsync(CancellationToken cancellationToken)
    {
        if (_connection is { } known) return known;
        Task<IStrongData> connecting;
        lock (_gate) connecting = _connecting is { IsCompleted: false } running
            ? running : _connecting = Task.Run(ConnectAsync, CancellationToken.None);
        return await connecting.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task<IStrongData> ConnectAsync()
    {
        if (_connection is { } meanwhile) return meanwhile;
        try
        {
            return _connection = await provider.ConnectAsync(options, serviceId, admission, logger).ConfigureAwait(false);
        }
        catch (StoreException refused) when (refused.InnerException is null && !admission.IsArbiterSilent)
        {
            throw new StrongStoreRefusedException(refused.Message, refused);
        }
    }

    /// <summary>What earlier logs and generations left behind is garbage; what is missed now goes the next time.</summary>
    private async Task DropOldAsync(IStrongData connection, GroupId group)
    {
        try
        {
            await connection.DropLeftoversAsync(group).ConfigureAwait(false);
        }
        catch (StoreException error)
        {
            LogDropFailed(logger, group, error.Message);
        }
    }

    private sealed record Probe(string Life, long Count);

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning,
        Message =
            "group {Group}: leftovers of an earlier copy could not be dropped from the store and stay until the next join: {Reason}")]
    private static partial void LogDropFailed(ILogger logger, GroupId group, string reason);

    [LoggerMessage(EventId = 2, Level = LogLevel.Error,
        Message = "the store came back with older data: it lost writes that it had acknowledged as life {Life}, and starts a new life")]
    private static partial void LogOlder(ILogger logger, string life);
}

/// <summary>
/// The store is unfit for strong state: it evicts, or loses acknowledged writes. Fails silo startup; the message names the remedy.
/// </summary>
[GenerateSerializer, Alias("aa.StrongStoreRefused")]
public sealed class StrongStoreRefusedException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied, message, inner);
