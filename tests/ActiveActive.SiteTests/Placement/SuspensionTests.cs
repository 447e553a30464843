using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;

namespace ActiveActive.Tests.Placement;

/// <summary>S34, S35: a lapsed lease suspends grains, in their holder and in its guests.</summary>
public sealed class SuspensionTests
{
    [Fact]
    public async Task Grains_ArbiterIsAwayForMoreThanALease_WaitAndGoOn()
    {
        // Format 1 has no heartbeats.
        await using var sites = await GuestSites.StartAsync(silo => silo.Configure<StrongStateOptions>(strong => strong.Format = 1));
        var grains = sites.Sites.A.Grains;
        Script<Declared>[] scripts = [grains.Script<Declared>("holder"), grains.Script<Declared>("guest")];
        var before = await Task.WhenAll(scripts.Select((script, silo) => sites.ActivateAsync(silo, script)));
        var resident = await sites.ActivateAsync(sites.Holder, grains.Script<Owned>("resident"));
        Scripted[] bound =
        [
            await sites.ActivateAsync(sites.Guest, grains.Script<Declared>("bound")),
            await sites.ActivateAsync(sites.Holder, grains.Script<Owned>("bound")),
        ];
        var tokens = Array.ConvertAll(bound, grain => grain.GetOwnershipLost());

        sites.Sites.A.Memory.Arbiter.OnCall = _ => ArbiterFault.Refuse;
        sites.Sites.Sites.Advance(TimeSpan.FromMinutes(4));
        var calls = Array.ConvertAll(scripts, script => script.AskAsync(g => g.IncrementAsync()));

        // Those that watch their lease have to stop before another site could start them.
        await Until.TrueAsync("the tokens to be cancelled", () => tokens.All(token => token.IsCancellationRequested));
        await Task.WhenAll(bound.Select(grain => grain.GrainContext.Deactivated)).WaitAsync(LastResort.Limit);
        Assert.DoesNotContain(calls, call => call.IsCompleted);
        sites.Sites.A.Memory.Arbiter.OnCall = null;

        Assert.Equal(["1", "1"], await Task.WhenAll(calls));
        Assert.Equal(["True", "True"], await Task.WhenAll(scripts.Select((script, silo) => script.ReadAsync(g => g == before[silo]))));
        Assert.Equal("True", await grains.Script<Owned>("resident").ReadAsync(g => g == resident));
        Assert.Equal("False", await grains.Script<Owned>("bound").ReadAsync(g => g.Sheet.OwnershipLost.IsCancellationRequested));
    }
}
