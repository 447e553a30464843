using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Simulation.Sites;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.ManySites;

/// <summary>G11, S21: two sites go on together when the third is lost.</summary>
public sealed class SurvivingSitesTests
{
    [Fact]
    public async Task StrongState_OwnersSiteIsKilled_IsServedWithBothOtherStores()
    {
        await using var sites = await StartAsync();
        await sites["b"].InSyncAsync("abc");
        await sites["c"].Grains.GetGrain<ITill>(1).AddAsync(OperationId.Parse("1"));

        await sites["a"].KillAsync();
        await Until.TrueAsync("a's leases to run out", () =>
        {
            sites.Advance(TimeSpan.FromSeconds(1));
            return sites["c"].Services.GetRequiredService<IGroupOwnership>().Snapshot().Groups
                .All(group => group.OwnerSite != sites["a"].Id);
        });
        await sites["b"].InSyncAsync("bc");
        await sites["c"].InSyncAsync("bc");

        Assert.Equal(2, await sites["b"].Grains.GetGrain<ITill>(1).AddAsync(OperationId.Parse("2")));
        Assert.Equal(2, await sites["c"].Grains.GetGrain<ITill>(1).ReadAsync());
    }

    [Fact]
    public async Task Write_ThatReachedOneSurvivor_SpreadsToTheOther()
    {
        await using var sites = await StartAsync();
        sites.Cut("a", "c");
        await sites["a"].Notice().PostAsync("last words", (int)Ack.AnyRemote);

        await sites["a"].KillAsync();
        sites.Advance(TimeSpan.FromSeconds(10));

        await Until.AnswerAsync("site c to get a's write from b", sites["c"].Notice().ReadAsync, text => text == "last words");
    }
}
