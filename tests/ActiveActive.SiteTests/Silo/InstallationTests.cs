using ActiveActive.Replication;
using ActiveActive.Testing;
using ActiveActive.Tests.FarSites;
using ActiveActive.Tests.Habits;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.Silo;

public sealed class InstallationTests
{
    /// <summary>O7.</summary>
    [Fact]
    public async Task Silo_OnAnothersStoreOrArbiter_IsRefusedWithBothNames()
    {
        await using var sites = await ScriptedSites.StartAsync();
        await sites.A.Purse("ann").AddAsync(1);
        await sites.B.StopAsync(Stop);
        var (memory, own) = (sites.B.Memory, sites.B.Memory.Store);

        memory.Store = sites.A.Memory.Store;
        Assert.Contains("given as b/0 is store a/0", await RefusalAsync(sites.B));
        (memory.Store, memory.Arbiter) = (own, new());
        Assert.Contains("and the arbiter to none", await RefusalAsync(sites.B));
        (memory.Arbiter, sites.B.Settings["Silo:ServiceId"]) = (sites.A.Memory.Arbiter, "typo");
        Assert.Contains("not to 'typo'", await RefusalAsync(sites.B));

        sites.B.Settings.Clear();
        await sites.B.StartAsync(Stop);
        Assert.Equal(2, await sites.B.Purse("ann").AddAsync(1));
    }

    /// <summary>O8.</summary>
    [Fact]
    public async Task Site_OnANewStoreAndWithoutSharing_IsRefusedAndThenKnowsWhatWasShared()
    {
        var options = new TwoSitesOptions
        {
            Settings =
            { ["Sharing:Default"] = "Strong", ["Strong:Groups"] = "1", ["Strong:LeaseDuration"] = "20s" }
        };
        await using var sites = await TwoSites.StartAsync(options: options, cancellationToken: Stop);
        var shared = await SharedAsync();
        await sites.B.StopAsync(Stop);
        sites.B.LoseStore();

        sites.B.Settings["Sharing:Default"] = "SiteLocal";
        Assert.Contains("site a shares the grains", await RefusalAsync(sites.B));
        await sites.A.StopAsync(Stop);
        await sites.B.StartAsync(Stop);

        Assert.Equal(shared, await SharedAsync());

        async Task<string[]> SharedAsync() =>
            [.. StateKinds.NotesAmong(await sites.B.Services.GetRequiredService<StoreConnection>().Store.ReadClassNotesAsync(Stop))
                .Keys.Order()];
    }

    private static async Task<string> RefusalAsync(TestSite site) =>
        (await Assert.ThrowsAnyAsync<Exception>(() => site.StartAsync(Stop))).Message;
}
