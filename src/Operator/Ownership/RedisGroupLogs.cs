using System.Globalization;
using System.Security.Cryptography;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Operator.Ownership;

/// <summary>The logs in a site's Redis. Only reads and fences, and does not decide which store incarnation is valid.</summary>
public sealed class RedisGroupLogs : IGroupLogs, IAsyncDisposable
{
    private readonly ScriptedStore _store;
    private readonly StrongKeys _keys;
    private readonly GroupLogStore _logs;

    private RedisGroupLogs(SiteId site, ScriptedStore store, string serviceId)
    {
        Site = site;
        _store = store;
        _keys = new StrongKeys(serviceId);
        _logs = new GroupLogStore(store, _keys);
    }

    /// <inheritdoc/>
    public SiteId Site { get; }

    /// <summary>Connects.</summary>
    /// <param name="site">Whose store it is.</param>
    /// <param name="connection">Its StackExchange.Redis connection string.</param>
    /// <param name="serviceId">Constant for the life of the data.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="StoreException">It is unreachable, or not configured to keep acknowledged writes.</exception>
    public static async Task<RedisGroupLogs> ConnectAsync(
        SiteId site, string connection, string serviceId, CancellationToken cancellationToken) => new(
        site,
        await ScriptedStore.ConnectAsync(
            new ScriptedStoreOptions { ConnectionString = connection, CallTimeout = TimeSpan.FromSeconds(10) },
            [GroupLogStore.Script], new AdmitAny(), NullLogger.Instance, cancellationToken).ConfigureAwait(false),
        serviceId);

    /// <inheritdoc/>
    public async Task<(string Incarnation, Epoch Fence)> ReadAsync(GroupId group, CancellationToken cancellationToken)
    {
        // Fields of group-log.lua: the incarnation and the fence's epoch. Without the epoch, the log knows its store incarnation but has
        // not been created yet.
        var fields = await _store.ReadAsync(_keys.Log(group), ["i", "e"], cancellationToken).ConfigureAwait(false);
        return fields[1].IsNull
            ? ("", default)
            : (GroupLogStore.IncarnationIn((string)fields[0]!), new Epoch(long.Parse((string)fields[1]!, CultureInfo.InvariantCulture)));
    }

    /// <inheritdoc/>
    public Task<LogReply> FenceAsync(GroupId group, string incarnation, Epoch epoch, string nonce, CancellationToken cancellationToken) =>
        _logs.ExecuteAsync(
            group, new StoreRequest(1, StoreRequestKind.Fence, epoch, nonce) { StoreIncarnation = incarnation }, incarnation,
            cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _store.DisposeAsync();
}

/// <summary>For callers that accept any store incarnation: they only read, or name the intended incarnation in every request.</summary>
internal sealed class AdmitAny : IStoreAdmission
{
    public ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken) =>
        new((string?)null);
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
    private readonly IReadOnlyList<(SiteId Site, RedisStrongStore Store)> _stores =
    [
        .. sites.Select(s => (s.Site, new RedisStrongStore(
            new RedisStrongStoreOptions { ConnectionString = s.Connection, CallTimeout = timeout }, serviceId, s.Site, groups, arbiter,
            () => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8)), NullLogger<RedisStrongStore>.Instance))),
    ];

    /// <summary>As <see cref="GroupCreation"/> wants them.</summary>
    public IReadOnlyDictionary<SiteId, Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>> Prepare =>
        _stores.ToDictionary(s => s.Site, s => (Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>)s.Store.PrepareAsync);

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, store) in _stores) await store.DisposeAsync().ConfigureAwait(false);
    }
}
