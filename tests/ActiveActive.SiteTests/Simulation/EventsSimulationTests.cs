using ActiveActive.Simulation.Events;

namespace ActiveActive.Tests.Simulation;

/// <summary>S16 and S17 under handovers, and that their checker finds what it looks for.</summary>
public sealed class EventsSimulationTests
{
    [Fact]
    public async Task Schedule_OfPlannedHandovers_FailsNoCallAndRepeatsNoEvent() =>
        Assert.Null((await EventsSimulation.RunAsync(4, ["a", "b"], cancellationToken: TestContext.Current.CancellationToken)).Violation);

    [Theory]
    [InlineData("03", false, null)]
    [InlineData("031", false, null)]
    [InlineData("0303", true, null)]
    [InlineData("0303", false, "doubled")]
    [InlineData("01", true, "lost")]
    [InlineData("30", true, "reordered")]
    [InlineData("023", true, "invented")]
    public void Checker_GivenAHistory_NamesItsAnomaly(string received, bool mayRepeat, string? anomaly)
    {
        CallOutcome[] told = [CallOutcome.Applied, CallOutcome.Unknown, CallOutcome.NotApplied, CallOutcome.Applied];
        var sent = told.Index().ToDictionary(one => new Numbered(0, one.Index), one => one.Item);

        Assert.Equal(anomaly, EventChecker.FindAnomaly(sent, received.Select(n => new Numbered(0, n - '0')), mayRepeat)?.Split(':')[0]);
    }
}
