using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>When a site's figure for what would be lost counts as complete.</summary>
public sealed class ReportComposerTests
{
    [Fact]
    public void HasHeardAll_ASiloIsSilentOrAPartitionHasNone_IsFalse()
    {
        Assert.True(ReportComposer.HasHeardAll([Shipping(0), Shipping(0, 1)], partitions: 2));
        Assert.False(ReportComposer.HasHeardAll([Shipping(0, 1), null], partitions: 2));
        Assert.False(ReportComposer.HasHeardAll([Shipping(0), Shipping(0)], partitions: 2));
    }

    private static SiloFigures Shipping(params int[] partitions) => new()
    {
        Owned = partitions, Shipped = [], Arrived = [], Gaps = [], StatePending = [], Unconfirmed = [], Repairs = [], IsComplete = true,
        ConfirmedAgo = null,
    };
}
