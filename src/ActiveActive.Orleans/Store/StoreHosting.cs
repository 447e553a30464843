using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Persistence;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>Keeps grain state in the site's store.</summary>
internal static class StoreHosting
{
    public const string RedisName = "redis";

    private const string DeletingName = "aa.redis-deleting";
    private const int ReconnectMilliseconds = 250;

    /// <summary>Queries, and writes to users' indexes, may take so many times as long as other commands.</summary>
    private const int ViewPatience = 4;

    private delegate ScriptedStoreOptions Reach(StoreDurability needed);

    public static ISiloBuilder AddSiteStore(this ISiloBuilder silo, StoreOptions options)
    {
        var password = PasswordFile.Follow("Store:PasswordFile", options.PasswordFile, "the store", keepsSpaces: true);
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
            replicated.Store.Connection.Provider = options.Provider;
        });
        if (options.Provider is null) AddRedis(silo, options, password);
        else AddProvided(silo.Services, options, password);
        silo.Services.AddHealthChecks().AddCheck<StoreHealthCheck>("store");
        DefaultStorage.AddTo(silo.Services);
        return silo;
    }

    /// <summary>Keeps strong state there too.</summary>
    public static ISiloBuilder AddStrongStore(this ISiloBuilder silo, StoreOptions store)
    {
        if (store.Provider is null)
            return silo.AddRedisStrongStore(
                redis => (redis.ConnectionString, redis.CallTimeout) = (store.ConnectionString, store.CommandTimeout));
        silo.Services.AddSingleton<IStrongStore>(services => DurableStrongStore.Open(
            services.GetRequiredService<Reach>()(StoreDurability.PowerLoss), ServiceIdOf(services),
            services.GetRequiredService<ISiteIdentity>().Site, services.GetRequiredService<IOptions<StrongStateOptions>>().Value.Groups,
            services.GetRequiredService<IArbiter>(), services.GetRequiredService<ILogger<DurableStrongStore>>()));
        return silo;
    }

    /// <summary>What grains may call the site's store besides the default. In memory it stands in for Redis, so it has its name.</summary>
    public static string[] NamesOf(StoreOptions store) => store.Provider is null or InMemory.MemoryStore ? [RedisName] : [];

    private static string ServiceIdOf(IServiceProvider services) => services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;

    private static void AddProvided(IServiceCollection silo, StoreOptions options, Func<string>? password)
    {
        silo.TryAddSingleton(TimeProvider.System);
        silo.TryAddSingleton<StoreStandings>();
        silo.AddSingleton<Reach>(services => needed => new()
        {
            Provider = options.Provider, ConnectionString = options.ConnectionString, CurrentPassword = password, Needed = needed,
            Declared = options.Durability, CallTimeout = options.CommandTimeout, Standings = services.GetRequiredService<StoreStandings>(),
        });
        silo.AddSingleton(services => options.Provider!.OpenSiteStates(
            services.GetRequiredService<Reach>()(StoreDurability.ProcessDeath), ServiceIdOf(services),
            services.GetRequiredService<ILogger<SiteGrainStorage>>()));
        silo.AddSingleton(services =>
        {
            var reach = services.GetRequiredService<Reach>()(StoreDurability.ProcessDeath);
            reach.CallTimeout *= ViewPatience;
            return options.Provider!.OpenViews(reach, ServiceIdOf(services), services.GetRequiredService<ILogger<IViewStore>>());
        });
        silo.AddSingleton<ISiteNotes>(services => services.GetRequiredService<ISiteStates>());
        silo.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, EarlyConnection>();
        foreach (var key in (string[])[DefaultStorage.SiteStore, DefaultStorage.Deleting, .. NamesOf(options)])
            silo.AddKeyedSingleton<IGrainStorage>(key, (services, _) => new SiteGrainStorage(
                services.GetRequiredService<ISiteStates>(), StateClassHosting.SerializerOf(services, options, replaced: null),
                services.GetRequiredService<IActivatorProvider>(), deletes: key == DefaultStorage.Deleting));
    }

    private static void AddRedis(ISiloBuilder silo, StoreOptions options, Func<string>? password)
    {
        var configuration = Configuration(options, password);
        var connections = new StoreConnections(configuration);
        // The store client's exceptions have to travel between silos.
        silo.Services.Configure<ExceptionSerializationOptions>(
            exceptions => exceptions.SupportedNamespacePrefixes.Add(typeof(RedisException).Namespace!));
        silo.Services.AddSingleton<IConnectionMultiplexer>(_ => ConnectionMultiplexer.Connect(configuration));
        silo.Services.AddSingleton<ISiteNotes, RedisSiteNotes>();
        AddStorage(RedisName, DefaultStorage.SiteStore);
        AddStorage(DeletingName, DefaultStorage.Deleting);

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

/// <summary>Connects before the first grain needs its state. A store that is down does not stop the silo; its health check tells.</summary>
internal sealed class EarlyConnection(ISiteNotes store) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<EarlyConnection>(
        ServiceLifecycleStage.RuntimeStorageServices,
        async stop => await store.PingAsync().WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
}

/// <summary>Healthy while the site's store answers and takes writes.</summary>
internal sealed class StoreHealthCheck(ISiteNotes store, TimeProvider time, StoreStandings? standings = null) : IHealthCheck
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (standings?.Worst is { Trouble: { } trouble } standing)
            return HealthCheckResult.Unhealthy($"the site's store {trouble}. To do: {standing.Remedy}.");
        try
        {
            await store.PingAsync().WaitAsync(Patience, time, cancellationToken);
            return HealthCheckResult.Healthy();
        }
        catch (Exception error) when (error is StoreException || StoreFailures.IsOfTheStore(error))
        {
            return HealthCheckResult.Unhealthy(error is StoreException ? error.Message : $"the store at {store.Address} does not answer.");
        }
    }
}
