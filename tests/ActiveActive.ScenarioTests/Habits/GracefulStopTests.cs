using ActiveActive.Operations;
using ActiveActive.Testing;
using ActiveActive.Tests.FarSites;
using ActiveActive.Tests.ManySites;

namespace ActiveActive.Tests.Habits;

/// <summary>S27: a graceful stop finishes its work, or says what it has left.</summary>
public sealed class GracefulStopTests
{
    [Theory]
    [InlineData(false, "1m", 0)]
    [InlineData(true, "200ms", 3)]
    public async Task Silo_Stops_TellsInItsLogAndExitCodeWhetherWorkIsLeft(bool isStuck, string patience, int expected)
    {
        using var log = new TestLog();

        var exitCode = await HostProgram.RunAsync([], new("test", "", []), async _ =>
        {
            await using var sites = await ScriptedSites.StartAsync(
                silo => silo.Services.AddSingleton(log.Of("silo")), silos: 1, ("Strong:DeactivationTimeout", patience));
            await sites.A.Grains.Script<MovedIn>("x").ReadAsync(g => g.OnDeactivate = isStuck ? () => new Signal().Task : g.IncrementAsync);
            await sites.A.StopAsync();
        });

        Assert.Equal((expected, isStuck), (exitCode, log.ToString().Contains("did not deactivate in time to save: 1")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task City_StopsInOrder_LeavesItsFarSiteCompleteOrSaysSo(bool isCutOff)
    {
        using var log = new TestLog();
        var options = SiteFixture.Options();
        options.Log = log;
        (options.Settings["Silo:ShutdownTimeout"], options.Settings["Strong:DeactivationTimeout"]) = ("3m", "1m");
        (options.Settings["FarSite:Interval"], options.Settings["Strong:PeerSilence"]) = ("3s", "5s");
        await using var sites = await TestSites.StartAsync(["a", "b", "c:far"], options: options);
        await sites["a"].InSyncAsync("ab");
        await sites.FollowedAsync();
        await sites["a"].Grains.Script<MovedIn>("x").ReadAsync(g => g.OnDeactivate = g.IncrementAsync);
        if (isCutOff) sites.CutOffFarSite();

        await Task.WhenAll(sites["a"].StopAsync(), sites["b"].StopAsync());

        await sites.PromoteAsync();
        Assert.Equal(isCutOff, log.ToString().Contains("strong writes that the far site may lack", StringComparison.Ordinal));
        Assert.Equal(isCutOff ? "0" : "1", await sites["c"].Grains.Script<MovedIn>("x").ReadAsync(g => g.Sheet.State.Count));
    }
}
