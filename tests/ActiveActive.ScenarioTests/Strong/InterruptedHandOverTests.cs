using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Placement;
using ActiveActive.Tests.Sharing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Strong;

/// <summary>S6: the arbiter records a handover, and its target never hears so from there.</summary>
public sealed class InterruptedHandOverTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task HandOver_ToASiloWithoutTheArbiter_IsCompleted(bool isInSite)
    {
        await using var sites = await GuestSites.StartAsync();
        var (a, b) = (sites.Sites.A, sites.Sites.B);
        var script = sites.Grains.Script<Declared>("x");
        await script.AskAsync(g => g.IncrementAsync());
        var target = isInSite ? sites.RuntimeOf(sites.Guest) : b.Services.GetRequiredService<StrongStateRuntime>();
        a.Memory.Arbiter.OnCall = change => change is null ? ArbiterFault.Refuse : ArbiterFault.None;

        await a.Grains.GetGrain<IStrongGroupGrain>(0).HandOverAsync(target.Site).WaitAsync(LastResort.Limit);
        a.Memory.Arbiter.OnCall = _ => ArbiterFault.Refuse;
        sites.Sites.Sites.Advance(target.Engine.Options.Timings.HolderSpan / 2);

        await Until.TrueAsync("the target to serve", () => target.Find(new(0)) is { IsServedHere: true });
        Assert.Equal("2", await script.AskAsync(g => g.IncrementAsync()));
    }
}
