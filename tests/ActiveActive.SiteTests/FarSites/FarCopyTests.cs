using ActiveActive.Arbitration;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using ActiveActive.Tests.ManySites;
using ActiveActive.Traffic;
using static ActiveActive.Tests.FarSites.FarFixture;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.FarSites;

/// <summary>S22, S25, O6: no write waits for the far copy, and reads know how far it is behind.</summary>
public sealed class FarCopyTests
{
    [Fact]
    public async Task StrongWrite_FarSiteIsCutOff_DoesNotWaitAndIsCountedAsAtRisk()
    {
        await using var sites = await StartFarAsync();
        Assert.Equal(1, await sites["c"].Purse("x").AddAsync(1));
        await Until.AnswerAsync("nothing to be at risk", () => LossAsync(sites["a"]), loss => loss == 0);
        sites.CutOffFarSite();

        for (var i = 0; i < 3; i++) await sites["b"].Purse("x").AddAsync(1);

        Assert.Equal(3, await LossAsync(sites["a"]));
        await sites["a"].InSyncAsync("ab");
        sites.Heal();
        await Until.AnswerAsync("nothing to be at risk again", () => LossAsync(sites["a"]), loss => loss == 0);
    }

    [Fact]
    public async Task Read_AllowsStaleness_IsAnsweredFromTheCopyOnlyWithinItsBoundAndSession()
    {
        await using var sites = await StartFarAsync();
        using var host = await ConnectAsync(sites, home: "c");
        var client = host.Services.GetRequiredService<IMultiClusterClient>();
        await client.GetGrain<IPurse>("x").AddAsync(1);
        await client.GetGrain<ITill>(1).AddAsync(OperationId.Parse("1"));
        await sites.FollowedAsync();
        // The follower can record no further cut, and calls still pass.
        sites.World.FarArbiter.OnCall = change => change is null ? ArbiterFault.None : ArbiterFault.Refuse;
        SessionMarks marks;
        using (var session = SessionScope.Begin())
        {
            await client.GetGrain<IPurse>("x").AddAsync(1);
            await client.GetGrain<ITill>(1).AddAsync(OperationId.Parse("2"));
            marks = session.Marks;
        }

        sites.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal((1, "c"), await ReadAsync(TimeSpan.FromHours(1)));
        Assert.Equal((2, "a"), await ReadAsync(TimeSpan.FromSeconds(5)));
        Assert.Equal((2, "a"), await client.GetGrain<IPurse>("x").ReadAsync());
        using (SessionScope.Begin(marks)) Assert.Equal((2, "a"), await ReadAsync(TimeSpan.FromHours(1)));
        using (RouteScope.Begin(new() { MaxStaleness = TimeSpan.FromHours(1) }))
            Assert.Equal(2, await client.GetGrain<ITill>(1).ReadAsync());

        async Task<(long, string)> ReadAsync(TimeSpan bound)
        {
            using var route = RouteScope.Begin(new() { MaxStaleness = bound });
            return await client.GetGrain<IPurse>("x").ReadAsync();
        }
    }

    private static async Task<long> LossAsync(TestSite owner)
    {
        var groups = await Task.WhenAll(Enumerable.Range(0, Groups).Select(g => owner.Grains.GetGrain<IStrongGroupGrain>(g).GetAsync()));
        return groups.All(group => group.Loss!.IsComplete) ? groups.Sum(group => group.Loss!.Writes) : -1;
    }
}
