using ActiveActive.Operations;
using ActiveActive.Testing;
using ActiveActive.Tests.FarSites;
using ActiveActive.Tests.ManySites;
using ActiveActive.Tests.Sharing;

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

    [Fact]
    public async Task Worker_NeverFinishesItsFlush_IsCounted()
    {
        using var log = new TestLog();
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => silo.AddMemoryGrainStorage(Paged.Provider).Services.AddSingleton(log.Of("silo")), ("Silo:ShutdownTimeout", "3s"));
        await sites.B.Grains.Script<PageWorker>("x").ReadAsync(g => g.OnDeactivate = () => new Signal().Task);

        await sites.B.StopAsync();

        Assert.Contains("did not deactivate in time to flush: 1", log.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Worker_TimeRunsOutDuringItsFlushOrBefore_IsCounted(bool isLastSilo)
    {
        using var log = new TestLog();
        using var time = new CancellationTokenSource();
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => silo.AddMemoryGrainStorage(Paged.Provider).Services.AddSingleton(log.Of("silo")));
        if (isLastSilo) await sites.A.StopAsync();
        await sites.B.Grains.Script<PageWorker>("x")
            .ReadAsync(g => g.OnDeactivate = () => Task.WhenAll(time.CancelAsync(), new Signal().Task));

        // The last silo flushes only once the host's other services have stopped.
        sites.B.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(time.Cancel);
        await sites.B.StopAsync(time.Token);

        Assert.Contains("did not deactivate in time to flush: 1", log.ToString(), StringComparison.Ordinal);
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
