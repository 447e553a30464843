using ActiveActive.Protocol.Replication;

namespace ActiveActive.Tests.Replication;

/// <summary>G11: when the remaining sites compare their data.</summary>
public sealed class AbsenceWatchTests
{
    private static readonly SiteId[] Away = [SiteId.Parse("a")];

    private readonly AbsenceWatch _watch = new();

    [Fact]
    public void Round_SiteStaysAway_RisesThreeTimes() =>
        Assert.Equal([0, 1, 1, 2, 3, 3], ((int[])[0, 2, 4, 8, 60, 3600]).Select(second => Look(Away, second)));

    [Fact]
    public void Round_SiteReturnsAndGoesAgain_StartsOver()
    {
        Look(Away, 0);

        Assert.Equal([1, 1, 1, 2], [Look(Away, 100), Look([], 101), Look(Away, 102), Look(Away, 103)]);
    }

    private long Look(SiteId[] away, int second)
    {
        _watch.Look(away, TimeSpan.FromSeconds(second));
        return _watch.Round;
    }
}
