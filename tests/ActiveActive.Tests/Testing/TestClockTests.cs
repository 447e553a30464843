using ActiveActive.Testing;

namespace ActiveActive.Tests.Testing;

/// <summary>The clock that a test moves on.</summary>
public sealed class TestClockTests
{
    private readonly TestClock _clock = new();

    [Fact]
    public async Task Advance_PastTheEndOfATimer_EndsItNow()
    {
        var waiting = Task.Delay(TimeSpan.FromDays(1), _clock, TestContext.Current.CancellationToken);
        var began = _clock.GetTimestamp();

        _clock.Advance(TimeSpan.FromHours(23));
        Assert.False(waiting.IsCompleted);
        _clock.Advance(TimeSpan.FromHours(1));

        await waiting.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        Assert.InRange(_clock.GetElapsedTime(began), TimeSpan.FromDays(1), TimeSpan.FromDays(1) + LastResort.Limit);
    }

    [Fact]
    public async Task Advance_OverManyPeriods_TicksOnceAndGoesOn()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromHours(1), _clock);

        for (var tick = 0; tick < 3; tick++)
        {
            _clock.Advance(TimeSpan.FromHours(5));
            Assert.True(await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken).AsTask()
                .WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken));
        }
    }

    [Fact]
    public void Skew_MovesTheWallClockAlone()
    {
        var (wall, began) = (_clock.GetUtcNow(), _clock.GetTimestamp());

        _clock.Skew = TimeSpan.FromDays(-1);

        Assert.True(_clock.GetUtcNow() < wall);
        Assert.InRange(_clock.GetElapsedTime(began), TimeSpan.Zero, LastResort.Limit);
    }
}
