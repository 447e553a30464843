using ActiveActive.Arbitration;
using Orleans.BroadcastChannel;
using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Sends one publisher's broadcasts to a subscriber with one activation one at a time. By default Orleans does not await them, and they
/// would overtake each other on the site link, or when they are redirected.
/// </summary>
internal sealed class OrderedBroadcasts(IServiceProvider services, StrongActivations activations) : ICallsToHolder
{
    private readonly CallLines<(GrainId? From, GrainId To)> _lines = new();

    /// <inheritdoc/>
    public GrainInterfaceType Interface { get; } = GrainInterfaceType.Create(StreamInternals.BroadcastConsumer);

    private RedirectedCalls Calls => field ??= services.GetRequiredService<RedirectedCalls>();

    /// <inheritdoc/>
    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        // A publisher that waits keeps the order itself, and its subscriber may be waiting for its next event.
        var isAwaited = !services.GetOptionsByName<BroadcastChannelOptions>(SharedBroadcasts.ProviderOf(request)).FireAndForgetDelivery;
        var (publisher, from) = (activations.Running, services.GetRequiredService<IGrainContextAccessor>().GrainContext?.GrainId);
        publisher?.Running += 1;
        try
        {
            await (isAwaited ? CallAsync() : _lines.JoinAsync((from, reference.GrainId), CallAsync));
        }
        finally
        {
            publisher?.Running -= 1;
        }

        Task CallAsync() => Calls.InvokeMethodAsync(reference, request, options).AsTask();
    }

    /// <inheritdoc/>
    public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        Calls.InvokeMethodAsync<T>(reference, request, options);

    /// <inheritdoc/>
    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        Calls.InvokeMethod(reference, request, options);

    /// <inheritdoc/>
    public object Cast(IAddressable grain, Type interfaceType) => Calls.Cast(grain, interfaceType);
}
