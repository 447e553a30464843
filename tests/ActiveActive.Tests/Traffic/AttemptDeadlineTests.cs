using ActiveActive.Traffic;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;

namespace ActiveActive.Tests.Traffic;

/// <summary>S34: a gateway's write waits for a slow silo, but not for one whose connection has closed.</summary>
public sealed class AttemptDeadlineTests
{
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(3);

    private readonly FakeTimeProvider _clock = new();
    private readonly GatewayConnections _connections = new();
    private readonly TaskCompletionSource _answer = new();

    [Fact]
    public async Task Call_SiloIsSlow_OutlastsTheAttemptOnlyIfItIsPatient()
    {
        var deadline = new AttemptDeadline(Attempt, _clock);
        var write = deadline.WhileOpen(_connections).LimitAsync(() => _answer.Task);
        for (var read = 0; read < 3; read++) await TimesOutAsync(deadline.LimitAsync(() => _answer.Task));

        _answer.SetResult();

        await write;
    }

    [Fact]
    public Task Call_AConnectionCloses_TimesOut()
    {
        var write = new AttemptDeadline(Attempt, _clock).WhileOpen(_connections).LimitAsync(() => _answer.Task);

        _connections.Changed(now: 1, before: 2);

        return TimesOutAsync(write);
    }

    [Theory]
    [InlineData(3, 30)]
    [InlineData(90, 90)]
    public void Client_ApplicationHasSetItsTimeout_KeepsIt(int seconds, int expected)
    {
        var client = new ClientMessagingOptions { ResponseTimeout = TimeSpan.FromSeconds(seconds) };

        new AttemptDeadline(Attempt, _clock).Replace(client, TimeSpan.FromSeconds(30));

        Assert.Equal(expected, client.ResponseTimeout.TotalSeconds);
    }

    private async Task TimesOutAsync(Task call)
    {
        await Until.TrueAsync("the call to end", () =>
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            return call.IsCompleted;
        });
        await Assert.ThrowsAsync<TimeoutException>(() => call);
    }
}
