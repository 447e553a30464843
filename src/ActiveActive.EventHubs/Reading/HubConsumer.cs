using System.Collections.Concurrent;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Transport;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Microsoft.Extensions.Logging;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.EventHubs.Reading;

/// <summary>
/// Reads all partitions of one hub that this silo owns, with one librdkafka consumer and one thread. Partitions are assigned by the pulling
/// agents, never by a consumer group. After all connections were lost, the hub may have been recreated: every partition is failed, and its
/// receiver restarts with the identity it then finds. Thread-safe.
/// </summary>
internal sealed partial class HubConsumer : IHubReader
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>Maximum events buffered before their readers are notified.</summary>
    private const int MostTogether = 256;

    private readonly HubConnection _connection;
    private readonly EventHubStreamOptions _options;
    private readonly ILogger _logger;
    private readonly KafkaDiagnostics _diagnostics;
    private readonly ConcurrentDictionary<int, PartitionBuffer> _buffers = new();
    private readonly IConsumer<byte[], byte[]> _consumer;
    private readonly IAdminClient _admin;
    private readonly Lock _identityGate = new();
    private readonly Lock _assignGate = new();
    private readonly HashSet<int> _assigned = [];
    private readonly Thread _thread;
    private Task<HubIdentity>? _identity;
    private volatile bool _stopping;

    public HubConsumer(HubConnection connection, EventHubStreamOptions options, TimeProvider time, ILogger logger)
    {
        (_connection, _options, _logger) = (connection, options, logger);
        _diagnostics = new KafkaDiagnostics(time);
        _consumer = new ConsumerBuilder<byte[], byte[]>(connection.Configure(new ConsumerConfig
        {
            // librdkafka requires a group name even if no group is used.
            GroupId = "$Default",
            EnableAutoCommit = false,
            EnableAutoOffsetStore = false,
            EnablePartitionEof = true, // the only sign that an idle partition can be read
            AutoOffsetReset = AutoOffsetReset.Error,
            ConsumeResultFields = "headers", // beside key, value and place
            FetchMinBytes = 1,
            FetchWaitMaxMs = 500,
            FetchErrorBackoffMs = 50,
            FetchQueueBackoffMs = 10,
            FetchMaxBytes = Math.Max(options.MaxEventBytes, 8 << 20),
            MaxPartitionFetchBytes = Math.Max(options.MaxEventBytes, options.MaxBatchBytes),
            QueuedMaxMessagesKbytes = 16 << 10,
            QueuedMinMessages = 10_000,
        }))
            .SetLogHandler((_, entry) => ClientLogged(_logger, connection.Hub, entry.Facility, entry.Message))
            .SetErrorHandler((_, error) => OnClientError(error))
            .Build();
        _admin = new DependentAdminClientBuilder(_consumer.Handle).Build();
        _thread = new Thread(Run) { IsBackground = true, Name = $"hub {connection.Hub}" };
        _thread.Start();
    }

    /// <summary>The hub's incarnation. Queried once for all partitions, and again after a lost connection.</summary>
    /// <exception cref="KafkaException">The hub does not answer, or does not exist.</exception>
    public async Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken)
    {
        Task<HubIdentity> asking;
        lock (_identityGate)
            asking = _identity ??= Task.Run(AskIdentityAsync, CancellationToken.None);
        try
        {
            return await asking.WaitAsync(cancellationToken);
        }
        catch (KafkaException failure)
        {
            ForgetIdentity(asking);
            throw Explained(failure);
        }
    }

    /// <summary>First offset in the log, and the one the next event will get.</summary>
    /// <exception cref="KafkaException">The hub does not answer.</exception>
    public Task<LogBounds> LogBoundsAsync(int partition, CancellationToken cancellationToken) => BlockingCall.RunAsync(
        () =>
        {
            try
            {
                var found = _consumer.QueryWatermarkOffsets(new TopicPartition(_connection.Hub, partition), _options.RequestTimeout);
                return new LogBounds(found.Low.Value, found.High.Value);
            }
            catch (KafkaException failure)
            {
                throw Explained(failure);
            }
        },
        cancellationToken);

    public PartitionBuffer Start(HubPartition partition, long offset)
    {
        var buffer = new PartitionBuffer(offset, 2 * _options.MaxBatchBytes);
        if (!_buffers.TryAdd(partition.Partition, buffer))
            throw new InvalidOperationException($"{_connection}: {partition} is read already");
        Resume(partition.Partition);
        return buffer;
    }

    public void Stop(int partition)
    {
        if (_buffers.TryRemove(partition, out _))
            LeaveAlone(partition);
    }

    /// <summary>
    /// Resumes a partition at the end of its buffer by reassigning it: librdkafka notices an assignment at once, but a resume only at its
    /// next tick, up to a second later.
    /// </summary>
    public void Resume(int partition)
    {
        lock (_assignGate)
            if (!_stopping && _buffers.TryGetValue(partition, out var buffer) && !buffer.IsFull && _assigned.Add(partition))
                _consumer.IncrementalAssign([new TopicPartitionOffset(_connection.Hub, partition, buffer.Next)]);
    }

    public void Dispose()
    {
        if (_stopping)
            return;
        _stopping = true;
        _thread.Join();
        _admin.Dispose();
        _consumer.Close();
        _consumer.Dispose();
    }

    private void Run()
    {
        var touched = new HashSet<PartitionBuffer>();
        while (!_stopping)
        {
            try
            {
                // What was fetched together is delivered together: a delivery of one event costs about as much as one of many.
                var result = _consumer.Consume(Poll);
                for (var taken = 1; result is not null; taken++)
                {
                    if (result.IsPartitionEOF)
                    {
                        _buffers.GetValueOrDefault(result.Partition.Value)?.Reach(result.Offset.Value);
                    }
                    else if (result.Message is { } message && _buffers.TryGetValue(result.Partition.Value, out var buffer))
                    {
                        touched.Add(buffer);
                        var stream = EventEnvelope.StreamOf(message, result.Partition.Value, buffer.LastStream);
                        if (buffer.Add(stream, new HubEvent(result.Offset.Value, EventEnvelope.EncodingOf(message), message.Value ?? [])))
                            LeaveAlone(result.Partition.Value);
                    }

                    result = taken < MostTogether ? _consumer.Consume(TimeSpan.Zero) : null;
                }
            }
            catch (ConsumeException failure)
            {
                var partition = failure.ConsumerRecord?.TopicPartition?.Partition;
                Fail(partition is { IsSpecial: false } known ? known.Value : null, failure.Error);
            }
            catch (Exception failure)
            {
                // A failure on one message must not end the thread that reads all partitions.
                ReadFailed(_logger, failure, _connection.Hub);
                Fail(null, new Error(ErrorCode.Local_Fail, failure.Message));
            }

            foreach (var buffer in touched)
                buffer.Publish();
            touched.Clear();
        }
    }

    /// <summary>Stops reading a partition whose buffer is full or gone. A concurrent drain wins.</summary>
    private void LeaveAlone(int partition)
    {
        lock (_assignGate)
            if (!_stopping && (!_buffers.TryGetValue(partition, out var buffer) || buffer.IsFull) && _assigned.Remove(partition))
                _consumer.IncrementalUnassign([new TopicPartition(_connection.Hub, partition)]);
    }

    private KafkaException Explained(KafkaException failure) => new(new Error(failure.Error.Code, _diagnostics.Explain(failure.Error)));

    private void OnClientError(Error error)
    {
        _diagnostics.Note(error);
        ClientFailed(_logger, _connection.Hub, error.Code, error.Reason);
        // Losing one of several connections is normal; after losing all, the hub may have been recreated.
        if (error.IsFatal || error.Code == ErrorCode.Local_AllBrokersDown)
            Fail(null, error);
    }

    private void Fail(int? partition, Error error)
    {
        ForgetIdentity(null);
        foreach (var (number, buffer) in _buffers)
            if (partition is null || partition == number)
                buffer.Fail($"{error.Code}: {_diagnostics.Explain(error)}");
    }

    private void ForgetIdentity(Task<HubIdentity>? asked)
    {
        lock (_identityGate)
            if (asked is null || _identity == asked)
                _identity = null;
    }

    private async Task<HubIdentity> AskIdentityAsync()
    {
        try
        {
            var cluster = await _admin.DescribeClusterAsync(new DescribeClusterOptions { RequestTimeout = _options.RequestTimeout });
            var topics = await _admin.DescribeTopicsAsync(
                TopicCollection.OfTopicNames([_connection.Hub]), new DescribeTopicsOptions { RequestTimeout = _options.RequestTimeout });
            var topic = topics.TopicDescriptions[0];
            if (_options.PartitionCount is { } expected && topic.Partitions.Count != expected)
                throw new KafkaException(
                    new Error(ErrorCode.InvalidPartitions,
                        $"the hub has {topic.Partitions.Count} partitions, {nameof(_options.PartitionCount)} says {expected}"));
            return Identity(cluster.ClusterId, topic.TopicId);
        }
        catch (DescribeTopicsException failed) when (failed.Results.TopicDescriptions is [{ Error.IsError: true } missing])
        {
            throw new KafkaException(missing.Error);
        }
        catch (KafkaException unsupported)
            when (unsupported.Error.Code is ErrorCode.Local_UnsupportedFeature or ErrorCode.UnsupportedVersion)
        {
            return Identity(null, null);
        }
    }

    /// <summary>Without a cluster id the address is used; without a topic id a recreated hub looks the same as the old one.</summary>
    private HubIdentity Identity(string? clusterId, Uuid? topicId)
    {
        var cluster = string.IsNullOrEmpty(clusterId) ? _connection.Servers : clusterId;
        if (topicId is null)
            return new HubIdentity($"{cluster}/{_connection.Hub}");
        // The client formats ids in base64, with an alphabet that varies by version: keep that out of a stored identity.
        var id = Convert.FromBase64String(topicId.ToString().Replace('-', '+').Replace('_', '/').TrimEnd('=') + "==");
        return new HubIdentity(
            id.All(single => single == 0) ? $"{cluster}/{_connection.Hub}" : $"{cluster}/{_connection.Hub}/{Convert.ToHexStringLower(id)}");
    }

    [LoggerMessage(LogLevel.Debug, "{Hub}: consumer: {Facility} {Message}")]
    private static partial void ClientLogged(ILogger logger, string hub, string facility, string message);

    [LoggerMessage(LogLevel.Warning, "{Hub}: consumer: {Code}: {Reason}")]
    private static partial void ClientFailed(ILogger logger, string hub, ErrorCode code, string reason);

    [LoggerMessage(LogLevel.Error, "{Hub}: reading failed; restarting all partitions")]
    private static partial void ReadFailed(ILogger logger, Exception failure, string hub);
}
