using ActiveActive.EventHubs;

namespace ActiveActive.Tests.EventHubs;

/// <summary>
/// In-memory checkpoints that a test can await. A checkpoint is written only after the subscriber has replied, so receiving an event does
/// not imply it.
/// </summary>
internal sealed class WatchedCheckpoints : ICheckpointStore
{
    private readonly VolatileCheckpointStore _store = new();
    private readonly Lock _gate = new();
    private readonly List<(HubPartition Partition, long Offset, TaskCompletionSource Reached)> _waiting = [];

    public ValueTask<long?> ReadAsync(HubPartition partition, CancellationToken cancellationToken) =>
        _store.ReadAsync(partition, cancellationToken);

    public async ValueTask AdvanceAsync(HubPartition partition, long appliedOffset, CancellationToken cancellationToken)
    {
        await _store.AdvanceAsync(partition, appliedOffset, cancellationToken);
        lock (_gate)
            foreach (var wait in _waiting)
                if (wait.Partition == partition && appliedOffset >= wait.Offset)
                    wait.Reached.TrySetResult();
    }

    /// <summary>Completes when the partition is applied up to an offset.</summary>
    public async Task WhenAsync(HubPartition partition, long offset)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
            _waiting.Add((partition, offset, reached));
        if (await ReadAsync(partition, CancellationToken.None) >= offset)
            return;
        try
        {
            await reached.Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException(
                $"waited {LastResort.Limit} for {partition} to be applied up to {offset}; it is up to "
                + $"{await ReadAsync(partition, CancellationToken.None)}");
        }
    }
}
