using System.Collections.Concurrent;
using ActiveActive.EventHubs.Transport;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Producer;

namespace ActiveActive.EventHubs.Amqp;

/// <summary>
/// Writes to the hub with one batch in flight per partition: several could be reordered when a connection drops. Events queued meanwhile
/// form the next batch, so batches grow with load. A batch whose response was lost is sent again, so duplicates are possible.
/// </summary>
internal sealed class AmqpSender : IHubSender
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>Memory per event, on top of its payload.</summary>
    private const int EventOverhead = 512;

    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(5);

    private readonly AmqpHub _hub;
    private readonly EventHubStreamOptions _options;
    private readonly EventHubMetrics _metrics;
    private readonly HubHealth _health;
    private readonly TimeProvider _time;
    private readonly EventHubConnection _connection;
    private readonly EventHubProducerClient _client;
    private readonly ConcurrentDictionary<int, Lane> _lanes = new();
    private long _waitingBytes;

    public AmqpSender(AmqpHub hub, EventHubStreamOptions options, EventHubMetrics metrics, HubHealth health, TimeProvider time)
    {
        (_hub, _options, _metrics, _time) = (hub, options, metrics, time);
        _health = health;
        _connection = hub.Connect();
        _client = new EventHubProducerClient(_connection, new EventHubProducerClientOptions
        {
            RetryOptions = new EventHubsRetryOptions
            {
                MaximumRetries = 0, // the lanes retry: only the outcome of each attempt tells whether a batch may be stored
                TryTimeout = TimeSpan.FromSeconds(Math.Clamp(options.ProduceTimeout.TotalSeconds, 1, 60)),
            },
        });
    }

    public async Task SendAsync(int partition, IReadOnlyList<HubMessage> messages)
    {
        var bytes = messages.Sum(m => (long)m.Payload.Length);
        var held = bytes + messages.Count * EventOverhead;
        if (Interlocked.Add(ref _waitingBytes, held) > _options.ProducerQueueBytes && held < Interlocked.Read(ref _waitingBytes))
        {
            Interlocked.Add(ref _waitingBytes, -held);
            _metrics.ProduceFailed(CallOutcome.NotApplied, messages.Count);
            throw new OverloadedException(
                $"{_hub}: {_options.ProducerQueueBytes} bytes are queued; the hub is slower than its "
                + $"producers, or unreachable.", RetryAfter);
        }

        try
        {
            var started = _time.GetTimestamp();
            var call = new Call(messages.Count, started);
            _lanes.GetOrAdd(partition, static (number, sender) => new Lane(number, sender), this).Add(call, messages);
            await call.Completed;
            if (call.Failure is { } failure)
            {
                _metrics.ProduceFailed(call.Outcome, messages.Count);
                throw Typed(failure, call.Outcome, messages.Count);
            }

            _metrics.Produced(messages.Count, bytes, _time.GetElapsedTime(started));
        }
        finally
        {
            Interlocked.Add(ref _waitingBytes, -held);
        }
    }

    public void Dispose() => Task.Run(async () =>
    {
        await _client.DisposeAsync();
        await _connection.DisposeAsync();
    }).Wait(Farewell);

    private ActiveActiveException Typed(Exception failure, CallOutcome outcome, int events) => (failure, outcome) switch
    {
        (EventHubsException { Reason: EventHubsException.FailureReason.MessageSizeExceeded }, CallOutcome.NotApplied) => TooLarge(failure),
        (EventHubsException { Reason: EventHubsException.FailureReason.MessageSizeExceeded }, _) =>
            new OutcomeUnknownException($"{_hub}: not all of {events} events were stored.", TooLarge(failure)),
        (_, CallOutcome.NotApplied) when AmqpFailures.IsThrottling(failure) =>
            new OverloadedException($"{_hub}: {events} events were not stored: {Explain(failure)}", AmqpFailures.ThrottlePause),
        (_, CallOutcome.NotApplied) => new HubUnavailableException($"{_hub}: {events} events were not stored: {Explain(failure)}"),
        _ => new OutcomeUnknownException($"{_hub}: {events} events may or may not be stored: {Explain(failure)}"),
    };

    private static string Explain(Exception failure) => AmqpFailures.IsThrottling(failure)
        ? $"the hub is throttling: {failure.Message}" : AmqpFailures.Explain(failure, AmqpFailures.Sender);

    private InvalidRequestException TooLarge(Exception failure) =>
        new("event", $"{_hub}: an event exceeds the hub's size limit: {failure.Message}");

    /// <summary>The events that wait for one partition.</summary>
    private sealed class Lane(int partition, AmqpSender sender)
    {
        private readonly Lock _gate = new();
        private readonly Queue<(Call Call, EventData Data)> _waiting = new();
        private bool _isRunning;

        /// <summary>The last attempt's failure, and the pause after it. That outlasts its calls: new ones must wait, too.</summary>
        private (Exception Cause, long At, TimeSpan Pause)? _failed;

        public void Add(Call call, IReadOnlyList<HubMessage> messages)
        {
            lock (_gate)
            {
                foreach (var message in messages) _waiting.Enqueue((call, AmqpEnvelope.Write(message)));
                if (_isRunning) return;
                _isRunning = true;
            }

            // Not in the first sender's grain turn: all others would wait for it.
            _ = Task.Run(RunAsync);
        }

        private async Task RunAsync()
        {
            while (true)
            {
                lock (_gate)
                {
                    if (_waiting.Count == 0)
                    {
                        _isRunning = false;
                        return;
                    }
                }

                await SendNextAsync();
            }
        }

        private async Task SendNextAsync()
        {
            if (!HasAnyInTime()) return;
            var under = new List<Call>();
            var isPossiblyStored = false;
            using var deadline = new CancellationTokenSource(sender._options.ProduceTimeout, sender._time);
            EventDataBatch? batch = null;
            try
            {
                var options = new CreateBatchOptions { PartitionId = AmqpHub.IdOf(partition) };
                await RetryAsync(async () => batch = await sender._client.CreateBatchAsync(options, deadline.Token), deadline.Token);
                Fill(batch!, under);
                if (under.Count == 0) return;
                await RetryAsync(SendAsync, deadline.Token);
                foreach (var call in under) call.Stored();
            }
            catch (Exception failure)
            {
                var cause = failure is OperationCanceledException ? _failed?.Cause ?? failure : failure;
                // The client cannot create a batch until it has connected: fail all waiting calls now, not one by one.
                if (under.Count == 0) FailAll(cause);
                foreach (var call in under) call.Fail(cause, isPossiblyStored);
            }
            finally
            {
                batch?.Dispose();
            }

            async Task SendAsync()
            {
                try
                {
                    await sender._client.SendAsync(batch, deadline.Token);
                }
                catch (Exception failure) when (!AmqpFailures.IsRefusal(failure))
                {
                    isPossiblyStored = true;
                    throw;
                }
            }
        }

        private async Task RetryAsync(Func<Task> attempt, CancellationToken deadline)
        {
            for (var count = 0; ; count++)
            {
                if (_failed is var (_, at, pause) && pause - sender._time.GetElapsedTime(at) is var left && left > TimeSpan.Zero)
                    await Task.Delay(left, sender._time, deadline);
                deadline.ThrowIfCancellationRequested();
                try
                {
                    await attempt();
                    _failed = null;
                    return;
                }
                catch (Exception failure) when (!deadline.IsCancellationRequested && AmqpFailures.IsTransient(failure))
                {
                    _failed = (failure, sender._time.GetTimestamp(), AmqpFailures.PauseAfter(failure, count, partition));
                    if (AmqpFailures.IsThrottling(failure)) sender._health.Throttled(failure.Message);
                }
            }
        }

        /// <summary>Fails the calls that timed out; false if none is left.</summary>
        private bool HasAnyInTime()
        {
            lock (_gate)
            {
                while (_waiting.TryPeek(out var next))
                {
                    if (next.Call.Failure is null && sender._time.GetElapsedTime(next.Call.Since) < sender._options.ProduceTimeout)
                        return true;
                    _waiting.Dequeue();
                    next.Call.Fail(
                        _failed?.Cause ?? new TimeoutException("the hub did not accept them in time"), possiblyStored: false);
                }

                return false;
            }
        }

        private void Fill(EventDataBatch batch, List<Call> under)
        {
            lock (_gate)
            {
                while (_waiting.TryPeek(out var next))
                {
                    if (next.Call.Failure is not null)
                    {
                        _waiting.Dequeue(); // its first events were refused: these must not be stored without them
                    }
                    else if (batch.TryAdd(next.Data))
                    {
                        _waiting.Dequeue();
                        under.Add(next.Call);
                    }
                    else if (under.Count == 0)
                    {
                        _waiting.Dequeue();
                        next.Call.Fail(new EventHubsException(
                            isTransient: false, sender._hub.Hub,
                            $"{next.Data.EventBody.ToMemory().Length} of {batch.MaximumSizeInBytes} bytes",
                            EventHubsException.FailureReason.MessageSizeExceeded),
                            possiblyStored: false);
                    }
                    else
                    {
                        return;
                    }
                }
            }
        }

        private void FailAll(Exception failure)
        {
            lock (_gate)
                while (_waiting.TryDequeue(out var next)) next.Call.Fail(failure, possiblyStored: false);
        }
    }

    /// <summary>One call, whose events may go in several batches.</summary>
    private sealed class Call(int events, long since)
    {
        private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Lock _gate = new();
        private int _open = events;
        private bool _anyPossiblyStored;

        /// <summary>When it was made.</summary>
        public long Since => since;

        public Task Completed => _open == 0 ? Task.CompletedTask : _completed.Task;

        public Exception? Failure { get; private set; }

        public CallOutcome Outcome => _anyPossiblyStored ? CallOutcome.Unknown : CallOutcome.NotApplied;

        /// <summary>One of its events is in the hub.</summary>
        public void Stored()
        {
            lock (_gate)
            {
                _anyPossiblyStored = true;
                if (--_open > 0) return;
            }

            _completed.TrySetResult();
        }

        public void Fail(Exception failure, bool possiblyStored)
        {
            lock (_gate)
            {
                Failure ??= failure;
                _anyPossiblyStored |= possiblyStored;
            }

            _completed.TrySetResult();
        }
    }
}
