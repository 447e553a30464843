namespace ActiveActive.Testing;

/// <summary>
/// The system clock plus an offset that the test controls. It runs on its own; <see cref="Advance"/> skips ahead and fires every timer due
/// in between. Thread-safe.
/// </summary>
public sealed class TestClock : TimeProvider
{
    private readonly Lock _gate = new();
    private readonly HashSet<AdvancedTimer> _timers = [];
    private long _aheadTicks;
    private long _skewTicks;

    /// <summary>Wall clock skew. Does not affect durations or timers.</summary>
    public TimeSpan Skew
    {
        get => TimeSpan.FromTicks(Interlocked.Read(ref _skewTicks));
        set => Interlocked.Exchange(ref _skewTicks, value.Ticks);
    }

    /// <summary>Skips time forward.</summary>
    /// <param name="time">How much; not negative.</param>
    public void Advance(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        AdvancedTimer[] timers;
        lock (_gate)
        {
            _aheadTicks += time.Ticks;
            timers = [.. _timers];
        }

        foreach (var timer in timers) timer.Reschedule();
    }

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + TimeSpan.FromTicks(Interlocked.Read(ref _aheadTicks)) + Skew;

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override long GetTimestamp() => System.GetElapsedTime(0).Ticks + Interlocked.Read(ref _aheadTicks);

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new AdvancedTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>A system timer that is rescheduled when time skips ahead.</summary>
    private sealed class AdvancedTimer : ITimer
    {
        private readonly TestClock _clock;
        private readonly ITimer _inner;
        private long _dueAt = long.MaxValue;
        private TimeSpan _period;

        public AdvancedTimer(TestClock clock, TimerCallback callback, object? state)
        {
            _clock = clock;
            _inner = System.CreateTimer(
                _ =>
                {
                    if (Elapsed()) callback(state);
                }, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_clock._gate)
            {
                _period = period;
                _dueAt = dueTime < TimeSpan.Zero ? long.MaxValue : _clock.GetTimestamp() + dueTime.Ticks;
                if (_dueAt == long.MaxValue) _clock._timers.Remove(this);
                else _clock._timers.Add(this);
                return Set();
            }
        }

        public void Reschedule()
        {
            lock (_clock._gate) Set();
        }

        public void Dispose()
        {
            lock (_clock._gate) _clock._timers.Remove(this);
            _inner.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        /// <summary>Whether it is due; a rescheduled timer may still fire for its old due time.</summary>
        private bool Elapsed()
        {
            lock (_clock._gate)
            {
                if (_dueAt == long.MaxValue) return false;
                var now = _clock.GetTimestamp();
                if (now < _dueAt) return !Set();
                // Ticks missed because time skipped ahead collapse into one.
                _dueAt = _period > TimeSpan.Zero ? Math.Max(_dueAt + _period.Ticks, now) : long.MaxValue;
                if (_dueAt == long.MaxValue) _clock._timers.Remove(this);
                Set();
                return true;
            }
        }

        private bool Set()
        {
            var left = _dueAt == long.MaxValue ? Timeout.InfiniteTimeSpan : TimeSpan.FromTicks(Math.Max(0, _dueAt - _clock.GetTimestamp()));
            return _inner.Change(left, Timeout.InfiniteTimeSpan);
        }
    }
}
