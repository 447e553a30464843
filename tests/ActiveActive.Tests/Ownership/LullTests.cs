using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership;

/// <summary>S12 and S33: which calls wait while a group looks for a moment to move.</summary>
public sealed class LullTests
{
    private static readonly GrainId Room = GrainId.Create("test", "room");
    private static readonly GrainId Other = GrainId.Create("test", "other");
    private static readonly CallFacts Poll = new(Room, Caller.Router) { Method = "Poll" };
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly Lull _lull = new(At(100), Patience);

    [Fact]
    public void Look_OnlyQuickCalls_WaitsForThoseThatWereRunningAndHoldsNothingBack()
    {
        Assert.Equal(LullStep.GoOn, _lull.Look(At(100), [Polling(Room, 99.9)]));
        Assert.Equal(LullStep.Found, _lull.Look(At(100.1), [Polling(Room, 100.05)]));
        Assert.False(_lull.HoldsBack(Poll));
    }

    [Fact]
    public void Look_ASlowCall_HoldsBackOnlyItsMethodOfItsGrain()
    {
        Assert.Equal(LullStep.GoOn, _lull.Look(At(100), [Polling(Room, 95)]));

        Assert.True(_lull.HoldsBack(Poll));
        Assert.False(_lull.HoldsBack(Poll with { Method = "Publish" }));
        Assert.False(_lull.HoldsBack(Poll with { Grain = Other }));
    }

    [Fact]
    public void Look_SlowCallsKeepComing_HoldsBackTheirMethodInTheirWholeClass()
    {
        _lull.Look(At(102), [Polling(Room, 100.5)]);

        Assert.True(_lull.HoldsBack(Poll with { Grain = Other }));
        Assert.False(_lull.HoldsBack(Poll with { Grain = GrainId.Create("another class", "room") }));
    }

    [Fact]
    public void Look_ACallBeganBeforeTheSlowOneEnded_WaitsForThatToo()
    {
        _lull.Look(At(105), [Polling(Room, 95), Polling(Other, 104.9)]);

        Assert.Equal(LullStep.GoOn, _lull.Look(At(105.1), [Polling(Other, 104.9)]));
        Assert.Equal(LullStep.Found, _lull.Look(At(105.2), []));
    }

    [Fact]
    public void IsPolled_OnlyOnceACallOfItsMethodHasEndedAndANewOneIsSlow()
    {
        _lull.Look(At(102), [Polling(Room, 100.5)]);
        Assert.False(_lull.IsPolled);

        _lull.Look(At(110), [Polling(Other, 108) with { Method = "Report" }]);
        Assert.False(_lull.IsPolled);

        _lull.Look(At(112), [Polling(Other, 109)]);
        Assert.True(_lull.IsPolled);
    }

    [Fact]
    public void HoldsBack_ACallThatAGrainAwaitsOrNobodyRepeats_Never()
    {
        _lull.Look(At(100), [Polling(Room, 95)]);

        CallFacts[] calls =
        [
            Poll with { WorkBegan = 1 }, Poll with { IsOfProtocol = true }, Poll with { Caller = Caller.Nobody },
            Poll with { Caller = Caller.Client },
        ];
        Assert.DoesNotContain(calls, call => _lull.HoldsBack(call));
    }

    [Theory]
    [InlineData(false, 115)]
    [InlineData(true, 105)]
    public void Look_ACallOutlastsThePatience_GivesUpAndNamesIt(bool isOptional, double end)
    {
        var lull = new Lull(At(100), Patience) { IsOptional = isOptional };
        RunningCall[] running = [Polling(Other, 99), Polling(Room, 90)];

        Assert.Equal([LullStep.GoOn, LullStep.TimeIsUp], [lull.Look(At(end - 0.1), running), lull.Look(At(end), running)]);
        Assert.Equal(Room, lull.Slowest?.Grain);
    }

    private static MonotonicTime At(double seconds) => new(TimeSpan.FromSeconds(seconds));

    private static RunningCall Polling(GrainId grain, double since) => new(grain, "Poll", At(since));
}
