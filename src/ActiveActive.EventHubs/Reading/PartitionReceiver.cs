using ActiveActive.EventHubs.Checkpoints;
using ActiveActive.EventHubs.Delivery;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Transport;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;
using Orleans.Streams;

namespace ActiveActive.EventHubs.Reading;

/// <summary>
/// Reads one partition for its pulling agent. Lifecycle: created when the silo acquires the partition; looks up identity, checkpoint and
/// log bounds at the first read and after each read failure, retrying indefinitely; <see cref="Shutdown"/> releases the partition.
/// </summary>
internal sealed partial class PartitionReceiver(
    int partition, EventHubReaders readers, PartitionCache cache) : IQueueAdapterReceiver
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);
    private static readonly IList<IBatchContainer> Nothing = [];

    private readonly EventHubMetrics.PartitionFigures _figures = readers.Metrics.Reading(partition, cache, readers.Consumer.CountBefore);
    private HubPartition? _reading;
    private PartitionBuffer? _buffer;
    private int _generation = -1;
    private long _next;
    private bool _isFailing;

    /// <summary>A hash of the event before <see cref="_next"/>; null until that has been read.</summary>
    private int? _lastRead;

    /// <summary>The hub now holds another event in that one's place.</summary>
    private bool _isRewritten;

    /// <summary>
    /// The partition is looked up at the first read: the agent calls this only once, and the hub may be unreachable then.
    /// </summary>
    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, CancellationToken.None);

    /// <summary>
    /// Waits for events, but no longer than <see cref="EventHubStreamOptions.PollWait"/>; the pulling agent's timer then hardly matters.
    /// </summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        try
        {
            if (_buffer is null && !await TryStartAsync(cancellationToken))
                return Nothing;
            var buffer = _buffer!;
            var readable = buffer.WhenReadable().WaitAsync(readers.Options.PollWait, readers.Time, cancellationToken);
            // An idle partition times out every second, and a throw costs more than the rest of the poll.
            await readable.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (_isFailing && buffer.IsWorking)
                Recover();
            if (!readable.IsCompletedSuccessfully)
                return Nothing;
            var taken = buffer.Take(readers.Options.MaxBatchBytes, out var resume);
            if (resume)
                readers.Consumer.Resume(partition);
            if (taken.Count == 0 && buffer.Fault is { } fault)
                Stop(fault);
            else if (!TryDropOverlap(taken))
                return Nothing;
            return Contain(taken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return Nothing;
        }
    }

    /// <summary>
    /// Reports containers the cache dropped, which proves nothing about them: checkpoints come from the cache's own tracking.
    /// </summary>
    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    /// <summary>Called by the cache.</summary>
    public void OnConsumed(HubPartition of, long upTo)
    {
        if (of == _reading)
            _figures.Consumed(upTo + 1);
        if (readers.Options.Checkpoints == CheckpointSource.HandlerReturned)
            readers.Checkpoints.Advance(of, upTo);
    }

    public async Task Shutdown(TimeSpan timeout)
    {
        if (_buffer is not null)
            readers.Consumer.Stop(partition);
        _buffer = null;
        readers.Metrics.NoLongerReading(partition);
        Recover();
        using var deadline = new CancellationTokenSource(timeout, readers.Time);
        await readers.Checkpoints.FlushAsync(partition, deadline.Token);
        GivenBack(readers.Logger, readers.Provider, partition);
    }

    private async Task<bool> TryStartAsync(CancellationToken cancellationToken)
    {
        try
        {
            var hub = new HubPartition(await readers.Consumer.IdentityAsync(cancellationToken), partition);
            var bounds = await readers.Consumer.LogBoundsAsync(partition, cancellationToken);
            if (_reading is { } before && before != hub)
                await ReportMadeAnewAsync(before, hub, cancellationToken);
            var wanted = hub == _reading ? _next : await readers.Store.ReadAsync(hub, cancellationToken) + 1;
            var told = wanted is { } next ? await readers.Consumer.ResumptionAsync(partition, next, cancellationToken) : null;
            var start = told is { } resumed ? new StartDecision(resumed, Gap: resumed != wanted)
                : hub == _reading && _isRewritten ? new StartDecision(bounds.Start, Gap: true) : StartDecision.For(
                    wanted, bounds.Start, bounds.End, _reading is null ? readers.Options.StartWithoutCheckpoint : StartPosition.Earliest);
            if (start.Gap)
                await ReportGapAsync(new HubGap(hub, wanted!.Value, start.Offset, bounds.End), cancellationToken);
            if (hub != _reading || start.Offset < _next)
                _generation++;
            if (hub != _reading || start.Gap)
                (_lastRead, _isRewritten) = (null, false);
            _reading = hub;
            _next = start.Offset;
            _figures.Seen(bounds.End);
            _figures.Consumed(start.Offset);
            _figures.Buffer = _buffer = readers.Consumer.Start(hub, told ?? Math.Max(bounds.Start, start.Offset - 1));
            Started(readers.Logger, readers.Provider, hub, start.Offset, bounds.Start, bounds.End);
            return true;
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            Fail(failure.Message);
            CannotStart(readers.Logger, readers.Provider, partition, failure.Message);
            await Task.Delay(RetryAfter, readers.Time, cancellationToken);
            return false;
        }
    }

    /// <summary>
    /// Reading starts one event early, to see that the hub still has that event. A hub that lost its latest events gives their offsets to
    /// new ones; once it has grown back, its bounds do not show that, and the new events would be skipped.
    /// </summary>
    /// <returns>False if it has another, and reading must start over.</returns>
    private bool TryDropOverlap(List<(StreamId Stream, HubEvent Event)> taken)
    {
        if (taken.Count == 0 || taken[0].Event.Offset >= _next)
            return true;
        var found = HashOf(taken[0]);
        taken.RemoveAt(0);
        _isRewritten = (_lastRead ??= found) != found;
        if (_isRewritten)
            Stop($"offset {_next - 1} holds another event than before: the hub has lost its latest events and reused their offsets");
        return !_isRewritten;
    }

    private static int HashOf((StreamId Stream, HubEvent Event) single)
    {
        var hash = new HashCode();
        hash.Add(single.Stream);
        hash.AddBytes(single.Event.Payload);
        return hash.ToHashCode();
    }

    private async Task ReportGapAsync(HubGap gap, CancellationToken cancellationToken)
    {
        readers.Metrics.Gap(partition);
        GapFound(readers.Logger, readers.Provider, gap.Partition, gap.Wanted, gap.LogStart, gap.LogEnd);
        if (readers.Application is { } application)
            await application.OnGapAsync(gap, cancellationToken);
    }

    private async Task ReportMadeAnewAsync(HubPartition before, HubPartition now, CancellationToken cancellationToken)
    {
        readers.Metrics.Gap(partition);
        MadeAnew(readers.Logger, readers.Provider, before, now, _next);
        if (readers.Application is { } application)
            await application.OnHubMadeAnewAsync(before, now, cancellationToken);
    }

    private void Stop(string fault)
    {
        Fail(fault);
        Stopped(readers.Logger, readers.Provider, partition, _next, fault);
        readers.Consumer.Stop(partition);
        _figures.Buffer = _buffer = null;
    }

    private void Fail(string error)
    {
        _isFailing = true;
        readers.Metrics.ReadFailed(partition);
        readers.Health.ReadFailed(partition, error);
    }

    /// <summary>A start does not count: a hub may answer every query and still refuse to be read.</summary>
    private void Recover()
    {
        _isFailing = false;
        readers.Health.ReadRecovered(partition);
    }

    /// <summary>
    /// One container per stream and <see cref="EventHubStreamOptions.MaxBatchEvents"/>, in the order of their first events.
    /// </summary>
    private IList<IBatchContainer> Contain(List<(StreamId Stream, HubEvent Event)> taken)
    {
        if (taken.Count == 0)
            return Nothing;
        var containers = new List<(StreamId Stream, List<HubEvent> Events)>();
        var open = new Dictionary<StreamId, List<HubEvent>>();
        foreach (var (stream, single) in taken)
        {
            if (!open.TryGetValue(stream, out var events) || events.Count >= readers.Options.MaxBatchEvents)
                containers.Add((stream, open[stream] = events = []));
            events.Add(single);
        }

        _next = taken[^1].Event.Offset + 1;
        _lastRead = HashOf(taken[^1]);
        _figures.Fetched(_next);
        readers.Metrics.Fetched(partition, taken.Count, taken.Sum(item => (long)item.Event.Payload.Length));
        return [.. containers.Select(
            item => new EventHubBatchContainer(item.Stream, _reading!.Value, _generation, [.. item.Events], readers.Serializer))];
    }

    [LoggerMessage(LogLevel.Information, "{Provider}: reading {Partition} from offset {Offset} (log {LogStart} to {LogEnd})")]
    private static partial void Started(ILogger logger, string provider, HubPartition partition, long offset, long logStart, long logEnd);

    [LoggerMessage(LogLevel.Warning, "{Provider}: partition {Partition} cannot be read yet, retrying: {Reason}")]
    private static partial void CannotStart(ILogger logger, string provider, int partition, string reason);

    [LoggerMessage(LogLevel.Warning, "{Provider}: reading partition {Partition} stopped before offset {Offset}, restarting: {Reason}")]
    private static partial void Stopped(ILogger logger, string provider, int partition, long offset, string reason);

    [LoggerMessage(LogLevel.Error,
        "{Provider}: {Partition} should resume at offset {Wanted}, but the log ({LogStart} to {LogEnd}) no longer continues there: events "
        + "are lost; resuming at {LogStart}")]
    private static partial void GapFound(ILogger logger, string provider, HubPartition partition, long wanted, long logStart, long logEnd);

    [LoggerMessage(LogLevel.Error,
        "{Provider}: {Before} was recreated as {Now}; the old hub's events from offset {Offset} on are lost")]
    private static partial void MadeAnew(ILogger logger, string provider, HubPartition before, HubPartition now, long offset);

    [LoggerMessage(LogLevel.Information, "{Provider}: partition {Partition} released")]
    private static partial void GivenBack(ILogger logger, string provider, int partition);
}

