using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using ActiveActive.Tests.ManySites;
using ActiveActive.Traffic;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.FarSites.FarFixture;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.FarSites;

/// <summary>S22, S25 and O6 with whole silos, while the city runs.</summary>
public sealed class FarSiteTests
{
    [Fact]
    public async Task FarSite_WasAwayUntilTheLogsWereTrimmed_GetsChangesAndDeletions()
    {
        await using var sites = await StartFarAsync(silos: 2);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(key => sites["a"].Purse($"{key}").AddAsync(1)));
        await sites.FollowedAsync();
        sites.CutOffFarSite();
        await Task.WhenAll(
            Enumerable.Range(0, 20).Select(key => sites["a"].Purse($"{key}")).Select((p, i) => i < 10 ? p.ClearAsync() : p.AddAsync(1)));
        await Until.TrueAsync("the city to give up keeping entries", () =>
        {
            sites.Advance(TimeSpan.FromSeconds(1));
            return Enumerable.Range(0, 2).Select(silo => sites["a"].ServicesOf(silo).GetRequiredService<StrongStateRuntime>().Engine)
                .All(IsTrimmed);
        });

        sites.Heal();
        await sites.FollowedAsync();
        await sites.LoseCityAsync();
        await sites.PromoteAsync();

        Assert.Equal(
            Enumerable.Range(0, 20).Select(key => key < 10 ? 0L : 2),
            await Task.WhenAll(Enumerable.Range(0, 20).Select(key => sites["c"].AmountAsync($"{key}"))));

        static bool IsTrimmed(OwnershipEngine engine)
        {
            return engine.Read(silo => silo.Held.Values.All(held => held.Tail.Count == 0));
        }
    }

    [Fact]
    public async Task FarSite_LosesItsStoreWhileGroupsMove_IsFilledAgain()
    {
        await using var sites = await StartFarAsync();
        await sites["a"].Purse("x").AddAsync(7);
        var refusal = await Assert.ThrowsAsync<ConflictException>(() =>
            sites["a"].Grains.GetGrain<IStrongGroupGrain>(0).HandOverAsync(sites["c"].Id));

        sites["c"].LoseStore();
        for (var group = 0; group < Groups; group += 2)
            await sites["a"].Grains.GetGrain<IStrongGroupGrain>(group).HandOverAsync(sites["b"].Id);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(key => sites["a"].Purse($"{key}").AddAsync(1)));
        await sites.FollowedAsync();
        await sites.LoseCityAsync();
        await sites.PromoteAsync();

        Assert.Contains("far site", refusal.Message);
        Assert.Equal((7, 1), (await sites["c"].AmountAsync("x"), await sites["c"].AmountAsync("3")));
    }

    [Fact]
    public async Task Read_AllowsStalenessWhileTheCityIsLost_IsAnsweredByAFarSiloThatHasRestarted()
    {
        await using var sites = await StartFarAsync();
        await sites["a"].Purse("x").AddAsync(1);
        await sites.FollowedAsync();
        await Task.WhenAll(sites["a"].KillAsync(), sites["b"].KillAsync(), sites["c"].KillAsync());

        await sites["c"].StartAsync(Stop);
        await Until.AnswerAsync("the follower to begin", sites["c"].Grains.GetGrain<IFarSiteGrain>(0).GetAsync, s =>
            s.Trouble != "it is starting");
        RequestContext.Set(FarReadsAttribute.Bound, TimeSpan.FromHours(1));

        Assert.Equal((1, "c"), await sites["c"].Purse("x").ReadAsync());
    }

    [Fact]
    public async Task FarSite_StartedAsANearOne_IsRefusedUntilItsStoreIsEmpty()
    {
        await using var sites = await StartFarAsync();
        await sites["c"].StopAsync(Stop);
        sites["c"].Settings["FarSite:Site"] = "";

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => sites["c"].StartAsync(Stop));
        sites["c"].LoseStore();
        await sites["c"].StartAsync(Stop);

        Assert.Contains("empty the store", refusal.ToString());
        Assert.Empty((await sites.World.Arbiter.ListAsync("ownership/follower/", Stop)).Entries);
    }

    [Theory]
    [InlineData("FarSite:Site", "d", "this silo knows a, b, c")]
    [InlineData("Strong:Format", "1", "needs format 2")]
    [InlineData("FarSite:Interval", "00:10:00", "FarSite:Interval")]
    public async Task Settings_DoNotFitAFarSite_AreRefused(string key, string value, string remedy)
    {
        var options = Options();
        (options.Settings["FarSite:Site"], options.Settings[key]) = ("c", value);

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(options));

        Assert.Contains(remedy, refusal.Message);
    }

    [Fact]
    public void FarReads_ClassHasAnotherKindOfState_IsRefused()
    {
        Assert.Null(FarReads.FindProblem(typeof(Purse)));
        Assert.Contains("IStrongState", FarReads.FindProblem(typeof(Notice)));
    }
}
