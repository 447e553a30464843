using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Silo.InMemory;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.ManySites;

/// <summary>O5: a change to the list of sites that cannot work is refused.</summary>
public sealed class SiteListTests
{
    [Fact]
    public async Task NewSite_ASiloDoesNotKnowIt_IsRefusedAndTheOthersGoOn()
    {
        await using var sites = await TestSites.StartAsync(["a", "b"], later: ["c"], configure: null, Options(), Stop);
        await RestartAsync(sites["a"], sites["b"], sites["c"]);

        var refusal = await RefusedAsync(sites["c"]);
        var registering = await Assert.ThrowsAsync<ConflictException>(
            () => sites["b"].Operator().RegisterSiteAsync(sites["c"].Id, "kim", "new"));

        Assert.Contains("do not know it: b-1. Restart them", refusal, StringComparison.Ordinal);
        Assert.Contains("SiteLink:Peers:c", registering.Message, StringComparison.Ordinal);
        await sites["a"].InSyncAsync("ab");
        Assert.Equal(1, await sites["a"].Grains.GetGrain<ITill>(1).AddAsync(OperationId.Parse("1")));
    }

    [Fact]
    public async Task Silo_LacksASiteThatHasStrongState_IsRefused()
    {
        await using var sites = await StartAsync();
        await sites["a"].InSyncAsync("abc");
        await sites["b"].StopAsync(Stop);
        sites["b"].Memory.Others = [sites["a"].Id];

        Assert.Contains("this silo does not know it: set SiteLink:Peers:c", await RefusedAsync(sites["b"]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task SecondSite_UnderTheNameOfARunningOne_IsRefusedAndEndsNoIncarnation()
    {
        await using var sites = await TestSites.StartAsync(["a", "b"], options: Options(), cancellationToken: Stop);
        await sites["a"].InSyncAsync("ab");
        var world = sites["b"].Memory.World;
        var before = await RecordedStoreAsync();
        var twin = new TestSite(new InMemorySite(world, sites["b"].Id, ReplicationOptions.DefaultHubPartitions), Options(), null);

        var refusal = await RefusedAsync(twin);

        Assert.Contains("site b is already running on another store, with the silos b-1", refusal, StringComparison.Ordinal);
        Assert.Equal(before, await RecordedStoreAsync());

        async Task<string> RecordedStoreAsync() => OwnershipRecords.DecodeStore(
            (await world.Arbiter.ReadAsync([OwnershipKeys.Store(sites["b"].Id)], Stop)).Entries[0].Value.Span).Incarnation;
    }

    [Fact]
    public async Task Remove_SiteOwnsGroups_IsRefusedUntilTheyHaveMoved()
    {
        await using var sites = await StartAsync();
        var (a, b) = (sites["a"], sites["b"]);
        await a.InSyncAsync("abc");

        var owning = await Assert.ThrowsAsync<ConflictException>(() => b.Operator().RemoveSiteAsync(a.Id, "kim", "closed"));
        await sites.OwnAllAsync("b");
        await b.Operator().RemoveSiteAsync(a.Id, "kim", "closed");
        await b.InSyncAsync("bc");
        await b.Operator().RegisterSiteAsync(a.Id, "kim", "open again");
        await b.InSyncAsync("abc");

        Assert.Contains("'activeactive ownership move'", owning.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Remove_WithoutReplication_TakesTheSiteOutOfStrongStateUntilItIsRegistered()
    {
        var options = Options();
        options.Settings["Replication:Enabled"] = "false";
        await using var sites = await StartAsync(options);
        var (a, b) = (sites["a"], sites["b"]);
        await a.InSyncAsync("abc");
        await sites.OwnAllAsync("b");

        await Assert.ThrowsAsync<ConflictException>(() => b.Operator().RemoveSiteAsync(b.Id, "kim", "itself"));
        await Assert.ThrowsAsync<ConflictException>(() => b.Operator().RemoveSiteAsync(SiteId.Parse("x"), "kim", "mistyped"));
        var without = await b.Operator().RemoveSiteAsync(a.Id, "kim", "closed");
        await b.InSyncAsync("bc");
        var with = await b.Operator().RegisterSiteAsync(a.Id, "kim", "open again");
        await b.InSyncAsync("abc");

        Assert.Equal([false, true, true], without.Select(site => site.IsRegistered));
        Assert.Equal(["a", "b", "c"], with.Where(site => site.IsRegistered).Select(site => site.Site.Value));
    }

    [Fact]
    public async Task Remove_SiteHasTheOnlyCopyOfAGroup_IsRefused()
    {
        var options = Options();
        options.Settings["Strong:PeerSilence"] = "00:00:01";
        await using var sites = await StartAsync(options);
        sites.Cut("a", "b");
        sites.Cut("a", "c");
        await sites["a"].Grains.GetGrain<ITill>(1).AddAsync(OperationId.Parse("1"));

        var refusal = await Assert.ThrowsAsync<ConflictException>(
            () => sites["b"].Operator().RemoveSiteAsync(sites["a"].Id, "kim", "gone"));

        Assert.Contains("only the store of site a has every write", refusal.Message, StringComparison.Ordinal);
        Assert.All(await sites["b"].Operator().ListSitesAsync(), site => Assert.True(site.IsRegistered));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a", "b", "a")]
    [InlineData("a", "B!")]
    public async Task TestSites_IdsThatCannotBeUsed_AreRefused(params string[] ids) =>
        Assert.Equal("sites", (await Assert.ThrowsAsync<ArgumentException>(() => TestSites.StartAsync(ids, null, null, Stop))).ParamName);

    private static async Task<string> RefusedAsync(TestSite site) =>
        Assert.IsType<StrongStateSetupException>((await Assert.ThrowsAnyAsync<Exception>(() => site.StartAsync(Stop))).GetBaseException())
            .Message;
}
