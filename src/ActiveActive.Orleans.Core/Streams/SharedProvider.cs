using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Streams;
using Orleans.Streams.Filtering;

namespace ActiveActive.Silo.Streams;

/// <summary>What the application has configured for a stream provider that is shared. Thread-safe.</summary>
internal sealed class SharedProvider
{
    /// <summary>Twice what Orleans' memory streams and a standard hub take, since an event of a hub is serialized again.</summary>
    public const int MaxEventBytes = 2 << 20;

    private readonly IServiceProvider _services;
    private readonly IMemoryMessageBodySerializer _serializer;
    private readonly Func<MemoryMessageData, IBatchContainer> _batches;
    private readonly IStreamFilter? _filter;

    public SharedProvider(string name, QueueKind kind, Type serializer, IServiceProvider services)
    {
        (Name, Kind, _services, _filter) = (name, kind, services, services.GetKeyedService<IStreamFilter>(name));
        _serializer = (IMemoryMessageBodySerializer)ActivatorUtilities.GetServiceOrCreateInstance(services, serializer);
        _batches = OrleansStreams.BatchesOf(serializer, _serializer);
        NameHubAsync = HasHub ? services.GetRequiredService<IHubStreams>().NamerOf(name, services) : null;
        Delivery = services.GetOptionsByName<StreamPullingAgentOptions>(name);
        PubSub = services.GetOptionsByName<StreamPubSubOptions>(name).PubSubType;
        Retention = services.GetOptionsByName<StreamCacheEvictionOptions>(name).DataMinTimeInCache;
    }

    public string Name { get; }

    public QueueKind Kind { get; }

    /// <summary>Whether its events pass through Event Hubs first.</summary>
    public bool HasHub => Kind is QueueKind.Hub or QueueKind.AdaptedHub;

    /// <summary>Asks its hub for a name that no other has; null if it has no hub.</summary>
    public Func<CancellationToken, Task<string>>? NameHubAsync { get; }

    public StreamPullingAgentOptions Delivery { get; }

    public StreamPubSubType PubSub { get; }

    /// <summary>How long a subscriber can go back to an event that all have had.</summary>
    public TimeSpan Retention { get; }

    /// <summary>Copies serialized events.</summary>
    /// <exception cref="StrongStateTooLargeException">They are too large.</exception>
    public static byte[] Admit(string name, ArraySegment<byte> bytes) => bytes.Count <= MaxEventBytes ? [.. bytes]
        : throw new StrongStateTooLargeException(
            $"an event or a batch for '{name}' has {bytes.Count} bytes, and {MaxEventBytes} are allowed: publish a reference instead.");

    /// <summary>The pause before an event is offered again to a subscriber that has thrown.</summary>
    public TimeSpan PauseAfter(int failures) =>
        _services.GetKeyedService<Orleans.Runtime.Providers.IMessageDeliveryBackoffProvider>(Name)?.Next(failures)
        ?? Backoff.FromMilliseconds(1_000, 30_000).After(failures);

    /// <remarks>Strong state's entries in the context are about the publisher's call, which is over when they are delivered.</remarks>
    /// <exception cref="ActiveActiveException">They cannot be stored; not applied.</exception>
    public byte[] Encode(IEnumerable<object> events, IEnumerable<KeyValuePair<string, object>>? context)
    {
        var kept = context?.Where(entry => !entry.Key.StartsWith("aa.strong.", StringComparison.Ordinal)).ToDictionary();
        var body = new MemoryMessageBody(events, kept is { Count: > 0 } ? kept : null);
        try
        {
            return Admit(Name, _serializer.Serialize(body));
        }
        catch (Exception error) when (error is not (OutOfMemoryException or ActiveActiveException))
        {
            throw new StateNotKeptException($"an event for '{Name}' cannot be serialized: {error.Message}");
        }
    }

    /// <summary>The same for what was read from a queue. It leaves the batch's request context in place.</summary>
    public byte[] Encode(IBatchContainer batch)
    {
        var context = batch.ImportRequestContext() ? RequestContext.Entries : null;
        return Encode(QueuedBatch.EventsOf(batch), context);
    }

    /// <summary>A new object for each subscriber, since they may change what they get.</summary>
    public IBatchContainer Decode(StreamId stream, long position, StreamEntry entry)
    {
        var batch = _batches(new() { StreamId = stream, SequenceNumber = position, Payload = entry.Body.ToArray() });
        // Also for memory streams, to which the application may have changed while such a batch was waiting.
        return entry.Body.Span.IndexOf(QueuedBatch.Mark) >= 0 && batch.GetEvents<QueuedBatch>().FirstOrDefault() is { } queued
            ? queued.Item1 with { Position = position }
            : batch;
    }

    /// <summary>As in Orleans, a filter that throws lets the batch pass.</summary>
    public bool Passes(IBatchContainer batch, Subscriber subscriber)
    {
        try
        {
            return _filter is null || batch.GetEvents<object>().Any(e => _filter.ShouldDeliver(batch.StreamId, e.Item1, subscriber.Filter));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return true;
        }
    }
}
