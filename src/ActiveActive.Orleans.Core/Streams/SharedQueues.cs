using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Takes the place of a shared provider's adapter. Orleans still spreads its queues over the silos, but its agents deliver nothing: a
/// <see cref="HubIntake"/> or a <see cref="BrokerIntake"/> moves what they would read into the streams' grains. Memory streams need no
/// agents.
/// </summary>
internal sealed class SharedQueues(SharedProvider provider, IQueueAdapterFactory original, IServiceProvider services)
    : IQueueAdapterFactory, IQueueAdapter
{
    private readonly StreamPublishers _publishers = services.GetRequiredService<StreamPublishers>();
    private readonly BrokerBacklog? _backlog =
        provider.Kind == QueueKind.Broker ? ActivatorUtilities.CreateInstance<BrokerBacklog>(services, provider.Name) : null;

    private IQueueAdapter? _adapter;

    /// <inheritdoc/>
    public string Name => provider.Name;

    /// <inheritdoc/>
    public bool IsRewindable => true;

    /// <inheritdoc/>
    public StreamProviderDirection Direction => provider.Kind == QueueKind.Memory ? StreamProviderDirection.WriteOnly : _adapter!.Direction;

    /// <inheritdoc/>
    public Task<IQueueAdapter> CreateAdapter() => CreateAdapter(CancellationToken.None);

    /// <inheritdoc/>
    public async Task<IQueueAdapter> CreateAdapter(CancellationToken cancellationToken)
    {
        _adapter = await original.CreateAdapter(cancellationToken);
        return _backlog is null || _adapter.Direction != StreamProviderDirection.WriteOnly ? this : throw new OrleansConfigurationException(
            $"Sharing:Strong has 'stream:{Name}', which only writes to its broker. Its events would reach nobody: remove the name.");
    }

    /// <summary>None for the agent, which would purge and checkpoint what the intake has yet to pass on.</summary>
    public IQueueAdapterCache GetQueueAdapterCache() => null!;

    /// <inheritdoc/>
    public IStreamQueueMapper GetStreamQueueMapper() => original.GetStreamQueueMapper();

    /// <inheritdoc/>
    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) => original.GetDeliveryFailureHandler(queueId);

    /// <inheritdoc/>
    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) => provider.HasHub
        ? new HubIntake(
            provider, queueId, original.GetQueueAdapterCache().CreateQueueCache(queueId), _adapter!.CreateReceiver(queueId), services)
        : new BrokerIntake(provider, queueId, _adapter!, services);

    /// <summary>A hub may have other readers, so it still gets its events. Any other queue would only be a place to lose them.</summary>
    public Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext) =>
        provider.HasHub ? _adapter!.QueueMessageBatchAsync(streamId, events, token, requestContext)
            : CallEffects.OfWrite(PublishAsync(streamId, events.Cast<object>(), requestContext));

    private async Task PublishAsync(StreamId stream, IEnumerable<object> events, Dictionary<string, object>? context) =>
        await _publishers.PublishAsync(
            new(Name, stream), new(provider.Encode(events, context)),
            after: _backlog?.WhenDrained(GetStreamQueueMapper().GetQueueForStream(stream)));
}
