using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Transport;
using ActiveActive.InMemory;

namespace ActiveActive.EventHubs.InMemory;

/// <summary>An in-process hub that keeps its latest events in memory, for tests and getting started. Thread-safe.</summary>
internal sealed class VolatileHub
{
    private const long KeptOfAPartition = 8 << 20;

    private readonly Lock _gate = new();
    private readonly VolatileLog[] _partitions;
    private readonly long _kept;
    private HubIdentity _identity = NewIdentity();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isAway;

    /// <param name="partitions">Partition count.</param>
    /// <param name="kept">Minimum bytes retained per partition.</param>
    public VolatileHub(int partitions, long kept = KeptOfAPartition)
    {
        _partitions = new VolatileLog[partitions];
        _kept = kept;
        Clear();
    }

    /// <summary>Partition count.</summary>
    public int Partitions => _partitions.Length;

    /// <summary>The hub's current incarnation.</summary>
    /// <exception cref="HubUnavailableException">It is down.</exception>
    public HubIdentity Identity => Ask(() => _identity);

    /// <summary>Stops answering until <see cref="Start"/>.</summary>
    public void Stop() => Change(() => _isAway = true);

    /// <summary>Resumes answering, with all its data.</summary>
    public void Start() => Change(() => _isAway = false);

    /// <summary>Recreates the hub, empty.</summary>
    public void Lose() => Change(() =>
    {
        _identity = NewIdentity();
        Clear();
    });

    /// <summary>Drops a partition's events from an offset on, as a power loss does to a broker that had not flushed them.</summary>
    public void LoseTail(int partition, long from) => Change(() => _partitions[partition].Truncate(from));

    /// <summary>Creates a provider's transport to it.</summary>
    /// <param name="way">The network between them; null for a provider in the hub's own site.</param>
    /// <param name="options">The provider's settings.</param>
    /// <param name="metrics">Its metrics.</param>
    /// <param name="time">The clock.</param>
    public IHubTransport Connect(VolatileNetwork? way, EventHubStreamOptions options, EventHubMetrics metrics, TimeProvider time) =>
        new MeteredTransport(new VolatileTransport(this, way, options), metrics, time);

    /// <summary>Stores events.</summary>
    /// <exception cref="HubUnavailableException">It is down.</exception>
    public void Append(int partition, IEnumerable<HubMessage> messages) => Change(() =>
    {
        Require();
        foreach (var message in messages) _partitions[partition].Append(message);
    });

    /// <summary>A partition's bounds.</summary>
    /// <exception cref="HubUnavailableException">It is down.</exception>
    public LogBounds Bounds(int partition) => Ask(() => new LogBounds(_partitions[partition].Start, _partitions[partition].End));

    /// <summary>Some events from an offset on; waits until there is one.</summary>
    /// <param name="of">The hub incarnation the offset belongs to.</param>
    /// <param name="offset">Offset of the first event.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="HubUnavailableException">The hub is down, was recreated, or no longer has the event. A reader that starts over
    /// learns where to resume.</exception>
    public async Task<IReadOnlyList<StoredEvent>> ReadAsync(HubPartition of, long offset, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                Require();
                if (of.Hub != _identity) throw new HubUnavailableException("the hub was recreated.");
                var log = _partitions[of.Partition];
                if (offset < log.Start) throw new HubUnavailableException($"event {offset} is no longer retained.");
                if (log.From(offset) is { Count: > 0 } events) return events;
                changed = _changed.Task;
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private void Clear()
    {
        for (var partition = 0; partition < _partitions.Length; partition++) _partitions[partition] = new VolatileLog(_kept);
    }

    private static HubIdentity NewIdentity() => new($"memory/{Guid.NewGuid():n}");

    private T Ask<T>(Func<T> question)
    {
        lock (_gate)
        {
            Require();
            return question();
        }
    }

    private void Require()
    {
        if (_isAway) throw new HubUnavailableException("the hub is unavailable.");
    }

    private void Change(Action change)
    {
        TaskCompletionSource changed;
        lock (_gate)
        {
            change();
            (changed, _changed) = (_changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        changed.SetResult();
    }
}

/// <summary>The events of one partition; only the latest are kept.</summary>
/// <param name="most">Minimum bytes retained; up to twice as many may be.</param>
internal sealed class VolatileLog(long most)
{
    private const int MaxBatch = 256;

    private readonly List<StoredEvent> _events = [];
    private long _bytes;

    /// <summary>Offset of the oldest event there is.</summary>
    public long Start { get; private set; }

    /// <summary>The offset that the next event will get.</summary>
    public long End => Start + _events.Count;

    public void Append(HubMessage message)
    {
        _events.Add(new StoredEvent(message.Stream, new HubEvent(End, message.Encoding, message.Payload)));
        _bytes += message.Payload.Length;
        if (_bytes > 2 * most) Forget();
    }

    /// <summary>Some events; none when there are none yet.</summary>
    /// <param name="offset">Offset of the first event, which the log must still have.</param>
    public IReadOnlyList<StoredEvent> From(long offset)
    {
        var first = (int)(offset - Start);
        return first >= _events.Count ? [] : _events.GetRange(first, Math.Min(MaxBatch, _events.Count - first));
    }

    public void Truncate(long from)
    {
        var kept = (int)Math.Clamp(from - Start, 0, _events.Count);
        _bytes -= _events.Skip(kept).Sum(lost => (long)lost.Event.Payload.Length);
        _events.RemoveRange(kept, _events.Count - kept);
    }

    /// <summary>Drops the oldest in bulk: removing one from the front shifts all others.</summary>
    private void Forget()
    {
        var count = 0;
        while (_bytes > most && count < _events.Count - 1) _bytes -= _events[count++].Event.Payload.Length;
        _events.RemoveRange(0, count);
        Start += count;
    }
}

/// <summary>An event in the hub.</summary>
internal readonly record struct StoredEvent(StreamId Stream, HubEvent Event);
