using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.ManySites;

/// <summary>O5: a site is added and removed while callers work.</summary>
public sealed class AddedSiteTests
{
    private long _writes;

    [Fact]
    public async Task Site_AddedFilledAndRemovedUnderWrites_FailsNoCallAndHasEverything()
    {
        await using var sites = await TestSites.StartAsync(["a", "b"], later: ["c"], configure: null, Options(), Stop);
        var (a, b, c) = (sites["a"], sites["b"], sites["c"]);
        await a.InSyncAsync("ab");

        await WritingAsync(b, Ack.Local, () => RestartAsync(a, b, c));
        await a.InSyncAsync("ab");
        await WritingAsync(a, Ack.Local, () => RestartAsync(b, a, c));
        await b.InSyncAsync("ab");
        await WritingAsync(a, Ack.Remote, async () =>
        {
            await c.StartAsync(Stop);
            foreach (var site in sites.All) await site.InSyncAsync("abc");
            await c.WhenCompleteAsync(a.Id, Stop);
            await sites.OwnAllAsync("c");
        });
        await sites.SettledAsync(Stop);
        Assert.Equal((_writes, _writes), await ReadAsync(c));

        await WritingAsync(b, Ack.Remote, async () =>
        {
            await sites.OwnAllAsync("a");
            foreach (var site in new[] { a, b }) await site.Operator().RemoveSiteAsync(c.Id, "kim", "closed");
            await a.InSyncAsync("ab");
            await c.KillAsync();
        });
        await WritingAsync(b, Ack.Local, () => RestartAsync(a, b));
        await sites.SettledAsync(Stop);
        Assert.Equal((_writes, _writes), await ReadAsync(a));
    }

    private static async Task<(long Strong, long Replicated)> ReadAsync(TestSite site) =>
        (await site.Grains.GetGrain<ITill>(1).ReadAsync(), await site.Grains.GetGrain<ITally>(1).ReadAsync());

    /// <summary>Sends each call once, before, during and after a change.</summary>
    private async Task WritingAsync(TestSite site, Ack ack, Func<Task> change)
    {
        await WriteAsync();
        var changing = change();
        while (!changing.IsCompleted) await WriteAsync();
        await changing;
        await WriteAsync();

        async Task WriteAsync()
        {
            var id = OperationId.Parse($"{++_writes}");
            Assert.Equal(_writes, await site.Grains.GetGrain<ITill>(1).AddAsync(id));
            await site.Grains.GetGrain<ITally>(1).AddAsync(id);
            await site.Notice($"{_writes % 100}").PostAsync($"{_writes}", (int)ack);
        }
    }
}
