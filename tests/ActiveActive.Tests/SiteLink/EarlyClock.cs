using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.SiteLink;

/// <summary>A fake clock whose timers fire slightly early, like system timers, which run on a coarser clock.</summary>
internal sealed class EarlyClock(DateTimeOffset start) : FakeTimeProvider(start)
{
    public static readonly TimeSpan Early = TimeSpan.FromMilliseconds(4);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new Timer(base.CreateTimer(callback, state, Soon(dueTime), period));

    private static TimeSpan Soon(TimeSpan dueTime) => dueTime > 2 * Early ? dueTime - Early : dueTime;

    private sealed class Timer(ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(Soon(dueTime), period);

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
