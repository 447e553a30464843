using System.Diagnostics;
using System.Reflection;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Streaming.Diagnostics;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// All that shared streams use of the internals of Orleans' streams. Handles, observers and clients stay Orleans' own that way. It is
/// looked up at start, so a silo whose Orleans has changed any of it does not start.
/// </summary>
internal sealed class OrleansStreams(IServiceProvider services)
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly Type _container = TypeOf("Providers.MemoryBatchContainer`1");
    private readonly MethodInvoker _deliver = MethodOf("IStreamConsumerExtension", "DeliverBatch", parameters: 5);
    private readonly MethodInvoker _ask = MethodOf("IStreamConsumerExtension", "GetSequenceToken", parameters: 2);
    private readonly MethodInvoker _fail = MethodOf("IStreamConsumerExtension", "ErrorInStream", parameters: 3);
    private readonly MethodInvoker _delivered = MethodOf("StreamHandshakeToken", "CreateDeliveyToken", parameters: 1);
    private readonly MethodInvoker _token = MethodOf("StreamHandshakeToken", "get_Token");
    private readonly MethodInvoker _position = MethodOf("StartPositionToken", "get_StartPosition");
    private readonly MethodInvoker _pubSub = MethodOf("IStreamProviderRuntime", "PubSub", parameters: 1);
    private readonly MethodInvoker _consumers = MethodOf("PubSubGrainState", "get_Consumers");
    private readonly MethodInvoker _answer = MethodOf(typeof(Task<>).MakeGenericType(TypeOf("Streams.StreamHandshakeToken")), "get_Result");
    private readonly Dictionary<Type, HandshakeKind> _kinds = new()
    {
        [TypeOf("Streams.StartToken")] = HandshakeKind.Start,
        [TypeOf("Streams.DeliveryToken")] = HandshakeKind.Delivered,
    };

    /// <summary>The interface of the grain that keeps a stream's explicit subscriptions.</summary>
    public Type Rendezvous { get; } = TypeOf("Streams.IPubSubRendezvousGrain");

    public Type RendezvousState { get; } = TypeOf("Streams.PubSubGrainState");

    /// <summary>Where <see cref="StreamingEvents.AllEvents"/> come from.</summary>
    public DiagnosticListener Diagnostics { get; } =
        typeof(StreamingEvents).GetField("Listener", Any)?.GetValue(null) as DiagnosticListener ?? throw Changed(nameof(StreamingEvents));

    public IStreamPubSub Implicit => field ??=
        (IStreamPubSub)_pubSub.Invoke(services.GetService(TypeOf("Streams.IStreamProviderRuntime")), StreamPubSubType.ImplicitOnly)!;

    public IEnumerable<PubSubSubscriptionState> ConsumersIn(object state) =>
        (IEnumerable<PubSubSubscriptionState>)_consumers.Invoke(state)!;

    /// <summary>Makes batches that any silo or client with Orleans' streams can read.</summary>
    public Func<MemoryMessageData, IBatchContainer> BatchesOf(Type serializerType, IMemoryMessageBodySerializer serializer)
    {
        var make = ConstructorInvoker.Create(
            _container.MakeGenericType(serializerType).GetConstructor([typeof(MemoryMessageData), serializerType])
            ?? throw Changed(_container.Name));
        return message => (IBatchContainer)make.Invoke(message, serializer);
    }

    public IAddressable ConsumerOf(GrainId id) => services.GetRequiredService<IGrainFactory>().GetGrain(
        id, services.GetRequiredService<GrainInterfaceTypeResolver>().GetGrainInterfaceType(TypeOf("Streams.IStreamConsumerExtension")));

    /// <returns>Null if the consumer has taken it.</returns>
    public Task<Handshake?> DeliverAsync(IAddressable consumer, Guid id, QualifiedStreamId stream, IBatchContainer batch, object? token) =>
        ReadAsync(_deliver.Invoke(consumer, [GuidId.GetGuidId(id), stream, batch, token, CancellationToken.None]));

    /// <summary>Where a consumer wants to begin; null if it does not say.</summary>
    public Task<Handshake?> AskAsync(IAddressable consumer, Guid id) =>
        ReadAsync(_ask.Invoke(consumer, GuidId.GetGuidId(id), CancellationToken.None));

    /// <summary>Calls the observer's <c>OnErrorAsync</c>.</summary>
    public Task FailAsync(IAddressable consumer, Guid id, Exception error) =>
        (Task)_fail.Invoke(consumer, GuidId.GetGuidId(id), error, CancellationToken.None)!;

    /// <summary>The token that a consumer expects once it has taken a batch.</summary>
    public object TokenAfter(IBatchContainer batch) => _delivered.Invoke(null, batch.SequenceToken)!;

    /// <summary>Whether a token is such a one, and no wish of the application.</summary>
    public bool IsOfDelivery(object token) => _kinds.GetValueOrDefault(token.GetType()) == HandshakeKind.Delivered;

    private static Type TypeOf(string name) => typeof(IStreamPubSub).Assembly.GetType($"Orleans.{name}") ?? throw Changed(name);

    private static MethodInvoker MethodOf(string type, string name, int parameters = 0) =>
        MethodOf(TypeOf($"Streams.{type}"), name, parameters);

    public static MethodInvoker MethodOf(Type type, string name, int parameters = 0) => MethodInvoker.Create(
        Array.Find(type.GetMethods(Any), method => method.Name == name && method.GetParameters().Length == parameters)
        ?? throw Changed($"{type.Name}.{name}"));

    private static OrleansConfigurationException Changed(string what) => new(
        $"streams cannot be shared, because this version of Orleans has changed {what}. Use the version that ActiveActive.Orleans "
        + "depends on, or add each 'stream:NAME' to Sharing:SiteLocal.");

    private async Task<Handshake?> ReadAsync(object? call)
    {
        await (Task)call!;
        if (_answer.Invoke(call) is not { } token) return null;
        if (_kinds.TryGetValue(token.GetType(), out var kind) && (StreamSequenceToken)_token.Invoke(token)! is var at)
            return new(kind, at.SequenceNumber, token) { Event = at.EventIndex };
        var isLatest = _position.Invoke(token) is StreamSubscriptionStartPosition.Latest;
        return new(isLatest ? HandshakeKind.Latest : HandshakeKind.Earliest, 0, token);
    }
}
