using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using ActiveActive.Traffic;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.ManySites;

/// <summary>T3: when one of three sites is lost, the other two go on as a pair.</summary>
public sealed class LostSiteTests
{
    [Fact]
    public async Task Ack_OneOfTheOtherSitesIsDown_AnyRemoteSucceedsAndRemoteDoesNot()
    {
        await using var sites = await StartAsync();
        await sites["b"].KillAsync();

        await sites["a"].Notice().PostAsync("one", (int)Ack.AnyRemote);
        var confirmed = await sites["c"].Notice().ReadAsync();
        var toAll = await GivenUpAsync(sites, sites["a"].Notice().PostAsync("two", (int)Ack.Remote));
        await sites["c"].KillAsync();
        var toAny = await GivenUpAsync(sites, sites["a"].Notice().PostAsync("three", (int)Ack.AnyRemote));

        Assert.Equal("one", confirmed);
        Assert.Contains("site b did not confirm", toAll.Message, StringComparison.Ordinal);
        Assert.Equal(CallOutcome.Applied, toAny.Outcome);
    }

    [Fact]
    public async Task Session_ThirdSiteIsCutOff_MovesToTheSiteThatHasItsWritesAndNotToThatOne()
    {
        await using var sites = await StartAsync();
        using var host = await ConnectAsync(sites);
        var notice = host.Services.GetRequiredService<IMultiClusterClient>().GetGrain<INotice>("x");
        sites.Cut("a", "c");
        sites.Cut("b", "c");
        using var session = SessionScope.Begin();
        using (RouteScope.Begin(new() { Pin = sites["a"].Id })) await notice.PostAsync("mine", (int)Ack.Local);
        var marks = session.Marks;

        var inB = await Until.AnswerAsync("site b to be known to have the write", () => ReadAsync("b"), read => !read.IsBehind);
        var inC = await ReadAsync("c");

        Assert.Equal(("mine", false), inB);
        Assert.Equal(("", true), inC);

        async Task<(string Text, bool IsBehind)> ReadAsync(string site)
        {
            using var later = SessionScope.Begin(marks);
            using var route = RouteScope.Begin(new() { PreferSite = sites[site].Id });
            return (await notice.ReadAsync(), later.Behind is not null);
        }
    }

    [Fact]
    public async Task BoundedRead_ARemovedSiteStillServesBehindACutLink_IsNotAnsweredWithoutItsWrites()
    {
        await using var sites = await StartAsync();
        using var host = await ConnectAsync(sites);
        await sites["a"].Operator().RemoveSiteAsync(sites["c"].Id, "kim", "closing");
        sites.Cut("a", "c");
        sites.Cut("b", "c");
        await Until.AnswerAsync("site a to leave c out of its watermarks", () =>
        {
            sites.Advance(TimeSpan.FromSeconds(1));
            return Watermarks.AskAsync(sites["a"].Grains, sites["a"].Memory.Others);
        }, marks => marks is [{ Time: not null }]);
        await sites["c"].Notice().PostAsync("only in c", (int)Ack.Local);

        // Long enough for b's watermark, so that only c can be the reason.
        using var route = RouteScope.Begin(new() { Pin = sites["a"].Id, MaxStaleness = TimeSpan.FromDays(1) });
        var read = host.Services.GetRequiredService<IMultiClusterClient>().GetGrain<INotice>("x").ReadAsync();

        Assert.Contains("have not reported", (await Assert.ThrowsAsync<SiteUnavailableException>(() => read)).Message);
    }

    [Fact]
    public async Task Watermark_OfAllSites_WaitsForTheOneThatIsCutOff()
    {
        await using var sites = await StartAsync();
        sites.Cut("a", "c");
        await sites["a"].Notice().PostAsync("mine", (int)Ack.Local);

        await sites.SettledAsync([sites["a"], sites["b"]], Stop);

        Assert.Null(await sites["a"].Grains.GetGrain<ISettledGrain>(0).GetAsync());
    }

    [Fact]
    public async Task ChangeTooLargeForTheHub_OneSiteIsDown_ReachesTheOther()
    {
        await using var sites = await StartAsync();
        await sites["b"].KillAsync();
        // Past the comparisons that a lost site causes: they would carry it too.
        for (var minute = 0; minute < 3; minute++)
        {
            sites.Advance(TimeSpan.FromMinutes(1));
            await sites.SettledAsync(Stop);
        }

        var text = string.Concat(Enumerable.Range(0, 200_000));

        await sites["a"].Notice().PostAsync(text, (int)Ack.Local);

        await Until.AnswerAsync("site c to get it", async () => (await sites["c"].Notice().ReadAsync()).Length, got => got == text.Length);
    }

    private static async Task<RemoteAcknowledgementException> GivenUpAsync(TestSites sites, Task write)
    {
        await Until.TrueAsync("the write to give up", () =>
        {
            sites.Advance(TimeSpan.FromSeconds(1));
            return write.IsCompleted;
        });
        return await Assert.ThrowsAsync<RemoteAcknowledgementException>(() => write);
    }
}
