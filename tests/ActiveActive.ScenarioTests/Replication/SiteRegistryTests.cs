using ActiveActive.Replication;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Replication;

/// <summary>G3: without its list of sites, a site would collect tombstones unconfirmed, and ship large changes to nobody.</summary>
public sealed class SiteRegistryTests
{
    [Fact]
    public async Task Store_EmptiedUnderRunningSilos_ForgetsNoSite()
    {
        await using var sites = await TwoSites.StartAsync();
        var connection = sites.A.Services.GetRequiredService<StoreConnection>();
        var registry = sites.A.Services.GetRequiredService<SiteRegistry>();
        var audits = new TaskCompletionSource();
        connection.Store.Stores[0].Vouched = new(audits.Task);

        sites.A.Memory.Store.Lose();
        await connection.Store.Data.Session.ReadmitAsync(default);
        var others = await registry.OthersAsync();
        audits.SetResult();

        Assert.Equal([sites.B.Id], others);
        await Until.AnswerAsync("both sites are registered again", () => registry.ListAsync(), known => known.Count == 2);
    }
}
