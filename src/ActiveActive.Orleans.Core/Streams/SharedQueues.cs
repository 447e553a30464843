using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Takes the place of a shared provider's adapter. Orleans still spreads a hub's partitions over the silos, but its agents deliver nothing:
/// a <see cref="HubIntake"/> moves what they would read into the streams' grains. Memory streams need no agents.
/// </summary>
internal sealed class SharedQueues(SharedProvider provider, IQueueAdapterFactory original, IServiceProvider services)
    : IQueueAdapterFactory, IQueueAdapter
{
    private readonly StreamPublishers _publishers = services.GetRequiredService<StreamPublishers>();
    private IQueueAdapter? _adapter;

    /// <inheritdoc/>
    public string Name => provider.Name;

    /// <inheritdoc/>
    public bool IsRewindable => true;

    /// <inheritdoc/>
    public StreamProviderDirection Direction => provider.HasHub ? _adapter!.Direction : StreamProviderDirection.WriteOnly;

    /// <inheritdoc/>
    public Task<IQueueAdapter> CreateAdapter() => CreateAdapter(CancellationToken.None);

    /// <inheritdoc/>
    public async Task<IQueueAdapter> CreateAdapter(CancellationToken cancellationToken)
    {
        _adapter = await original.CreateAdapter(cancellationToken);
        return this;
    }

    /// <summary>None for the agent, which would purge and checkpoint what the intake has yet to pass on.</summary>
    public IQueueAdapterCache GetQueueAdapterCache() => null!;

    /// <inheritdoc/>
    public IStreamQueueMapper GetStreamQueueMapper() => original.GetStreamQueueMapper();

    /// <inheritdoc/>
    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) => original.GetDeliveryFailureHandler(queueId);

    /// <inheritdoc/>
    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) => new HubIntake(
        provider, queueId, original.GetQueueAdapterCache().CreateQueueCache(queueId), _adapter!.CreateReceiver(queueId), services);

    /// <summary>A hub may have other readers, so it still gets its events. A queue in memory would only be a place to lose them.</summary>
    public Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext) =>
        provider.HasHub ? _adapter!.QueueMessageBatchAsync(streamId, events, token, requestContext)
            : CallEffects.OfWrite(PublishAsync(streamId, events.Cast<object>(), requestContext));

    private async Task PublishAsync(StreamId stream, IEnumerable<object> events, Dictionary<string, object>? context) =>
        await _publishers.PublishAsync(new(Name, stream), new(provider.Encode(events, context)));
}
