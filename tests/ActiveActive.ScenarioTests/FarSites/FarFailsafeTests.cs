using ActiveActive.Arbitration;
using ActiveActive.Testing;
using ActiveActive.Tests.Strong;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.FarSites.FarFixture;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.FarSites;

/// <summary>S6, S23: a city without its arbiter, beside a far site that could be promoted.</summary>
public sealed class FarFailsafeTests
{
    [Fact]
    public async Task City_WithoutItsArbiter_IsFollowedAndRefusesAPromotion()
    {
        await using var sites = await StartInOutageAsync();
        var promotion = new FarPromotion(sites.World.FarArbiter, sites["c"].Id, TimeSpan.FromDays(1), new CutClock(sites));
        var state = await promotion.LookAsync(Stop);

        var refusal = await Assert.ThrowsAsync<ConflictException>(() => promotion.RequireNoNewCutsAsync(state.Cut!, Stop));

        Assert.Contains("the city is running", refusal.Message);
    }

    [Fact]
    public async Task Heartbeats_FarArbiterIsSilentToo_End()
    {
        await using var sites = await StartInOutageAsync();
        var (arbiter, engine) = (ArbiterOf(sites["a"]), sites["a"].Services.GetRequiredService<StrongStateRuntime>().Engine);
        sites.World.FarArbiter.OnCall = _ => ArbiterFault.Refuse;

        sites.Advance(engine.Options.Timings.ChallengerSpan);

        Assert.False(arbiter.StillDecides(engine.Read(silo => silo.Machine.SessionRevision)));
        await Until.TrueAsync("the city to stop", () => !engine.Reports.Snapshot().Groups.Any(group => group.IsServedHere));
    }

    [Fact]
    public async Task Heartbeats_FarSiteIsPromoted_End()
    {
        await using var sites = await StartInOutageAsync();
        var session = sites["a"].Services.GetRequiredService<IOwnership>().Read(silo => silo.Machine.SessionRevision);

        await sites.PromoteAsync();

        await Until.TrueAsync("the city to hear of it", () => ArbiterOf(sites["a"]).Known!.Generation > 0);
        Assert.False(ArbiterOf(sites["a"]).StillDecides(session));
    }

    private static SwitchingArbiter ArbiterOf(TestSite site) => site.Services.GetRequiredService<SwitchingArbiter>();

    private static async Task<TestSites> StartInOutageAsync()
    {
        var sites = await StartFarAsync();
        var amount = 0;
        sites.World.Arbiter.OnCall = _ => ArbiterFault.Refuse;
        await ArbiterOutage.PassLeasesAsync(sites, async () =>
        {
            foreach (var site in sites.All) Assert.Equal(++amount, await site.Purse("x").AddAsync(1));
            await sites.FollowedAsync();
        });
        return sites;
    }

    /// <summary>Each wait lasts until the far site has recorded another write.</summary>
    private sealed class CutClock(TestSites sites) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, LastResort.Limit, period);
            FireAsync().Ignore();
            return timer;

            async Task FireAsync()
            {
                await sites["a"].Purse("x").AddAsync(1);
                await sites.FollowedAsync();
                timer.Change(TimeSpan.Zero, period);
            }
        }
    }
}
