using ActiveActive.Simulation.Year;

namespace ActiveActive.Tests.Simulation;

/// <summary>Under steady churn, the stores, the arbiter and the membership tables level off.</summary>
public sealed class YearTests
{
    [Fact]
    public async Task Months_OfSteadyChurn_LeaveNothingThatGrows()
    {
        Tool.Require("redis-server", "redis-server");
        var options = new YearOptions(Months: 4, Rounds: 1, Grains: 8) { TidyPatience = TimeSpan.FromMinutes(1) };

        var year = await YearRun.RunAsync(options, null, TestContext.Current.CancellationToken);

        Assert.True(year.Findings.Count == 0, string.Join('\n', year.Findings));
    }

    [Theory]
    [InlineData(true, 100, 200, 300, 400)]
    [InlineData(true, 900, 100, 100, 500, 110, 900, 120, 121)]
    [InlineData(false, 100, 400, 400, 400)]
    [InlineData(false, 100, 200, 400, 400)]
    [InlineData(false, 100, 100, 104, 108)]
    [InlineData(false, 100, 100, 100, 500, 100, 900, 100, 990)]
    public void Figure_Grows_IfItsFloorKeepsRisingAfterTheFirstQuarter(bool grows, params int[] bytes) =>
        Assert.Equal(grows, Growth.OfProcess([.. bytes.Select(b => new Month(new Census(), b, TimeSpan.Zero))]).Any());
}
