using System.Net;
using ActiveActive.Silo.Import;
using ActiveActive.Store;
using Orleans.Persistence;
using Orleans.Serialization;
using Orleans.Storage;
using StackExchange.Redis;

[assembly: RegisterProvider("redis", "Store", "ActiveActive", typeof(ActiveActive.Silo.RedisHosting))]

namespace ActiveActive.Silo;

/// <summary>Redis as a site's store. Orleans' own provider keeps the site-local states there.</summary>
internal sealed class RedisHosting : IStoreHosting
{
    /// <summary>The provider behind the default one.</summary>
    public const string SiteStoreName = "aa.redis-store";

    private const string DeletingName = "aa.redis-deleting";
    private const int ReconnectMilliseconds = 250;

    public string[] StorageNames => [StoreHosting.RedisName];

    public StoreAddress AddressOf(string connectionString)
    {
        var redis = StoreConnectionString.Parse(connectionString);
        return new(
            [.. redis.EndPoints.Select(endpoint => endpoint is DnsEndPoint named ? named.Host : $"{endpoint}")],
            redis.Password is { Length: > 0 }, redis.Ssl, "add ssl=true, or authorityFile=FILE for a private CA");
    }

    public void AddStrongStore(ISiloBuilder silo, StoreOptions options) =>
        silo.AddRedisStrongStore(redis => (redis.ConnectionString, redis.CallTimeout) = (options.ConnectionString, options.CommandTimeout));

    public void AddSiteStates(ISiloBuilder silo, StoreOptions options, Func<string>? password)
    {
        var configuration = Configuration(options, password);
        var connections = new StoreConnections(configuration);
        // The store client's exceptions have to travel between silos.
        silo.Services.Configure<ExceptionSerializationOptions>(
            exceptions => exceptions.SupportedNamespacePrefixes.Add(typeof(RedisException).Namespace!));
        silo.Services.AddSingleton<IConnectionMultiplexer>(services =>
        {
            services.GetService<SiteConnections>()?.For("Store", options)(configuration);
            return ConnectionMultiplexer.Connect(Guard(configuration, options));
        });
        silo.Services.AddSingleton<ISiteNotes, RedisSiteNotes>().AddSingleton<ISiteKeys, RedisKeys>();
        AddProvider(StoreHosting.RedisName);
        AddStorage(SiteStoreName, DefaultStorage.SiteStore);
        AddStorage(DeletingName, DefaultStorage.Deleting);

        void AddProvider(string name)
        {
            silo.Services.AddOptions<RedisStorageOptions>(name).PostConfigure<IConnectionMultiplexer>((redis, connection) =>
            {
                // Many applications have a provider of their own named "redis", and its options are these.
                if (redis.ConfigurationOptions is not null) return;
                redis.ConfigurationOptions = configuration;
                redis.CreateMultiplexer = _ => Task.FromResult((connection, IsShared: true));
                redis.GrainStorageSerializer = new StateSerializer(options.MaxStateBytes);
                if (name == DeletingName) redis.DeleteStateOnClear = true;
            });
            silo.AddRedisGrainStorage(name);
        }

        void AddStorage(string name, string key)
        {
            AddProvider(name);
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
        return configuration;
    }

    /// <summary>What the guarantees need, whatever the application has set.</summary>
    private static ConfigurationOptions Guard(ConfigurationOptions configuration, StoreOptions options)
    {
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
