using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Chooses the default grain storage: the application's if it has registered one, otherwise the site's store.</summary>
/// <remarks>
/// Orleans has two defaults, the unnamed service and the one named <c>Default</c>. Its providers add the named one, and the unnamed one
/// only if there is none yet. An application may register before or after us, so the choice is made when the container is built.
/// </remarks>
internal sealed class DefaultStorage : IGrainPropertiesProvider
{
    /// <summary>Service key of the site's store.</summary>
    public const string SiteStore = "aa.site-store";

    /// <summary>Service key of the site's store where clearing a state deletes its record.</summary>
    public const string Deleting = "aa.site-store-deleting";

    /// <summary>Grain property by which a silo tells the others that it uses the application's provider.</summary>
    public const string GrainProperty = "aa.own-default-storage";

    private const string Name = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
    private const string Earlier = "aa.earlier-default";

    private readonly IServiceCollection _services;
    private readonly ServiceDescriptor _named;
    private readonly ServiceDescriptor _unnamed;
    private readonly ServiceDescriptor? _earlier;

    private DefaultStorage(IServiceCollection services)
    {
        _services = services;
        // Next to a named one, an unnamed one is Orleans' alias for it.
        if ((LastNamed ?? LastUnnamed) is { } earlier)
        {
            services.Remove(earlier);
            services.Add(AsEarlier(earlier));
            _earlier = earlier;
        }

        _unnamed = ServiceDescriptor.Singleton(Choose);
        _named = ServiceDescriptor.KeyedSingleton(Name, (provider, _) => provider.GetRequiredService<IGrainStorage>());
    }

    /// <summary>Whether the application has a default provider of its own.</summary>
    public bool IsOwn => Own is not null;

    /// <summary>Whether the application has registered both defaults, which may then be two providers.</summary>
    public bool AreBothOwn => LastNamed != _named && LastUnnamed != _unnamed;

    /// <summary>The registration of the application's default provider; null if it has none.</summary>
    public ServiceDescriptor? Own => LastUnnamed != _unnamed ? LastUnnamed : LastNamed != _named ? LastNamed : _earlier;

    private ServiceDescriptor? LastNamed =>
        StandIns.OriginalOf(_services.LastOrDefault(s => s.ServiceType == typeof(IGrainStorage) && Name.Equals(s.ServiceKey)), _services);

    private ServiceDescriptor? LastUnnamed =>
        StandIns.OriginalOf(_services.LastOrDefault(s => s.ServiceType == typeof(IGrainStorage) && !s.IsKeyedService), _services);

    /// <summary>Registers both defaults. <see cref="SiteStore"/> and <see cref="Deleting"/> must be registered too.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var storage = new DefaultStorage(services);
        services.Add(storage._unnamed);
        services.Add(storage._named);
        services.AddSingleton(storage).AddSingleton<IGrainPropertiesProvider>(storage);
    }

    /// <inheritdoc/>
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (IsOwn) properties[GrainProperty] = "true";
    }

    private static ServiceDescriptor AsEarlier(ServiceDescriptor theirs) =>
        (theirs.IsKeyedService ? theirs.KeyedImplementationInstance : theirs.ImplementationInstance) is { } instance
            ? new(typeof(IGrainStorage), Earlier, instance)
        : theirs.RegisteredClass() is { } type
            ? new(typeof(IGrainStorage), Earlier, type, ServiceLifetime.Singleton)
        : new(
            typeof(IGrainStorage), Earlier,
            (provider, _) => theirs.IsKeyedService
                ? theirs.KeyedImplementationFactory!(provider, Name) : theirs.ImplementationFactory!(provider),
            ServiceLifetime.Singleton);

    private IGrainStorage Choose(IServiceProvider services)
    {
        var site = services.GetRequiredKeyedService<IGrainStorage>(SiteStore);
        if ((LastNamed != _named ? Name : _earlier is not null ? Earlier : null) is not { } theirs) return site;
        var own = StandInStorage.Behind(services.GetRequiredKeyedService<IGrainStorage>(theirs));
        return own is Arbitration.StrongGrainStorage ? own : ActivatorUtilities.CreateInstance<MovingStorage>(
            services, new MovingStorage.Places(own, site, services.GetRequiredKeyedService<IGrainStorage>(Deleting)));
    }
}
