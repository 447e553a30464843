using ActiveActive.Arbitration;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Strong;

/// <summary>S26: work waits its turn, and a refusal names its limit.</summary>
public sealed class WaitingTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _clock = new();
    private readonly Window _window = new(mostCount: 10, mostBytes: 100, "the test");
    private readonly WaitingWork _bounds;

    public WaitingTests() => _bounds = new(maxBytes: 10_000, Patience, _clock);

    [Fact]
    public async Task Window_ALargeOneWaits_SmallOnesDoNotOvertakeIt()
    {
        await _window.EnterAsync(10, _bounds);
        var (large, small) = (_window.EnterAsync(500, _bounds), _window.EnterAsync(1, _bounds));

        _window.Leave(10);
        await large;
        Assert.Equal((1, 1), (_window.InFlight, _window.Waiting));

        _window.Leave(500);
        await small;
        Assert.Equal(0, _bounds.Fill);
    }

    [Fact]
    public async Task Window_PastItsMemoryOrItsTime_RefusesByNameAndKeepsNothing()
    {
        await _window.EnterAsync(100, _bounds);
        var waiting = _window.EnterAsync(6_000, _bounds);

        var full = await Assert.ThrowsAsync<OverloadedException>(() => _window.EnterAsync(6_000, _bounds));
        _clock.Advance(Patience);
        var late = await Assert.ThrowsAsync<OverloadedException>(() => waiting);

        Assert.Contains("Strong:MaxWaitingBytes", full.Message, StringComparison.Ordinal);
        Assert.Contains("Silo:ResponseTimeout", late.Message, StringComparison.Ordinal);
        Assert.Equal((0, 0), (_window.Waiting, _bounds.Fill));
    }

    [Fact]
    public async Task Stores_OtherGroupsFillTheSilosWindow_AnIdleGroupStillWritesALittle()
    {
        var windows = new StoreWindows(new(), new(maxBytes: 0, Patience, _clock));
        var writes = Enumerable.Range(0, 40).Select(group => windows.ForWriteAsync(new(group), 64 << 10, true).AsTask()).ToArray();

        Assert.Equal(16, writes.Count(write => write.IsCompleted));
        Assert.True(windows.ForWriteAsync(new(63), 200, isFormatTwo: true).AsTask().IsCompletedSuccessfully);
        foreach (var write in writes) (await write).Dispose();
    }

    [Fact]
    public async Task Pacer_SenderGoesOnComputing_StartsItsCallMeanwhile()
    {
        var turns = new TaskFactory(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        using var hasStarted = new ManualResetEventSlim();

        var wasStarted = await turns.StartNew(() =>
        {
            _ = new Pacer().StartAsync(GrainId.Create("sender", "busy"), () => Signal(hasStarted));
            return hasStarted.Wait(LastResort.Limit);
        });

        Assert.True(wasStarted);

        static bool Signal(ManualResetEventSlim started)
        {
            started.Set();
            return true;
        }
    }

    [Fact]
    public async Task Pacer_CallIsStarting_LetsNoLaterOneOvertakeIt()
    {
        var pacer = new Pacer();

        var isOvertaken = await pacer.StartAsync(GrainId.Create("sender", "busy"), pacer.TryStart);

        Assert.False(isOvertaken);
        await Until.TrueAsync("the next call to be let through", pacer.TryStart);
    }

    [Theory]
    [InlineData(0, 64)]
    [InlineData(10, 64)]
    [InlineData(40, 16)]
    [InlineData(60_000, 8)]
    public void Pacer_ThePoolGoesRoundSlowly_StartsFewerButNeverNone(int milliseconds, int eachProcessor) =>
        Assert.Equal(eachProcessor * Environment.ProcessorCount, Pacer.AllowedAfter(TimeSpan.FromMilliseconds(milliseconds)));

    [Fact]
    public async Task Pacer_ThousandsOfSendersWait_DeactivationsAndRedirectedCallsHaveEveryThirdTurn()
    {
        const int Each = 1_000;
        var (pacer, turns) = (new Pacer(), 0);
        var senders = Enumerable.Range(0, Each).Select(n => GrainId.Create("sender", $"{n}"))
            .Concat(Enumerable.Repeat(Pacer.Redirected, Each)).Concat(Enumerable.Repeat(Pacer.Deactivations, Each));

        // From within a round, so that none starts before all are in line.
        var places = await await pacer.StartAsync(default, () => Task.WhenAll(senders.Select(one => pacer.StartAsync(one, () => turns++))));

        Assert.All(places.Chunk(Each), kind => Assert.Equal(Enumerable.Range(0, Each), kind.Select(place => place / 3)));
    }

    [Fact]
    public async Task Pacer_OneSenderHasABurst_ItKeepsItsOrderAndAnotherDoesNotWaitForIt()
    {
        var (pacer, started) = (new Pacer(), new List<int>());

        // From within a round, so that none starts before all are in line.
        await await pacer.StartAsync(default, () => Task.WhenAll(Enumerable.Range(0, 1_001).Select(n =>
            pacer.StartAsync(GrainId.Create("sender", n < 1_000 ? "busy" : "other"), () =>
            {
                started.Add(n);
                return n;
            }))));

        Assert.Equal([0, 1_000, .. Enumerable.Range(1, 999)], started);
    }
}
