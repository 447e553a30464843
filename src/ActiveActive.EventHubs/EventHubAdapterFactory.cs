using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.InteropServices;
using ActiveActive.EventHubs.Amqp;
using ActiveActive.EventHubs.Checkpoints;
using ActiveActive.EventHubs.Delivery;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Reading;
using ActiveActive.EventHubs.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Streams;

namespace ActiveActive.EventHubs;

/// <summary>
/// Assembles a provider. Lifecycle: <see cref="CreateAdapter(CancellationToken)"/> finds the partition count and creates what the
/// partitions share; then, each time the agent acquires a partition, it asks for failure handler, cache and receiver, in that order.
/// </summary>
internal sealed class EventHubAdapterFactory : IQueueAdapterFactory, IQueueAdapterCache, IAsyncDisposable
{
    private readonly string _name;
    private readonly EventHubStreamOptions _options;
    private readonly IServiceProvider _services;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IHubTransport _transport;
    private readonly EventHubMetrics _metrics;
    private readonly ConcurrentDictionary<int, PartitionCache> _caches = new();
    private readonly ConcurrentDictionary<int, PartitionReceiver> _receivers = new();
    private PartitionQueueMapper? _mapper;
    private IHubSender? _producer;
    private EventHubReaders? _readers;
    private LogEndWatch? _watch;

    public EventHubAdapterFactory(
        string name, EventHubStreamOptions options, IServiceProvider services, TimeProvider time, IMeterFactory meters,
        ILogger<EventHubAdapterFactory> logger)
    {
        (_name, _options, _services, _time, _logger) = (name, options, services, time, logger);
        _metrics = new EventHubMetrics(name, meters);
        Health = new HubHealth(name, options, _metrics, time, logger);
        _transport = options.Memory is { } hub ? hub.Connect(options.WayToMemory, options, _metrics, time)
            : options.Provider is { } provider ? new MeteredTransport(provider.Open(options, time, logger), _metrics, time)
            : RenewingTransport.Around(options, Connect, logger);

        IHubTransport Connect() => options.Protocol == HubProtocol.Amqp
            ? new AmqpTransport(options, _metrics, Health, time, logger) : new KafkaTransport(options, _metrics, Health, time, logger);
    }

    public HubHealth Health { get; }

    public EventHubMetrics Metrics => _metrics;

    private bool Reads => _options.Direction is StreamProviderDirection.ReadOnly or StreamProviderDirection.ReadWrite;

    private bool Writes => _options.Direction is StreamProviderDirection.WriteOnly or StreamProviderDirection.ReadWrite;

    public static EventHubAdapterFactory Create(
        IServiceProvider services, string name) => ActivatorUtilities.CreateInstance<EventHubAdapterFactory>(
        services, name, services.GetRequiredService<IOptionsMonitor<EventHubStreamOptions>>().Get(name),
        services.GetService<TimeProvider>() ?? TimeProvider.System);

    public Task<IQueueAdapter> CreateAdapter() => CreateAdapter(CancellationToken.None);

    /// <exception cref="OrleansConfigurationException">The hub's partition count differs from the configured one, the consumer group is
    /// missing, or the namespace is geo-replicated; or no count is configured and the hub is unreachable or does not exist.</exception>
    public async Task<IQueueAdapter> CreateAdapter(CancellationToken cancellationToken)
    {
        var partitions = await AskPartitionCountAsync(cancellationToken);
        _mapper = new PartitionQueueMapper(_name, partitions, _options.Partitioner);
        var serializer = _services.GetRequiredService<Serializer>();
        if (Writes)
            _producer = _transport.CreateSender();
        if (Reads && _services.GetService<ILocalSiloDetails>() is not null)
        {
            var store = Service<ICheckpointStore>()!;
            _readers = new EventHubReaders(
                _name, _options, _transport.CreateReader(), store,
                new CheckpointWriter(store, _options.CheckpointInterval, _time, _logger),
                Service<IHubFailurePolicy>(), serializer, _metrics, Health, _time, _logger);
            _watch = new LogEndWatch(_readers);
        }

        return new EventHubAdapter(
            _name, _options, _mapper, _producer, Health, serializer, queue => _receivers[PartitionQueueMapper.PartitionOf(queue)]);
    }

    public IQueueAdapterCache GetQueueAdapterCache() => this;

