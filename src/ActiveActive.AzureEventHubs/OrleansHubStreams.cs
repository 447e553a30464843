using Azure.Messaging.EventHubs.Producer;
using Orleans.Configuration;
using Orleans.Streaming.EventHubs;

namespace ActiveActive.Silo.Streams;

/// <inheritdoc cref="IHubStreams"/>
internal sealed class OrleansHubStreams(IServiceCollection registered) : IHubStreams
{
    public QueueKind? KindOf(string provider, Type factory) =>
        factory == typeof(ApplicationHub) || (factory == typeof(EventHubAdapterFactory) && !HasOwnFormat(provider)) ? QueueKind.Hub
        : factory.IsAssignableTo(typeof(EventHubAdapterFactory)) ? QueueKind.AdaptedHub
        : null;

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

    private bool HasOwnFormat(string provider) =>
        registered.Any(s => s.ServiceType == typeof(IEventHubDataAdapter) && (s.ServiceKey is null || provider.Equals(s.ServiceKey)));
}
