using System.Buffers;
using System.Threading.Tasks.Sources;

namespace ActiveActive.SiteLink;

/// <summary>
/// The single writer of a connection. Frames queued during a write, or while other ready work runs, form the next message, up to a limit:
/// under light load a frame is sent at once, under heavy load many share one write. No timer is involved.
/// </summary>
internal sealed class OutgoingQueue : IValueTaskSource, IThreadPoolWorkItem
{
    private readonly Func<LinkMessage, Task> _write;
    private readonly int _maxBatchBytes;
    private readonly FaultLine<LinkMessage>? _line;
    private readonly LinkMessage _message;
    private readonly SiteLinkMetrics _metrics;
    private readonly Lock _lock = new();
    private readonly Queue<IOutgoingFrame> _queued = new();
    private readonly Queue<IOutgoingFrame> _urgent = new();
    private readonly List<IOutgoingFrame> _batch = [];
    private ManualResetValueTaskSourceCore<bool> _wake;
    private bool _isOthersTurn;
    private bool _asleep;
    private bool _closed;

    /// <param name="write">Writes one message; called by one thread at a time.</param>
    /// <param name="maxBatchBytes">Size limit of a message; a larger frame is still sent, alone.</param>
    /// <param name="line">Makes the line that holds messages under a fault; gives null when faults are off.</param>
    /// <param name="metrics">Records batch sizes.</param>
    public OutgoingQueue(
        Func<LinkMessage, Task> write, int maxBatchBytes, Func<Func<LinkMessage, ValueTask>, FaultLine<LinkMessage>?> line,
        SiteLinkMetrics metrics)
    {
        _metrics = metrics;
        _write = write;
        _maxBatchBytes = maxBatchBytes;
        _message = new LinkMessage(WriteBatch);
        _line = line(WriteHeldAsync);
    }

    /// <summary>Queues a frame; false when the queue is closed, and the frame is then never written.</summary>
    /// <remarks>Urgent frames and the others take turns at filling a message, so neither wait behind a backlog of the other.</remarks>
    public bool TryEnqueue(IOutgoingFrame frame, bool isUrgent = false)
    {
        lock (_lock)
        {
            if (_closed) return false;
            (isUrgent ? _urgent : _queued).Enqueue(frame);
            if (!_asleep) return true;
            _asleep = false;
        }

        Wake();
        return true;
    }

    /// <summary>Writes until the queue is closed and empty, or a write fails.</summary>
    public async Task RunAsync()
    {
        try
        {
            while (await HasWorkAsync().ConfigureAwait(false))
            {
                if (_line is null || _line.IsDirect) await _write(_message).ConfigureAwait(false);
                else await _line.SubmitAsync(Held()).ConfigureAwait(false);
                _metrics.Batch(_batch.Count);
                Settle();
            }

            if (_line is not null) await _line.DrainAsync().ConfigureAwait(false);
        }
        finally
        {
            Abandon();
        }
    }

    /// <summary>Takes no more frames; the writer ends once what is queued is written.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _closed = true;
            if (!_asleep) return;
            _asleep = false;
        }

        Wake();
    }

    /// <summary>Resumes the writer after already runnable work, so its frames join in.</summary>
    private void Wake() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute() => _wake.SetResult(true);

    void IValueTaskSource.GetResult(short token) => _wake.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _wake.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wake.OnCompleted(continuation, state, token, flags);

    private async ValueTask WriteHeldAsync(LinkMessage held)
    {
        await _write(held).ConfigureAwait(false);
        held.Release();
    }

    private async ValueTask<bool> HasWorkAsync()
    {
        while (true)
        {
            ValueTask wake;
            lock (_lock)
            {
                if (_queued.Count + _urgent.Count > 0) return true;
                if (_closed) return false;
                _wake.Reset();
                _asleep = true;
                wake = new ValueTask(this, _wake.Version);
            }

            await wake.ConfigureAwait(false);
        }
    }

    private void WriteBatch(IBufferWriter<byte> to)
    {
        lock (_lock)
        {
            var (first, second) = _isOthersTurn ? (_queued, _urgent) : (_urgent, _queued);
            _isOthersTurn = !_isOthersTurn;
            Take(second, Take(first, 0));
        }

        foreach (var frame in _batch) frame.WriteTo(to);
    }

    /// <returns>The bytes in the batch afterwards.</returns>
    private int Take(Queue<IOutgoingFrame> from, int bytes)
    {
        while (from.TryPeek(out var next) && (_batch.Count == 0 || bytes + next.Size <= _maxBatchBytes))
        {
            bytes += next.Size;
            _batch.Add(from.Dequeue());
        }

        return bytes;
    }

    /// <summary>Copies the batch: a held message counts as sent, like one in flight on a network.</summary>
    private LinkMessage Held()
    {
        var bytes = new ArrayBufferWriter<byte>();
        WriteBatch(bytes);
        return LinkMessage.Receive(new ReadOnlySequence<byte>(bytes.WrittenMemory));
    }

    private void Settle()
    {
        foreach (var frame in _batch) frame.Written();
        _batch.Clear();
    }

    private void Abandon()
    {
        lock (_lock)
        {
            _closed = true;
            while (_queued.TryDequeue(out var frame) || _urgent.TryDequeue(out frame)) _batch.Add(frame);
        }

        Settle();
    }
}

/// <summary>Something queued to be written.</summary>
internal interface IOutgoingFrame
{
    /// <summary>About how many bytes it takes; fixed while it is queued.</summary>
    int Size { get; }

    /// <summary>Writes the frame, or nothing if it is no longer wanted.</summary>
    void WriteTo(IBufferWriter<byte> to);

    /// <summary>Called once the message with this frame has been handed to the connection, or will never be.</summary>
    void Written();
}

/// <summary>A frame without a payload.</summary>
internal sealed class ControlFrame(FrameKind kind, ulong id = 0) : IOutgoingFrame
{
    public int Size => FrameWriter.MaxOverhead;

    public void WriteTo(IBufferWriter<byte> to) => FrameWriter.Control(to, kind, id);

    public void Written()
    {
    }
}
