using System.Collections.Concurrent;
using ActiveActive.EventHubs.Reading;
using ActiveActive.EventHubs.Transport;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Microsoft.Extensions.Logging;
using AzureReceiver = Azure.Messaging.EventHubs.Primitives.PartitionReceiver;

namespace ActiveActive.EventHubs.Amqp;

/// <summary>
/// Reads the partitions this silo owns, with one receiver each on a shared connection. An event's sequence number is its offset. A reader
/// claims its partition with an owner level that rises over time, so the service disconnects the previous one.
/// </summary>
internal sealed partial class AmqpReader : IHubReader
{
    private const int MostTogether = 256;

    /// <summary>How long a receiver waits for the next event before checking whether to stop.</summary>
    private static readonly TimeSpan IdleWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(200);

    /// <summary>The client reconnects automatically and would silently continue in a recreated hub.</summary>
    private static readonly TimeSpan IdentityPeriod = TimeSpan.FromSeconds(2);

    /// <summary>
    /// A disconnected reader backs off: its cluster may have declared the silo dead, and the silo is the last to know.
    /// </summary>
    private static readonly Backoff Superseded = Backoff.FromMilliseconds(5_000, 60_000);

    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(5);

    private readonly EventHubStreamOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly AmqpHub _hub;
    private readonly EventHubConnection _connection;
    private readonly EventHubsRetryOptions _retries;
    private readonly EventHubConsumerClient _client;
    private readonly ConcurrentDictionary<int, Reading> _readings = new();
    private readonly ConcurrentDictionary<int, (long At, int Count)> _cutOff = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _watching;
    private readonly Lock _gate = new();
    private Task<HubIdentity>? _identity;

    public AmqpReader(AmqpHub hub, EventHubStreamOptions options, TimeProvider time, ILogger logger)
    {
        (_hub, _options, _time, _logger) = (hub, options, time, logger);
        _connection = hub.Connect();
        // While opening a connection the client ignores everything else, and would wait a minute for a silent hub.
        _retries = new EventHubsRetryOptions { TryTimeout = TimeSpan.FromSeconds(Math.Clamp(options.RequestTimeout.TotalSeconds, 1, 60)) };
        // Whoever asks tries again. The client's own retries would outlast the request, and hide the cause behind a time-out.
        _client = new EventHubConsumerClient(options.ConsumerGroup, _connection, new EventHubConsumerClientOptions
        {
            RetryOptions = new EventHubsRetryOptions { TryTimeout = _retries.TryTimeout, MaximumRetries = 0 },
        });
        _watching = new Periodic(IdentityPeriod, _time).RunAsync(_ => CheckIdentityAsync(), _stopping.Token);
    }

