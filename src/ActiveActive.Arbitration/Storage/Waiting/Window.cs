namespace ActiveActive.Arbitration;

/// <summary>
/// Limits what is in flight, by count and by bytes; the rest waits, first come, first served. One that is too large by itself goes
/// alone. Thread-safe, and runs no caller's code, so it may be left under a lock.
/// </summary>
/// <param name="mostCount">How many at once.</param>
/// <param name="mostBytes">Their size together.</param>
/// <param name="what">What is waited for, with the setting if there is one.</param>
internal sealed class Window(int mostCount, int mostBytes, string what)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiting = [];
    private int _count;
    private long _bytes;
    private long _left;

    public int InFlight => Volatile.Read(ref _count);

    public int Waiting => _waiting.Count;

    /// <summary>Waits for its turn, and then needs a <see cref="Leave"/>.</summary>
    /// <remarks>It waits for as long as the queue moves: nobody would repeat a save on deactivation, or the write of a timer.</remarks>
    /// <exception cref="OverloadedException">Too much waits, or the queue has not moved for a call's timeout.</exception>
    public Task EnterAsync(int bytes, WaitingWork bounds)
    {
        LinkedListNode<Waiter> place;
        lock (_gate)
        {
            if (_waiting.Count == 0 && TryTake(bytes)) return Task.CompletedTask;
            bounds.Add(bytes, what);
            place = _waiting.AddLast(new Waiter(bytes));
        }

        return WaitAsync(place, bounds);
    }

    public void Leave(int bytes)
    {
        lock (_gate)
        {
            (_count, _bytes, _left) = (_count - 1, _bytes - bytes, _left + 1);
            Advance();
        }
    }

    private async Task WaitAsync(LinkedListNode<Waiter> place, WaitingWork bounds)
    {
        try
        {
            while (!place.Value.Task.IsCompleted)
            {
                var before = Interlocked.Read(ref _left);
                await place.Value.Task.WaitAsync(bounds.Patience, bounds.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                lock (_gate)
                {
                    if (place.List is null || _left != before) continue;
                    _waiting.Remove(place);
                    Advance();
                }

                throw WaitingWork.Refusal($"the queue for {what} has not moved in {bounds.Patience} (Silo:ResponseTimeout).");
            }
        }
        finally
        {
            bounds.Remove(place.Value.Bytes);
        }
    }

    private void Advance()
    {
        while (_waiting.First?.Value is { } next && TryTake(next.Bytes))
        {
            _waiting.RemoveFirst();
            next.SetResult();
        }
    }

    private bool TryTake(int bytes)
    {
        if (_count > 0 && (_count >= mostCount || _bytes + bytes > mostBytes)) return false;
        (_count, _bytes) = (_count + 1, _bytes + bytes);
        return true;
    }

    private sealed class Waiter(int bytes) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Bytes => bytes;
    }
}
