using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Persistence;
using Orleans.Serialization;
using Orleans.Storage;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>Keeps grain state in the site's Redis.</summary>
internal static class StoreHosting
{
    public const string RedisName = "redis";

    private const string DeletingName = "aa.redis-deleting";
    private const int ReconnectMilliseconds = 250;

    public static ISiloBuilder AddSiteStore(this ISiloBuilder silo, StoreOptions options)
    {
        var password = PasswordFile.Follow("Store:PasswordFile", options.PasswordFile, "the store", keepsSpaces: true);
        var configuration = Configuration(options, password);
        var connections = new StoreConnections(configuration);
        // All users of the site's store connect the same way.
        silo.Services.PostConfigure<RedisStrongStoreOptions>(strong =>
        {
            strong.CurrentPassword = password;
            strong.Declared = options.Durability;
        });
        silo.Services.PostConfigure<ReplicationOptions>(replicated =>
        {
            replicated.Store.Connection.CurrentPassword = password;
            replicated.Store.Connection.Declared = options.Durability;
        });
        // The store client's exceptions have to travel between silos.
        silo.Services.Configure<ExceptionSerializationOptions>(
            exceptions => exceptions.SupportedNamespacePrefixes.Add(typeof(RedisException).Namespace!));
        silo.Services.AddSingleton<IConnectionMultiplexer>(_ => ConnectionMultiplexer.Connect(configuration));
        silo.Services.AddHealthChecks().AddCheck<StoreHealthCheck>("store");
        AddStorage(RedisName, DefaultStorage.SiteStore);
        AddStorage(DeletingName, DefaultStorage.Deleting);
        DefaultStorage.AddTo(silo.Services);
        return silo;

        void AddStorage(string name, string key)
        {
            silo.Services.AddOptions<RedisStorageOptions>(name).Configure<IConnectionMultiplexer>((redis, connection) =>
            {
                redis.ConfigurationOptions = configuration;
                redis.CreateMultiplexer = _ => Task.FromResult((connection, IsShared: true));
                redis.GrainStorageSerializer = new StateSerializer(options.MaxStateBytes);
                if (name == DeletingName) redis.DeleteStateOnClear = true;
            });
            silo.AddRedisGrainStorage(name);
            silo.Services.AddKeyedSingleton<IGrainStorage>(key, (services, _) => new GuardedGrainStorage(
                StandInStorage.Behind(services.GetRequiredKeyedService<IGrainStorage>(name)),
                services.GetRequiredService<IConnectionMultiplexer>(), connections,
                services.GetRequiredService<ILogger<GuardedGrainStorage>>()));
        }
    }

    private static ConfigurationOptions Configuration(StoreOptions options, Func<string>? password)
    {
        var configuration = StoreConnectionString.Parse(options.ConnectionString);
        if (password is not null) configuration.FollowPassword(password);
        // An unreachable store makes the silo not ready, but does not stop it: it connects when the store is back.
        configuration.AbortOnConnectFail = false;
        configuration.ReconnectRetryPolicy = new LinearRetry(ReconnectMilliseconds);
        // Fail fast while disconnected: the command is then known not to be applied. Queued, it could land long after its caller gave up.
        configuration.BacklogPolicy = BacklogPolicy.FailFast;
        if (!options.ConnectionString.Contains("connectTimeout", StringComparison.OrdinalIgnoreCase))
            configuration.ConnectTimeout = (int)options.CommandTimeout.TotalMilliseconds;
        configuration.AsyncTimeout = configuration.SyncTimeout = (int)options.CommandTimeout.TotalMilliseconds;
        configuration.ClientName ??= "activeactive-silo";
        return configuration;
    }
}

/// <summary>Section <c>Store</c>: the Redis that keeps the grain state of the site.</summary>
public sealed class StoreOptions
{
    /// <summary>Connection string as <see cref="StoreConnectionString"/> reads it. Required.</summary>
    [Description("the site's Redis: host:port,option=value,… in StackExchange.Redis syntax, or redis://user:password@host:port")]
    public string ConnectionString { get; set; } = "";

    /// <summary>
    /// File with the password, if the connection string has none. Only the final line break is ignored. It may be replaced while the silo
    /// runs.
    /// </summary>
    [Description("file with the password, which may contain any character; instead of one in the connection string")]
    public string PasswordFile { get; set; } = "";

