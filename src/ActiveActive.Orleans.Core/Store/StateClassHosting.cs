using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using ActiveActive.Store;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Enforces the state class guarantee (G9) for the site's store.</summary>
internal static class StateClassHosting
{
    /// <summary>
    /// Checks state classes at silo start, preserves their grain references, and passes rejections on to callers. Call after adding the
    /// store.
    /// </summary>
    public static ISiloBuilder AddStateClasses(this ISiloBuilder silo, StoreOptions options)
    {
        var services = silo.Services;
        services.AddSingleton(StateCodec.Of);
        services.AddSingleton<IConfigurationValidator, StateClassCheck>();
        var store = services.Last(s => s.ServiceType == typeof(IGrainStorage) && DefaultStorage.SiteStore.Equals(s.ServiceKey));
        services.Remove(store);
        services.AddKeyedSingleton<IGrainStorage>(
            DefaultStorage.SiteStore,
            (provider, key) => new StateClassStorage(
                (IGrainStorage)store.KeyedImplementationFactory!(provider, key), options.MaxStateBytes,
                provider.GetService<ILimitLog>()));
        return silo;
    }

    /// <summary>Ours, which also reads what Orleans' serializers have written.</summary>
    public static StateSerializer SerializerOf(IServiceProvider services, StoreOptions store) =>
        new(store.MaxStateBytes, services.GetRequiredService<StateCodec>())
        {
            Former = new(() => (
                ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(services),
                ActivatorUtilities.CreateInstance<OrleansGrainStorageSerializer>(services))),
        };

    /// <summary>A provider's serializer as the application has configured it; null if that is ours.</summary>
    public static IGrainStorageSerializer? AsConfigured(IGrainStorageSerializer serializer) => serializer switch
    {
        StateSerializer => null,
        OwnSerializer both => both.Own,
        _ => serializer,
    };

    /// <summary>The serializer of an application's Redis provider, in which earlier releases wrote our format.</summary>
    internal sealed class OwnSerializer(IGrainStorageSerializer own, StateSerializer ours, IServiceProvider services)
        : IGrainStorageSerializer
    {
        public IGrainStorageSerializer Own => own;

        private StorageForms Forms => field ??= new(services, own);

        public BinaryData Serialize<T>(T? input) => own.Serialize(input);

        public T? Deserialize<T>(BinaryData input)
        {
            services.GetService<StoredTypes>()?.Allow(typeof(T));
            var first = input.ToMemory().Span is [var mark, ..] ? (char)mark : default;
            // An object in the other one of Orleans' two formats.
            if ((own, first) is (JsonGrainStorageSerializer, ' ') or (OrleansGrainStorageSerializer, '{'))
                return ours.Deserialize<T>(input);
            // The application's own format may begin with the same byte as ours.
            using var json = first == StateSerializer.Format ? CellContent.TryParse(input.ToMemory()) : null;
            if (json is null) return own.Deserialize<T>(input);
            var state = ours.Deserialize<T>(input);
            return ProviderReader.IsReading ? state : Forms.RequireKept(state);
        }
    }
}

/// <summary>Fails silo start-up if a grain state would not round-trip through the site's store (G9).</summary>
internal sealed class StateClassCheck(
    IOptions<GrainTypeOptions> grains, StateCodec states, DefaultStorage? storage = null, SharedGrains? shared = null)
    : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (storage is { IsOwn: true }) return;
        var problems = grains.Value.Classes.Where(c => !c.IsAbstract).SelectMany(Problems).ToArray();
        if (problems.Length > 0) throw new OrleansConfigurationException(string.Join(Environment.NewLine, problems));
    }

    /// <summary>What is wrong with the states that a grain class keeps in the site's store.</summary>
    private IEnumerable<string> Problems(Type grainClass)
    {
        // Orleans handles its own states.
        if (grainClass.Assembly.GetName().Name!.StartsWith("Orleans.", StringComparison.Ordinal)) yield break;
        var isShared = shared?.Of(grainClass).SharesStorage == true;
        foreach (var parameter in grainClass.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .SelectMany(c => c.GetParameters()))
        {
            if (parameter.GetCustomAttribute<PersistentStateAttribute>() is not { } named || !IsOurs(named.StorageName)
                || !parameter.ParameterType.IsGenericType || (isShared && !parameter.IsDefined(typeof(SiteLocalAttribute)))) continue;
            foreach (var problem in states.Problems(parameter.ParameterType.GetGenericArguments()[0]))
                yield return $"{grainClass.FullName}, [PersistentState(\"{named.StateName}\")]: {problem}";
        }

        if (isShared || !IsOurs(grainClass.GetCustomAttribute<StorageProviderAttribute>()?.ProviderName)) yield break;
        for (var type = grainClass.BaseType; type is not null; type = type.BaseType)
        {
            if (!type.IsGenericType || type.GetGenericTypeDefinition() != typeof(Grain<>)) continue;
            foreach (var problem in states.Problems(type.GetGenericArguments()[0])) yield return $"{grainClass.FullName}: {problem}";
        }
    }

    private static bool IsOurs(string? storage) => storage is null or ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
}
