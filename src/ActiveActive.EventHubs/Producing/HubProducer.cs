using System.Collections.Concurrent;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Transport;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.EventHubs.Producing;

/// <summary>
/// Writes to the hub: idempotent, acknowledged by all replicas, ordered per partition. One librdkafka producer per process and provider. It
/// is replaced after a fatal error (the broker lost track of the sequence, or was recreated); sends in flight then fail with an unknown
/// outcome, because a disposed producer reports nothing more. Thread-safe.
/// </summary>
internal sealed partial class HubProducer(
    HubConnection connection, EventHubStreamOptions options, EventHubMetrics metrics, HubHealth health, TimeProvider time, ILogger logger)
    : IHubSender
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(5);

    /// <summary>Limits how often denied access creates a new producer.</summary>
    private static readonly TimeSpan DeniedPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly KafkaDiagnostics _diagnostics = new(time);
    private readonly ConcurrentDictionary<Sending, IProducer<byte[], byte[]>> _underWay = new();
    private IProducer<byte[], byte[]>? _producer;
    private KafkaIdentityWatch? _watch;
    private volatile bool _isOutdated;
    private bool _isOneByOne;
    private bool _disposed;

    /// <summary>Whether the hub was recreated since this producer first wrote to it.</summary>
    public bool IsOutdated => _isOutdated;

    /// <inheritdoc/>
    public Task SendAsync(int partition, IReadOnlyList<HubMessage> messages)
    {
        var sent = new Message<byte[], byte[]>[messages.Count];
        var (key, headers) = (Array.Empty<byte>(), new Headers());
        for (var i = 0; i < sent.Length; i++)
        {
            // Neighbours usually share a stream, so reuse its identifiers.
            if (i == 0 || messages[i].Stream != messages[i - 1].Stream || messages[i].Encoding != messages[i - 1].Encoding)
                (key, headers) = (messages[i].Stream.Key.ToArray(), EventEnvelope.HeadersFor(messages[i].Stream, messages[i].Encoding));
            sent[i] = new Message<byte[], byte[]> { Key = key, Headers = headers, Value = messages[i].Payload };
        }

        return SendAsync(partition, sent);
    }

    /// <summary>Sends events to one partition, in order; completes when the hub has them all.</summary>
    /// <exception cref="OverloadedException">The producer's queue is full; no event was sent.</exception>
    /// <exception cref="ActiveActiveException">With its outcome: <see cref="CallOutcome.NotApplied"/> only when no event of the call was
    /// stored.</exception>
    public async Task SendAsync(int partition, IReadOnlyList<Message<byte[], byte[]>> messages)
    {
        var sending = new Sending(messages.Count);
        var started = time.GetTimestamp();
        var target = new TopicPartition(connection.Hub, partition);
        var (producer, isOneByOne) = Producer();
        // Register before sending: a later disposal of the producer finds this entry, and sends after that are rejected.
        _underWay[sending] = producer;
        for (var i = 0; i < messages.Count; i++)
        {
            try
            {
                producer.Produce(target, messages[i], sending.OnReport);
            }
            catch (Exception refused) when (refused is ProduceException<byte[], byte[]> or KafkaException or ObjectDisposedException)
            {
                sending.Refused(messages.Count - i, (refused as KafkaException)?.Error ?? new Error(ErrorCode.Local_Destroy));
                break;
            }
        }

        await sending.Completed;
        _underWay.TryRemove(sending, out _);
        if (sending.Failure is not { } failure)
        {
            metrics.Produced(messages.Count, messages.Sum(message => (long)message.Value.Length), time.GetElapsedTime(started));
            return;
        }

        if (failure.Code == ErrorCode.PolicyViolation)
            health.Throttled("it reports a policy violation, as Event Hubs does when it would have to delay an answer for too long");
        // After one denial the client refuses the topic by itself for minutes, even if access is granted meanwhile.
        var isDenied = failure.Code == ErrorCode.TopicAuthorizationFailed;
        if (isDenied)
            await Task.Delay(DeniedPause, time, CancellationToken.None);
        if (failure.IsFatal || isDenied)
            Replace(producer, failure);
        if (failure.Code == ErrorCode.MsgSizeTooLarge && !isOneByOne
            && messages.All(message => message.Value.Length < options.MaxEventBytes))
        {
            // The hub rejects the whole batch: only sending singly shows which message is too large.
            SendOneByOne(producer);
            if (sending.Outcome == CallOutcome.NotApplied)
            {
                await SendAsync(partition, messages);
                return;
            }

            failure = new Error(ErrorCode.Local_Fail, failure.Reason);
        }

        metrics.ProduceFailed(sending.Outcome, messages.Count);
        throw Typed(failure, sending.Outcome, messages.Count);
    }

    public void Dispose()
    {
        IProducer<byte[], byte[]>? producer;
        lock (_gate)
            (_disposed, producer, _producer) = (true, _producer, null);
        _watch?.Dispose();
        if (producer is not null) End(producer);
    }

    /// <summary>What is in flight may be addressed to the old topic's leaders, and would wait for them until it times out.</summary>
    private void OnRecreated()
    {
        IProducer<byte[], byte[]>? producer;
        lock (_gate)
            (_isOutdated, producer, _producer) = (true, _producer, null);
        Recreated(logger, connection.Hub);
        if (producer is not null) _ = BlockingCall.RunAsync(() => End(producer));
    }

    private ActiveActiveException Typed(Error failure, CallOutcome outcome, int events) => failure.Code switch
    {
        ErrorCode.Local_QueueFull when outcome == CallOutcome.NotApplied =>
            new OverloadedException(
                $"{connection}: {options.ProducerQueueBytes} bytes are queued; the hub is slower than its "
                + $"producers, or unreachable.", RetryAfter),
        ErrorCode.MsgSizeTooLarge when outcome == CallOutcome.NotApplied => TooLarge(),
        ErrorCode.MsgSizeTooLarge => new OutcomeUnknownException($"{connection}: not all of {events} events were stored.", TooLarge()),
        _ when outcome == CallOutcome.NotApplied =>
            new HubUnavailableException($"{connection}: {events} events were not stored: {_diagnostics.Explain(failure)}"),
        _ => new OutcomeUnknownException($"{connection}: {events} events may or may not be stored: {_diagnostics.Explain(failure)}"),
    };

    private InvalidRequestException TooLarge() => new(
        "event", $"{connection}: an event is larger than {options.MaxEventBytes} bytes ({nameof(options.MaxEventBytes)}), or than the hub "
        + "takes (max.message.bytes).");

    private (IProducer<byte[], byte[]> Producer, bool IsOneByOne) Producer()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            _watch ??= new KafkaIdentityWatch(connection, options, time, OnRecreated);
            return (_producer ??= Build(), _isOneByOne);
        }
    }

    private IProducer<byte[], byte[]> Build() => new ProducerBuilder<byte[], byte[]>(connection.Configure(new ProducerConfig
    {
        EnableIdempotence = true,
        Acks = Acks.All,
        DeliveryReportFields = "status",
        LingerMs = options.Linger.TotalMilliseconds,
        QueueBufferingMaxKbytes = options.ProducerQueueBytes >> 10,
        QueueBufferingMaxMessages = 1_000_000,
        BatchNumMessages = _isOneByOne ? 1 : null,
        MessageTimeoutMs = (int)options.ProduceTimeout.TotalMilliseconds,
        RequestTimeoutMs = (int)Math.Min(60_000, options.ProduceTimeout.TotalMilliseconds),
        RetryBackoffMs = 50,
        RetryBackoffMaxMs = 500,
        StatisticsIntervalMs = 2_000, // the only place where the client tells of throttling
    }))
        .SetStatisticsHandler((_, statistics) =>
        {
            if (KafkaDiagnostics.ThrottleMilliseconds(statistics) is > 0 and var delay)
                health.Throttled($"it delays its answers by up to {delay} ms");
        })
        .SetLogHandler((_, entry) => ClientLogged(logger, connection.Hub, entry.Facility, entry.Message))
        .SetErrorHandler((producer, error) =>
        {
            _diagnostics.Note(error);
            ClientFailed(logger, connection.Hub, error.Code, error.Reason);
            // Reported as fatal only here: later delivery reports and rejections look like transient errors.
            if (error.IsFatal) Replace(producer, error);
        })
        .Build();

    private void Replace(IProducer<byte[], byte[]> broken, Error fatal)
    {
        lock (_gate)
        {
            if (_producer != broken)
                return;
            _producer = null;
        }

        Replaced(logger, connection.Hub, fatal.Reason);
        // It may wait for responses that never come: do not block the caller.
        ThreadPool.UnsafeQueueUserWorkItem(End, broken, preferLocal: false);
    }

    /// <summary>Applies from now on. Sends in flight run to completion.</summary>
    private void SendOneByOne(IProducer<byte[], byte[]> before)
    {
        lock (_gate)
        {
            if (_producer != before) return;
            (_producer, _isOneByOne) = (null, true);
        }

        TakesLess(logger, connection.Hub, options.MaxEventBytes);
        ThreadPool.UnsafeQueueUserWorkItem(End, before, preferLocal: false);
    }

    /// <summary>Lets a producer report what it can, then reports the rest on its behalf.</summary>
    private void End(IProducer<byte[], byte[]> producer)
    {
        try
        {
            producer.Flush(Farewell);
        }
        catch (KafkaException)
        {
            // It has failed permanently; unreported sends are handled below.
        }

        producer.Dispose();
        foreach (var (sending, through) in _underWay)
            if (through == producer) sending.Abandon();
    }

    /// <summary>Collects the reports of one call's messages.</summary>
    private sealed class Sending(int count)
    {
        private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Lock _gate = new();
        private int _open = count;
        private bool _anyPossiblyStored;

        public Task Completed => _completed.Task;

        public Error? Failure { get; private set; }

        public CallOutcome Outcome => _anyPossiblyStored ? CallOutcome.Unknown : CallOutcome.NotApplied;

        /// <summary>No more reports will arrive for it.</summary>
        public void Abandon()
        {
            lock (_gate)
            {
                Failure ??= new Error(ErrorCode.Local_Destroy, "the producer was replaced before the hub had answered");
                _anyPossiblyStored = true;
            }

            _completed.TrySetResult();
        }

        public void OnReport(DeliveryReport<byte[], byte[]> report)
        {
            lock (_gate)
            {
                if (report.Error.IsError)
                    Failure ??= report.Error;
                _anyPossiblyStored |= report.Status != PersistenceStatus.NotPersisted;
            }

            Close(1);
        }

        public void Refused(int messages, Error error)
        {
            lock (_gate)
                Failure ??= error;
            Close(messages);
        }

        private void Close(int messages)
        {
            if (Interlocked.Add(ref _open, -messages) == 0)
                _completed.TrySetResult();
        }
    }

    [LoggerMessage(LogLevel.Debug, "{Hub}: producer: {Facility} {Message}")]
    private static partial void ClientLogged(ILogger logger, string hub, string facility, string message);

    [LoggerMessage(LogLevel.Warning, "{Hub}: producer: {Code}: {Reason}")]
    private static partial void ClientFailed(ILogger logger, string hub, ErrorCode code, string reason);

    [LoggerMessage(LogLevel.Warning,
        "{Hub}: the hub rejects batches below {MaxEventBytes} bytes; sending events one by one from now on, which is slower. Raise its "
        + "max.message.bytes")]
    private static partial void TakesLess(ILogger logger, string hub, int maxEventBytes);

    [LoggerMessage(LogLevel.Warning, "{Hub}: the hub was recreated; replacing the producer")]
    private static partial void Recreated(ILogger logger, string hub);

    [LoggerMessage(LogLevel.Error,
        "{Hub}: replacing the producer after a fatal error; the outcome of sends in flight is unknown: {Reason}")]
    private static partial void Replaced(ILogger logger, string hub, string reason);
}