    /// <summary>
    /// How long one command may take before its outcome counts as unknown; 100 ms to 1 min, and less than <c>Silo:ResponseTimeout</c>, so
    /// that a grain can still report that to its caller.
    /// </summary>
    [Description("command timeout, after which the outcome is unknown")]
    public TimeSpan CommandTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Largest state of one grain in bytes, read or written; 1 KiB to 64 MiB. A state is rewritten as a whole with each change. The default
    /// is above what the shop's own limits allow: a lower one turns writes near those limits into errors.
    /// </summary>
    [Description("maximum state per grain, in bytes")]
    public int MaxStateBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>
    /// What acknowledged writes survive, for a managed store that hides its settings or keeps writes without an append-only file. Default
    /// null: the server's settings decide. <see cref="StoreDurability.PowerLoss"/> also says that a failover loses nothing. A store whose
    /// settings contradict it is refused.
    /// </summary>
    [Description("what a managed store's acknowledged writes survive, if it does not show that: PowerLoss or ProcessDeath")]
    public StoreDurability? Durability { get; set; }
}

/// <summary>
/// Tracks a store client's sockets, to close them when their server stops accepting writes: the address may now point to another server,
/// and the client library keeps open connections.
/// </summary>
internal sealed class StoreConnections
{
    private readonly ConcurrentDictionary<(EndPoint, ConnectionType), Socket> _open = new();

    public StoreConnections(ConfigurationOptions configuration) =>
        configuration.BeforeSocketConnect = (endpoint, type, socket) => _open[(endpoint, type)] = socket;

    /// <summary>Closes them all; the client library reconnects at once.</summary>
    public void Renew()
    {
        foreach (var connection in _open)
            if (_open.TryRemove(connection)) connection.Value.Dispose();
    }
}

/// <summary>Healthy while the site's store answers and takes writes.</summary>
internal sealed class StoreHealthCheck(
    IConnectionMultiplexer store, TimeProvider time, StoreStandings? standings = null) : IHealthCheck
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (standings?.Worst is { Trouble: { } trouble } standing)
            return HealthCheckResult.Unhealthy($"the site's store {trouble}. To do: {standing.Remedy}.");
        try
        {
            await store.GetDatabase().PingAsync().WaitAsync(Patience, time, cancellationToken);
            return HealthCheckResult.Healthy();
        }
        catch (Exception error) when (StoreFailures.IsOfTheStore(error))
        {
            var endpoints = string.Join(", ", store.GetEndPoints().Select(e => e.ToString()));
            return HealthCheckResult.Unhealthy($"the store at {endpoints} does not answer.");
        }
    }
}

/// <summary>Validates section <c>Store</c>.</summary>
internal static class StoreOptionsValidator
{
    public static void Validate(StoreOptions options, TimeSpan responseTimeout, ConfigurationProblems problems)
    {
        const string Example = "Example: 127.0.0.1:6379,password=… or, for passwords with a comma, Store:PasswordFile.";
        if (string.IsNullOrWhiteSpace(options.ConnectionString))
        {
            problems.Add("Store:ConnectionString", null, $"the site's Redis. {Example}");
        }
        else
        {
            try
            {
                if (StoreConnectionString.Parse(options.ConnectionString).Password is { Length: > 0 })
                    problems.Require(
                        options.PasswordFile.Length == 0, "Store:PasswordFile", options.PasswordFile,
                        "Store:ConnectionString has a password, too: remove one of them.");
            }
            catch (FormatException error)
            {
                problems.AddSecret("Store:ConnectionString", options.ConnectionString, $"{error.Message}. {Example}");
            }
        }

        SiloSettings.ValidateDuration(
            "Store:CommandTimeout", options.CommandTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1), problems);
        problems.Require(options.CommandTimeout < responseTimeout, "Store:CommandTimeout", options.CommandTimeout,
            $"not less than Silo:ResponseTimeout ({responseTimeout:c}): callers would give up before the grain knows. "
            + "Lower one or raise the other.");
        problems.Require(
            options.MaxStateBytes is >= 1024 and <= 64 * 1024 * 1024, "Store:MaxStateBytes", options.MaxStateBytes, "1024 to 67108864.");
        problems.Require(
            options.Durability is not StoreDurability.None, "Store:Durability", options.Durability,
            "PowerLoss or ProcessDeath, or leave it out. A store whose writes survive nothing cannot be used.");
    }
}
