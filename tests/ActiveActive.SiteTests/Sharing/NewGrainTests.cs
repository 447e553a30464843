using ActiveActive.Tests.Habits;
using static ActiveActive.Tests.Export.MovingOut;
using static ActiveActive.Tests.Sharing.MovingIn;

namespace ActiveActive.Tests.Sharing;

/// <summary>S37: on default settings, an application with a database starts new grains while a site is lost.</summary>
public sealed class NewGrainTests
{
    [Fact]
    public async Task OneDatabase_ThatCannotBeListed_ServesOldAndNewGrainsAndStreamsWithoutTheOtherSite()
    {
        var database = new MemoryDatabase();
        Put(database, "old", 5);
        await using var sites = await StartAsync(database, database);
        await Until.TrueAsync("site b to hear that the other providers have nothing", () => !NeededByB(sites).Any());

        await sites.LoseAAsync();

        Assert.Equal(("6", "1"), (await IncrementAsync(sites.B.Grains, "old"), await IncrementAsync(sites.B.Grains, "new")));
        await sites.B.Grains.Script<Bare>("publisher").DoAsync(g => News(g).OnNextAsync(1));
        Assert.Empty((await sites.B.Grains.GetGrain<INewKeysGrain>(0).TouchAsync()).Refusals);
        Assert.Equal(0, database.Writes);
    }
}
