using ActiveActive.Arbitration;
using ActiveActive.Operator.Stores;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Operator.Ownership;

/// <summary>The logs in a site's store. Only reads and fences, and does not decide which store incarnation is valid.</summary>
public sealed class StoredGroupLogs : IGroupLogs, IAsyncDisposable
{
    private readonly StoreSet _stores;
    private readonly OpenStores<IStrongInspection> _open;

    private StoredGroupLogs(StoreSet stores, bool mayFence, CancellationToken cancellationToken) =>
        (_stores, _open) = (stores, new(number => stores[number].InspectStrongAsync(mayFence, cancellationToken), store => store));

    /// <inheritdoc/>
    public SiteId Site => _stores.Site;

    /// <summary>Connects.</summary>
    /// <param name="site">Whose store it is.</param>
    /// <param name="connection">Its connection string.</param>
    /// <param name="serviceId">Constant for the life of the data.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="StoreException">It is unreachable, or not configured to keep acknowledged writes.</exception>
    public static Task<StoredGroupLogs> ConnectAsync(
        SiteId site, string connection, string serviceId, CancellationToken cancellationToken) =>
        ConnectAsync(new StoreSet(site, connection, serviceId), arbiter: null, cancellationToken);

    /// <summary>The same for a site that may have several.</summary>
    internal static async Task<StoredGroupLogs> ConnectAsync(
        StoreSet stores, IArbiter? arbiter, CancellationToken cancellationToken, bool mayFence = true)
    {
        stores = stores with { CallTimeout = TimeSpan.FromSeconds(10), Needed = StoreDurability.PowerLoss };
        var logs = new StoredGroupLogs(
            await stores.ReadAsync(arbiter, cancellationToken).ConfigureAwait(false), mayFence, cancellationToken);
        await logs._open.OpenAsync(0).ConfigureAwait(false);
        return logs;
    }

    /// <inheritdoc/>
    public async Task<(string Incarnation, Epoch Fence)> ReadAsync(GroupId group, CancellationToken cancellationToken)
    {
        var log = await ReadAsync(_stores.Layout?.Groups[group.Value] ?? 0, group, cancellationToken).ConfigureAwait(false);
        // The new store of a group that is moving may have nothing yet.
        if (_stores.Layout?.Move is { Phase: MovePhase.Rejoining } move && move.Numbers.Contains(group.Value)
            && await ReadAsync(move.From, group, cancellationToken).ConfigureAwait(false) is { } old && old.Last > (log?.Last ?? -1))
            log = old;
        return log is null ? ("", default) : (log.Life, log.Epoch);
    }

    /// <inheritdoc/>
    public async Task<LogReply> FenceAsync(
        GroupId group, string incarnation, Epoch epoch, string nonce, CancellationToken cancellationToken) =>
        await (await _open.OpenAsync(StoreNumbers.Of(incarnation)).ConfigureAwait(false))
            .FenceAsync(group, new(1, StoreRequestKind.Fence, epoch, nonce) { StoreIncarnation = incarnation }, cancellationToken)
            .ConfigureAwait(false);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _open.DisposeAsync();

    private async Task<LogLook?> ReadAsync(int number, GroupId group, CancellationToken cancellationToken)
    {
        var store = await _open.OpenAsync(number).ConfigureAwait(false);
        var log = (await store.ReadLogsAsync(group.Value, [0], bytes: 0, cancellationToken).ConfigureAwait(false))[0];
        return log is null || StoreNumbers.Of(log.Life) == number ? log : throw new ConflictException(
            $"the store that was given as {Site}/{number} is store {StoreNumbers.Of(log.Life)}: check the connection strings.");
    }
}

/// <summary>The logs of the groups in one site's store, as an operator reaches them.</summary>
public interface IGroupLogs
{
    /// <summary>Whose store it is.</summary>
    SiteId Site { get; }

    /// <summary>Reads the store incarnation of a group's log, and the epoch of its fence.</summary>
    /// <param name="group">The group.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>The incarnation (empty if the store has no log of the group) and the epoch.</returns>
    /// <exception cref="ActiveActiveException">The store does not answer.</exception>
    Task<(string Incarnation, Epoch Fence)> ReadAsync(GroupId group, CancellationToken cancellationToken);

    /// <summary>Fences a group's log and returns it. Idempotent.</summary>
    /// <param name="group">The group.</param>
    /// <param name="incarnation">The intended store incarnation.</param>
    /// <param name="epoch">The epoch.</param>
    /// <param name="nonce">Who fences.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ActiveActiveException">The store does not answer.</exception>
    Task<LogReply> FenceAsync(GroupId group, string incarnation, Epoch epoch, string nonce, CancellationToken cancellationToken);
}

/// <summary>Every site's store, for creating groups. Connects on first use.</summary>
internal sealed class SiteStores(IArbiter arbiter, IReadOnlyList<StoreSet> sites, int groups) : IAsyncDisposable
{
    private readonly ShardedStrongStore?[] _stores = new ShardedStrongStore?[sites.Count];

    /// <summary>As <see cref="GroupCreation"/> wants them.</summary>
    public IReadOnlyDictionary<SiteId, Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>> Prepare =>
        sites.Index().ToDictionary(site => site.Item.Site, site => PreparerOf(site.Index));

    public async ValueTask DisposeAsync()
    {
        foreach (var store in _stores.OfType<ShardedStrongStore>()) await store.DisposeAsync().ConfigureAwait(false);
    }

    private Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>> PreparerOf(int site) => async (absent, stop) =>
    {
        if (_stores[site] is not { } store)
        {
            var laidOut = await sites[site].LayOutAsync(arbiter, groups, stop).ConfigureAwait(false);
            await laidOut.LabelAsync(await arbiter.LabelAsync(laidOut.ServiceId, id: null, stop).ConfigureAwait(false), stop)
                .ConfigureAwait(false);
            store = _stores[site] = laidOut.OpenStrong(groups, arbiter);
        }

        return await store.PrepareAsync(absent, stop).ConfigureAwait(false);
    };
}
