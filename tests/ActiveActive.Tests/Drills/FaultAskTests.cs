using ActiveActive.Gateway.Admin.Drills;

namespace ActiveActive.Tests.Drills;

/// <summary>F27: a fault that a client makes begins at most once, and is ended unless it is known not to have begun.</summary>
public sealed class FaultAskTests
{
    private static readonly DrillFault Kill = new("kill", "silo:b", 30, null) { IsByClient = true };
    private static readonly FaultAsk Begin = new("1", "begin", Kill);
    private static readonly FaultAsk End = new("2", "end", Kill);
    private static readonly DrillState Asked =
        new DrillState { Run = new() { Id = "d", Drill = "loss", Gateway = "gateway-a", Faults = [Kill] } }.Asking(Begin);
    private static readonly DrillState Taken = Asked.Answering(new("1", "ann", IsDone: false, null));

    [Fact]
    public void Begin_IsTakenByOneClient_IsRefusedToAnother()
    {
        Assert.Throws<ConflictException>(() => Taken.Answering(new("1", "bob", IsDone: false, null)));
        Assert.Equal(Taken.Asks, Taken.Asking(Begin).Answering(new("1", "ann", IsDone: false, null)).Asks);
    }

    [Fact]
    public void End_OfWhatAClientHasTaken_StaysOpenUntilAnyClientHasDoneIt()
    {
        var open = Taken.Asking(End).Answering(new("2", "ann", IsDone: false, null));
        var done = open.Answering(new("2", "bob", IsDone: true, null));

        Assert.False(Assert.Single(open.Asks).IsDone);
        Assert.True(Assert.Single(done.Asking(End with { Id = "3" }).Asks).IsDone);
    }

    [Fact]
    public void End_OfWhatNobodyHasTaken_NeedsNoClientAndWithdrawsTheBegin()
    {
        var ended = Asked.Asking(End);

        Assert.True(Assert.Single(ended.Asks).IsDone);
        Assert.Throws<ConflictException>(() => ended.Answering(new("1", "ann", IsDone: false, null)));
    }

    [Fact]
    public void End_AfterASecondBeginThatNobodyHasTaken_IsStillOwedForTheFirst() =>
        Assert.False(Assert.Single(Taken.Asking(Begin with { Id = "3" }).Asking(End).Asks).IsDone);

    [Fact]
    public void End_HasFailed_IsAskedAgain() => Assert.Equal(
        End with { Id = "3" },
        Assert.Single(Taken.Asking(End).Answering(new("2", "ann", IsDone: true, "no such pod")).Asking(End with { Id = "3" }).Asks));

    [Fact]
    public void Begin_WhileTheDrillIsPutBack_IsRefused() => Assert.Throws<ConflictException>(
        () => (Asked with { Run = Asked.Run! with { Phase = DrillPhase.Restoring } }).Asking(Begin with { Id = "3" }));
}
