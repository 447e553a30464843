using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Moves the events of one partition of a hub into their shared streams. It reads and checkpoints no further until the streams have them.
/// Used in its agent's turns.
/// </summary>
/// <param name="provider">The provider.</param>
/// <param name="queue">The partition.</param>
/// <param name="cache">Where the receiver keeps the events; it returns only their positions.</param>
/// <param name="receiver">The provider's own.</param>
/// <param name="services">The silo's.</param>
internal sealed class HubIntake(
    SharedProvider provider, QueueId queue, IQueueCache cache, IQueueAdapterReceiver receiver, IServiceProvider services)
    : IQueueAdapterReceiver
{
    private const int MostRead = 500;

    private readonly TimeProvider _time = services.GetRequiredService<TimeProvider>();
    private readonly UnsentEvents _unsent = new(provider, queue, services);
    private IList<IBatchContainer> _read = [];
    private HubRange? _range;

    /// <inheritdoc/>
    public Task Initialize(TimeSpan timeout) => receiver.Initialize(timeout);

    /// <inheritdoc/>
    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, CancellationToken.None);

    /// <summary>Returns nothing, once the partition is empty or a stream does not answer. The agent's timer asks again.</summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        while (await TrySendAsync())
        {
            if (_read.Count == 0) _read = await receiver.GetQueueMessagesAsync(MostRead, cancellationToken);
            if (_read.Count == 0) break;
            // Numbers that begin again are those of a hub that was made anew.
            if (_read[0].SequenceToken.SequenceNumber is var first && first != _range?.Last + 1)
                _range = new(await NamePartitionAsync(cancellationToken), first, first - 1);
            foreach (var position in _read) Add(position);
            if (_unsent.IsEmpty) Checkpoint();
        }

        if (_read.Count == 0 && _range is not null) cache.TryPurgeFromCache(out _);
        return [];
    }

    /// <inheritdoc/>
    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task Shutdown(TimeSpan timeout) => receiver.Shutdown(timeout);

    /// <summary>The sites may reach one hub by different addresses, or each have their own under one name.</summary>
    private async Task<string> NamePartitionAsync(CancellationToken cancellationToken) =>
        FormattableString.Invariant($"{await provider.NameHubAsync!(cancellationToken)}/{queue.GetNumericId()}");

    private void Add(IBatchContainer position)
    {
        _range = _range! with { Last = position.SequenceToken.SequenceNumber };
        _unsent.TryAdd(position, FromCache, _range);
    }

    private IBatchContainer FromCache(IBatchContainer position)
    {
        using var cursor = cache.TryGetCacheCursor(position.StreamId, position.SequenceToken).Cursor!;
        cursor.MoveNextWithResult();
        return cursor.GetCurrent(out _)!;
    }

    private async Task<bool> TrySendAsync()
    {
        if (_unsent.IsEmpty) return true;
        if (!await _unsent.TrySendAsync()) return false;
        Checkpoint();
        return true;
    }

    private void Checkpoint()
    {
        // In this order, because a purge checkpoints too, at an older event.
        cache.TryPurgeFromCache(out _);
        cache.UpdateDeliveryProgress(_read[^1].SequenceToken, _time.GetUtcNow().UtcDateTime);
        _read = [];
    }
}
