using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Testing;
using ActiveActive.Tests.Replication;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.ManySites.SiteFixture;

namespace ActiveActive.Tests.ManySites;

/// <summary>G2: a collection of tombstones that broke off after one site does not leave the sites different.</summary>
public sealed class RetiredLivesTests
{
    [Fact]
    public async Task RetiredLife_ThatOneSitesGrainHasForgotten_IsLearnedByComparing()
    {
        var options = Options();
        options.Settings["Replication:ComparePeriod"] = "00:00:02";
        await using var sites = await TestSites.StartAsync(["a", "b"], options: options, cancellationToken: Stop);
        var (a, b) = (Part<StoreConnection>(sites["a"]), Part<StoreConnection>(sites["b"]));
        var (atA, atB) = (sites["a"].Grains.GetGrain<IWordsGrain>("x"), sites["b"].Grains.GetGrain<IWordsGrain>("x"));
        await atA.Add("old", default, Ack.Remote);
        await atB.Remove("old");
        await atB.Add("new", default, Ack.Remote);
        var partition = b.Keys.PartitionFor(atB.GetGrainId().ToString());
        await WholeAsync(sites, partition);
        var key = Assert.Single(await b.Store.ListGrainsAsync(partition, "", 2, Stop));
        var lives = (await LivesAsync(b, key)).OfSite(sites["a"].Id);
        Assert.False(lives.IsEmpty);

        var tombstones = Part<LocalTombstones>(sites["b"]);
        Assert.True(await tombstones.RetireAsync(partition, b.Store.IncarnationOf(partition), lives, [key], Stop));

        await Until.AnswerAsync("site a to forget the life", () => LivesAsync(a, key), left => !left.Covers(lives));
        Assert.Equal(["new"], await atA.Read());
    }

    private static T Part<T>(TestSite site) where T : class => site.Services.GetRequiredService<T>();

    private static async Task<LifeSet> LivesAsync(StoreConnection site, string key) =>
        LifeSet.Of(CausalContext.Peek((await site.Store.ReadStateAsync(key, Stop)).State).Lives.ToArray());

    /// <summary>A site that is being filled would ask for the lives anyway.</summary>
    private static Task<bool[]> WholeAsync(TestSites sites, int partition) => Task.WhenAll(sites.All.Select(site => Until.AnswerAsync(
        $"site {site.Id} to lack nothing",
        () => Part<LocalTombstones>(site).IsWholeAsync(partition, [.. Part<ReplicationPeers>(site).All], Stop),
        isWhole => isWhole)));
}
