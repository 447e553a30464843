using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Providers;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>Decides which of the application's stream providers are shared between the sites (S17). Thread-safe.</summary>
internal sealed class SharedStreams(StandInQueues registered, SharedGrains grains, SiloSettings settings, IServiceProvider services)
{
    private readonly ConcurrentDictionary<string, SharedProvider> _providers = new();

    public IReadOnlySet<string> Names => field ??= registered.Factories.Keys.Where(IsShared).ToHashSet();

    /// <summary>Whether the settings ask to share a stream provider or a broadcast channel.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="setting">Its name there.</param>
    public static bool IsWanted(SharingOptions options, string setting) =>
        options.Strong.Contains(setting) || (options.Default == SharingMode.Strong && !options.SiteLocal.Contains(setting));

    /// <summary>Why a provider cannot be shared; null if it can.</summary>
    public string? ObstacleOf(string name) =>
        !registered.Factories.TryGetValue(name, out var factory) ? "Only Orleans' memory streams and Event Hubs streams can be shared."
        : registered.Hubs?.ObstacleOf(name, factory);

    /// <summary>Whether it is a provider of memory streams that is not shared.</summary>
    public bool HasQueuesPerSite(string name) =>
        !Names.Contains(name) && registered.Factories.GetValueOrDefault(name) is { IsGenericType: true };

    /// <returns>Null unless it is shared.</returns>
    public SharedProvider? Find(string name) => Names.Contains(name) ? _providers.GetOrAdd(name, Make) : null;

    /// <summary>A world in memory has no Event Hubs to carry the events of <c>Streams:Hub</c> to the other site.</summary>
    private bool IsShared(string name) => ObstacleOf(name) is null && settings.Arbiter.Kind.Length > 0
        && (IsWanted(grains.Options, $"stream:{name}") || (settings.Memory is not null && settings.StreamProviders.Contains(name)));

    private SharedProvider Make(string name) => registered.Factories[name].GenericTypeArguments is [var serializer]
        ? new(name, hasHub: false, serializer, services) : new(name, hasHub: true, typeof(DefaultMemoryMessageBodySerializer), services);
}

/// <summary>Puts <see cref="SharedQueues"/> in front of the registered providers that turn out to be shared.</summary>
internal sealed class StandInQueues(IServiceCollection services)
{
    /// <summary>The class of each provider's adapter factory, if it is one that we know.</summary>
    public Dictionary<string, Type> Factories { get; } = [];

    public IHubStreams? Hubs { get; } =
        (IHubStreams?)services.FirstOrDefault(s => s.ServiceType == typeof(IHubStreams))?.ImplementationInstance;

    /// <summary>Covers the providers that have been registered so far. Safe to call again.</summary>
    public static void Install(IServiceCollection services)
    {
        if (services.FirstOrDefault(s => s.ServiceType == typeof(StandInQueues))?.ImplementationInstance is not StandInQueues known)
            services.AddSingleton(known = new(services)).AddSingleton<SharedStreams>().AddSingleton<OrleansStreams>()
                .AddSingleton<StreamPublishers>().AddSingleton<StreamAudience>().AddHostedService<BusyStreams>()
                .AddSingleton<IConfigureGrainTypeComponents, StandInGrains>()
                .AddSingleton<Orleans.Metadata.IGrainPropertiesProvider, StandInGrains>()
                // Not by its type: a container that validates itself would miss the strong state of a silo without an arbiter.
                .AddSingleton(silo => ActivatorUtilities.CreateInstance<StreamReports>(silo));
        for (var i = 0; i < services.Count; i++)
        {
            if (services[i] is not { ServiceKey: string name, KeyedImplementationFactory: { } make } provider
                || provider.ServiceType != typeof(IQueueAdapterFactory) || known.ClassOf(provider) is not { } type) continue;
            known.Factories[name] = type;
            services[i] = ServiceDescriptor.KeyedSingleton(provider.ServiceType, name, (silo, key) =>
                silo.GetRequiredService<SharedStreams>().Find(name) is { } shared
                    ? new SharedQueues(shared, (IQueueAdapterFactory)make(silo, key), silo) : make(silo, key));
        }

        // Only a silo that has memory streams pays for the filter.
        if (known.Factories.Values.Any(type => type.IsGenericType))
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, TokensPerSite>());
    }

    private Type? ClassOf(ServiceDescriptor factory) => factory.CreatedClasses().FirstOrDefault(type =>
            Hubs?.IsFactory(type) == true
            || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(MemoryAdapterFactory<>)));
}