    public async Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken)
    {
        Task<HubIdentity> asking;
        lock (_gate) asking = _identity ??= Task.Run(AskIdentityAsync, CancellationToken.None);
        try
        {
            return await asking.WaitAsync(cancellationToken);
        }
        catch (Exception) when (asking is { IsCompleted: true, IsCompletedSuccessfully: false })
        {
            lock (_gate)
                if (_identity == asking) _identity = null;
            throw;
        }
    }

    public async Task<LogBounds> LogBoundsAsync(int partition, CancellationToken cancellationToken)
    {
        var found = await AskAsync(deadline => _client.GetPartitionPropertiesAsync(AmqpHub.IdOf(partition), deadline), cancellationToken);
        var end = found.LastEnqueuedSequenceNumber + 1;
        return new LogBounds(found.IsEmpty ? end : found.BeginningSequenceNumber, end);
    }

    public PartitionBuffer Start(HubPartition partition, long offset)
    {
        var reading = new Reading(
            partition.Hub, new PartitionBuffer(offset, 2 * _options.MaxBatchBytes), new CancellationTokenSource(), new SemaphoreSlim(0, 1));
        if (!_readings.TryAdd(partition.Partition, reading)) throw new InvalidOperationException($"{_hub}: {partition} is read already");
        _ = Task.Run(() => ReadAsync(partition.Partition, reading));
        return reading.Buffer;
    }

    public void Stop(int partition)
    {
        if (_readings.TryRemove(partition, out var reading)) reading.Stop();
    }

    public void Resume(int partition)
    {
        if (_readings.TryGetValue(partition, out var reading)) reading.MakeRoom();
    }

    public void Dispose()
    {
        if (_stopping.IsCancellationRequested) return;
        _stopping.Cancel();
        foreach (var reading in _readings.Values) reading.Stop();
        Task.Run(async () =>
        {
            await _watching;
            await _client.DisposeAsync();
            await _connection.DisposeAsync();
        }).Wait(Farewell);
    }

    private async Task ReadAsync(int partition, Reading reading)
    {
        var (buffer, stop) = (reading.Buffer, reading.Stopping);
        try
        {
            if (_cutOff.TryGetValue(partition, out var last)
                && Superseded.After(last.Count) - _time.GetElapsedTime(last.At) is { Ticks: > 0 } left)
                await Task.Delay(left, _time, stop);
            // Start after the last event: the service rejects a position it has not reached yet.
            var from = buffer.Next == 0 ? EventPosition.Earliest : EventPosition.FromSequenceNumber(buffer.Next - 1, isInclusive: false);
            await using var receiver = new AzureReceiver(
                _options.ConsumerGroup, AmqpHub.IdOf(partition), from, _connection, new PartitionReceiverOptions
                {
                    OwnerLevel = _time.GetUtcNow().ToUnixTimeMilliseconds(), PrefetchSizeInBytes = _options.MaxBatchBytes,
                    RetryOptions = _retries,
                });
            // The first wait is short: its end shows that an idle partition can be read.
            for (var wait = FirstWait; !stop.IsCancellationRequested; wait = IdleWait)
            {
                // Asked for one event, the client returns it at once; asked for more, it waits 20 ms to fill the batch.
                var events = (await receiver.ReceiveBatchAsync(1, wait, stop)).ToList();
                buffer.Reach(buffer.Next);
                if (events.Count == 0) continue;
                events.AddRange(await receiver.ReceiveBatchAsync(MostTogether, TimeSpan.Zero, stop));
                foreach (var single in events)
                {
                    // Gaps also occur midway: after a long wait or a reconnect, a reader resumes with what is left.
                    if (single.SequenceNumber > buffer.Next && (await LogBoundsAsync(partition, stop)).Start > buffer.Next)
                        throw new HubUnavailableException($"the events from {buffer.Next} on are gone");
                    // Publish the buffered events first, or nobody would drain the buffer.
                    while (buffer.IsFull)
                    {
                        buffer.Publish();
                        await reading.RoomAsync();
                    }

                    buffer.Add(AmqpEnvelope.StreamOf(single, partition, buffer.LastStream), AmqpEnvelope.EventOf(single));
                }

                buffer.Publish();
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Released.
        }
        catch (Exception failure)
        {
            if (failure is EventHubsException { Reason: EventHubsException.FailureReason.ConsumerDisconnected })
                _cutOff[partition] = (_time.GetTimestamp(), RecentCutOffs(partition) + 1);
            var reason = AmqpFailures.Explain(failure, AmqpFailures.Receiver);
            ReadFailed(_logger, _hub.Hub, partition, reason);
            lock (_gate) _identity = null;
            buffer.Fail(reason);
        }
    }

    /// <summary>How often in a row a partition was taken away; 0 once this reader has kept it for the longest backoff.</summary>
    private int RecentCutOffs(int partition) =>
        _cutOff.TryGetValue(partition, out var last) && _time.GetElapsedTime(last.At) <= Superseded.After(last.Count) + Superseded.Longest
            ? last.Count : 0;

    /// <summary>Ends the readings of a recreated hub: each resumes in the new hub, from that hub's checkpoint.</summary>
    private async Task CheckIdentityAsync()
    {
        if (_readings.IsEmpty) return;
        try
        {
            var now = await AskIdentityAsync();
            var former = _readings.Values.Where(reading => reading.Hub != now).ToList();
            if (former.Count == 0) return;
            lock (_gate) _identity = null;
            foreach (var reading in former) reading.Buffer.Fail("the hub was recreated");
        }
        catch (Exception)
        {
            // The readers notice an unresponsive hub.
        }
    }

    private async Task<HubIdentity> AskIdentityAsync()
    {
        var hub = await AskAsync(_client.GetEventHubPropertiesAsync, _stopping.Token);
        _hub.RequireReadable(hub);
        return _options.PartitionCount is { } expected && hub.PartitionIds.Length != expected
            ? throw new HubUnavailableException(
                $"the hub has {hub.PartitionIds.Length} partitions, {nameof(_options.PartitionCount)} says {expected}")
            : new HubIdentity($"{_connection.FullyQualifiedNamespace}/{hub.Name}/{hub.CreatedOn.ToUnixTimeMilliseconds()}");
    }

    private async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> question, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(_options.RequestTimeout);
        try
        {
            return await question(deadline.Token);
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new UnauthorizedAccessException(AmqpFailures.Explain(denied, AmqpFailures.Receiver));
        }
        catch (OperationCanceledException late) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException(AmqpFailures.Explain(late, AmqpFailures.Receiver));
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Hub}: reading partition {Partition} failed: {Reason}")]
    private static partial void ReadFailed(ILogger logger, string hub, int partition, string reason);

    /// <summary>One partition while it is read.</summary>
    private sealed class Reading(HubIdentity hub, PartitionBuffer buffer, CancellationTokenSource stop, SemaphoreSlim room)
    {
        /// <summary>The hub incarnation in which it started.</summary>
        public HubIdentity Hub => hub;

        public PartitionBuffer Buffer => buffer;

        public CancellationToken Stopping => stop.Token;

        public void Stop() => stop.Cancel();

        public void MakeRoom()
        {
            if (room.CurrentCount == 0) room.Release();
        }

        public Task RoomAsync() => room.WaitAsync(Stopping);
    }
}
