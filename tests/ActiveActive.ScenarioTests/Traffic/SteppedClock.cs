using ActiveActive.Traffic;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Traffic;

/// <summary>
/// A client clock that the test controls. <see cref="FakeTimeProvider.Advance"/> fires timers, and only <see cref="Age"/> adds elapsed
/// time, so a test can end waits without approaching deadlines.
/// </summary>
internal sealed class SteppedClock : FakeTimeProvider
{
    /// <summary>No pause between two attempts is longer.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private long _age;

    /// <summary>Called with the length of every wait that begins.</summary>
    public Action<TimeSpan>? WaitBegun { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Volatile.Read(ref _age);

    /// <summary>Brings deadlines nearer.</summary>
    public void Age(TimeSpan by) => Interlocked.Add(ref _age, by.Ticks);

    /// <summary>Ends retry pauses immediately, but not the longer waits of probes.</summary>
    public void EndPauses() => WaitBegun = length =>
    {
        if (length <= LongestPause) _ = Task.Run(() => Advance(LongestPause));
    };

    /// <summary>
    /// For a client with a short timeout: Orleans counts that in real time, so a busy machine fails the first probe, and the next one is
    /// due only when this clock moves.
    /// </summary>
    public Task RunUntilSitesAreUpAsync(TestClient app) => Until.HoldsAsync("both sites to be up", () =>
    {
        var behind = app.Control.Snapshot.Sites.FirstOrDefault(site => site.Health != SiteHealth.Up);
        if (behind is not null) Advance(TimeSpan.FromMilliseconds(100));
        return Task.FromResult(behind?.ToString());
    });

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        WaitBegun?.Invoke(dueTime);
        return timer;
    }
}
