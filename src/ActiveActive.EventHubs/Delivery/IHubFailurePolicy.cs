namespace ActiveActive.EventHubs;

/// <summary>
/// The application's say on what cannot go the normal way. Registered as a service, keyed by the provider's name or unkeyed. Without one an
/// undeliverable event is retried for ever, loudly, and a gap is logged and counted: nothing is skipped in silence. Called concurrently for
/// different partitions.
/// </summary>
public interface IHubFailurePolicy
{
    /// <summary>
    /// A subscriber refused an event for <see cref="EventHubStreamOptions.MaxDeliveryTime"/>. Called again as often as that time passes.
    /// An exception counts as <see cref="UndeliverableDecision.Retry"/>.
    /// </summary>
    ValueTask<UndeliverableDecision> OnUndeliverableAsync(UndeliverableEvent undeliverable, CancellationToken cancellationToken);

    /// <summary>
    /// Events between the checkpoint and the start of the log are gone (retention), or the log ends before the checkpoint (it lost data, or
    /// was made anew by a broker that gives no identity). Reading goes on from the start of the log after this returned; while it throws,
    /// the partition waits.
    /// </summary>
    ValueTask OnGapAsync(HubGap gap, CancellationToken cancellationToken);

    /// <summary>
    /// The hub was deleted and made again while it was read: what the first life still held is gone. Reading goes on with the second life
    /// after this returned; while it throws, the partition waits.
    /// </summary>
    ValueTask OnHubMadeAnewAsync(HubPartition before, HubPartition now, CancellationToken cancellationToken);
}

/// <summary>What becomes of an event that a subscriber keeps refusing.</summary>
public enum UndeliverableDecision
{
    /// <summary>
    /// Deliver it again. Its stream waits; other streams of the partition go on until the cache is full; the checkpoint stays below it.
    /// </summary>
    Retry,

    /// <summary>The application has put the event aside, durably, and takes responsibility for it: delivery goes on behind it.</summary>
    Parked,
}

/// <summary>An event that a subscriber has refused for the whole delivery time.</summary>
/// <param name="Provider">Name of the stream provider.</param>
/// <param name="Stream">Its stream.</param>
/// <param name="SubscriptionId">The subscription whose handler fails.</param>
/// <param name="Partition">Where it is.</param>
/// <param name="Offset">Its offset there.</param>
/// <param name="Payload">Its bytes as they are in the hub.</param>
/// <param name="IsRaw">Whether the bytes are the application's own; else they are the Orleans serializer's.</param>
public sealed record UndeliverableEvent(
    string Provider, StreamId Stream, Guid SubscriptionId, HubPartition Partition, long Offset, ReadOnlyMemory<byte> Payload, bool IsRaw);

/// <summary>
/// An event cannot be given to the subscriber as the type it asked for: its bytes are damaged, of another type, or of a newer format. The
/// event stays undelivered and, when that lasts, reaches <see cref="IHubFailurePolicy"/>.
/// </summary>
[GenerateSerializer, Alias("aa.UnreadableEvent")]
public sealed class UnreadableEventException(string message, Exception? inner = null) : Exception(message, inner);
