using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>The repair progress that operators see.</summary>
public sealed class RepairShareTests
{
    [Fact]
    public void Sum_SomePartitionsNotBegun_EstimatesThemByTheOthers() => Assert.Equal(
        new RepairProgress(150, 15_000, 250, 25_000),
        RepairShare.Sum([new(false, 100, 10_000, null), new(true, 50, 5_000, 50), new(true, 0, 0, null), new(true, 0, 0, null)]));

    [Fact]
    public void Sum_NothingMissing_HasNothingLeft() =>
        Assert.Equal(new RepairProgress(100, 900, 0, 0), RepairShare.Sum([new(false, 100, 900, null)]));

    [Fact]
    public void Sum_NothingBegun_CannotTell() =>
        Assert.Equal(new RepairProgress(0, 0, null, null), RepairShare.Sum([new(true, 0, 0, null)]));
}
