using System.Buffers;
using System.Threading.Tasks.Sources;

namespace ActiveActive.SiteLink;

/// <summary>
/// One call awaiting its answer: the request, the awaitable, and what can end it early. Pooled by its session. The object's lock serializes
/// the write and the five ways it can end (answer, failure, deadline, cancellation, connection loss).
/// </summary>
/// <remarks>Life: free → queued → sent → done → free. The caller's request memory is read only between queued and sent, its response buffer
/// written only between sent and done, so neither is touched after the call has ended.</remarks>
internal sealed class PendingCall : IValueTaskSource, IOutgoingFrame
{
    private readonly ClientSession _session;
    private readonly ITimer _timer;
    private ManualResetValueTaskSourceCore<bool> _core = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _registration;
    private CancellationToken _cancellation;
    private Phase _phase;
    private ulong _generation;
    private string _handler = "";
    private ReadOnlyMemory<byte> _request;
    private IBufferWriter<byte>? _response;
    private uint _deadlineMilliseconds;
    private long _deadlineAt;
    private long _beganAt;
    private bool _leftQueueUnwritten;

    /// <param name="session">The session it belongs to.</param>
    /// <param name="slot">Its slot there.</param>
    /// <param name="predecessor">The slot's previous object: its use count carries over, so ids are never reused.</param>
    public PendingCall(ClientSession session, ushort slot, PendingCall? predecessor)
    {
        (_session, Slot) = (session, slot);
        if (predecessor is not null) _generation = predecessor._generation;
        _timer = session.Time.CreateTimer(
            static call => ((PendingCall)call!).Expire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private enum Phase
    {
        Free,
        Queued,
        Sent,
        Done,
    }

    public ushort Slot { get; }

    /// <summary>Identifies this use of the slot: a late answer to an earlier use does not match.</summary>
    public ulong Id => (_generation << 16) | Slot;

    public int Size { get; private set; }

    /// <summary>False if the queue may still reference the object; it is then not reused.</summary>
    public bool IsReusable => !_leftQueueUnwritten;

    public CallLane? Lane { get; private set; }

    public ValueTask Begin(CallLane lane, string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline)
    {
        lock (this)
        {
            _generation++;
            (Lane, _handler, _request, _response) = (lane, handler, request, response);
            Size = request.Length + FrameWriter.MaxOverhead;
            _deadlineMilliseconds = (uint)Math.Ceiling(deadline.TotalMilliseconds);
            _beganAt = _session.Time.GetTimestamp();
            _deadlineAt = _beganAt + (long)(deadline.TotalSeconds * _session.Time.TimestampFrequency);
            _phase = Phase.Queued;
        }

        _timer.Change(TimeSpan.FromMilliseconds(_deadlineMilliseconds), Timeout.InfiniteTimeSpan);
        return new ValueTask(this, _core.Version);
    }

    /// <summary>Ends the call when the caller cancels. Call after <see cref="Begin"/>: cancellation may be immediate.</summary>
    public void Watch(CancellationToken cancellation)
    {
        if (!cancellation.CanBeCanceled) return;
        _cancellation = cancellation;
        _registration = cancellation.UnsafeRegister(static call => ((PendingCall)call!).Cancel(), this);
    }

    /// <summary>Withdraws a call that could not be queued; false if the session ended first and already failed it.</summary>
    public bool TryWithdraw()
    {
        if (!TryEnd(out _)) return false;
        _leftQueueUnwritten = false;
        Free();
        return true;
    }

    public void WriteTo(IBufferWriter<byte> to)
    {
        lock (this)
        {
            if (_phase != Phase.Queued) return;
            FrameWriter.Request(to, Id, _handler, RemainingMilliseconds(), _request.Span);
            _phase = Phase.Sent;
            Lane!.LeftQueue(_request.Length);
        }
    }

    public void Written()
    {
    }

    /// <summary>The answer came.</summary>
    public void Complete(ulong id, ReadOnlySpan<byte> payload)
    {
        Exception? failure = null;
        lock (this)
        {
            if (_phase != Phase.Sent || Id != id) return;
            try
            {
                _response!.Write(payload);
            }
            catch (Exception e)
            {
                // The caller's own buffer refused it.
                failure = new SiteLinkException(
                    SiteLinkError.ResponseTooLarge, CallOutcome.Applied, _session.Peer,
                    $"the answer of {payload.Length} bytes does not fit the caller's buffer.", e);
            }

            _phase = Phase.Done;
        }

        Finish(failure);
    }

    /// <summary>The other end says it failed.</summary>
    public void Fail(ulong id, SiteLinkError error, string slug, CallOutcome outcome, string message)
    {
        lock (this)
        {
            if (_phase != Phase.Sent || Id != id) return;
            _phase = Phase.Done;
        }

        Finish(new SiteLinkException(error, slug, outcome, _session.Peer, message));
    }

    /// <summary>The connection is gone.</summary>
    public void Lose(string reason)
    {
        if (!TryEnd(out var sent)) return;
        var outcome = sent ? CallOutcome.Unknown : CallOutcome.NotApplied;
        Finish(new SiteLinkException(
            SiteLinkError.ConnectionLost, outcome, _session.Peer,
            $"the connection to site {_session.Peer} was lost {When(sent)} ({reason})."));
    }

    void IValueTaskSource.GetResult(short token)
    {
        try
        {
            _core.GetResult(token);
        }
        finally
        {
            Free();
        }
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    private void Expire()
    {
        bool sent;
        lock (this)
        {
            // Check and end atomically: the timer may have fired just as the object was freed and reused, and the new use is not overdue.
            if (_phase is not (Phase.Queued or Phase.Sent) || !DueTime.HasCome(_deadlineAt, _session.Time, _timer) || !TryEnd(out sent))
                return;
        }

        var outcome = sent ? CallOutcome.Unknown : CallOutcome.NotApplied;
        Finish(new SiteLinkException(
            SiteLinkError.DeadlineExceeded, outcome, _session.Peer,
            $"site {_session.Peer} did not answer {_handler} within {_deadlineMilliseconds} ms; the deadline passed {When(sent)}."));
    }

    private void Cancel()
    {
        if (!TryEnd(out var sent)) return;
        if (sent) _session.SendCancel(Id);
        Finish(new OperationCanceledException(_cancellation));
    }

    private static string When(bool sent) => sent ? "after the request was sent" : "before the request was sent";

    private uint RemainingMilliseconds()
    {
        var left = (_deadlineAt - _session.Time.GetTimestamp()) * 1000 / _session.Time.TimestampFrequency;
        return (uint)Math.Clamp(left, 1, FrameWriter.MaxDeadlineMilliseconds);
    }

    private bool TryEnd(out bool sent)
    {
        lock (this)
        {
            sent = _phase == Phase.Sent;
            if (_phase is not (Phase.Queued or Phase.Sent)) return false;
            _phase = Phase.Done;
            _leftQueueUnwritten = !sent;
            if (!sent) Lane!.LeftQueue(_request.Length);
        }

        return true;
    }

    private void Finish(Exception? failure)
    {
        _session.Measured(_handler, failure, _beganAt);
        if (failure is null) _core.SetResult(true);
        else _core.SetException(failure);
    }

    private void Free()
    {
        // Waits for a running cancellation callback, so none can end a later use by mistake.
        _registration.Dispose();
        _registration = default;
        _cancellation = default;
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (_leftQueueUnwritten) _timer.Dispose();
        lock (this)
        {
            _phase = Phase.Free;
            _request = default;
            _response = null;
            _core.Reset();
        }

        _session.Return(this);
    }
}

/// <summary>Deadlines on the monotonic clock.</summary>
internal static class DueTime
{
    /// <summary>
    /// Whether a timer's deadline has really passed. System timers use a coarser clock and may fire a few milliseconds early; the timer is
    /// then set again for the remainder.
    /// </summary>
    /// <param name="dueAt">The moment.</param>
    /// <param name="time">Its clock.</param>
    /// <param name="timer">The timer that fired.</param>
    public static bool HasCome(long dueAt, TimeProvider time, ITimer timer)
    {
        var left = time.GetElapsedTime(time.GetTimestamp(), dueAt);
        if (left <= TimeSpan.Zero) return true;
        // Timers truncate to whole milliseconds.
        timer.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        return false;
    }
}
