using ActiveActive.Testing;
using ActiveActive.Tests.FarSites;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Strong;

/// <summary>S28.</summary>
public sealed class CopyTests
{
    [Fact]
    public async Task States_VanishFromOneStore_AreReportedServedAndRepaired()
    {
        await using var sites = await ScriptedSites.StartAsync(1, ("Strong:ScrubStatesPerSecond", "0"));
        TestSite[] both = [sites.A, sites.B];
        await Task.WhenAll(Enumerable.Range(0, 40).Select(key => sites.A.Purse($"{key}").AddAsync(5)));
        Assert.Equal(40, (await Copies.CompareAsync(both)).Compared[StrongKinds.States]);

        await sites.B.DamageAsync("purse", _ => []);
        var found = await Copies.CompareAsync(both);
        Assert.Equal((40, "site b lacks it"), (found.Differing, found.Differences[0].How));

        await sites.HandOverAsync();
        Assert.Equal((6, 5), (await sites.B.Purse("0").AddAsync(1), await sites.B.AmountAsync("1")));
        Assert.InRange((await Copies.CompareAsync(both, repairs: true)).Repaired, 38, 39);
        Assert.False((await Copies.CompareAsync(both)).HasFailed);
        await sites.A.StopAsync(TestContext.Current.CancellationToken);
        Assert.Equal(5, await sites.B.AmountAsync("39"));
    }
}
