using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using Orleans.Providers;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>This site's storage providers as they are behind their stand-ins, and the states that grains keep there. Thread-safe.</summary>
internal sealed class SiteProviders(
    IServiceProvider services, SharedGrains grains, ProviderReader reader, IEnumerable<StrongProvider> strong) : IProviderStates
{
    public const string Default = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;

    /// <summary>Stands for the names and providers of the states that a grain makes with a factory.</summary>
    public const string Undeclared = StateKinds.Undeclared;

    /// <summary>The name of the state in which Orleans keeps a stream's subscriptions.</summary>
    public const string Subscriptions = "PubSubRendezvousGrain";

    private readonly ConcurrentDictionary<string, StorageForms> _forms = new();
    private bool? _areShared;

    /// <summary>Whether strong state is, or stands in for, any of them.</summary>
    public bool AreShared => _areShared ??=
        services.GetRequiredService<SiloSettings>().Arbiter.Kind.Length > 0 && (grains.SharesStorage || strong.Any());

    /// <summary>The forms in which strong state keeps a provider's states.</summary>
    public static StorageForms FormsOf(IGrainStorage? provider, IServiceProvider services) =>
        (provider as StrongGrainStorage)?.Forms ?? new(
            services, SerializerOf(MovingStorage.Unwrap(provider)) is { } own ? StateClassHosting.AsConfigured(own) : null);

    public StorageForms FormsOf(string provider, bool isTransactional = false) =>
        _forms.GetOrAdd(provider, name => FormsOf(Named(name), services)) is var forms && isTransactional ? forms.ForTransactions : forms;

    public StorageForms FormsOf(FormerState state) => FormsOf(state.Provider, state.IsTransactional);

    public IGrainStorage? Named(string provider) =>
        services.GetKeyedService<IGrainStorage>(provider) is { } storage ? StandInStorage.Behind(storage) : null;

    /// <summary>The provider in which Orleans keeps the subscriptions of a stream provider.</summary>
    public string SubscriptionsOf(string streams) => Named(streams) is null ? ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME : streams;

    /// <summary>What may have states from before they were shared. What memory storage had ended with the silos of that time.</summary>
    public IGrainStorage? DurableOf(string provider)
    {
        // Only the unnamed default knows what earlier releases have left in the site's store.
        var storage = provider == Default ? StandInStorage.Behind(services.GetRequiredService<IGrainStorage>()) : Named(provider);
        return MovingStorage.Unwrap(storage) is not (MemoryGrainStorage or StrongGrainStorage) ? storage
            : provider == Default ? services.GetRequiredKeyedService<IGrainStorage>(DefaultStorage.SiteStore) : null;
    }

    /// <summary>Whether anything of this name may have states from before.</summary>
    public bool Has(string provider, bool isTransactional) =>
        DurableOf(provider) is not null || (isTransactional && reader.TransactionalOf(provider) is not null);

    /// <summary>Whether the application has a database of its own under a name.</summary>
    public bool IsDatabase(string provider) =>
        DurableOf(provider) is not (null or StateClassStorage) || reader.TransactionalOf(provider) is not null;

    /// <summary>Whether a name is only another one for the site's store.</summary>
    public bool IsSiteStore(string provider) =>
        provider != Default && services.GetRequiredService<Registrations>().Storage.TryGetValue(provider, out var type) && type is null;

    /// <summary>Those in which a factory's states are looked for.</summary>
    public IEnumerable<string> OfFactories =>
        services.GetRequiredService<StandIns>().Names.Except(grains.Options.KeepProviders).Where(name => !IsSiteStore(name));

    /// <summary>The states of a grain class that are in strong state in their provider's place.</summary>
    public IEnumerable<DeclaredState> SharedOf(Type grainClass) => StatesOf(grainClass).Where(state => IsShared(grainClass, state));

    /// <inheritdoc/>
    public IEnumerable<(string Name, string Provider, bool IsShared)> Of(Type grainClass) =>
        StatesOf(grainClass).Select(state => (state.Name, state.Provider, IsShared(grainClass, state)));

    /// <inheritdoc/>
    public bool StandsInFor(Type grainClass) => AreShared && grains.Of(grainClass).SharesStorage;

    private static IEnumerable<DeclaredState> StatesOf(Type grainClass) =>
        grainClass.IsAbstract || GrainSharing.IsOfRuntime(grainClass) ? []
        : MakesStates(grainClass) ? DeclaredState.Of(grainClass).Append(new(Undeclared, Undeclared, typeof(object)))
        : DeclaredState.Of(grainClass);

    /// <summary>Whether a grain class has states that cannot be seen, since a factory makes them.</summary>
    public static bool MakesStates(Type grainClass) =>
        grainClass.GetConstructors().SelectMany(c => c.GetParameters()).Any(p => p.ParameterType == typeof(IPersistentStateFactory));

    /// <summary>Providers have no common way to tell it, but keep it in a field, or in their options.</summary>
    public static IGrainStorageSerializer? SerializerOf(IGrainStorage? provider)
    {
        foreach (var value in OrleansRegistrations.FieldsOf(provider?.GetType()).Select(field => field.GetValue(provider)))
            if ((value as IGrainStorageSerializer ?? (value as IStorageProviderSerializerOptions)?.GrainStorageSerializer) is { } found)
                return found;
        return null;
    }

    private bool IsShared(Type grainClass, DeclaredState state) => AreShared && (strong.Contains(new(state.Provider))
        || (grains.Of(grainClass).Shares(state.Name) && !grains.Options.KeepProviders.Contains(state.Provider)));
}

/// <summary>Registered for each <c>AddStrongGrainStorage</c>.</summary>
internal sealed record StrongProvider(string Name);
