namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>The lease check is shown the violations it should catch.</summary>
public sealed class LeaseLogTests
{
    private static readonly string[] Log =
    [
        "2026-01-01T00:00:00.000Z trce: ActiveActive.Arbitration.StrongStateRuntime[11] group 3: may be answered for "
        + "under e7 from 100 until 500",
        "2026-01-01T00:00:01.000Z trce: ActiveActive.Arbitration.StrongStateRuntime[11] group 3: may be answered for "
        + "under e7 from 200 until 600",
        "2026-01-01T00:00:01.000Z info: Something else about group 3",
        "2026-01-01T00:00:02.000Z trce: ActiveActive.Arbitration.StrongStateRuntime[12] group 3: not answered for "
        + "any more under e7 since 450",
        "2026-01-01T00:00:02.000Z trce: ActiveActive.Arbitration.StrongStateRuntime[11] group 4: may be answered for "
        + "under e1 from 300 until 700",
        "2026-01-01T00:00:09.000Z trce: ActiveActive.Arbitration.StrongStateRuntime[12] group 4: not answered for "
        + "any more under e1 since 900",
    ];

    [Fact]
    public void Read_RenewedAndEndedHolds_GivesWhenTheyCouldAnswer() =>
        Assert.Equal([new("a-1", 3, 7, 100, 450), new("a-1", 4, 1, 300, 700)], LeaseLog.Read("a-1", Log));

    [Fact]
    public void Overlaps_NextHolderBeginsWhenTheLastHasEnded_AreNone() =>
        Assert.Empty(LeaseLog.Overlaps([new("a-1", 3, 7, 100, 450), new("b-1", 3, 8, 450, 900), new("b-1", 4, 8, 100, 900)]));

    [Fact]
    public void Overlaps_NextHolderBeginsWithinTheLease_IsFound() =>
        Assert.Contains(
            "b-1", Assert.Single(LeaseLog.Overlaps([new("b-1", 3, 8, 449, 460), new("a-1", 3, 7, 100, 450), new("a-2", 3, 9, 460, 900)])),
            StringComparison.Ordinal);
}
