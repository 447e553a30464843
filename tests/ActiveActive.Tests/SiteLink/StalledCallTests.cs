using ActiveActive.Arbitration;
using ActiveActive.SiteLink;
using static ActiveActive.Tests.SiteLink.LinkHost;

namespace ActiveActive.Tests.SiteLink;

/// <summary>S34: a silent connection is replaced, but its calls wait for their answers.</summary>
public sealed class StalledCallTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(5);

    private readonly ScriptedHandler _handler = new();

    [Fact]
    public async Task Call_ItsConnectionStallsForTenSeconds_IsAnswered()
    {
        await using var pair = await LinkPair.StartAsync(services: s => s.Add(_handler));
        var call = await StallAsync(pair);

        pair.Answering.Faults.HealAll();

        await call.WaitAsync(Limit);
        Assert.Single(_handler.Seen);
    }

    [Fact]
    public async Task Call_ItsSiteIsGivenUp_EndsAtOnceAsUnknown()
    {
        await using var pair = await LinkPair.StartAsync(services: s => s.Add(_handler));
        var call = await StallAsync(pair);

        ((IStalledCalls)pair.Peer).Abandon();

        Assert.Equal(CallOutcome.Unknown, (await Assert.ThrowsAsync<SiteLinkException>(() => call.WaitAsync(Limit))).Outcome);
    }

    [Fact]
    public async Task Call_OfTheApplicationDuringAStall_WaitsForTheNextConnection()
    {
        await using var pair = await LinkPair.StartAsync(services: s => s.Add(_handler));
        var first = await StallAsync(pair, seconds: 4);
        var call = new LinkQueue(new(1 << 20, Long, TimeProvider.System)).CallAsync(pair.Peer, "test", [1], Long).AsTask();

        pair.Answering.Faults.HealAll();
        await first.WaitAsync(Limit);

        // The pause before the next attempt to connect.
        await pair.Clock.PassUntilAsync(pair.Peer.WaitForConnectionAsync(), TimeSpan.FromMilliseconds(100));
        await call.WaitAsync(Limit);
    }

    [Fact]
    public void KeepAlive_ThisProcessHasStalled_WatchesAgainFirst()
    {
        var keepAlive = new KeepAlive(TimeSpan.FromSeconds(3), frequency: 1);

        Assert.Equal(
            [KeepAlive.Step.Ping, KeepAlive.Step.Wait, KeepAlive.Step.Wait, KeepAlive.Step.Wait, KeepAlive.Step.Lost],
            ((long[])[1, 10, 11, 12, 13]).Select(second => keepAlive.Tick(second, received: 0, out _)).ToArray());
    }

    /// <returns>A call whose answer has been held up for so long.</returns>
    private async Task<Task> StallAsync(LinkPair pair, int seconds = 10)
    {
        pair.Answering.Faults.Inject(new(A, SiteLinkDirection.Outgoing, true, TimeSpan.Zero, Long));
        var call = pair.Peer.CallAsync("test", new byte[1], Long).AsTask();
        await _handler.Entered.Task.WaitAsync(Limit);
        for (var second = 0; second < seconds; second++) pair.Clock.Advance(TimeSpan.FromSeconds(1));
        await pair.Dialling.Events.WaitAsync<SiteLinkEvent.Disconnected>();
        return call;
    }
}
