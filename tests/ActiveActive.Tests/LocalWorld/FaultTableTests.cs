using ActiveActive.Drills.Nemesis;
using ActiveActive.LocalWorld.Faults;
using ActiveActive.World;

namespace ActiveActive.Tests.LocalWorld;

public sealed class FaultTableTests
{
    private static readonly FaultTime T0 = At(0);
    private readonly FaultTable _table = new();

    [Fact]
    public void Pauses_Overlap_EndOfOneDoesNotLiftTheOther()
    {
        _table.Add(Pause("a-1", 10), new Dictionary<string, int> { ["a-1"] = 1 }, T0);
        _table.Add(Pause("a-1", 30), new Dictionary<string, int> { ["a-1"] = 1 }, T0);

        _table.Expire(At(10));
        Assert.Equal([("a-1", 1)], _table.Desired().Paused);

        _table.Expire(At(30));
        Assert.Empty(_table.Desired().Paused);
    }

    [Fact]
    public void Stall_OfASiloThatIsReplaced_DoesNotTouchTheNewIncarnation()
    {
        _table.Add(new FaultOrder(FaultKinds.Stall, "a-2", Process("a-2"), TimeSpan.FromSeconds(20), default),
            new Dictionary<string, int> { ["a-2"] = 4 }, T0);

        var connections = _table.Desired().Connections;

        Assert.Equal((FaultKinds.Stall, At(20).Running), connections[("a-2", 4)]);
        Assert.DoesNotContain(("a-2", 5), connections.Keys);
    }

    [Fact]
    public void Connections_TwoFaultsOnOneSilo_TheLaterOneWinsAndTheEarlierComesBack()
    {
        var running = new Dictionary<string, int> { ["a-2"] = 1 };
        _table.Add(new FaultOrder(FaultKinds.Stall, "a-2", Process("a-2"), TimeSpan.FromSeconds(60), default), running, T0);
        var refuse = _table.Add(new FaultOrder(FaultKinds.Refuse, "a-2", Process("a-2"), TimeSpan.FromSeconds(20), default), running, T0);

        Assert.Equal(FaultKinds.Refuse, _table.Desired().Connections[("a-2", 1)].Mode);
        _table.Heal(refuse.Id, At(1));
        Assert.Equal(FaultKinds.Stall, _table.Desired().Connections[("a-2", 1)].Mode);
    }

    [Fact]
    public void StoresAndActivations_OfOneSite_AreWantedTogether()
    {
        var minute = TimeSpan.FromMinutes(1);
        var running = new Dictionary<string, int> { ["a-2"] = 1 };
        _table.Add(new FaultOrder(FaultKinds.Fill, "store-a", Process("store-a"), minute, default), new Dictionary<string, int>(), T0);
        _table.Add(
            new FaultOrder(DrillFaultKinds.Demote, "store-a", Process("store-a"), minute, default), new Dictionary<string, int>(), T0);
        _table.Add(new FaultOrder(FaultKinds.Hold, "site:a", Process("a-2"), minute, default), running, T0);

        var desired = _table.Desired();

        Assert.Equal([("store-a", FaultKinds.Fill), ("store-a", DrillFaultKinds.Demote)], desired.Stores);
        Assert.Equal((FaultKinds.Hold, At(60).Running), desired.Activations[("a-2", 1)]);
        Assert.Empty(desired.Connections);
    }

    [Fact]
    public void Links_CutAndDelaysOverlap_AreCutAndLateByTheLongest()
    {
        _table.Add(new FaultOrder(FaultKinds.Cut, "link:a>b", Link(("a", "b")), TimeSpan.FromSeconds(5), default),
            new Dictionary<string, int>(), T0);
        _table.Add(Delay(100, 20), new Dictionary<string, int>(), T0);
        _table.Add(Delay(300, 10), new Dictionary<string, int>(), T0);

        Assert.Equal(new LinkFault(true, TimeSpan.FromMilliseconds(300), At(20).Running), _table.Desired().Links[("a", "b")]);
        Assert.Equal(new LinkFault(false, TimeSpan.FromMilliseconds(300), At(20).Running), _table.Desired().Links[("b", "a")]);

        _table.Expire(At(10));
        Assert.Equal(new LinkFault(false, TimeSpan.FromMilliseconds(100), At(20).Running), _table.Desired().Links[("a", "b")]);
    }

