using ActiveActive.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>Events ship immediately while that is fast, and in batches under load.</summary>
public sealed class ShippingPaceTests
{
    private static readonly DateTimeOffset Begin = DateTimeOffset.UnixEpoch + TimeSpan.FromDays(20_000);

    [Fact]
    public void Shipments_AreFast_NothingWaits() =>
        Assert.All(Rests(least: 0, [2, 3, 900, 2, 4, 3]), rest => Assert.Equal(0, rest)); // one slow shipment is no load

    [Fact]
    public void Hub_IsFarAway_NothingWaits() =>
        Assert.All(Rests(least: 0, [12, .. Enumerable.Repeat(15, 50)]), rest => Assert.Equal(0, rest));

    [Fact]
    public void Shipments_AreSlowerThanTheyCanBe_MoreAndMoreGoesOutTogether()
    {
        var rests = Rests(least: 0, [2, .. Enumerable.Repeat(7, 49), .. Enumerable.Repeat(900, 50), .. Enumerable.Repeat(2, 50)]);

        Assert.Equal((0, 32, 64, 0), (rests[0], rests[49], rests[99], rests[149]));
        Assert.Equal(rests[..100].Order(), rests[..100]);
    }

    [Fact]
    public void Lanes_OfUnlikePaceThatRest_GoOnAtTheSameMoments()
    {
        var (slow, slower) = (Busy(7), Busy(900));

        for (var at = Begin; at < Begin + TimeSpan.FromMilliseconds(64); at += TimeSpan.FromMilliseconds(1))
        {
            Assert.Equal(0, (at + slow.RestAfter(TimeSpan.FromMilliseconds(7), at) - Begin).TotalMilliseconds % 32);
            Assert.Equal(0, (at + slower.RestAfter(TimeSpan.FromMilliseconds(900), at) - Begin).TotalMilliseconds % 64);
        }
    }

    [Fact]
    public void Interval_IsSet_IsKeptInAnyCase() =>
        Assert.Equal((50, 64), (Rests(least: 50, [2])[0], Rests(least: 50, [2, .. Enumerable.Repeat(900, 50)])[^1]));

    private static ShippingPace Busy(int took)
    {
        var pace = new ShippingPace(TimeSpan.Zero);
        foreach (var ms in Enumerable.Repeat(took, 50).Prepend(2)) pace.RestAfter(TimeSpan.FromMilliseconds(ms), Begin);
        return pace;
    }

    private static double[] Rests(int least, int[] took)
    {
        var pace = new ShippingPace(TimeSpan.FromMilliseconds(least));
        return [.. took.Select(ms => pace.RestAfter(TimeSpan.FromMilliseconds(ms), Begin).TotalMilliseconds)];
    }
}
