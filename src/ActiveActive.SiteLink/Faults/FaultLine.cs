namespace ActiveActive.SiteLink;

/// <summary>
/// Carries one connection's messages in one direction through a <see cref="FaultGate"/>, in order. Without a fault, a message is delivered
/// inline; with one it is held, and later messages queue behind it until the line is empty.
/// </summary>
/// <remarks>One producer at a time, which preserves order without a lock around delivery.</remarks>
internal sealed class FaultLine<T>(FaultGate gate, TimeProvider time, Func<T, ValueTask> deliver, int capacity, CancellationToken ended)
{
    private readonly Lock _lock = new();
    private readonly Queue<(T Message, long DueAt)> _held = new();
    private TaskCompletionSource? _room;
    private TaskCompletionSource? _drained;
    private Exception? _broken;
    private bool _pumping;

    /// <summary>True if the next message would be delivered at once.</summary>
    public bool IsDirect
    {
        get
        {
            lock (_lock) return !_pumping && !gate.IsFaulty && gate.Distance == TimeSpan.Zero;
        }
    }

    /// <summary>Delivers or holds a message; waits while the line is full.</summary>
    public ValueTask SubmitAsync(T message)
    {
        if (IsDirect) return deliver(message);
        Task? room = null;
        lock (_lock)
        {
            if (_broken is not null) return ValueTask.FromException(_broken);
            _held.Enqueue((message, time.GetTimestamp() + (long)(gate.Delay.TotalSeconds * time.TimestampFrequency)));
            if (_held.Count >= capacity) room = (_room ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            if (!_pumping)
            {
                _pumping = true;
                _ = PumpAsync();
            }
        }

        return room is null ? ValueTask.CompletedTask : new ValueTask(room.WaitAsync(ended));
    }

    /// <summary>Completes when nothing is held. To be called by the producer, after its last message.</summary>
    public Task DrainAsync()
    {
        lock (_lock)
        {
            if (_broken is not null) return Task.FromException(_broken);
            if (!_pumping) return Task.CompletedTask;
            _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _drained.Task.WaitAsync(ended);
        }
    }

    private async Task PumpAsync()
    {
        // Off the producer's thread and out of its lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            while (TryPeek(out var message, out var dueAt))
            {
                await HoldAsync(dueAt).ConfigureAwait(false);
                await deliver(message).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            // The producer sees it on its next message, or at once if waiting.
            lock (_lock)
            {
                _broken = e;
                _room?.TrySetException(e);
                _drained?.TrySetException(e);
                _room = null;
            }
        }
    }

    private async ValueTask HoldAsync(long dueAt)
    {
        for (var least = TimeSpan.Zero; ; least = TimeSpan.FromMilliseconds(1))
        {
            await gate.WaitUntilUncutAsync(ended).ConfigureAwait(false);
            var left = time.GetElapsedTime(time.GetTimestamp(), dueAt);
            if (left <= TimeSpan.Zero) return;

            // System timers truncate to whole milliseconds and may fire just early: wait one more millisecond rather than spin.
            var woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using var timer = time.CreateTimer(
                static wait => ((TaskCompletionSource)wait!).TrySetResult(), woken, left > least ? left : least, Timeout.InfiniteTimeSpan)
                .ConfigureAwait(false);
            await woken.Task.WaitAsync(ended).ConfigureAwait(false);
        }
    }

    private bool TryPeek(out T message, out long dueAt)
    {
        lock (_lock)
        {
            if (_held.Count < capacity)
            {
                _room?.TrySetResult();
                _room = null;
            }

            if (_held.TryDequeue(out var next))
            {
                (message, dueAt) = next;
                return true;
            }

            (message, dueAt) = (default!, 0);
            _drained?.TrySetResult();
            return _pumping = false;
        }
    }
}
