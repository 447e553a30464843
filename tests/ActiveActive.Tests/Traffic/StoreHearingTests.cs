using ActiveActive.Gateway.Dns;
using ActiveActive.Traffic;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace ActiveActive.Tests.Traffic;

/// <summary>T1: a site whose store refuses writes sheds its traffic when its silos agree, not on one silo's word.</summary>
public sealed class StoreHearingTests
{
    private static readonly UnwellStore Full = new("is full", "raise its maxmemory", DateTimeOffset.UnixEpoch);

    private readonly StoreHearing _store = new();

    [Fact]
    public void Silos_AgreeInTurn_VerdictFollows()
    {
        Assert.False(_store.Told(Full));
        Assert.True(_store.Told(Full with { Since = DateTimeOffset.UnixEpoch.AddSeconds(1) }));
        Assert.Equal("is full", _store.Trouble?.What);
        Assert.False(_store.Told(null));
        Assert.True(_store.Told(null));
        Assert.Null(_store.Trouble);
    }

    [Fact]
    public void OneSiloOfTwo_LostItsWayToTheStore_SiteServesOn()
    {
        for (var time = 0; time < 100; time++)
        {
            Assert.False(_store.Told(Full));
            Assert.False(_store.Told(null));
        }
    }

    /// <summary>The site is up and reachable, so it is not lost. Its callers and DNS move to the other site.</summary>
    [Fact]
    public void Site_StoreTakesNoWrites_GivesWayAndSaysWhy()
    {
        var (a, b, grain) = (SiteId.Parse("a"), SiteId.Parse("b"), GrainId.Create("test", "7"));
        var options = new MultiClusterClientOptions { HomeSite = a };
        foreach (var site in (SiteId[])[a, b]) options.AddCluster(site, _ => { });
        var traffic = new TrafficState(Options.Create(options), NullLogger<TrafficState>.Instance);
        for (var site = 0; site < 2; site++) traffic.Observe(site, machine => machine.ProbeSucceeded(0));

        for (var told = 0; told < 2; told++) traffic.StoreTold(0, Full);

        Assert.Equal((SiteHealth.Up, 0), (traffic.Snapshot.Sites[0].Health, SiteReadiness.ShareOf(traffic.Snapshot, a)));
        Assert.Equal([b], traffic.Snapshot.OrderFor(grain, isWrite: true));
        var trouble = traffic.TroubleOf(a, DateTimeOffset.UnixEpoch.AddHours(1))!;
        Assert.Equal(
            ("its store is full", "raise its maxmemory", DateTimeOffset.UnixEpoch), (trouble.Detail, trouble.Remedy, trouble.Since));
        for (var told = 0; told < 2; told++) traffic.StoreTold(1, Full);
        Assert.Equal([a, b], traffic.Snapshot.OrderFor(grain, isWrite: true));
        // One that has just come back is better than one that fails.
        for (var told = 0; told < 2; told++)
            traffic.StoreTold(1, new UnwellStore("is back", "wait", DateTimeOffset.UnixEpoch) { IsReturning = true });
        Assert.Equal([b, a], traffic.Snapshot.OrderFor(grain, isWrite: true));
        for (var told = 0; told < 2; told++) traffic.StoreTold(0, null);
        Assert.Equal([a], traffic.Snapshot.OrderFor(grain, isWrite: true));
        Assert.Null(traffic.TroubleOf(a, DateTimeOffset.UnixEpoch.AddHours(1)));
    }
}