    [Fact]
    public void Kill_OfASite_HoldsItUntilHealed()
    {
        var kill = _table.Add(
            new FaultOrder(FaultKinds.Kill, "site:a", new FaultTarget("a", ["a-1"], []), TimeSpan.FromSeconds(60), default), Running(), T0);
        Assert.Equal(["a"], _table.Desired().HeldSites);

        Assert.Equal(Fault.Healed, _table.Heal(kill.Id, At(3))!.State);
        Assert.Empty(_table.Desired().HeldSites);
        Assert.Null(_table.NextEnd);
    }

    [Fact]
    public void Kill_OfAProcess_IsOverAtOnce()
    {
        var kill = _table.Add(new FaultOrder(FaultKinds.Kill, "a-1", Process("a-1"), TimeSpan.FromSeconds(60), default), Running(), T0);

        Assert.Equal((Fault.Expired, T0.Wall), (kill.State, kill.Until));
        Assert.Null(_table.NextEnd);
    }

    [Fact]
    public void Fault_IsOver_HealingItChangesNothing()
    {
        var pause = _table.Add(Pause("a-1", 10), Running(), T0);
        _table.Expire(At(10));

        Assert.Equal(Fault.Expired, _table.Heal(pause.Id, At(11))!.State);
        Assert.Null(_table.Heal("f99", T0));
    }

    [Fact]
    public void NextEnd_SeveralActive_IsTheEarliest()
    {
        _table.Add(Pause("a-1", 30), Running(), T0);
        _table.Add(Pause("a-2", 10), Running(), T0);

        Assert.Equal(At(10).Running, _table.NextEnd);
        Assert.Equal("a-2", Assert.Single(_table.Expire(At(10))).Order.Target);
        Assert.Equal(At(30).Running, _table.NextEnd);
    }

    [Fact]
    public void Table_IsFullOfActiveFaults_RefusesMore()
    {
        for (var i = 0; i < FaultTable.MaxActive; i++) _table.Add(Pause("a-1", 10), Running(), T0);

        Assert.Throws<OverloadedException>(() => _table.Add(Pause("a-1", 10), Running(), T0));
        Assert.Equal(FaultTable.MaxActive, _table.All.Count);
    }

    [Fact]
    public void Table_ManyFaultsAreOver_ForgetsTheOldestOnly()
    {
        for (var i = 0; i < FaultTable.MaxOver + 50; i++)
            _table.Add(new FaultOrder(FaultKinds.Kill, "a-1", Process("a-1"), TimeSpan.FromSeconds(1), default), Running(), T0);

        Assert.Equal(FaultTable.MaxOver, _table.All.Count);
        Assert.Null(_table.Find("f1"));
        Assert.NotNull(_table.Find($"f{FaultTable.MaxOver + 50}"));
    }

    /// <summary>F22.</summary>
    [Theory]
    [InlineData(3600)]
    [InlineData(-3600)]
    public void Fault_WallClockSteps_EndsAfterItsLengthAllTheSame(double step)
    {
        var pause = _table.Add(Pause("a-1", 10), Running(), T0);

        Assert.Empty(_table.Expire(new FaultTime(At(9 + step).Wall, At(9).Running)));
        Assert.Equal(pause.Id, Assert.Single(_table.Expire(new FaultTime(At(10 + step).Wall, At(10).Running))).Id);
        Assert.Equal(At(10).Wall, pause.Until);
    }

    private static FaultTime At(double seconds) =>
        new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).AddSeconds(seconds),
            TimeSpan.FromMinutes(5) + TimeSpan.FromSeconds(seconds));

    private static FaultOrder Pause(string process, double seconds) =>
        new(FaultKinds.Pause, process, Process(process), TimeSpan.FromSeconds(seconds), default);

    private static FaultOrder Delay(double milliseconds, double seconds) => new(
        FaultKinds.Delay, "link:a-b", Link(("a", "b"), ("b", "a")), TimeSpan.FromSeconds(seconds), TimeSpan.FromMilliseconds(milliseconds));

    private static FaultTarget Process(string name) => new(null, [name], []);

    private static FaultTarget Link(params (string, string)[] directions) => new(null, [], directions);

    private static Dictionary<string, int> Running() => new() { ["a-1"] = 1 };
}
