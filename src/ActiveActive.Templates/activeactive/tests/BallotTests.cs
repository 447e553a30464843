using ActiveActive;
using ActiveActive.Testing;
using Xunit;

public sealed class BallotTests
{
    // As in appsettings.json, which these silos do not read.
    private static Task<TwoSites> StartAsync() =>
        TwoSites.StartAsync(options: new() { LikeProduction = true, Settings = { ["Sharing:Default"] = "Strong" } });

    [Fact]
    public async Task Votes_CastWhileTheSitesAreCutApart_AllCount()
    {
        await using var sites = await StartAsync();

        sites.Cut();
        await sites.A.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("ann"));
        await sites.B.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("bob"));
        sites.Heal();
        await sites.SettledAsync();                 // what was written in one site is in the other

        Assert.Equal(3, await sites.A.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("eve")));
    }

    [Fact]
    public async Task Seats_TakenWhileASiteDies_AreSoldOnce()
    {
        await using var sites = await StartAsync();
        var history = new CallHistory();

        var selling = SellAsync(sites.B, history);
        await SellAsync(sites.A, history);
        await sites.A.KillAsync();
        sites.Advance(TimeSpan.FromMinutes(1));     // its lease ends, and the other site takes over
        await selling;
        await SellAsync(sites.B, history);

        Assert.Null(history.FindAnomaly());
    }

    private static async Task SellAsync(TestSite site, CallHistory history)
    {
        for (var i = 0; i < 20; i++)
            await history.AddAsync("sold", 1, async () =>
                100 - await site.Grains.GetGrain<ISeats>("hall").Take(1, OperationId.Parse($"{Guid.NewGuid()}")));
    }
}
