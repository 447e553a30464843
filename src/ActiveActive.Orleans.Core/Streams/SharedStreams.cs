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

    /// <summary>Whether the application's own storage has the subscriptions, which strong state in memory would forget.</summary>
    private bool KeepsSubscriptions =>
        grains.Options.UsesOwnProviders && grains.Options.KeepProviders.Contains(ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME);

    /// <summary>Whether the settings ask to share a stream provider or a broadcast channel.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="setting">Its name there.</param>
    public static bool IsWanted(SharingOptions options, string setting) =>
        options.Strong.Contains(setting) || (options.Default == SharingMode.Strong && !options.SiteLocal.Contains(setting));

    /// <summary>What a provider is built on; null if it is no persistent stream provider, and cannot be shared.</summary>
    public QueueKind? KindOf(string name) => registered.Factories.TryGetValue(name, out var factory)
        ? StandInQueues.IsMemory(factory) ? QueueKind.Memory : registered.Hubs?.KindOf(name, factory) ?? QueueKind.Broker
        : null;

    /// <summary>Whether the settings ask to share a provider. Other programs may use a broker, so the default does not cover one.</summary>
    public bool IsWanted(string name) => KindOf(name) switch
    {
        QueueKind.Memory or QueueKind.Hub => IsWanted(grains.Options, $"stream:{name}"),
        QueueKind.AdaptedHub or QueueKind.Broker => grains.Options.Strong.Contains($"stream:{name}"),
        _ => false,
    };

    /// <summary>Whether it is a provider of memory streams that is not shared.</summary>
    public bool HasQueuesPerSite(string name) => !Names.Contains(name) && KindOf(name) == QueueKind.Memory;

    /// <returns>Null unless it is shared.</returns>
    public SharedProvider? Find(string name) => Names.Contains(name) ? _providers.GetOrAdd(name, Make) : null;

    /// <summary>A world in memory has no Event Hubs to carry the events of <c>Streams:Hub</c> to the other site.</summary>
    private bool IsShared(string name) => settings.Arbiter.Kind.Length > 0 && !KeepsSubscriptions
        && (IsWanted(name) || (settings.Memory is not null && settings.StreamProviders.Contains(name)));

    private SharedProvider Make(string name) => KindOf(name)!.Value is var kind && kind == QueueKind.Memory
        ? new(name, kind, registered.Factories[name].GenericTypeArguments[0], services)
        : new(name, kind, typeof(DefaultMemoryMessageBodySerializer), services);
}

/// <summary>What a stream provider keeps its events in.</summary>
internal enum QueueKind
{
    Memory,

    /// <summary>Event Hubs, through Orleans' provider as it is.</summary>
    Hub,

    /// <summary>The same with the application's own format or factory.</summary>
    AdaptedHub,

    /// <summary>Anything else, such as Azure queues, Redis or Kafka.</summary>
    Broker,
}

/// <summary>Puts <see cref="SharedQueues"/> in front of the registered providers that turn out to be shared.</summary>
internal sealed class StandInQueues(IServiceCollection services)
{
    /// <summary>The class of each provider's adapter factory, as far as its registration tells.</summary>
    public Dictionary<string, Type> Factories { get; } = [];

    public IHubStreams? Hubs { get; } =
        (IHubStreams?)services.FirstOrDefault(s => s.ServiceType == typeof(IHubStreams))?.ImplementationInstance;

    public static bool IsMemory(Type factory) =>
        factory.IsGenericType && factory.GetGenericTypeDefinition() == typeof(MemoryAdapterFactory<>);

    /// <summary>Covers the providers that have been registered so far. Safe to call again.</summary>
    public static StandInQueues Install(IServiceCollection services)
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
                || provider.ServiceType != typeof(IQueueAdapterFactory) || provider.Registrar() == typeof(StandInQueues)) continue;
            known.Factories[name] = provider.CreatedClasses().FirstOrDefault(provider.ServiceType.IsAssignableFrom, provider.ServiceType);
            services[i] = ServiceDescriptor.KeyedSingleton(provider.ServiceType, name, (silo, key) =>
                silo.GetRequiredService<SharedStreams>().Find(name) is { } shared
                    ? new SharedQueues(shared, (IQueueAdapterFactory)make(silo, key), silo) : make(silo, key));
        }

        // Only a silo that has memory streams pays for the filter.
        if (known.Factories.Values.Any(IsMemory))
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, TokensPerSite>());
        return known;
    }
}
