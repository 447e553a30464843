namespace ActiveActive.Simulation.Transactions;

/// <summary>Lets code that awaits run on a <see cref="World"/>: its timers and its continuations are events, on one thread.</summary>
internal sealed class SimulatedTime(World world) : TimeProvider
{
    public SynchronizationContext Context { get; } = new Events(world);

    public override long TimestampFrequency => 1_000_000;

    public override long GetTimestamp() => world.Now;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddMicroseconds(world.Now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new OneShot();
        world.At((long)dueTime.TotalMicroseconds, () =>
        {
            if (!timer.IsOver) callback(state);
        });
        return timer;
    }

    public Task PassAsync(long microseconds)
    {
        var passed = new TaskCompletionSource();
        world.At(microseconds, passed.SetResult);
        return passed.Task;
    }

    private sealed class Events(World world) : SynchronizationContext
    {
        private readonly int _thread = Environment.CurrentManagedThreadId;

        public override void Post(SendOrPostCallback d, object? state)
        {
            if (Environment.CurrentManagedThreadId != _thread)
                throw new InvalidOperationException("a continuation has left the simulation.");
            world.At(0, () => d(state));
        }
    }

    private sealed class OneShot : ITimer
    {
        public bool IsOver { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() => IsOver = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
