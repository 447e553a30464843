using ActiveActive.Replication;

namespace ActiveActive.Tests.Replication;

/// <summary>
/// F21 end to end: newer code at one site and older at the other, a rollback, then both upgraded. Nothing is lost or overwritten (G3, G7).
/// </summary>
public sealed class NewerSchemaTests
{
    [Fact]
    public async Task NewerCode_AtOneSiteThenTakenBackThenAtBoth_LosesNothingOnTheWay()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await Letters(sites.A).Add("a");
        await Letters(sites.B).Add("b");
        await ReplicatedSites.UntilAsync(
            "both sites have both letters", async () => await Letters(sites.A).Read() == "ab" && await Letters(sites.B).Read() == "ab");

        // What older code left to be shipped is shipped by newer code.
        await sites.B.KillHubAsync();
        await Letters(sites.B).Add("c");
        await RunAsync(sites.B, version: 2);
        Assert.Equal("abc0", await Letters(sites.B).Read());
        await Letters(sites.A).Add("d");
        await ReplicatedSites.UntilAsync(
            "newer code has merged what older code wrote", async () => await Letters(sites.B).Read() == "abcd0");
        await sites.B.StartHubAsync();
        await Letters(sites.B).Stamp();
        await ReplicatedSites.UntilAsync(
            "older code has parked what newer code wrote",
            async () => (await ReasonsAsync(sites.A)).Contains(nameof(MergeAnswer.SchemaTooNew)));
        await Letters(sites.A).Add("e");
        await ReplicatedSites.UntilAsync(
            "older code goes on, and newer code hears of it", async () => await Letters(sites.B).Read() == "abcde1");

        await RunAsync(sites.B, version: 1);
        var stored = await StoredAsync(sites.B);
        var refused = await Assert.ThrowsAnyAsync<ActiveActiveException>(() => Letters(sites.B).Add("lost"));
        Assert.Equal(CallOutcome.NotApplied, refused.Outcome);
        await Letters(sites.A).Add("f");
        await ReplicatedSites.UntilAsync(
            "what comes for the state of newer code is parked",
            async () => (await ReasonsAsync(sites.B)).Contains(nameof(MergeAnswer.SchemaTooNew)));
        // The events of the partition's other grains do not wait behind it: the very next write of the same partition arrives.
        var neighbour = Neighbour();
        await sites.A.Grains.GetGrain<IWordsGrain>(neighbour).Add("flows", default, Ack.Local);
        await ReplicatedSites.UntilAsync(
            "others flow", async () => (await sites.B.Grains.GetGrain<IWordsGrain>(neighbour).Read()).Length == 1);
        Assert.Equal(stored, await StoredAsync(sites.B));

        await Task.WhenAll(RunAsync(sites.A, version: 2), RunAsync(sites.B, version: 2));
        await ReplayAsync(sites.A);
        await ReplayAsync(sites.B);

        await sites.UntilIdenticalAsync();
        Assert.Equal(("abcdef1", "abcdef1"), (await Letters(sites.A).Read(), await Letters(sites.B).Read()));
        Assert.Equal((0, 0), (await sites.A.ParkedAsync(), await sites.B.ParkedAsync()));
    }

    private static GrainId Grain => GrainId.Parse($"{LettersVersionAttribute.Type}/x");

    private static ILettersGrain Letters(ReplicatedSites.Site site) => site.Grains.GetGrain<ILettersGrain>(Grain);

    private static async Task RunAsync(ReplicatedSites.Site site, int version)
    {
        await site.StopSiloAsync(0);
        site.Settings[LettersVersionAttribute.Setting] = $"{version}";
        await site.StartSiloAsync(0);
    }

    /// <summary>A grain of another type whose events travel in the same partition.</summary>
    private static string Neighbour() => Enumerable.Range(0, 10_000).Select(i => $"n{i}")
        .First(key => ReplicatedKeys.PartitionOf($"test.words/{key}") == ReplicatedKeys.PartitionOf(Grain.ToString()));

    private static async Task<string> StoredAsync(ReplicatedSites.Site site) =>
        (await site.SnapshotAsync()).Single(entry => entry.Key.EndsWith(Grain.ToString(), StringComparison.Ordinal)).Value;

    private static async Task<string[]> ReasonsAsync(ReplicatedSites.Site site) =>
        [.. (await site.Operations.ListParkedAsync("", 100)).Items.Select(e => e.Reason)];

    private static async Task ReplayAsync(ReplicatedSites.Site site)
    {
        foreach (var parked in (await site.Operations.ListParkedAsync("", 100)).Items)
            Assert.Contains(
                (await site.Operations.ReplayAsync(parked.Partition, parked.Id)).Fate,
                new[] { ParkedFate.Applied, ParkedFate.AlreadyApplied });
    }
}
