using System.Collections.Concurrent;

namespace ActiveActive.EventHubs;

/// <summary>
/// Stores, per partition, the offset up to which all events are applied. Shared by all silos of the cluster: a silo that takes over a
/// partition resumes after that offset. Called concurrently, even by two silos for one partition during a handover.
/// </summary>
public interface ICheckpointStore
{
    /// <summary>The last offset known to be applied; null when none is.</summary>
    ValueTask<long?> ReadAsync(HubPartition partition, CancellationToken cancellationToken);

    /// <summary>
    /// Records that every event up to and including <paramref name="appliedOffset"/> is applied. Must be a compare-and-max: an offset lower
    /// than the stored one is ignored, because a reader that lost the partition may report late.
    /// </summary>
    ValueTask AdvanceAsync(HubPartition partition, long appliedOffset, CancellationToken cancellationToken);
}

/// <summary>Who marks an event as applied.</summary>
public enum CheckpointSource
{
    /// <summary>
    /// The subscriber, when its handler returns without an exception. The provider stores the offset up to which all subscribers have
    /// handled all events. Fetching, caching or sending an event does not advance it.
    /// </summary>
    HandlerReturned,

    /// <summary>
    /// The application, which calls <see cref="ICheckpointStore.AdvanceAsync"/> itself, e.g. together with other checkpoint data. The
    /// provider only reads the store.
    /// </summary>
    Application,
}

/// <summary>
/// Keeps checkpoints in memory until the process exits. For tests, and for readers that want a full replay after a restart.
/// </summary>
public sealed class VolatileCheckpointStore : ICheckpointStore
{
    private readonly ConcurrentDictionary<HubPartition, long> _applied = new();

    /// <inheritdoc/>
    public ValueTask<long?> ReadAsync(HubPartition partition, CancellationToken cancellationToken) =>
        ValueTask.FromResult<long?>(_applied.TryGetValue(partition, out var offset) ? offset : null);

    /// <inheritdoc/>
    public ValueTask AdvanceAsync(HubPartition partition, long appliedOffset, CancellationToken cancellationToken)
    {
        _applied.AddOrUpdate(partition, appliedOffset, (_, known) => Math.Max(known, appliedOffset));
        return ValueTask.CompletedTask;
    }
}
