namespace ActiveActive;

/// <summary>
/// Makes the periodic timers of a process tick together: each at the multiples of its period since one moment. Waking the thread pool
/// costs an idle silo more than most of what it then does.
/// </summary>
/// <remarks>That moment is the process's own, so that the silos of a machine do not all call the arbiter at once.</remarks>
internal sealed class SharedTicks(TimeProvider time) : TimeProvider
{
    private static readonly SharedTicks OfProcess = new(System);

    private readonly long _origin = time.GetTimestamp();

    private TimeSpan Elapsed => time.GetElapsedTime(_origin);

    /// <summary>A timer whose first tick comes within one period. Any clock but the system's keeps its own phases.</summary>
    public static PeriodicTimer Every(TimeSpan period, TimeProvider clock) => new(period, clock == System ? OfProcess : clock);

    /// <summary>The time until the first multiple of a period that is more than <paramref name="least"/> away.</summary>
    public static TimeSpan UntilNext(TimeSpan period, TimeSpan now, TimeSpan least) =>
        least + period - TimeSpan.FromTicks((now + least).Ticks % period.Ticks);

    /// <summary>Only for a <see cref="PeriodicTimer"/> whose period stays.</summary>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new Ticker(this, time, period, () => callback(state));

    private sealed class Ticker : ITimer
    {
        private readonly SharedTicks _clock;
        private readonly TimeSpan _period;
        private readonly ITimer _timer;

        public Ticker(SharedTicks clock, TimeProvider time, TimeSpan period, Action tick)
        {
            (_clock, _period) = (clock, period);
            _timer = time.CreateTimer(_ => Tick(tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            Set(least: TimeSpan.Zero);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException("a shared tick keeps its period.");

        public void Dispose() => _timer.Dispose();

        public ValueTask DisposeAsync() => _timer.DisposeAsync();

        /// <summary>Timers fire a little early too, and that must not make a second tick.</summary>
        private void Tick(Action tick)
        {
            Set(least: _period / 4);
            tick();
        }

        private void Set(TimeSpan least) => _timer.Change(UntilNext(_period, _clock.Elapsed, least), Timeout.InfiniteTimeSpan);
    }
}
