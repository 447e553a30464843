using System.Text.Json;
using Orleans.Configuration;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;

namespace ActiveActive.Tests.Streams;

/// <summary>
/// A broker like Kafka behind a provider like the community's: each receiver reads on from the last acknowledged event, and events are
/// JSON that only a subscriber who names their type can read.
/// </summary>
internal sealed class LogBroker(StreamProviderDirection direction = StreamProviderDirection.ReadWrite) : IQueueAdapterFactory, IQueueAdapter
{
    private readonly List<JsonBatch> _log = [];
    private int _acknowledged;
    private int _made;
    private int _closed;

    public string Name => "news";

    public bool IsRewindable => false;

    public StreamProviderDirection Direction => direction;

    /// <summary>While it is not completed, no receiver gets anything.</summary>
    public Task Opened { get; set; } = Task.CompletedTask;

    /// <summary>Where a new receiver begins, given the length of the log; by default after the last acknowledged event.</summary>
    public Func<int, int>? Start { get; init; }

    /// <summary>How many empty answers a new receiver gives first.</summary>
    public int EmptyAnswers { get; init; }

    public bool RefusesAcknowledgements { get; init; }

    /// <summary>How many receivers were made, and how many of them shut down.</summary>
    public (int Made, int Closed) Receivers => (_made, _closed);

    public (int Written, int Acknowledged) Counts
    {
        get
        {
            lock (_log) return (_log.Count, _acknowledged);
        }
    }

    public void Put(Topic topic, params string[] events)
    {
        foreach (var one in events) Append(StreamId.Create(Topic.ForAll, topic.Key), one);
    }

    public Task<IQueueAdapter> CreateAdapter() => Task.FromResult<IQueueAdapter>(this);

    public IQueueAdapterCache GetQueueAdapterCache() => throw new NotSupportedException("a shared provider needs no cache.");

    public IStreamQueueMapper GetStreamQueueMapper() =>
        new HashRingBasedStreamQueueMapper(new HashRingStreamQueueMapperOptions { TotalQueueCount = 1 }, Name);

    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) =>
        Task.FromResult<IStreamFailureHandler>(new NoOpStreamDeliveryFailureHandler());

    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) => new Receiver(this);

    public Task QueueMessageBatchAsync<T>(
        StreamId streamId, IEnumerable<T> events, StreamSequenceToken? token, Dictionary<string, object>? requestContext)
    {
        foreach (var one in events) Append(streamId, one);
        return Task.CompletedTask;
    }

    private void Append<T>(StreamId stream, T one)
    {
        lock (_log) _log.Add(new(stream, _log.Count, typeof(T).Name, JsonSerializer.Serialize(one)));
    }

    private sealed class Receiver(LogBroker broker) : IQueueAdapterReceiver
    {
        private int _next = broker.Start?.Invoke(broker.Counts.Written) ?? broker.Counts.Acknowledged;
        private int _answers;

        public Task Initialize(TimeSpan timeout) => Task.FromResult(Interlocked.Increment(ref broker._made));

        /// <remarks>Few at a time, so that a second reader would get between them.</remarks>
        public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount)
        {
            await broker.Opened;
            if (_answers++ < broker.EmptyAnswers) return [];
            lock (broker._log)
            {
                IBatchContainer[] read = [.. broker._log.Skip(_next).Take(3)];
                _next += read.Length;
                return read;
            }
        }

        public Task MessagesDeliveredAsync(IList<IBatchContainer> messages)
        {
            if (broker.RefusesAcknowledgements) throw new IOException("the receipt has expired.");
            lock (broker._log) broker._acknowledged = (int)messages[^1].SequenceToken.SequenceNumber + 1;
            return Task.CompletedTask;
        }

        public Task Shutdown(TimeSpan timeout) => Task.FromResult(Interlocked.Increment(ref broker._closed));
    }
}

[GenerateSerializer, Alias("test.JsonBatch")]
internal sealed record JsonBatch(
    [property: Id(0)] StreamId StreamId, [property: Id(1)] long Offset, [property: Id(2)] string Type, [property: Id(3)] string Json)
    : IBatchContainer
{
    public StreamSequenceToken SequenceToken => new EventSequenceTokenV2(Offset);

    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() =>
        typeof(T).Name == Type ? [Tuple.Create(JsonSerializer.Deserialize<T>(Json)!, SequenceToken)] : [];

    public bool ImportRequestContext() => false;
}
