using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Store;
using Orleans.Metadata;

namespace ActiveActive.Silo;

/// <summary>Spreads a silo's strong and replicated state over several stores.</summary>
internal static class ShardHosting
{
    /// <summary>Each store of the site, with its section's key.</summary>
    public static IEnumerable<(int Number, string Key, StoreOptions Options)> StoresOf(StoreOptions first) => first.Shards
        .Select(shard => (int.Parse(shard.Key, CultureInfo.InvariantCulture), $"Store:Shards:{shard.Key}", shard.Value.AsStore()))
        .Prepend((0, "Store", first));

    public static void AddShards(this ISiloBuilder silo, SiloSettings settings)
    {
        if (settings.Store.Shards.Count == 0) return;
        var services = silo.Services;
        Shard[] shards =
        [
            .. StoresOf(settings.Store).Select(store => new Shard(store.Number, store.Key, store.Options, settings.Store.CommandTimeout,
                PasswordFile.Follow($"{store.Key}:PasswordFile", store.Options.PasswordFile, "the store", keepsSpaces: true))),
        ];
        services.AddSingleton(provider => new LayoutRecord(provider.GetRequiredService<IArbiter>(), settings.Site));
        services.AddSingleton(provider => provider.GetRequiredService<StoreStandings>().Layout = new SiteLayout(
            settings.Site, settings.Strong.Groups, provider.GetRequiredService<LayoutRecord>(),
            provider.GetRequiredService<TimeProvider>()));
        services.AddOptions<ReplicationOptions>().PostConfigure<IServiceProvider>((options, provider) =>
        {
            options.Store.Layout = provider.GetRequiredService<SiteLayout>();
            foreach (var shard in shards.Skip(1)) options.Store.Shards[shard.Number] = shard.Reach(provider, StoreDurability.ProcessDeath);
        });
        services.AddSingleton(provider => new ShardedStrongStore(
            shards.ToDictionary(shard => shard.Number, shard => DurableStrongStore.Open(
                shard.Reach(provider, StoreDurability.PowerLoss), ServiceIdOf(provider), settings.Site, settings.Strong.Groups,
                provider.GetRequiredService<IArbiter>(), shard.Logger(provider), shard.Number)),
            provider.GetRequiredService<SiteLayout>()));
        services.AddSingleton<IStrongStore>(provider => provider.GetRequiredService<ShardedStrongStore>());
        foreach (var shard in shards.Skip(1)) AddViews(services, shard);
        services.AddSingleton<IGrainPropertiesProvider>(new StoresProperty([.. shards.Select(shard => shard.Number)]));
        services.AddSingleton<GroupTransfer>().AddSingleton<SiteSilos>().AddSingleton<StoreSpreader>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, LayoutUpkeep>();
        services.AddSingleton<IConcernSource, ShardConcerns>();
    }

    private static string ServiceIdOf(IServiceProvider services) => services.GetRequiredService<SiloSettings>().Silo.ServiceId;

    private static void AddViews(IServiceCollection services, Shard shard)
    {
        if (shard.Options.Provider is not IViewStoreProvider views) return;
        var patient = shard with { CallTimeout = shard.CallTimeout * ProvidedStore.ViewPatience };
        services.AddKeyedSingleton(shard.Number, (provider, _) =>
            views.OpenViews(patient.Reach(provider, StoreDurability.ProcessDeath), ServiceIdOf(provider), shard.Logger(provider)));
    }

    private sealed record Shard(int Number, string Key, StoreOptions Options, TimeSpan CallTimeout, Func<string>? Password)
    {
        public ScriptedStoreOptions Reach(IServiceProvider services, StoreDurability needed) => new()
        {
            Provider = Options.Provider, ConnectionString = Options.ConnectionString, CurrentPassword = Password, Needed = needed,
            Declared = Options.Durability, CallTimeout = CallTimeout, Standings = services.GetRequiredService<StoreStandings>().Of(Number),
            Claim = services.GetRequiredService<InstallationGuard>().ClaimOf(Number),
            ConfigureClient = services.GetRequiredService<SiteConnections>().For(Key, Options),
        };

        public ILogger Logger(IServiceProvider services) =>
            services.GetRequiredService<ILoggerFactory>().CreateLogger($"ActiveActive.Store.{Number}");
    }
}
