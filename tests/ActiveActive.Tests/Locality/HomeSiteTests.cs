using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Locality;

/// <summary>S33, with a group that prefers site a.</summary>
public sealed class HomeSiteTests
{
    private readonly ArbiterRegister _arbiter = NewArbiter();
    private int _starts;

    [Fact]
    public void NewGroup_BothSitesStart_BeginsAtHome()
    {
        var record = Run(Start(A, home: B), Start(B, home: B));

        Assert.Equal((B, B, 1), (record.Holder?.Site, record.BelongsIn, record.Epoch.Value));
    }

    [Fact]
    public void Group_OwnedElsewhere_GoesHomeOnceAndNotAgainstAnOperator()
    {
        var (a, b) = (Start(A, home: B), Start(B, home: B));
        Assert.Equal(A, Run(a).Holder?.Site);
        Assert.Equal(B, Run(a, b).Holder?.Site);

        Assert.True(b.Ownership.HandOver(Group, A, b.Now));
        var record = Run(a, b);

        Assert.Equal((A, B), (record.Holder?.Site, record.BelongsIn));
    }

    [Fact]
    public void Group_WhileSilosHaveDifferentHomes_StaysWhereItIs()
    {
        var a = Start(A, home: B);
        var before = Run(a).Epoch;

        Assert.Equal(before, Run(a, Start(B, home: A)).Epoch);
        Assert.Equal("b-1", a.Ownership.FindOtherHome(a.Now)?.Silo);
    }

    [Fact]
    public void Group_HomeIsDeclaredLost_StaysWhereItIs()
    {
        var a = Start(A, home: B);
        Run(a);
        var lost = OwnershipRecords.Encode(new TakeOverRule(false, [B], 1, "gateway"));
        _arbiter.Apply(ArbiterTransaction.Empty.Put(OwnershipKeys.TakeOvers, ArbiterRevision.Absent, lost));

        Assert.Equal(A, Run(a, Start(B, home: B)).Holder?.Site);
    }

    [Fact]
    public void Group_TheSettingIsRemoved_StaysAndPrefersItsFirstSiteAgain()
    {
        Assert.Equal(B, Run(Start(B, home: B)).BelongsIn);
        var b = Start(B, home: null);
        Run(b);

        var record = Run(Start(A, home: null), b);

        Assert.Equal((B, A), (record.Holder?.Site, record.BelongsIn));
    }

    private static GroupRecord Run(params OwnershipBench[] silos)
    {
        for (var step = 0; step < 300; step++)
            foreach (var silo in silos) silo.Run(TimeSpan.FromMilliseconds(100));
        return silos[0].Record;
    }

    private OwnershipBench Start(SiteId site, SiteId? home) => new(Self, _arbiter)
    {
        Ownership = new(new(site, $"{site}-1", $"n{++_starts}"), [A, B], new()) { HomeSite = home },
        OwnStore = $"{site}0",
    };
}
