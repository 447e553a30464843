using ActiveActive.Arbitration;
using ActiveActive.Operations;
using Orleans.Streams;
using static Orleans.Streaming.Diagnostics.StreamingEvents;

namespace ActiveActive.Silo.Streams;

/// <summary>The metrics, findings and log lines of shared streams, and Orleans' diagnostic events. Thread-safe.</summary>
internal sealed partial class StreamReports(
    StrongMetrics metrics, Checkup checkup, ILocalSiloDetails silo, ILogger<StreamReports> logger)
{
    /// <summary>How long events may wait before that is reported: longer than a takeover.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public void OnSkipped(QualifiedStreamId stream, long count, string reason)
    {
        metrics.StreamEvents(stream.ProviderName, "skipped", count);
        metrics.Dropped(StrongMetrics.StreamEvent, count);
        checkup.Count(StreamWatches.Skipped, stream.ProviderName, $"{reason.TrimEnd('.')} (stream {stream})");
        LogSkipped(logger, count, stream, reason);
    }

    public void OnBacklog(QualifiedStreamId stream, double fill)
    {
        if (fill > 0) metrics.StreamBacklogs[stream] = fill;
        else metrics.StreamBacklogs.TryRemove(stream, out _);
    }

    public void OnStuck(QualifiedStreamId stream, string what, Exception error)
    {
        checkup.Count(StreamWatches.Stuck, stream.ProviderName, $"{error.Message.TrimEnd('.')} (stream {stream})");
        LogStuck(logger, stream, what, error.Message);
    }

    public void OnNotAcknowledged(string provider, QueueId queue, Exception error) =>
        LogNotAcknowledged(logger, queue, provider, error.Message);

    public void OnStandingBy(string provider, QueueId queue) => LogStandingBy(logger, queue, provider);

    public void OnAccepted(QualifiedStreamId stream, int count) => metrics.StreamEvents(stream.ProviderName, "accepted", count);

    public void OnDelivered(QualifiedStreamId stream, Guid id, IAddressable consumer, IBatchContainer batch)
    {
        metrics.StreamEvents(stream.ProviderName, "delivered", (batch as IBatchContainerBatch)?.BatchContainers.Count ?? 1);
        if (StreamInternals.Diagnostics.IsEnabled())
            Emit(new MessageDelivered(stream.ProviderName, stream, id, silo.SiloAddress, consumer, batch));
    }

    public void OnSubscribed(QualifiedStreamId stream, Subscriber who) => Emit(
        new SubscriptionRegistered(stream.ProviderName, stream, who.Id, who.Consumer, silo.SiloAddress),
        new SubscriptionAdded(stream.ProviderName, stream, who.Id, who.Consumer, silo.SiloAddress),
        new SubscriptionAttached(stream.ProviderName, stream, who.Id, who.Consumer, silo.SiloAddress));

    public void OnUnsubscribed(QualifiedStreamId stream, Guid id) => Emit(
        new SubscriptionUnregistered(stream.ProviderName, stream, id, silo.SiloAddress),
        new SubscriptionDetached(stream.ProviderName, stream, id, silo.SiloAddress),
        new SubscriptionRemoved(stream.ProviderName, stream, id, silo.SiloAddress));

    private static void Emit(params ReadOnlySpan<StreamingEvent> events)
    {
        foreach (var one in events)
            if (StreamInternals.Diagnostics.IsEnabled(one.GetType().Name)) StreamInternals.Diagnostics.Write(one.GetType().Name, one);
    }

    [LoggerMessage(1, LogLevel.Error, "Skipped {Count} events of stream {Stream}: {Reason}")]
    private static partial void LogSkipped(ILogger logger, long count, QualifiedStreamId stream, string reason);

    [LoggerMessage(2, LogLevel.Warning, "Events of stream {Stream} are waiting ({What}): {Reason}")]
    private static partial void LogStuck(ILogger logger, QualifiedStreamId stream, string what, string reason);

    [LoggerMessage(3, LogLevel.Warning, "Queue {Queue} of {Provider} refused an acknowledgement, so events may come again: {Reason}")]
    private static partial void LogNotAcknowledged(ILogger logger, QueueId queue, string provider, string reason);

    [LoggerMessage(4, LogLevel.Information, "Another silo gets the same events from queue {Queue} of {Provider}, so this one stands by")]
    private static partial void LogStandingBy(ILogger logger, QueueId queue, string provider);
}