/// <summary>What the readers of all partitions of one provider share.</summary>
internal sealed record EventHubReaders(
    string Provider, EventHubStreamOptions Options, IHubReader Consumer, ICheckpointStore Store, CheckpointWriter Checkpoints,
    IHubFailurePolicy? Application, Serializer Serializer, EventHubMetrics Metrics, HubHealth Health, TimeProvider Time, ILogger Logger);

/// <summary>Decides where to read from. Pure.</summary>
/// <param name="Offset">The next offset to read.</param>
/// <param name="Gap">Whether events that were wanted are missing.</param>
internal readonly record struct StartDecision(long Offset, bool Gap)
{
    /// <param name="wanted">The offset after the last one applied; null if nothing is known about this hub incarnation.</param>
    /// <param name="logStart">First offset in the log.</param>
    /// <param name="logEnd">Offset the next event will get.</param>
    /// <param name="withoutCheckpoint">Where to start if no offset is wanted.</param>
    public static StartDecision For(long? wanted, long logStart, long logEnd, StartPosition withoutCheckpoint) => wanted switch
    {
        null => new(withoutCheckpoint == StartPosition.Earliest ? logStart : logEnd, false),
        { } next when next < logStart || next > logEnd => new(logStart, true),
        { } next => new(next, false),
    };
}
