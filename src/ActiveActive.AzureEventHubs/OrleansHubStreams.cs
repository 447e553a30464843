using Azure.Messaging.EventHubs.Producer;
using Orleans.Configuration;
using Orleans.Streaming.EventHubs;

namespace ActiveActive.Silo.Streams;

/// <inheritdoc cref="IHubStreams"/>
internal sealed class OrleansHubStreams(IServiceCollection registered) : IHubStreams
{
    public bool IsFactory(Type type) => type == typeof(EventHubAdapterFactory) || type == typeof(ApplicationHub);

    public string? ObstacleOf(string provider, Type factory) => factory == typeof(EventHubAdapterFactory)
        && registered.Any(s => s.ServiceType == typeof(IEventHubDataAdapter) && (s.ServiceKey is null || provider.Equals(s.ServiceKey)))
            ? "A provider with an IEventHubDataAdapter of its own cannot be shared." : null;

    public Func<CancellationToken, Task<string>> NamerOf(string provider, IServiceProvider services)
    {
        var connect = OrleansStreams.HubConnections;
        return async cancellationToken =>
        {
            var options = services.GetOptionsByName<EventHubOptions>(provider);
            await using var connection = ((EventHubOptions.CreateConnectionDelegate)connect.Invoke(options)!)(options.ConnectionOptions);
            await using var client = new EventHubProducerClient(connection);
            var hub = await client.GetEventHubPropertiesAsync(cancellationToken);
            return FormattableString.Invariant($"{hub.Name}/{hub.CreatedOn.ToUnixTimeMilliseconds()}");
        };
    }
}
