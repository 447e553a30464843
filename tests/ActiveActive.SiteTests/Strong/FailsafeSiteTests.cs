using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Placement;
using ActiveActive.Tests.Sharing;

namespace ActiveActive.Tests.Strong;

/// <summary>S6, F10.</summary>
public sealed class FailsafeSiteTests
{
    [Fact]
    public async Task Grains_ArbiterIsAwayAndASiloStarts_FailNoCallAndStayActive()
    {
        await using var sites = await GuestSites.StartAsync();
        Script<Declared>[] scripts = [sites.Grains.Script<Declared>("holder"), sites.Grains.Script<Declared>("guest")];
        var guest = await sites.ActivateAsync(sites.Guest, sites.Sites.A.Grains.Script<Declared>("guest"));
        var rounds = 0;

        sites.Sites.A.Memory.Arbiter.OnCall = _ => ArbiterFault.Refuse;
        await ArbiterOutage.PassLeasesAsync(sites.Sites.Sites.Sites, CallAsync);
        var starting = sites.Sites.B.AddSiloAsync(TestContext.Current.CancellationToken);
        await ArbiterOutage.PassLeasesAsync(sites.Sites.Sites.Sites, CallAsync);

        Assert.False(starting.IsCompleted);
        sites.Sites.A.Memory.Arbiter.OnCall = null;
        await starting.WaitAsync(LastResort.Limit);
        await CallAsync();
        Assert.Equal("True", await scripts[1].ReadAsync(g => g == guest));

        async Task CallAsync()
        {
            rounds++;
            foreach (var script in scripts) Assert.Equal($"{rounds}", await script.AskAsync(g => g.IncrementAsync()));
            Assert.Equal("1", await sites.Grains.Script<Declared>($"new {rounds}").AskAsync(g => g.IncrementAsync()));
        }
    }
}
