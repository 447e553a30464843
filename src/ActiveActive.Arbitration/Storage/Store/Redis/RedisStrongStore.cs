using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>Strong state in redis-server or Garnet.</summary>
/// <remarks>Connects on the first call, and refuses the store if its settings could lose acknowledged writes. After a failed connect, the
/// next call retries.</remarks>
public sealed class RedisStrongStore : IStrongStore, ICellStore, IAsyncDisposable
{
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
        ArgumentNullException.ThrowIfNull(options);
        var connection = new ScriptedStoreOptions
        {
            ConnectionString = options.ConnectionString, Password = options.Password, CurrentPassword = options.CurrentPassword,
            CallTimeout = options.CallTimeout, Needed = options.Needed, Declared = options.Declared, Standings = options.Standings,
            Claim = options.Claim, ConfigureClient = options.ConfigureClient,
        };
        var admission = new StrongStoreAdmission(arbiter, site, groups, mint) { Claim = options.Claim };
        Inner = new(new RedisStrongProvider(options.ScriptsSpanGroups), connection, serviceId, admission, logger);
    }

    internal DurableStrongStore Inner { get; }

    /// <inheritdoc/>
    public Task<string> ProbeAsync(string silo, CancellationToken cancellationToken) =>
        Inner.ProbeAsync(silo, cancellationToken);

    /// <inheritdoc/>
    public Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, CancellationToken cancellationToken) =>
        Inner.ExecuteAsync(group, request, cancellationToken);

    /// <inheritdoc/>
    public Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken) =>
        Inner.ReadCellAsync(group, holder, name, cancellationToken);

    /// <inheritdoc/>
    public Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken) =>
        Inner.ReadCellsAsync(group, holder, from, cancellationToken);

    /// <inheritdoc/>
    public Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken) =>
        Inner.ReceiveCellsAsync(group, holder, attempt, cells, cancellationToken);

    /// <inheritdoc/>
    public Task<string?> PrepareAsync(IReadOnlyList<GroupId> groups, CancellationToken cancellationToken) =>
        Inner.PrepareAsync(groups, cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Inner.DisposeAsync();

    /// <inheritdoc/>
    Task<CellStanding?> ICellStore.ExecuteAsync(
        GroupId group, StoreHolder holder, CellRequest request, CancellationToken cancellationToken) =>
        Inner.ExecuteAsync(group, holder, request, cancellationToken);

    /// <inheritdoc/>
    Task<CellStanding?> ICellReader.DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken) =>
        Inner.DescribeAsync(group, holder, cancellationToken);

    /// <inheritdoc/>
    Task<ChangePage?> ICellReader.ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        Inner.ReadChangesAsync(group, holder, after, cancellationToken);

    /// <inheritdoc/>
    Task<IReadOnlyList<StoredRecord>?> ICellReader.ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> keys, CancellationToken cancellationToken) =>
        Inner.ReadRecordsAsync(group, holder, keys, cancellationToken);

    /// <inheritdoc/>
    Task<IReadOnlyList<RecordKeys>?> ICellReader.ReadKeysAsync(
        GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        Inner.ReadKeysAsync(group, holder, after, cancellationToken);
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

    /// <inheritdoc cref="ScriptedStoreOptions.ConfigureClient"/>
    internal Action<object>? ConfigureClient { get; set; }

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

    internal StoreClaim? Claim { get; set; }
}
