using ActiveActive.EventHubs.Events;
using Orleans.Streams;

namespace ActiveActive.EventHubs.Delivery;

/// <summary>
/// Events fetched from a partition that not all subscribers have consumed. Bounded in bytes. They are indexed by stream, so a subscriber
/// finds its next one without scanning other streams. The checkpoint is the offset up to which everything is consumed.
/// </summary>
/// <remarks>Used by one pulling agent, on its scheduler only: not thread-safe.</remarks>
internal sealed class PartitionCache(long maxBytes, TimeProvider time, Action<HubPartition, long> onConsumed) : IQueueCache
{
    /// <summary>
    /// How long a container without subscribers waits for one. The agent pins a stream it is about to look up, so this only covers
    /// subscribers that join a stream already flowing.
    /// </summary>
    private static readonly TimeSpan UnclaimedFor = TimeSpan.FromSeconds(5);

    private readonly LinkedList<CachedBatch> _inOrder = new();
    private readonly Dictionary<StreamId, StreamLane> _lanes = [];
    private readonly HashSet<StreamLane> _unclaimed = [];
    private PartitionPosition _end;
    private PartitionPosition _consumed;
    private HubPartition _consumedOf;
    private long _bytes;

    /// <summary>Bytes held.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Cached bytes as a fraction of the limit; reading pauses at 1.</summary>
    public double Fill => (double)Bytes / maxBytes;

    /// <summary>Containers the receiver may add at once: none while the cache is full.</summary>
    public int GetMaxAddCount() => IsUnderPressure() ? 0 : int.MaxValue;

    public bool IsUnderPressure()
    {
        if (_bytes >= maxBytes)
            DropUnclaimed(olderThan: TimeSpan.Zero);
        return _bytes >= maxBytes;
    }

    public void AddToCache(IList<IBatchContainer> messages)
    {
        foreach (EventHubBatchContainer container in messages.OfType<EventHubBatchContainer>())
        {
            if (!_lanes.TryGetValue(container.StreamId, out var lane))
                _lanes[container.StreamId] = lane = new StreamLane(container.StreamId);
            var batch = new CachedBatch(container, time.GetTimestamp());
            lane.Items.AddLast(batch);
            _inOrder.AddLast(batch);
            _bytes += batch.Bytes;
            if (container.Last >= _end)
                _end = container.Last.Next;
            if (lane.IsUnclaimed)
                _unclaimed.Add(lane);
        }
    }

    /// <summary>Called before each fetch. Nothing is handed back: containers leave when they are consumed.</summary>
    public bool TryPurgeFromCache(out IList<IBatchContainer> purgedItems)
    {
        purgedItems = [];
        DropUnclaimed(UnclaimedFor);
        return false;
    }

    /// <summary>
    /// A cursor at a token, inclusive; without a token, after the newest container. A held container of the stream always comes first: its
    /// subscriber may have been dropped as inactive, but the container must not be.
    /// </summary>
    public IQueueCacheCursor GetCacheCursor(StreamId streamId, StreamSequenceToken? token)
    {
        if (!_lanes.TryGetValue(streamId, out var lane))
            _lanes[streamId] = lane = new StreamLane(streamId);
        var next = token is EventHubSequenceToken known ? known.Position : _end;
        if (lane.Items.FirstOrDefault(batch => batch.Held) is { } held && held.Container.First < next)
            next = held.Container.First;
        var cursor = new PartitionCacheCursor(this, lane, next);
        lane.Cursors.Add(cursor);
        _unclaimed.Remove(lane);
        return cursor;
    }

    /// <summary>The container that starts at a token; null if it has since been consumed or split.</summary>
    public CachedBatch? Find(StreamId streamId, StreamSequenceToken? token) =>
        token is EventHubSequenceToken known && _lanes.TryGetValue(streamId, out var lane)
            ? lane.Items.FirstOrDefault(batch => batch.Container.First == known.Position)
            : null;

    /// <summary>Splits a container into one per event, so only the bad event is held up.</summary>
    public void Split(CachedBatch batch)
    {
        var lane = _lanes[batch.Container.StreamId];
        var (inLane, inOrder) = (lane.Items.Find(batch)!, _inOrder.Find(batch)!);
        var last = inOrder;
        foreach (var single in batch.Container.Singles().Select(container => new CachedBatch(container, batch.AddedAt)))
        {
            lane.Items.AddBefore(inLane, single);
            // Other streams' containers may start between its events, and the consumed range ends at the first open container.
            while (last.Next is { } next && next.Value.Container.First < single.Container.First)
                last = next;
            last = _inOrder.AddAfter(last, single);
            _bytes += single.Bytes;
        }

        lane.Items.Remove(inLane);
        _inOrder.Remove(inOrder);
        _bytes -= batch.Bytes;
        batch.Split = true;
    }

    /// <summary>Releases what all of the stream's subscribers have consumed.</summary>
    internal void Release(StreamLane lane)
    {
        if (lane.Cursors.Count == 0)
            return;
        var consumed = lane.Cursors.Min(cursor => cursor.Next);
        while (lane.Items.First is { } oldest && oldest.Value.Container.Last < consumed)
            Finish(lane, oldest);
        Advance();
    }

