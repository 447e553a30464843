using Orleans.Streams;

namespace ActiveActive.Silo;

/// <summary>
/// Streams of the application over the hubs of all sites, through <c>Microsoft.Orleans.Streaming.EventHubs</c>: one provider per site,
/// <c>events-{site}</c>. Grains in every site receive the events of each site.
/// </summary>
internal static class StreamsHosting
{
    /// <summary>
    /// How long a failing event is retried before Orleans skips it. Shorter than Orleans' cache (30 minutes), which silently skips older
    /// events.
    /// </summary>
    private static readonly TimeSpan MaxDeliveryTime = TimeSpan.FromMinutes(20);

    /// <summary>Sites in memory have no hubs. With real ones, <see cref="Packages.AzureEventHubs"/> adds the providers.</summary>
    public static void AddStreamsInMemory(this ISiloBuilder silo, SiloSettings settings)
    {
        if (settings.Memory is null) return;
        foreach (var name in settings.StreamProviders) silo.AddMemoryStreams(name, Configure);
    }

    /// <summary>Name of the provider that carries what a site writes.</summary>
    public static string NameOf(string site) => $"events-{site}";

    public static void Configure(ISiloPersistentStreamConfigurator streams)
    {
        streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly);
        streams.ConfigurePullingAgent(agent => agent.Configure(options => options.MaxEventDeliveryTime = MaxDeliveryTime));
    }
}
