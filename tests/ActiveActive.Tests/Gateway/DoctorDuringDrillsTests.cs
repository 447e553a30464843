using ActiveActive.Drills.Runs;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.World;
using static ActiveActive.Tests.Gateway.Examinations;

namespace ActiveActive.Tests.Gateway;

/// <summary><c>/admin/doctor</c>: a drill is the cause of what its faults did, and of nothing else.</summary>
public sealed class DoctorDuringDrillsTests
{
    /// <summary>Applies to a local world's process or a site's component, even after the fault has ended.</summary>
    [Theory]
    [InlineData("site:b")]
    [InlineData("silo:b")]
    [InlineData("b-1")]
    public void ADrill_NamesItselfAsTheCauseOfWhatItDid_AndOfNothingElse(string target)
    {
        var findings = Diagnosis.Of(Examined() with
        {
            Drill = Drill(target),
            World = new WorldDocument { Silos = [Process("a-2", "a", "down"), Process("b-1", "b", "starting")] },
            Ownership = Owned(("b", false, ["a", "b"])),
        });

        Assert.Equal([$"the drill loss of ann runs: kill {target}", "a-2 is down"], findings.Select(f => f.What));
        Assert.Equal(["loss", null], findings.Select(f => f.Drill));
        Assert.Equal(["b-1 is starting", "1 of 1 groups of strong state have no live owner, and take no calls"], findings[0].Follows);
    }

    [Fact]
    public void ADrill_ExplainsItsOwnFaultAndNotAnOperatorsBesideIt()
    {
        var findings = Diagnosis.Of(Examined() with
        {
            Drill = Drill("link:a-b"),
            Ownership = Owned(("a", true, ["a"])),
            Faults = [.. new[] { "link:a-b", "hub-a" }.Select(t => new FaultStatus { Id = t, Kind = "cut", Target = t, State = "active" })],
        });

        Assert.Equal([("loss", 2), (null, 0)], findings.Select(f => (f.Drill, f.Follows.Count)));
    }

    [Fact]
    public void ADrillOfWhichNothingComes_IsNoFinding() => Assert.Empty(Diagnosis.Of(Examined() with { Drill = Drill("silo:b") }));

    [Fact]
    public void ADrill_ThatWasAborted_IsNotToBeAbortedAgain()
    {
        var found = Examined(healthOfB: "down") with { Drill = Drill("site:b") with { AbortedBy = "bob" } };

        Assert.Equal("it was aborted and puts everything back: wait", Assert.Single(Diagnosis.Of(found)).Remedy);
    }

    [Fact]
    public void ADrill_DoesNotExplainWhatWasThereBeforeIt()
    {
        var found = Examined() with
        {
            Drill = Drill("hub-a") with { BeganAt = Now },
            Faults = [new() { Id = "f1", Kind = "pause", Target = "hub-a", State = "active", Since = Now.AddMinutes(-3) }],
        };

        Assert.Null(Assert.Single(Diagnosis.Of(found)).Drill);
    }

    private static DrillRun Drill(string target) =>
        new() { Id = "1", Drill = "loss", Gateway = "gateway-a", By = "ann", Faults = [new DrillFault("kill", target, 30, null)] };
}
