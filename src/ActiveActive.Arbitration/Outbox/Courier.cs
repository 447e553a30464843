namespace ActiveActive.Arbitration;

/// <summary>Delivers one <see cref="SubscriberQueue"/>, a call at a time, so that its subscriber holds up no other. Thread-safe.</summary>
internal sealed class Courier(IStateHost engine, HeldGroup held, SubscriberQueue queue) : IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private DeliveryFailures _failures;
    private volatile OutboxEvent? _next;
    private volatile bool _isRunning;

    public SubscriberQueue Queue => queue;

    public bool IsParked => queue.Parked.Length > 0;

    public bool IsIdle => !_isRunning && !queue.IsStored && queue.IsEmpty;

    /// <summary>When the event that it is delivering was published.</summary>
    public long? WaitsSince => _next?.At;

    private IEventInbox Inbox => field ??= engine.Outboxes.InboxOf(queue.Subscriber);

    public void Wake()
    {
        lock (_gate)
            // No part of the call that has woken it: neither of its turn, nor of its transaction.
            if (!_isRunning && GoesOn()) ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Ends its parking.</summary>
    public void Resume()
    {
        queue.Park("");
        Wake();
    }

    /// <returns>Null if nothing waits.</returns>
    public async Task<(OutboxBacklog Backlog, EventStamp First)?> DescribeAsync() => await queue.PeekAsync() is [var first, ..]
        ? (new(
            $"{queue.Subscriber}", queue.Size.Events, first.Stamp.IdIn(held.Group.Value), $"{first.Publisher}",
            DateTimeOffset.FromUnixTimeMilliseconds(first.At), IsParked, IsParked ? queue.Parked : _failures.Reason), first.Stamp)
        : null;

    void IThreadPoolWorkItem.Execute() => _ = RunAsync();

    private bool GoesOn()
    {
        lock (_gate)
        {
            _isRunning = !held.IsClosed && !IsParked && !queue.IsEmpty;
            if (!_isRunning) _next = null;
            return _isRunning;
        }
    }

    private async Task RunAsync()
    {
        do
        {
            var pause = engine.Serves(held) ? Judge(await DeliverAsync()) : engine.Options.TickEvery;
            await Task.Delay(pause, engine.Clock, held.OwnershipLost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (GoesOn());
    }

    private async Task<InboxAnswer> DeliverAsync()
    {
        try
        {
            if (await queue.PeekAsync() is not [var first, ..] events) return new(0);
            _next = first;
            var answer = await Inbox.TakeAsync(held.Group.Value, events);
            if (answer.Taken > 0) queue.Acknowledge(events[answer.Taken - 1].Stamp);
            engine.Outboxes.Reports.OnDelivered(answer.Taken);
            return answer;
        }
        catch (Exception error)
        {
            return InboxAnswer.Of(0, error);
        }
    }

    /// <returns>The pause before the next call.</returns>
    private TimeSpan Judge(InboxAnswer answer)
    {
        if (answer.Taken > 0) _failures = default;
        if (answer.Failure is null || held.IsClosed) return TimeSpan.Zero;
        _failures = _failures.With(answer.Failure, answer.IsPassing, engine.Now);
        if (_failures.Thrown == 1) engine.Outboxes.Reports.OnFailed(held.Group, queue.Subscriber, _failures.Reason!);
        if (!_failures.Park(engine.Options.ParkEventsAfter, engine.Now)) return _failures.Pause;
        queue.Park(_failures.Reason!);
        engine.Outboxes.Reports.OnParked(held.Group, queue.Subscriber, _failures.Reason!);
        _failures = default;
        return TimeSpan.Zero;
    }
}
