namespace ActiveActive.EventHubs;

/// <summary>
/// Lets the application handle delivery failures and gaps. Register it as a service, keyed by the provider's name or unkeyed. Without one,
/// an undeliverable event is retried forever and reported, and a gap is logged and counted: nothing is skipped silently. Called
/// concurrently for different partitions.
/// </summary>
public interface IHubFailurePolicy
{
    /// <summary>
    /// A subscriber kept rejecting an event for <see cref="EventHubStreamOptions.MaxDeliveryTime"/>. Called again after each such period.
    /// An exception counts as <see cref="UndeliverableDecision.Retry"/>.
    /// </summary>
    ValueTask<UndeliverableDecision> OnUndeliverableAsync(UndeliverableEvent undeliverable, CancellationToken cancellationToken);

    /// <summary>
    /// Events between the checkpoint and the start of the log are gone (retention); or the log ends before the checkpoint, or holds another
    /// event in place of the last one read (it lost data, or was recreated on a broker that reports no identity). Once this returns,
    /// reading resumes at the start of the log; as long as it throws, the partition waits.
    /// </summary>
    ValueTask OnGapAsync(HubGap gap, CancellationToken cancellationToken);

    /// <summary>
    /// The hub was deleted and recreated while being read: events left in the old hub are lost. Once this returns, reading resumes in the
    /// new hub; as long as it throws, the partition waits.
    /// </summary>
    ValueTask OnHubMadeAnewAsync(HubPartition before, HubPartition now, CancellationToken cancellationToken);
}

/// <summary>What to do with an event that a subscriber keeps rejecting.</summary>
public enum UndeliverableDecision
{
    /// <summary>
    /// Redeliver it. Its stream blocks; the partition's other streams continue until the cache is full; the checkpoint stays below it.
    /// </summary>
    Retry,

    /// <summary>The application has durably parked the event and takes responsibility for it: delivery continues after it.</summary>
    Parked,
}

/// <summary>An event that a subscriber has refused for the whole delivery time.</summary>
/// <param name="Provider">Name of the stream provider.</param>
/// <param name="Stream">Its stream.</param>
/// <param name="SubscriptionId">The subscription whose handler fails.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">Its offset there.</param>
/// <param name="Payload">Its bytes as they are in the hub.</param>
/// <param name="IsRaw">True for the application's own bytes; false for Orleans serializer output.</param>
public sealed record UndeliverableEvent(
    string Provider, StreamId Stream, Guid SubscriptionId, HubPartition Partition, long Offset, ReadOnlyMemory<byte> Payload, bool IsRaw);

/// <summary>
/// An event cannot be deserialized as the type the subscriber asked for: it is corrupt, of another type, or in a newer format. It stays
/// undelivered and, if that persists, is passed to <see cref="IHubFailurePolicy"/>.
/// </summary>
[GenerateSerializer, Alias("aa.UnreadableEvent")]
public sealed class UnreadableEventException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>Offsets that a reader wanted and the hub no longer has.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Wanted">The offset that should have been read next.</param>
/// <param name="LogStart">Where reading resumes: the first offset the hub has, or the first after a hole in its log.</param>
/// <param name="LogEnd">The next offset the hub will assign. Below <paramref name="Wanted"/> if the log was truncated below the read
/// position, unless it has grown back since.</param>
public readonly record struct HubGap(HubPartition Partition, long Wanted, long LogStart, long LogEnd);