    public IStreamQueueMapper GetStreamQueueMapper() => _mapper ?? throw new InvalidOperationException("create the adapter first");

    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId)
    {
        var partition = PartitionQueueMapper.PartitionOf(queueId);
        return Task.FromResult<IStreamFailureHandler>(new PartitionFailureHandler(
            _name, partition, () => _caches.GetValueOrDefault(partition), _readers!.Application, _metrics, _logger));
    }

    /// <summary>Creates a partition's cache and the receiver that fills it: each run of a pulling agent gets its own pair.</summary>
    public IQueueCache CreateQueueCache(QueueId queueId)
    {
        var partition = PartitionQueueMapper.PartitionOf(queueId);
        PartitionReceiver? receiver = null;
        var cache = new PartitionCache(_options.CacheBytes, _time, (of, upTo) => receiver!.OnConsumed(of, upTo));
        _receivers[partition] = receiver = new PartitionReceiver(partition, _readers!, cache);
        return _caches[partition] = cache;
    }

    public async ValueTask DisposeAsync()
    {
        if (_readers is not null)
        {
            await _watch!.DisposeAsync();
            await _readers.Checkpoints.DisposeAsync();
            await BlockingCall.RunAsync(_readers.Consumer.Dispose);
        }

        if (_producer is not null)
            await BlockingCall.RunAsync(_producer.Dispose);
        _metrics.Dispose();
    }

    private T? Service<T>()
        where T : class => _services.GetKeyedService<T>(_name) ?? _services.GetService<T>();

    private async Task<int> AskPartitionCountAsync(CancellationToken cancellationToken)
    {
        try
        {
            var found = await _transport.AskPartitionCountAsync(isPatient: _options.PartitionCount is null, cancellationToken);
            return _options.PartitionCount is null || _options.PartitionCount == found ? found : throw new OrleansConfigurationException(
                $"Event Hub streams '{_name}': {_transport} has {found} partitions, and {nameof(_options.PartitionCount)} says "
                + $"{_options.PartitionCount}: set it to {found}, or use a hub that has as many.");
        }
        catch (HubUnavailableException) when (_options.PartitionCount is { } set)
        {
            return set; // its readers and its producer meet it when it comes
        }
        catch (HubUnavailableException failure)
        {
            throw new OrleansConfigurationException(
                $"Event Hub streams '{_name}': the partitions of {_transport} could not be determined: "
                + $"{failure.Message}. Create the hub, check "
                + $"servers and credentials, or set {nameof(_options.PartitionCount)} so that the silo starts without the hub.");
        }
        catch (Exception refused) when (refused is NotFoundException or NotSupportedException)
        {
            throw new OrleansConfigurationException($"Event Hub streams '{_name}': {refused.Message}.");
        }
    }
}

/// <summary>The provider's adapter for Orleans: writes events and creates receivers.</summary>
internal sealed class EventHubAdapter(
    string name, EventHubStreamOptions options, PartitionQueueMapper partitions, IHubSender? producer, HubHealth health,
    Serializer serializer, Func<QueueId, IQueueAdapterReceiver> createReceiver) : IQueueAdapter
{
    public string Name => name;

    /// <summary>A subscriber cannot ask for a position: the checkpoint is the position.</summary>
    public bool IsRewindable => false;

    public StreamProviderDirection Direction => options.Direction;

    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) => createReceiver(queueId);

    /// <summary>
    /// One message per event, so each has its own offset and other programs can read it. The request context is not sent.
    /// </summary>
    public Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext)
    {
        if (producer is null)
            throw new InvalidOperationException(
                $"Stream provider {name} is {options.Direction}: set {nameof(options.Direction)} to ReadWrite or WriteOnly.");
        if (token is not null)
            throw new ArgumentException("The hub assigns positions: produce without a token.", nameof(token));
        var encoding = typeof(T) == typeof(byte[]) || typeof(T) == typeof(ReadOnlyMemory<byte>) ? EventEncoding.Raw : EventEncoding.Orleans;
        var messages = events.Select(single => new HubMessage(streamId, encoding, Payload(single))).ToList();
        return messages.Count == 0 ? Task.CompletedTask : health.SendAsync(producer, partitions.PartitionOf(streamId), messages);
    }

    private byte[] Payload<T>(T single) => single switch
    {
        byte[] bytes when typeof(T) == typeof(byte[]) => bytes,
        ReadOnlyMemory<byte> memory =>
            MemoryMarshal.TryGetArray(memory, out var segment) && segment.Array!.Length == segment.Count ? segment.Array : memory.ToArray(),
        _ => serializer.SerializeToArray(single),
    };
}

/// <summary>
/// One Orleans queue per hub partition. Queues are evenly spaced on the ring, so the ring balancer spreads them over the silos.
/// </summary>
internal sealed class PartitionQueueMapper : IConsistentRingStreamQueueMapper
{
    private readonly QueueId[] _queues;
    private readonly IEventHubPartitioner _partitioner;

    public PartitionQueueMapper(string provider, int partitions, IEventHubPartitioner partitioner)
    {
        _partitioner = partitioner;
        _queues = [.. Enumerable.Range(0, partitions).Select(partition =>
            QueueId.GetQueueId(provider, (uint)partition, (uint)((((ulong)partition << 32) + (1UL << 31)) / (ulong)partitions)))];
    }

    public int Count => _queues.Length;

    public static int PartitionOf(QueueId queue) => (int)queue.GetNumericId();

    public int PartitionOf(StreamId stream)
    {
        var partition = _partitioner.PartitionOf(stream, _queues.Length);
        return (uint)partition < (uint)_queues.Length
            ? partition
            : throw new InvalidOperationException(
                $"{_partitioner.GetType().Name} returned partition {partition} for {stream}; the hub has {_queues.Length}.");
    }

    public IEnumerable<QueueId> GetAllQueues() => _queues;

    public QueueId GetQueueForStream(StreamId streamId) => _queues[PartitionOf(streamId)];

    public IEnumerable<QueueId> GetQueuesForRange(IRingRange range) => _queues.Where(queue => range.InRange(queue.GetUniformHashCode()));
}
