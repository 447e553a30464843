using ActiveActive.Replication;

namespace ActiveActive.Tests.Replication;

/// <summary>G3, O1: emptied grains are forgotten in both sites, and their data never returns.</summary>
public sealed class TombstoneTests
{
    private static readonly Dictionary<string, string> Soon = new() { ["Replication:TombstoneAge"] = "00:00:01" };

    [Fact]
    public async Task Grains_EmptiedInEitherSite_AreForgottenInBothAndMadeAgain()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: Soon);
        for (var i = 0; i < 20; i++) await Words(sites.A, i).Add("apple", default, Ack.Local);
        await sites.UntilIdenticalAsync();
        for (var i = 0; i < 20; i++) await Words(i % 2 == 0 ? sites.A : sites.B, i).Remove("apple");

        await UntilGoneAsync(sites);
        await Task.WhenAll(Words(sites.A, 3).Add("pear", default, Ack.Local), Words(sites.B, 3).Add("plum", default, Ack.Local));

        await ReplicatedSites.UntilAsync("both words are in both sites", async () =>
            (await Words(sites.A, 3).Read()).SequenceEqual(["pear", "plum"])
            && (await Words(sites.B, 3).Read()).SequenceEqual(["pear", "plum"]));
        await sites.UntilIdenticalAsync();
        var report = await sites.A.Operations.GetReportAsync();
        Assert.Equal(1, report.Store.Grains);
        Assert.InRange(report.Tombstones.RetiredIntervals, 1, 40);
    }

    [Fact]
    public async Task Site_ThatWasRemoved_HoldsNothingUpAndBringsNothingBackWhenItReturns()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: Soon);
        await Words(sites.A, 1).Add("apple", default, Ack.Local);
        await Words(sites.A, 2).Add("stays", default, Ack.Local);
        await sites.UntilIdenticalAsync();
        await sites.B.StopSiloAsync(0);

        await Words(sites.A, 1).Remove("apple");
        await ReplicatedSites.UntilAsync("the tombstone is marked", async () => (await TombstonesAsync(sites.A)) == 1);
        await Assert.ThrowsAsync<ConflictException>(() => sites.A.Operations.RemoveSiteAsync(sites.A.Id, "test", "itself"));
        var known = await sites.A.Operations.RemoveSiteAsync(sites.B.Id, "test", "it will not come back");
        Assert.Equal(["a", "b: it will not come back"], known.Select(s => s.IsRegistered ? s.Site.Value : $"{s.Site}: {s.Reason}"));
        await ReplicatedSites.UntilAsync("it is forgotten without the other site", async () => (await sites.A.SnapshotAsync()).Count == 1);
        // The hub's events would tell the other site of the removal; without them, only anti-entropy does.
        await sites.A.KillHubAsync();
        sites.A.LoseHub();
        await sites.A.StartHubAsync();

        await sites.B.StartSiloAsync(0);
        await Words(sites.B, 3).Add("written before it was registered", default, Ack.Local);
        await sites.B.Operations.RegisterSiteAsync(sites.B.Id, "test", "it is back");
        await sites.A.Operations.RegisterSiteAsync(sites.B.Id, "test", "it is back");

        await sites.UntilIdenticalAsync();
        Assert.Empty(await Words(sites.B, 1).Read());
        Assert.Empty(await Words(sites.A, 1).Read());
        Assert.Equal(["stays"], await Words(sites.B, 2).Read());
        Assert.Equal(["written before it was registered"], await Words(sites.A, 3).Read());
    }

    private static IWordsGrain Words(ReplicatedSites.Site site, int number) => site.Grains.GetGrain<IWordsGrain>($"w{number}");

    private static async Task<long> TombstonesAsync(ReplicatedSites.Site site) =>
        (await (await site.ReaderAsync()).CountAsync(Enumerable.Range(0, ReplicatedKeys.Partitions))).Sum(c => c.Tombstones);

    private static Task UntilGoneAsync(ReplicatedSites sites) => ReplicatedSites.UntilAsync("no store remembers a grain", async () =>
        (await sites.A.SnapshotAsync()).Count + (await sites.B.SnapshotAsync()).Count + await TombstonesAsync(sites.A)
        + await TombstonesAsync(sites.B) == 0);
}
