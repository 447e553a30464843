using System.Diagnostics;
using System.Reflection;
using static ActiveActive.OrleansMembers;

namespace ActiveActive;

/// <summary>What shared streams, broadcasts and journals use of the internals of Orleans' own.</summary>
internal static class StreamInternals
{
    /// <summary>The interface by which a stream calls its subscribers.</summary>
    public const string Consumer = "Orleans.Streams.IStreamConsumerExtension";

    public const string DeliverName = "DeliverBatch";
    public const string AskName = "GetSequenceToken";

    /// <summary>The same for a broadcast channel.</summary>
    public const string BroadcastConsumer = "Orleans.BroadcastChannel.IBroadcastChannelConsumerExtension";

    public static Type ConsumerType => field ??= TypeOf("Streaming", Consumer["Orleans.".Length..]);

    public static Type BroadcastConsumerType => TypeOf("BroadcastChannel", BroadcastConsumer["Orleans.".Length..]);

    /// <summary>The interface of the grain that keeps a stream's explicit subscriptions.</summary>
    public static Type Rendezvous => field ??= OfStreams("IPubSubRendezvousGrain");

    public static Type RendezvousState => field ??= OfStreams("PubSubGrainState");

    public static Type ProviderRuntime => OfStreams("IStreamProviderRuntime");

    public static Type StartToken => OfStreams("StartToken");

    public static Type DeliveryToken => OfStreams("DeliveryToken");

    public static MethodInvoker Deliver => field ??= Invoker(ConsumerType, DeliverName, 5);

    /// <summary>Reads the stream's argument of a <see cref="Deliver"/>.</summary>
    public static Func<object, string> ProviderOfStream =>
        field ??= Getter<string>(TypeOf("Streaming", "Runtime.QualifiedStreamId"), "ProviderName");

    /// <summary>Gives the tuples of event and token in the batch of a <see cref="Deliver"/>.</summary>
    public static MethodInvoker Events =>
        field ??= MethodInvoker.Create(Method(OfStreams("IBatchContainer"), "GetEvents").MakeGenericMethod(typeof(object)));

    public static MethodInvoker Ask => field ??= Invoker(ConsumerType, AskName, 2);

    public static MethodInvoker Fail => field ??= Invoker(ConsumerType, "ErrorInStream", 3);

    public static MethodInvoker Delivered => field ??= Invoker(Handshake, "CreateDeliveyToken", 1);

    public static MethodInvoker Token => field ??= Invoker(Handshake, "get_Token");

    public static MethodInvoker Position => field ??= Invoker(OfStreams("StartPositionToken"), "get_StartPosition");

    public static MethodInvoker PubSub => field ??= Invoker(ProviderRuntime, "PubSub", 1);

    public static MethodInvoker Consumers => field ??= Invoker(RendezvousState, "get_Consumers");

    public static MethodInvoker Answer => field ??= Invoker(typeof(Task<>).MakeGenericType(Handshake), "get_Result");

    /// <summary>Where <c>StreamingEvents.AllEvents</c> come from.</summary>
    public static DiagnosticListener Diagnostics =>
        field ??= (DiagnosticListener)Field(TypeOf("Streaming", "Streaming.Diagnostics.StreamingEvents"), "Listener").GetValue(null)!;

    /// <summary>Reads the first argument of a call of <see cref="BroadcastConsumer"/>.</summary>
    public static Func<object, string> ProviderOfChannel =>
        field ??= Getter<string>(TypeOf("BroadcastChannel", "BroadcastChannel.InternalChannelId"), "ProviderName");

    /// <summary>The log-consistency provider of a journaled grain for which none is registered.</summary>
    public static Type DefaultJournals => field ??= TypeOf("EventSourcing", "EventSourcing.StateStorage.DefaultAdaptorFactory");

    private static string DefaultOfGrain =>
        Method(TypeOf("EventSourcing", "EventSourcing.LogConsistentGrain`1"), "get_DefaultAdaptorFactory").Name;

    private static Type Handshake => OfStreams("StreamHandshakeToken");

    private static Type Batch => TypeOf("Streaming", "Providers.MemoryBatchContainer`1");

    /// <summary>The provider that a journaled grain names as its default.</summary>
    public static object? DefaultJournalsOf(object grain) => Method(grain.GetType(), DefaultOfGrain).Invoke(grain, null);

    /// <summary>Reads how an <c>EventHubOptions</c> connects. Only a silo with that provider has the assembly.</summary>
    public static MethodInvoker FindHubConnections() =>
        Invoker(TypeOf("Streaming.EventHubs", "Configuration.EventHubOptions"), "get_CreateConnection");

    public static ConstructorInvoker BatchesOf(Type message, Type serializer) =>
        ConstructorInvoker.Create(Constructor(Batch.MakeGenericType(serializer), message, serializer));

    private static Type OfStreams(string name) => TypeOf("Streaming", $"Streams.{name}");

    private static MethodInvoker Invoker(Type type, string name, int parameters = 0) =>
        MethodInvoker.Create(Method(type, name, parameters));
}
