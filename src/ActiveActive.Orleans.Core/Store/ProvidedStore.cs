using ActiveActive.Arbitration;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>A store whose provider keeps all kinds of state.</summary>
internal sealed class ProvidedStore(IStoreProvider provider) : IStoreHosting
{
    /// <summary>Queries, and writes to users' indexes, may take so many times as long as other commands.</summary>
    public const int ViewPatience = 4;

    private delegate ScriptedStoreOptions Reach(StoreDurability needed);

    /// <remarks>The one in memory stands in for Redis, so it has its name.</remarks>
    public string[] StorageNames => provider is InMemory.MemoryStore ? [StoreHosting.RedisName] : [];

    public StoreAddress AddressOf(string connectionString) => provider.AddressOf(connectionString);

    public void AddStrongStore(ISiloBuilder silo, StoreOptions options) =>
        silo.Services.AddSingleton<IStrongStore>(services => DurableStrongStore.Open(
            services.GetRequiredService<Reach>()(StoreDurability.PowerLoss), ServiceIdOf(services),
            services.GetRequiredService<ISiteIdentity>().Site, services.GetRequiredService<IOptions<StrongStateOptions>>().Value.Groups,
            services.GetRequiredService<IArbiter>(), services.GetRequiredService<ILogger<DurableStrongStore>>()));

    public void AddSiteStates(ISiloBuilder silo, StoreOptions options, Func<string>? password)
    {
        silo.Services.TryAddSingleton(TimeProvider.System);
        silo.Services.TryAddSingleton<StoreStandings>();
        silo.Services.AddSingleton<Reach>(services => needed => new()
        {
            Provider = provider, ConnectionString = options.ConnectionString, CurrentPassword = password, Needed = needed,
            Declared = options.Durability, CallTimeout = options.CommandTimeout, Standings = services.GetRequiredService<StoreStandings>(),
            Claim = options.Claim, ConfigureClient = services.GetRequiredService<SiteConnections>().For("Store", options),
        });
        silo.Services.AddSingleton(services => provider.OpenSiteStates(
            services.GetRequiredService<Reach>()(StoreDurability.ProcessDeath), ServiceIdOf(services),
            services.GetRequiredService<ILogger<SiteGrainStorage>>()));
        if (provider is IViewStoreProvider views)
            silo.Services.AddSingleton(services =>
            {
                var reach = services.GetRequiredService<Reach>()(StoreDurability.ProcessDeath);
                reach.CallTimeout *= ViewPatience;
                return views.OpenViews(reach, ServiceIdOf(services), services.GetRequiredService<ILogger<IViewStore>>());
            });
        silo.Services.AddSingleton<ISiteKeys>(services => services.GetRequiredService<ISiteStates>());
        silo.Services.AddSingleton<ISiteNotes>(services => services.GetRequiredService<ISiteStates>());
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, EarlyConnection>();
        foreach (var key in (string[])[DefaultStorage.SiteStore, DefaultStorage.Deleting, .. StorageNames])
            silo.Services.AddKeyedSingleton<IGrainStorage>(key, (services, _) => new SiteGrainStorage(
                services.GetRequiredService<ISiteStates>(), StateClassHosting.SerializerOf(services, options),
                services.GetRequiredService<IActivatorProvider>(), deletes: key == DefaultStorage.Deleting));
    }

    private static string ServiceIdOf(IServiceProvider services) => services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
}

/// <summary>Connects before the first grain needs its state. A store that is down does not stop the silo; its health check tells.</summary>
internal sealed class EarlyConnection(ISiteNotes store) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<EarlyConnection>(
        ServiceLifecycleStage.RuntimeStorageServices,
        async stop => await store.PingAsync().WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
}
