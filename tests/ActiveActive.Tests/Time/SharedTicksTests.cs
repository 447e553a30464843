using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Time;

public sealed class SharedTicksTests
{
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void Timers_MadeAtDifferentTimes_TickTogetherAndNoLaterThanTheirPeriods()
    {
        var ticks = new SharedTicks(_clock);
        List<int> fast = [], slow = [];
        Pass(30);
        using var one = Every(100, fast);
        Pass(40);
        using (Every(200, slow)) Pass(400);
        Pass(200);

        Assert.Equal([100, 200, 300, 400, 500, 600], fast);
        Assert.Equal([200, 400], slow);

        ITimer Every(int period, List<int> times) => ticks.CreateTimer(
            _ => times.Add((_clock.GetUtcNow() - _clock.Start).Milliseconds), null, default, TimeSpan.FromMilliseconds(period));
    }

    [Fact]
    public void Timer_FiresJustBeforeAMultipleOfItsPeriod_DoesNotTickAgainAtOnce()
    {
        var count = 0;
        using var timer = new SharedTicks(_clock).CreateTimer(_ => count++, null, default, TimeSpan.FromMilliseconds(100));

        _clock.Advance(TimeSpan.FromMilliseconds(198));
        Pass(101);
        Assert.Equal(1, count);
        Pass(1);
        Assert.Equal(2, count);
    }

    private void Pass(int milliseconds)
    {
        for (var i = 0; i < milliseconds; i++) _clock.Advance(TimeSpan.FromMilliseconds(1));
    }
}
