using ActiveActive.Arbitration;
using ActiveActive.Silo;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using ActiveActive.Tests.ManySites;
using Orleans.Concurrency;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.FarSites;

/// <summary>An amount that a far site may read from its copy.</summary>
[Alias("tests.IPurse")]
public interface IPurse : IGrainWithStringKey
{
    [Alias("Add")]
    Task<long> AddAsync(long amount, OperationId id = default);

    [Transaction(TransactionOption.Create), Alias("Pay")]
    Task PayAsync(string to, long amount);

    [Transaction(TransactionOption.Join), Alias("Receive")]
    Task ReceiveAsync(long amount);

    [Alias("Clear")]
    Task ClearAsync();

    /// <summary>The amount, and the site that ran the call.</summary>
    [ReadOnly, Alias("Read")]
    Task<(long Amount, string Site)> ReadAsync();
}

[GrainType("tests.purse"), FarReads]
internal sealed class Purse([StrongState("purse")] IStrongState<Coins> coins, ISiteIdentity site) : Grain, IPurse
{
    public Task<long> AddAsync(long amount, OperationId id) => coins.UpdateAsync(now => now.Amount += amount, id);

    public async Task PayAsync(string to, long amount)
    {
        await ReceiveAsync(-amount);
        await GrainFactory.GetGrain<IPurse>(to).ReceiveAsync(amount);
    }

    public Task ReceiveAsync(long amount) => coins.UpdateAsync(now => now.Amount += amount);

    public Task ClearAsync() => coins.ClearAsync();

    public Task<(long Amount, string Site)> ReadAsync() => coins.ReadAsync(now => (now.Amount, site.Site.Value));
}

internal sealed class Coins
{
    public long Amount { get; set; }
}

/// <summary>What the tests of two near sites and a far one share.</summary>
internal static class FarFixture
{
    public static async Task<TestSites> StartFarAsync(
        int silos = 1, Action<ISiloBuilder>? configure = null, params (string Key, string Value)[] settings)
    {
        var options = Options();
        foreach (var (key, value) in settings) options.Settings[key] = value;
        (options.Silos, options.Settings["FarSite:Interval"], options.Settings["FarSite:LongestPause"]) =
            (silos, "00:00:00.05", "00:00:05");
        var sites = await TestSites.StartAsync(["a", "b", "c:far"], configure, options, Stop);
        await sites["a"].InSyncAsync("ab");
        await sites.FollowedAsync();

        // A new site gets onto a silo's list with the first listing after their link is up, and has no subscribers before.
        foreach (var near in new[] { sites["a"], sites["b"] })
            await Until.TrueAsync("the city to list site c", () => near.Services.GetRequiredService<ISiteList>().Includes(sites["c"].Id));
        return sites;
    }

    public static IPurse Purse(this TestSite site, string key) => site.Grains.GetGrain<IPurse>(key);

    public static async Task<long> AmountAsync(this TestSite site, string key) => (await site.Purse(key).ReadAsync()).Amount;

    /// <summary>Waits until the far site has a cut with everything that was acknowledged before this call.</summary>
    public static async Task FollowedAsync(this TestSites sites)
    {
        var (far, began) = (sites["c"], sites["c"].Clock.GetTimestamp());
        await Until.HoldsAsync("site c to record a later cut", async () =>
        {
            var waited = far.Clock.GetElapsedTime(began);
            var standing = await far.Grains.GetGrain<IFarSiteGrain>(0).GetAsync();
            return standing.Age < waited ? null : $"{standing}";
        });
    }

    public static void CutOffFarSite(this TestSites sites)
    {
        sites.Cut("a", "c");
        sites.Cut("b", "c");
    }

    /// <summary>Promotes site c, and waits until it serves.</summary>
    public static async Task PromoteAsync(this TestSites sites)
    {
        await sites.PromoteAsync(progress: null, Stop);
        await sites["c"].InSyncAsync("c");
    }
}
