using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.EventHubs.Events;

namespace ActiveActive.EventHubs.Reading;

/// <summary>
/// Buffers events between the client's thread and the partition's receiver. Bounded: when full, it asks for the partition to be paused;
/// when half drained, to be resumed from <see cref="Next"/>.
/// </summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PartitionBuffer(long start, int maxBytes)
{
    private readonly Lock _gate = new();
    private readonly Queue<(StreamId Stream, HubEvent Event)> _events = new();
    private TaskCompletionSource? _waiting;
    private long _bytes;
    private long _next = start;
    private long _end;
    private bool _full;
    private bool _isAnswered;
    private string? _fault;

    /// <summary>Whether the partition should be paused.</summary>
    public bool IsFull
    {
        get
        {
            lock (_gate)
                return _full;
        }
    }

    /// <summary>Whether the hub has delivered events, or said that it has none, and nothing has failed since.</summary>
    internal bool IsWorking
    {
        get
        {
            lock (_gate)
                return _isAnswered && _fault is null;
        }
    }

    /// <summary>How far the log has been fetched: <see cref="Next"/>, or its end if that was reached.</summary>
    internal long Position
    {
        get
        {
            lock (_gate)
                return Math.Max(_next, _end);
        }
    }

    /// <summary>The offset after the last event added.</summary>
    public long Next
    {
        get
        {
            lock (_gate)
                return _next;
        }
    }

    /// <summary>Why the buffer failed; null if it has not.</summary>
    public string? Fault
    {
        get
        {
            lock (_gate)
                return _fault;
        }
    }

    /// <summary>The stream of the last event added. A hint for the writer: adjacent events usually share a stream.</summary>
    public StreamId LastStream { get; private set; }

    /// <summary>
    /// Adds an event; <see cref="Publish"/> notifies the reader. Returns <see cref="IsFull"/>. Events that arrive while it is full are
    /// refetched.
    /// </summary>
    public bool Add(StreamId stream, HubEvent item)
    {
        lock (_gate)
        {
            if (_fault is not null || _full || item.Offset < _next)
                return _full;
            LastStream = stream;
            _isAnswered = true;
            _events.Enqueue((stream, item));
            _next = item.Offset + 1;
            _bytes += item.Payload.Length;
            return _full = _bytes >= maxBytes;
        }
    }

    /// <summary>The hub has answered, and has no further event before an offset. In Kafka, not every offset holds an event.</summary>
    public void Reach(long offset)
    {
        lock (_gate)
            (_isAnswered, _end) = (true, offset);
    }

    /// <summary>Wakes any waiting reader.</summary>
    public void Publish()
    {
        lock (_gate)
            if (_events.Count > 0)
                Wake();
    }

    /// <summary>Ends the buffer. What is in it can still be taken.</summary>
    public void Fail(string reason)
    {
        lock (_gate)
        {
            _fault ??= reason;
            Wake();
        }
    }

    /// <summary>Takes events up to the given bounds, at least one if available. Reports whether to resume the partition.</summary>
    internal List<(StreamId Stream, HubEvent Event)> Take(int maxTakenBytes, out bool resume)
    {
        var taken = new List<(StreamId, HubEvent)>();
        lock (_gate)
        {
            for (long bytes = 0; _events.TryPeek(out var next) && (bytes == 0 || bytes + next.Event.Payload.Length <= maxTakenBytes);)
            {
                bytes += next.Event.Payload.Length + 1;
                _bytes -= next.Event.Payload.Length;
                taken.Add(_events.Dequeue());
            }

            resume = _full && _bytes <= maxBytes / 2;
            if (resume)
                _full = false;
        }

        return taken;
    }

    /// <summary>Completes when there is something to take or the buffer failed.</summary>
    internal Task WhenReadable()
    {
        lock (_gate)
        {
            if (_events.Count > 0 || _fault is not null)
                return Task.CompletedTask;
            _waiting ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _waiting.Task;
        }
    }

    private void Wake()
    {
        _waiting?.TrySetResult();
        _waiting = null;
    }
}