    internal void Remove(PartitionCacheCursor cursor, StreamLane lane)
    {
        lane.Cursors.Remove(cursor);
        Release(lane);
        if (lane.IsUnclaimed)
            _unclaimed.Add(lane);
        else if (lane.Cursors.Count == 0)
            _lanes.Remove(lane.Stream);
    }

    private void DropUnclaimed(TimeSpan olderThan)
    {
        if (_unclaimed.Count == 0)
            return;
        var dropped = false;
        foreach (var lane in _unclaimed)
            while (lane.Items.First is { Value.Held: false } oldest && time.GetElapsedTime(oldest.Value.AddedAt) >= olderThan)
            {
                Finish(lane, oldest);
                dropped = true;
            }

        if (!dropped)
            return;
        foreach (var lane in _unclaimed.Where(lane => lane.Items.Count == 0).ToList())
        {
            _unclaimed.Remove(lane);
            _lanes.Remove(lane.Stream);
        }

        Advance();
    }

    private void Finish(StreamLane lane, LinkedListNode<CachedBatch> node)
    {
        node.Value.Done = true;
        _bytes -= node.Value.Bytes;
        lane.Items.Remove(node);
    }

    /// <summary>
    /// Advances the mark past finished containers. Containers of different streams can interleave, so the consumed range ends before the
    /// first event of the first unfinished container, wherever the others end.
    /// </summary>
    private void Advance()
    {
        var moved = false;
        for (; _inOrder.First is { Value.Done: true } oldest; moved = true)
        {
            if (oldest.Value.Container.Last >= _consumed)
                (_consumed, _consumedOf) = (oldest.Value.Container.Last, oldest.Value.Container.Partition);
            _inOrder.RemoveFirst();
        }

        if (!moved)
            return;
        var upTo = _consumed.Offset;
        if (_inOrder.First?.Value.Container is { } waiting && waiting.First.Generation == _consumed.Generation)
            upTo = Math.Min(upTo, waiting.First.Offset - 1);
        if (upTo >= 0)
            onConsumed(_consumedOf, upTo);
    }
}

/// <summary>A cached container and its delivery state.</summary>
internal sealed class CachedBatch(EventHubBatchContainer container, long addedAt)
{
    public EventHubBatchContainer Container => container;

    public long AddedAt => addedAt;

    public int Bytes { get; } = container.Bytes;

    /// <summary>No subscriber needs it any more.</summary>
    public bool Done { get; set; }

    /// <summary>Some subscriber refused it for the whole delivery time, and the application did not park it.</summary>
    public bool Held { get; set; }

    /// <summary>The application parked it: subscribers that rejected it may move on.</summary>
    public bool Parked { get; set; }

    /// <summary>Split into one container per event.</summary>
    public bool Split { get; set; }
}

/// <summary>The cached containers of one stream, oldest first, and the cursors over them.</summary>
internal sealed class StreamLane(StreamId stream)
{
    public StreamId Stream => stream;

    public LinkedList<CachedBatch> Items { get; } = new();

    public List<PartitionCacheCursor> Cursors { get; } = [];

    public bool IsUnclaimed => Cursors.Count == 0 && Items.Count > 0;

    /// <summary>The oldest container that reaches a position. Usually the first, as consumed ones are removed.</summary>
    public CachedBatch? FirstFrom(PartitionPosition position)
    {
        foreach (var batch in Items)
            if (batch.Container.Last >= position)
                return batch;
        return null;
    }
}

/// <summary>
/// One subscriber's position in a stream. The pulling agent asks for the next container only after the handler has returned for the current
/// one, or after recording its failure. So advancing proves consumption, and a failed container is redelivered until it is parked. On its
/// own, the agent would skip it.
/// </summary>
internal sealed class PartitionCacheCursor(PartitionCache cache, StreamLane lane, PartitionPosition next) : IQueueCacheCursor
{
    private CachedBatch? _current;
    private bool _failed;
    private bool _disposed;

    /// <summary>Everything below is consumed by this subscriber.</summary>
    public PartitionPosition Next { get; private set; } = next;

    public IBatchContainer? GetCurrent(out Exception? exception)
    {
        exception = null;
        return _current?.Container;
    }

    public bool MoveNext()
    {
        if (_disposed)
            return false;
        if (_current is { } current)
        {
            var failed = _failed && !current.Parked;
            _failed = false;
            if (failed && !current.Split)
                return true;
            _current = null;
            if (!failed)
            {
                Next = current.Container.Last.Next;
                cache.Release(lane);
            }
        }

        _current = lane.FirstFrom(Next);
        return _current is not null;
    }

    public void Refresh(StreamSequenceToken token)
    {
        // New containers are found by position at the next move: there is no place in the list to refresh.
    }

    public void RecordDeliveryFailure() => _failed = true;

    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _current = null;
        cache.Remove(this, lane);
    }
}
