using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Placement;

/// <summary>S12: what another silo's stop does to the silo that stays.</summary>
public sealed class StayingSiloTests
{
    [Fact]
    public async Task Transaction_WhoseGrainsHadTheirEntriesInTheStoppingSilo_Commits()
    {
        await using var sites = await GuestSites.StartAsync();

        // So many that each silo keeps some of their entries.
        string[] keys = [.. Enumerable.Range(0, 24).Select(key => $"{key}")];
        var accounts = Array.ConvertAll(keys, sites.Grains.Script<Owned>);
        var (locked, stopped) = (new Signal(), new Signal());
        var transfer = sites.Grains.Script<Bare>("teller").TransactAsync(async teller =>
        {
            foreach (var key in keys) await teller.Grains.Script<Owned>(key).TransactAsync(account => account.IncrementAsync());
            locked.SetResult();
            await stopped.WaitAsync();
            return "committed";
        });
        await locked.WaitAsync();

        await sites.Sites.A.StopSiloAsync(sites.Guest, TestContext.Current.CancellationToken);
        var directory = SiloInternals.LocatorsOf(sites.Sites.A.ServicesOf(sites.Holder));
        foreach (var id in accounts.Select(account => account.Grain.GetGrainId()))
            await Until.AnswerAsync($"the directory to have {id}", () => directory(id.Type).Lookup(id).AsTask(), at => at is not null);
        stopped.SetResult();

        Assert.Equal("committed", await transfer);
        Assert.All(await Task.WhenAll(accounts.Select(account => account.AskAsync(g => g.IncrementAsync()))), n => Assert.Equal("2", n));
    }
}
