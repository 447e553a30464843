using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Time;

public sealed class PollingTests
{
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public async Task Until_TwoWaitsOfOnePolling_ShareItsTimeoutAndEachChecksOnce()
    {
        var polling = new Polling(_clock, TimeSpan.FromSeconds(3), TimeSpan.Zero);
        var checks = 0;

        Assert.False(await polling.UntilAsync(FailsAfterASecond, TestContext.Current.CancellationToken));
        Assert.Equal(3, checks);
        Assert.False(await polling.UntilAsync(FailsAfterASecond, TestContext.Current.CancellationToken));
        Assert.Equal(4, checks);

        bool FailsAfterASecond()
        {
            checks++;
            _clock.Advance(TimeSpan.FromSeconds(1));
            return false;
        }
    }

    [Fact]
    public async Task Until_WithoutATimeout_WaitsUntilItIsCancelled()
    {
        using var stop = new CancellationTokenSource();
        var waiting = new Polling(_clock, TimeSpan.FromSeconds(1)).UntilAsync(() => false, stop.Token);

        _clock.Advance(TimeSpan.FromDays(1));
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }
}
