using ActiveActive.Arbitration;
using ActiveActive.Silo;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Locality;

/// <summary>S32, S33: a request stays in one site.</summary>
public sealed class LocalityTests
{
    private const int Customers = 16;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Affinity_BothSitesOwnGroups_KeepsEachCustomerInOneAndFrontEndsGoThere()
    {
        await using var sites = await SharedSites.StartAsync(
            ("Strong:Groups", "2"), ("Strong:SiteGrace", "00:03:00"), ("Strong:Affinity", "prefix:/"));
        await sites.HandOverAsync();
        await sites.OwnerAsync();
        await using var frontEnd = await FrontEnds.StartAsync(sites);
        var (grains, served) = (frontEnd.Services.GetRequiredService<IClusterClient>(), new List<(string Site, int Attempts)>());

        for (var customer = 0; customer < Customers; customer++)
        {
            using var route = RouteScope.Begin(default);
            served.Add((await CallAsync(grains, $"c{customer}", $"c{customer}/order"), route.Attempts));
        }

        Assert.Equal(["a a", "b b"], served.Select(one => one.Site).Distinct().Order());
        // One redirect teaches the front end who owns the other group.
        Assert.Equal(Customers + 1, served.Sum(one => one.Attempts));
        Assert.Equal((Customers, 0), await CountAsync(sites));

        await CallAsync(grains, "c0", $"c{served.FindIndex(one => one.Site != served[0].Site)}/order");
        Assert.Equal((Customers + 1, 1), await CountAsync(sites));
        var caller = served[0].Site == "a a" ? sites.A : sites.B;
        Assert.Equal(1, Measured.Read(caller.Services, "activeactive.strong.calls")["test.InField,test.Declared,yes"]);

        sites.B.Settings["Strong:Affinity"] = "key";
        var refusal = await Assert.ThrowsAsync<StrongStateSetupException>(() => sites.B.AddSiloAsync(Stop));
        Assert.Contains("is 'key', but this installation's grains are grouped by 'prefix:/'", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task HomeSite_IsDeployedToARunningInstallation_GetsTheGroupsAndIsWhatFailbackReads()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => ScriptedSites.WithoutRebalancing(silo).AddMemoryGrainStorage(Paged.Provider));
        await CallAsync(sites.A.Grains, "x", "y");
        sites.A.Settings["Strong:HomeSite"] = sites.B.Settings["Strong:HomeSite"] = "b";

        await sites.A.StopAsync(Stop);
        await sites.A.StartAsync(Stop);
        await sites.OwnerAsync();
        await sites.B.StopAsync(Stop);
        await Until.TrueAsync("the group to prefer site b before it is there", () =>
            sites.A.Services.GetRequiredService<IGroupOwnership>().Find(new(0)) is { OwnerSite.Value: "a", PreferredSite.Value: "b" });
        var doctor = new HomeSiteConcerns(sites.A.Services);
        await Until.TrueAsync("site a to say that the group is away", () => doctor.Read().Any(one => one.Kind == "GroupsAwayFromHome"));
        await sites.B.StartAsync(Stop);

        await Until.TrueAsync("site b to own the group, and to be preferred", () =>
            sites.B.Services.GetRequiredService<IGroupOwnership>().Find(new(0)) is { IsServedHere: true, PreferredSite.Value: "b" });
        Assert.Empty(doctor.Read());
        Assert.Equal("2", await sites.A.Grains.Script<Declared>("y").AskAsync(grain => grain.IncrementAsync()));
    }

    /// <returns>The sites of a grain, and of another that it has write.</returns>
    private static Task<string> CallAsync(IGrainFactory grains, string first, string second) =>
        grains.Script<InField>(first).AskAsync(async caller => $"{SiteOf(caller)} "
            + await caller.Grains.Script<Declared>(second).AskAsync(async called =>
            {
                await called.IncrementAsync();
                return SiteOf(called);
            }));

    private static SiteId SiteOf(Grain grain) => grain.GrainContext.ActivationServices.GetRequiredService<ISiteIdentity>().Site;

    private static async Task<(long Calls, long Crossed)> CountAsync(ScriptedSites sites)
    {
        var silos = await Until.AnswerAsync(
            "both silos to report",
            () => Task.WhenAll(new[] { sites.A, sites.B }.Select(s => s.Grains.GetGrain<ICheckupGrain>(0).GetAsync())),
            said => said.All(site => site[0].Calls is not null));
        var pairs = silos.SelectMany(site => site[0].Calls!).ToArray();
        return (pairs.Sum(pair => pair.Calls), pairs.Sum(pair => pair.Crossed));
    }
}
