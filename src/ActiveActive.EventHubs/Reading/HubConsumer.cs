using System.Collections.Concurrent;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Transport;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.EventHubs.Reading;

/// <summary>
/// Reads all partitions of one hub that this silo owns, with one librdkafka consumer and one thread. Partitions are assigned by the pulling
/// agents, never by a consumer group. After all connections were lost, the hub may have been recreated: every partition is failed, and its
/// receiver restarts with the identity it then finds. A recreated hub needs a new consumer (<see cref="IsOutdated"/>). Thread-safe.
/// </summary>
internal sealed partial class HubConsumer : IHubReader
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>Maximum events buffered before their readers are notified.</summary>
    private const int MostTogether = 256;

    private const string Recreated = "the hub was recreated";

    private readonly HubConnection _connection;
    private readonly EventHubStreamOptions _options;
    private readonly ILogger _logger;
    private readonly KafkaDiagnostics _diagnostics;
    private readonly ConcurrentDictionary<int, PartitionBuffer> _buffers = new();
    private readonly IConsumer<byte[], byte[]> _consumer;
    private readonly KafkaIdentityWatch _watch;
    private readonly Lock _identityGate = new();
    private readonly Lock _assignGate = new();
    private readonly HashSet<int> _assigned = [];
    private readonly Thread _thread;
    private Task<HubIdentity>? _identity;
    private int _stops;
    private volatile bool _isOutdated;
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
        _watch = new KafkaIdentityWatch(connection, options, time, () =>
        {
            _isOutdated = true;
            Fail(null, Recreated);
        });
        _thread = new Thread(Run) { IsBackground = true, Name = $"hub {connection.Hub}" };
        _thread.Start();
    }

    /// <summary>Whether the hub was recreated since this consumer met it. It then reads no more.</summary>
    public bool IsOutdated => _isOutdated;

    /// <summary>The hub's incarnation. Queried once for all partitions, and again after a lost connection.</summary>
    /// <exception cref="KafkaException">The hub does not answer, or does not exist.</exception>
    public async Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken)
    {
        Task<HubIdentity> asking;
        lock (_identityGate)
            asking = _identity ??= Task.Run(_watch.AskAsync, CancellationToken.None);
        try
        {
            var identity = await asking.WaitAsync(cancellationToken);
            return _isOutdated ? throw new HubUnavailableException(Recreated) : identity;
        }
        catch (Exception) when (asking.IsFaulted)
        {
            ForgetIdentity(asking);
            throw;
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
                throw new KafkaException(new Error(failure.Error.Code, _diagnostics.Explain(failure.Error)));
            }
        },
        cancellationToken);

    public PartitionBuffer Start(HubPartition partition, long offset)
    {
        var buffer = new PartitionBuffer(offset, 2 * _options.MaxBatchBytes);
        if (!_buffers.TryAdd(partition.Partition, buffer))
            throw new InvalidOperationException($"{_connection}: {partition} is read already");
        // The receiver may have learnt the identity before the hub was recreated, even from the consumer before this one.
        if (_isOutdated || _watch.Latest != partition.Hub) buffer.Fail(Recreated);
        else Resume(partition.Partition);
        return buffer;
    }

    public void Stop(int partition)
    {
        if (!_buffers.TryRemove(partition, out _))
            return;
        LeaveAlone(partition);
        Interlocked.Increment(ref _stops);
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
        _watch.Dispose();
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
                var taken = 0;
                while (taken < MostTogether && Take(taken == 0 ? Poll : TimeSpan.Zero, touched))
                    taken++;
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

    /// <summary>Passes one result on to its partition's buffer; false if there was none.</summary>
    private bool Take(TimeSpan wait, HashSet<PartitionBuffer> touched)
    {
        var stops = Volatile.Read(ref _stops);
        if (_consumer.Consume(wait) is not { } result)
            return false;
        var partition = result.Partition.Value;
        if (!_buffers.TryGetValue(partition, out var buffer))
            return true;
        if (stops != Volatile.Read(ref _stops))
        {
            // It may be left from an earlier reading of the partition, and would make this one skip ahead.
            Refetch(partition);
        }
        else if (result.IsPartitionEOF)
        {
            buffer.Reach(result.Offset.Value);
        }
        else if (result.Message is { } message)
        {
            touched.Add(buffer);
            var stream = EventEnvelope.StreamOf(message, partition, buffer.LastStream);
            if (buffer.Add(stream, new HubEvent(result.Offset.Value, EventEnvelope.EncodingOf(message), message.Value ?? [])))
                LeaveAlone(partition);
        }

        return true;
    }

    private void Refetch(int partition)
    {
        lock (_assignGate)
        {
            if (_stopping || !_assigned.Remove(partition))
                return;
            _consumer.IncrementalUnassign([new TopicPartition(_connection.Hub, partition)]);
            Resume(partition);
        }
    }

    /// <summary>Stops reading a partition whose buffer is full or gone. A concurrent drain wins.</summary>
    private void LeaveAlone(int partition)
    {
        lock (_assignGate)
            if (!_stopping && (!_buffers.TryGetValue(partition, out var buffer) || buffer.IsFull) && _assigned.Remove(partition))
                _consumer.IncrementalUnassign([new TopicPartition(_connection.Hub, partition)]);
    }

    private void OnClientError(Error error)
    {
        _diagnostics.Note(error);
        ClientFailed(_logger, _connection.Hub, error.Code, error.Reason);
        // Losing one of several connections is normal; after losing all, the hub may have been recreated.
        if (error.IsFatal || error.Code == ErrorCode.Local_AllBrokersDown)
            Fail(null, error);
    }

    private void Fail(int? partition, Error error) => Fail(partition, $"{error.Code}: {_diagnostics.Explain(error)}");

    private void Fail(int? partition, string reason)
    {
        ForgetIdentity(null);
        foreach (var (number, buffer) in _buffers)
            if (partition is null || partition == number)
                buffer.Fail(reason);
    }

    private void ForgetIdentity(Task<HubIdentity>? asked)
    {
        lock (_identityGate)
            if (asked is null || _identity == asked)
                _identity = null;
    }

    [LoggerMessage(LogLevel.Debug, "{Hub}: consumer: {Facility} {Message}")]
    private static partial void ClientLogged(ILogger logger, string hub, string facility, string message);

    [LoggerMessage(LogLevel.Warning, "{Hub}: consumer: {Code}: {Reason}")]
    private static partial void ClientFailed(ILogger logger, string hub, ErrorCode code, string reason);

    [LoggerMessage(LogLevel.Error, "{Hub}: reading failed; restarting all partitions")]
    private static partial void ReadFailed(ILogger logger, Exception failure, string hub);
}
