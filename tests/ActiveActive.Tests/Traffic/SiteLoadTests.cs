using ActiveActive.Traffic;
using Orleans.Runtime;

namespace ActiveActive.Tests.Traffic;

/// <summary>A busy site gives others what it cannot do, and no more than they can.</summary>
public sealed class SiteLoadTests
{
    [Theory]
    [InlineData(0.5, 0.5, 0, 0)] // nobody is busy
    [InlineData(1.2, 0.3, 250, 0)] // a quarter goes over, and no more
    [InlineData(1.2, 0.8, 80, 0)] // as much as there is room for
    [InlineData(1.3, 1.4, 0, 0)] // nothing goes to and fro
    public void Sites_OfferedLoad_SettleWhereTheyShould(double a, double b, int overA, int overB)
    {
        var loads = new SiteLoads(2, 0.9);
        for (var look = 0; look < 50; look++)
        {
            var (movedA, movedB) = (a * loads.Overflow(0) / 1000, b * loads.Overflow(1) / 1000);
            loads.Told(0, Math.Min(1.5, a - movedA + movedB));
            loads.Told(1, Math.Min(1.5, b - movedB + movedA));
        }

        Assert.InRange(loads.Overflow(0), overA - 20, overA + 20);
        Assert.InRange(loads.Overflow(1), overB - 20, overB + 20);
    }

    [Fact]
    public void Site_ThatDoesNotSay_KeepsItsCalls()
    {
        var loads = new SiteLoads(2, 0.9);
        loads.Told(1, 0.1);
        for (var i = 0; i < 20; i++) loads.Told(0, 1.0);
        Assert.True(loads.Overflow(0) > 0);

        for (var i = 0; i < 20; i++) loads.Told(0, null);

        Assert.Equal(0, loads.Overflow(0));
    }

    [Fact]
    public void Overflow_ByKey_SendsThatShareElsewhereAndNeverStrongState()
    {
        var loads = new SiteLoads(2, 0.9);
        loads.Told(1, 0.1);
        for (var i = 0; i < 20; i++) loads.Told(0, 0.9 * (1 - (loads.Overflow(0) / 1000.0)) / 0.7);
        var snapshot = new TrafficSnapshot(
            1, TrafficPolicy.Initial, [SiteId.Parse("a"), SiteId.Parse("b")], 0, [SiteHealth.Up, SiteHealth.Up], null, loads);
        GrainId[] keys = [.. Enumerable.Range(0, 2000).Select(i => GrainId.Create("shop.cart", $"{i}"))];

        var away = keys.Select(k => snapshot.Table.Candidates(-1, -1, -1, k)[0]).Where(c => c.Index == 1).ToArray();

        Assert.InRange(away.Length, loads.Overflow(0) * 2 * 0.8, loads.Overflow(0) * 2 * 1.2);
        Assert.All(away, c => Assert.Equal(RouteReason.Load, c.Reason));
        Assert.All(keys, k => Assert.Equal(0, snapshot.Table.Candidates(-1, -1, 0, k)[0].Index));
    }

    /// <summary>Who looks for a site that is down because of this sentence would look in vain.</summary>
    [Fact]
    public void Explanation_OfACallThatABusySiteGaveAway_SaysThatItIsBusy()
    {
        var loads = new SiteLoads(2, 0.9);
        loads.Told(1, 0.1);
        for (var i = 0; i < 20; i++) loads.Told(0, 1.0);
        var a = SiteId.Parse("a");
        var snapshot = new TrafficSnapshot(
            1, TrafficPolicy.Initial, [a, SiteId.Parse("b")], 0, [SiteHealth.Up, SiteHealth.Up], null, loads);

        var told = Enumerable.Range(0, 2000)
            .Select(i => RouteExplanation.Of(
                snapshot, GrainId.Create("shop.cart", $"{i}"), isWrite: false, default, isStrong: false, owner: -1))
            .First(e => e.Reason == RouteReason.Load);

        Assert.Equal("the site that would serve it is too busy, and site b has room", told.Because);
        Assert.Equal(told.Because, told.Others[a]);
    }

    [Fact]
    public void Machines_WithSeveralSilos_AddThemUp()
    {
        Assert.Equal(0.45, ClusterLoad.Of([("m1", 30, false), ("m1", 30, false), ("m2", 30, false)])!.Value, 3);
        Assert.Equal(1, ClusterLoad.Of([("m1", 5, true)]));
        Assert.Null(ClusterLoad.Of([]));
    }
}
