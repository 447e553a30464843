using Microsoft.Extensions.Logging;
using Orleans.Runtime.Providers;
using Orleans.Streams;

namespace ActiveActive.EventHubs.Delivery;

/// <summary>
/// Called by the pulling agent when a container was rejected for the whole delivery time. A multi-event container is split first, so the
/// policy sees only the bad event. The agent always tries to move on; the cursor prevents it (<see cref="PartitionCacheCursor"/>).
/// </summary>
internal sealed partial class PartitionFailureHandler(
    string provider, int partition, Func<PartitionCache?> cache, IHubFailurePolicy? application, EventHubMetrics metrics, ILogger logger)
    : IStreamFailureHandler
{
    /// <summary>Subscriptions are never ended for a failure: their events wait.</summary>
    public bool ShouldFaultSubsriptionOnError => false;

    public async Task OnDeliveryFailure(
        GuidId subscriptionId, string streamProviderName, StreamId streamIdentity, StreamSequenceToken? sequenceToken)
    {
        if (cache() is not { } cached || cached.Find(streamIdentity, sequenceToken) is not { } batch)
            return;
        if (batch.Container.Events.Length > 1)
        {
            TakenApart(logger, provider, streamIdentity, batch.Container.Partition, batch.Container.First.Offset,
                batch.Container.Last.Offset);
            cached.Split(batch);
            return;
        }

        var single = batch.Container.Events[0];
        metrics.Undeliverable(partition);
        batch.Held = true;
        var decision = await AskAsync(new UndeliverableEvent(
            provider, streamIdentity, subscriptionId.Guid, batch.Container.Partition, single.Offset, single.Payload,
            single.Encoding == Events.EventEncoding.Raw));
        if (decision == UndeliverableDecision.Parked)
            (batch.Parked, batch.Held) = (true, false);
    }

    public Task OnSubscriptionFailure(
        GuidId subscriptionId, string streamProviderName, StreamId streamIdentity, StreamSequenceToken? sequenceToken)
    {
        SubscriptionFailed(logger, provider, streamIdentity, subscriptionId.Guid);
        return Task.CompletedTask;
    }

    private async ValueTask<UndeliverableDecision> AskAsync(UndeliverableEvent undeliverable)
    {
        if (application is null)
        {
            Waiting(logger, provider, undeliverable.Stream, undeliverable.Partition, undeliverable.Offset);
            return UndeliverableDecision.Retry;
        }

        try
        {
            var decision = await application.OnUndeliverableAsync(undeliverable, CancellationToken.None);
            Decided(logger, provider, undeliverable.Stream, undeliverable.Partition, undeliverable.Offset, decision);
            return decision;
        }
        catch (Exception failure)
        {
            HandlerFailed(logger, failure, provider, undeliverable.Stream, undeliverable.Partition, undeliverable.Offset);
            return UndeliverableDecision.Retry;
        }
    }

    [LoggerMessage(LogLevel.Warning,
        "{Provider} {Stream}: events {First} to {Last} of {Partition} failed as a batch; delivering them one by one")]
    private static partial void TakenApart(ILogger logger, string provider, StreamId stream, HubPartition partition, long first, long last);

    [LoggerMessage(LogLevel.Error,
        "{Provider} {Stream}: event {Offset} of {Partition} is refused; the stream waits for it. Register an "
        + "IHubFailurePolicy that parks such events")]
    private static partial void Waiting(ILogger logger, string provider, StreamId stream, HubPartition partition, long offset);

    [LoggerMessage(LogLevel.Warning, "{Provider} {Stream}: event {Offset} of {Partition} is refused; the application decided {Decision}")]
    private static partial void Decided(
        ILogger logger, string provider, StreamId stream, HubPartition partition, long offset, UndeliverableDecision decision);

    [LoggerMessage(LogLevel.Error,
        "{Provider} {Stream}: event {Offset} of {Partition} is refused, and the application's handler failed too; the stream waits")]
    private static partial void HandlerFailed(
        ILogger logger, Exception failure, string provider, StreamId stream, HubPartition partition, long offset);

    [LoggerMessage(LogLevel.Error,
        "{Provider} {Stream}: subscription {Subscription} could not be set up; retrying with the stream's next events")]
    private static partial void SubscriptionFailed(ILogger logger, string provider, StreamId stream, Guid subscription);
}

/// <summary>Backoff before a rejected container is redelivered: 20 ms, doubling up to 5 s.</summary>
internal sealed class RedeliveryBackoff : IMessageDeliveryBackoffProvider
{
    public TimeSpan Next(int attempt) => Backoff.FromMilliseconds(20, 5_000).After(Math.Max(attempt, 0) + 1);
}
