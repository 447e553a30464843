using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Operator.Ownership;

/// <summary>The logs in a site's store. Only reads and fences, and does not decide which store incarnation is valid.</summary>
public sealed class StoredGroupLogs : IGroupLogs, IAsyncDisposable
{
    private readonly IStrongInspection _store;

    private StoredGroupLogs(SiteId site, IStrongInspection store) => (Site, _store) = (site, store);

    /// <inheritdoc/>
    public SiteId Site { get; }

    /// <summary>Connects.</summary>
    /// <param name="site">Whose store it is.</param>
    /// <param name="connection">Its connection string.</param>
    /// <param name="serviceId">Constant for the life of the data.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="StoreException">It is unreachable, or not configured to keep acknowledged writes.</exception>
    public static async Task<StoredGroupLogs> ConnectAsync(
        SiteId site, string connection, string serviceId, CancellationToken cancellationToken)
    {
        var store = new SiteStore(connection, serviceId) { CallTimeout = TimeSpan.FromSeconds(10), Needed = StoreDurability.PowerLoss };
        return new(site, await store.InspectStrongAsync(mayFence: true, cancellationToken).ConfigureAwait(false));
    }

    /// <inheritdoc/>
    public async Task<(string Incarnation, Epoch Fence)> ReadAsync(GroupId group, CancellationToken cancellationToken) =>
        await _store.ReadLogsAsync(group.Value, [0], bytes: 0, cancellationToken).ConfigureAwait(false) is [{ } log]
            ? (log.Life, log.Epoch) : ("", default);

    /// <inheritdoc/>
    public Task<LogReply> FenceAsync(GroupId group, string incarnation, Epoch epoch, string nonce, CancellationToken cancellationToken) =>
        _store.FenceAsync(group, new(1, StoreRequestKind.Fence, epoch, nonce) { StoreIncarnation = incarnation }, cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _store.DisposeAsync();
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
internal sealed class SiteStores(
    IArbiter arbiter, IReadOnlyList<(SiteId Site, string Connection)> sites, string serviceId, int groups, TimeSpan timeout)
    : IAsyncDisposable
{
    private readonly IReadOnlyList<(SiteId Site, DurableStrongStore Store)> _stores =
    [
        .. sites.Select(s => (s.Site, new SiteStore(s.Connection, serviceId) { CallTimeout = timeout, Needed = StoreDurability.PowerLoss }
            .OpenStrong(s.Site, groups, arbiter))),
    ];

    /// <summary>As <see cref="GroupCreation"/> wants them.</summary>
    public IReadOnlyDictionary<SiteId, Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>> Prepare =>
        _stores.ToDictionary(s => s.Site, s => (Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>)s.Store.PrepareAsync);

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, store) in _stores) await store.DisposeAsync().ConfigureAwait(false);
    }
}
