using System.Diagnostics;
using System.Reflection;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Streaming.Diagnostics;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Talks to subscribers as Orleans' streams do. Handles, observers and clients stay Orleans' own that way.
/// </summary>
internal sealed class OrleansStreams(IServiceProvider services)
{
    private readonly Dictionary<Type, HandshakeKind> _kinds = new()
    {
        [StreamInternals.StartToken] = HandshakeKind.Start,
        [StreamInternals.DeliveryToken] = HandshakeKind.Delivered,
    };

    /// <inheritdoc cref="StreamInternals.FindHubConnections"/>
    public static MethodInvoker HubConnections => StreamInternals.FindHubConnections();

    /// <summary>The source of deliveries. Orleans' come from a pulling agent, which is a system target.</summary>
    public GrainId Agent { get; } = CallSource.ServiceId("streams", services.GetRequiredService<ILocalSiloDetails>().SiloAddress);

    public IStreamPubSub Implicit => field ??=
        (IStreamPubSub)StreamInternals.PubSub.Invoke(services.GetService(StreamInternals.ProviderRuntime), StreamPubSubType.ImplicitOnly)!;

    public static IEnumerable<PubSubSubscriptionState> ConsumersIn(object state) =>
        (IEnumerable<PubSubSubscriptionState>)StreamInternals.Consumers.Invoke(state)!;

    /// <summary>Makes batches that any silo or client with Orleans' streams can read.</summary>
    public static Func<MemoryMessageData, IBatchContainer> BatchesOf(Type serializerType, IMemoryMessageBodySerializer serializer)
    {
        var make = StreamInternals.BatchesOf(typeof(MemoryMessageData), serializerType);
        return message => (IBatchContainer)make.Invoke(message, serializer);
    }

    public IAddressable ConsumerOf(GrainId id) => services.GetRequiredService<IGrainFactory>().GetGrain(
        id, services.GetRequiredService<GrainInterfaceTypeResolver>().GetGrainInterfaceType(StreamInternals.ConsumerType));

    /// <returns>Null if the consumer has taken it.</returns>
    public Task<Handshake?> DeliverAsync(IAddressable consumer, Guid id, QualifiedStreamId stream, IBatchContainer batch, object? token) =>
        ReadAsync(StreamInternals.Deliver.Invoke(consumer, [GuidId.GetGuidId(id), stream, batch, token, CancellationToken.None]));

    /// <summary>Where a consumer wants to begin; null if it does not say.</summary>
    public Task<Handshake?> AskAsync(IAddressable consumer, Guid id) =>
        ReadAsync(StreamInternals.Ask.Invoke(consumer, GuidId.GetGuidId(id), CancellationToken.None));

    /// <summary>Calls the observer's <c>OnErrorAsync</c>.</summary>
    public static Task FailAsync(IAddressable consumer, Guid id, Exception error) =>
        (Task)StreamInternals.Fail.Invoke(consumer, GuidId.GetGuidId(id), error, CancellationToken.None)!;

    /// <summary>The token that a consumer expects once it has taken a batch.</summary>
    public static object TokenAfter(IBatchContainer batch) => StreamInternals.Delivered.Invoke(null, batch.SequenceToken)!;

    /// <summary>Whether a token is such a one, and no wish of the application.</summary>
    public bool IsOfDelivery(object token) => _kinds.GetValueOrDefault(token.GetType()) == HandshakeKind.Delivered;

    private async Task<Handshake?> ReadAsync(object? call)
    {
        await (Task)call!;
        if (StreamInternals.Answer.Invoke(call) is not { } token) return null;
        if (_kinds.TryGetValue(token.GetType(), out var kind) && (StreamSequenceToken)StreamInternals.Token.Invoke(token)! is var at)
            return new(kind, at.SequenceNumber, token) { Event = at.EventIndex };
        var isLatest = StreamInternals.Position.Invoke(token) is StreamSubscriptionStartPosition.Latest;
        return new(isLatest ? HandshakeKind.Latest : HandshakeKind.Earliest, 0, token);
    }
}
