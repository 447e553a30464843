namespace ActiveActive.Arbitration;

/// <summary>
/// Keeps one hold's events where the next holder will find them. In each round it moves those that are late from their cells into stored
/// queues, and commits the <see cref="OutboxHead"/>. A group without events has no rounds. Thread-safe.
/// </summary>
internal sealed class OutboxKeeper(IStateHost engine, GroupOutbox outbox)
{
    public const string HeadKey = "group";
    public const string HeadName = "head";
    public const int QueuesAtOnce = 16;

    /// <summary>For so many entries, an old start costs the next holder less than writing a new one would.</summary>
    private const int ScannedAnyway = 256;

    private static readonly TimeSpan RoundEvery = TimeSpan.FromSeconds(1);

    /// <summary>The next event after that waits for one more write.</summary>
    private static readonly TimeSpan CloseAfter = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly GrainCells _own = outbox.CellsOf(HeadKey);
    private TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<Exception?>? _wanted;
    private volatile OutboxHead? _head;
    private EventStamp _late;
    private long _agedAt = engine.Clock.GetTimestamp();
    private long _busyAt = engine.Clock.GetTimestamp();
    private bool _isRunning;

    /// <summary>Whether the committed head sends the next holder to the cells.</summary>
    private bool _isOpen;

    public PublishingCells Cells { get; } = new(engine, outbox.Held);

    public int StoredQueues => _head?.Queues.Count ?? 0;

    /// <summary>Whether it has taken over from earlier holders.</summary>
    public bool HasRecovered => _head is not null;

    /// <summary>Has a round begin now.</summary>
    public void Wake()
    {
        lock (_gate)
        {
            _woken.TrySetResult();
            if (!_isRunning) ThreadPool.UnsafeQueueUserWorkItem(static keeper => _ = keeper.RunAsync(), this, preferLocal: false);
            _isRunning = true;
        }
    }

    /// <summary>Completes once a cell's next write would be found.</summary>
    /// <exception cref="ActiveActiveException">Not applied.</exception>
    public Task ExpectAsync(string cell)
    {
        lock (_gate)
        {
            Cells.Add(cell);
            return _isOpen ? Task.CompletedTask : FlushAsync();
        }
    }

    /// <summary>Completes after a round that has stored all released events, and the queues' notes.</summary>
    /// <exception cref="ActiveActiveException">It has failed. Not applied, as far as the caller's own write goes.</exception>
    public async Task FlushAsync()
    {
        Task<Exception?> round;
        lock (_gate) round = (_wanted ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        Wake();
        if (await round.ConfigureAwait(ConfigureAwaitOptions.ForceYielding) is not { } error) return;
        throw engine.Serves(outbox.Held)
            ? new OwnerUnreachableException($"the outbox of group {outbox.Held.Group} cannot be used: {error.Message}")
            : engine.Locator.Refusal(outbox.Held.Group);
    }

    /// <summary>All have ended when it throws, so that no two rounds overlap.</summary>
    private static Task EachAsync(IEnumerable<SubscriberQueue> queues, Func<SubscriberQueue, Task> work) =>
        Parallel.ForEachAsync(queues, new ParallelOptions { MaxDegreeOfParallelism = QueuesAtOnce }, (queue, _) => new(work(queue)));

    private async Task RunAsync()
    {
        while (true)
        {
            TaskCompletionSource<Exception?>? wanted;
            lock (_gate) (wanted, _wanted, _woken) = (_wanted, null, new(TaskCreationOptions.RunContinuationsAsynchronously));
            var error = await TryRoundAsync(isWanted: wanted is not null);
            wanted?.SetResult(error);
            var isIdle = outbox.DismissIdleCouriers() && _head is { After: null, Queues.Count: 0 } && Cells.IsEmpty;
            lock (_gate)
            {
                _isRunning = _woken.Task.IsCompleted || !(isIdle || outbox.Held.IsClosed);
                if (!_isRunning) return;
            }

            await _woken.Task.WaitAsync(RoundEvery, engine.Clock, outbox.Held.OwnershipLost)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<Exception?> TryRoundAsync(bool isWanted)
    {
        try
        {
            await outbox.RequireAsync();
            _head ??= await new OutboxRecovery(engine, outbox, _own).RunAsync();
            var (released, isDue) = (outbox.Released, !isWanted || engine.Clock.GetElapsedTime(_agedAt) >= RoundEvery);
            if (isWanted) _late = released;
            await StoreAsync(_late > _head.Settled ? _late : _head.Settled);
            if (!isDue) return null;
            (_late, _agedAt) = (released, engine.Clock.GetTimestamp());
            Cells.TidyQuiet();
            return null;
        }
        catch (Exception error)
        {
            engine.Outboxes.Reports.OnNotKept(outbox.Held, error);
            return error;
        }
    }

    private async Task StoreAsync(EventStamp late)
    {
        SubscriberQueue[] all = [.. outbox.Couriers.Select(courier => courier.Queue)];
        await EachAsync(all.Where(queue => queue.IsStored && !queue.NeedsCells(late)), queue => queue.DeleteAsync(_head!.Settled));
        SubscriberQueue[] behind = [.. all.Where(queue => queue.IsStored || queue.NeedsCells(late))];
        var keys = behind.Select(queue => queue.Key).ToHashSet();
        if (!keys.IsSubsetOf(_head!.Queues)) await CommitAsync(_head with { Queues = keys });
        await EachAsync(behind, queue => queue.StoreAsync(late));

        var (before, next) = (_head, new OutboxHead(FindStart(), late, keys));
        var isIdle = before is { After: null, Queues.Count: 0 } && next.After is null;
        if (!isIdle && (next.Settled != before.Settled || keys.Count != before.Queues.Count || next.After.HasValue != before.After.HasValue
            || next.After - before.After > ScannedAnyway)) await CommitAsync(next);
        lock (_gate) _isOpen = next.After is not null;
    }

    /// <returns>Null if no cell has events, and none may get any without another round.</returns>
    private long? FindStart()
    {
        lock (_gate)
        {
            if (!Cells.IsEmpty) _busyAt = engine.Clock.GetTimestamp();
            else if (_head!.After is null || engine.Clock.GetElapsedTime(_busyAt) >= CloseAfter)
            {
                _isOpen = false;
                Cells.OnClosed();
                return null;
            }
        }

        return Cells.FindStart();
    }

    private async Task CommitAsync(OutboxHead next)
    {
        await _own.WriteAsync(HeadName, next.Encode(), StateRecord.AnyETag);
        _head = next;
    }
}
