using ActiveActive.Arbitration;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Puts a <see cref="StandInStorage"/> in front of each registered storage provider.</summary>
internal sealed class StandIns
{
    private readonly Dictionary<ServiceDescriptor, ServiceDescriptor> _originals = [];

    /// <summary>The names of the application's providers, and <c>Default</c>.</summary>
    public IEnumerable<string> Names =>
        _originals.Keys.Select(provider => DeclaredState.ProviderOf((string?)provider.ServiceKey)).Distinct();

    /// <summary>Covers the providers that have been registered so far. Safe to call again.</summary>
    public static void Install(IServiceCollection services)
    {
        if (Find(services) is not { } known)
            services.AddSingleton(known = new())
                .AddTransient<IConfigurationValidator>(silo => new AnyNameCheck(services, silo.GetRequiredService<SharedGrains>()));
        for (var i = services.Count - 1; i >= 0; i--)
        {
            var provider = services[i];
            if (provider.ServiceType != typeof(IGrainStorage) || known._originals.ContainsKey(provider) || !IsNamedByGrains(provider))
                continue;
            known._originals.Add(services[i] = Cover(provider, services), provider);
        }
    }

    /// <summary>A registration as it was made.</summary>
    public static ServiceDescriptor? OriginalOf(ServiceDescriptor? provider, IServiceCollection services) =>
        provider is null ? null : Find(services)?._originals.GetValueOrDefault(provider) ?? provider;

    private static StandIns? Find(IServiceCollection services) =>
        (StandIns?)services.FirstOrDefault(service => service.ServiceType == typeof(StandIns))?.ImplementationInstance;

    private static bool IsNamedByGrains(ServiceDescriptor provider) =>
        !provider.IsKeyedService || (provider.ServiceKey is string name && !name.StartsWith("aa.", StringComparison.Ordinal));

    private static ServiceDescriptor Cover(ServiceDescriptor provider, IServiceCollection services)
    {
        var name = (string?)provider.ServiceKey;
        var hidden = Hide(provider);
        services.Add(hidden);
        return name is null ? new(typeof(IGrainStorage), Choose, provider.Lifetime)
            : new(typeof(IGrainStorage), name, (silo, _) => Choose(silo), provider.Lifetime);

        object Choose(IServiceProvider silo)
        {
            var original = (IGrainStorage?)((IKeyedServiceProvider)silo).GetKeyedService(hidden.ServiceType, hidden.ServiceKey);
            var grains = silo.GetRequiredService<SharedGrains>();
            return original is null or StandInStorage or StrongGrainStorage || !grains.SharesStorage
                || grains.Options.KeepProviders.Contains(DeclaredState.ProviderOf(name))
                    ? original! : StandInStorage.Cover(DeclaredState.ProviderOf(name), original, silo);
        }
    }

    /// <summary>The container still creates the provider, with its own name, and disposes of it.</summary>
    private static ServiceDescriptor Hide(ServiceDescriptor provider) =>
        (provider.IsKeyedService ? provider.KeyedImplementationInstance : provider.ImplementationInstance) is { } instance
            ? new(typeof(object), provider, instance)
        : provider.RegisteredClass() is { } type
            ? new(type, provider.ServiceKey ?? provider, type, provider.Lifetime)
        : new(
            typeof(object), provider,
            (silo, _) => provider.IsKeyedService
                ? provider.KeyedImplementationFactory!(silo, provider.ServiceKey) : provider.ImplementationFactory!(silo),
            provider.Lifetime);

    /// <summary>A provider that answers to every name gets no stand-in, so a grain that moves would leave its state behind.</summary>
    private sealed class AnyNameCheck(IServiceCollection services, SharedGrains grains) : IConfigurationValidator
    {
        public void ValidateConfiguration()
        {
            if (services.Any(s => s.ServiceType == typeof(IGrainStorage) && s.ServiceKey == KeyedService.AnyKey) && grains.SharesStorage)
                throw new OrleansConfigurationException(
                    "strong state cannot stand in for an IGrainStorage with KeyedService.AnyKey: register it under each of its names.");
        }
    }
}
