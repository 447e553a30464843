using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.Replication;

/// <summary>G2, G3: anti-entropy finds and repairs undetected differences.</summary>
public sealed class AntiEntropyTests
{
    [Fact]
    public async Task Difference_NobodyNoticed_IsRepairedInTheBackground()
    {
        await using var sites = await ReplicatedSites.StartAsync(
            settings: new() { ["Replication:ComparePeriod"] = "00:00:01", ["Replication:CompareSettleTime"] = "00:00:00.2" });
        await Words(sites.A, "shipped").Add("word", default, Ack.Local);
        await sites.UntilIdenticalAsync();

        for (var i = 0; i < 20; i++) await PlantAsync(sites.A, "shipped", $"silent/{i}");

        await sites.UntilIdenticalAsync();
        Assert.Equal(["word"], await Words(sites.B, "silent/7").Read());
    }

    [Fact]
    public async Task Repair_OnCommand_SaysWhatItFoundAndMendsBothSites()
    {
        await using var sites = await ReplicatedSites.StartAsync(settings: new() { ["Replication:ComparePeriod"] = "1.00:00:00" });
        await Words(sites.A, "shipped").Add("word", default, Ack.Local);
        await sites.UntilIdenticalAsync();
        var here = await PlantAsync(sites.A, "shipped", "only-here");
        var there = await PlantAsync(sites.B, "shipped", "only-there");

        await RepairAsync(here, sent: 1, received: 0);
        await RepairAsync(there, sent: 0, received: 1);

        Assert.Equal(0, (await sites.B.Operations.RepairAsync(here, sites.A.Id)).Differences);
        await sites.UntilIdenticalAsync();
        await Assert.ThrowsAsync<InvalidRequestException>(() => sites.A.Operations.RepairAsync(0, sites.A.Id));
        await Assert.ThrowsAsync<InvalidRequestException>(() => sites.A.Operations.RepairAsync(64, sites.B.Id));

        // A timed-out command is repeated and resumes: it finds again what it had not repaired.
        async Task RepairAsync(int partition, long sent, long received)
        {
            var results = new List<RepairResult>();
            await Until.HoldsAsync($"partition {partition} to be repaired", async () =>
            {
                results.Add(await sites.A.Operations.RepairAsync(partition, sites.B.Id));
                return results[^1].IsComplete ? null : $"{results[^1]}";
            });
            Assert.InRange(results.Sum(r => r.Differences), 1, results.Count);
            Assert.Equal((sent, received, 0L), (results.Sum(r => r.Sent), results.Sum(r => r.Received), results.Sum(r => r.Refused)));
        }
    }

    /// <summary>G3: no later event shows this gap, so the other site would call the write unconfirmed for ever.</summary>
    [Fact]
    public async Task LastEvent_ThatIsNeverDelivered_IsConfirmedByAComparison()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await Words(sites.A, "like").Add("word", default, Ack.Local);
        var (partition, a, b) = (await PlantAsync(sites.A, "like", "last"), await sites.A.ReaderAsync(), await sites.B.ReaderAsync());
        await a.MarkShippedAsync(partition, sites.A.Incarnation, 5_000, []);

        await Until.HoldsAsync("site b to confirm it", async () =>
        {
            sites.B.Clock.Advance(TimeSpan.FromSeconds(5));
            return (await b.Inbox.ReadAsync(partition, sites.A.Id)).AppliedOf(sites.A.Incarnation) == 5_000 ? null : "it has not";
        });

        Assert.Equal(["word"], await ReplicatedSites.AnswerAsync(Words(sites.B, "last").Read));
    }

    /// <summary>Writes a grain's state to a site's store without shipping it, as a bug would.</summary>
    /// <returns>Its partition.</returns>
    internal static async Task<int> PlantAsync(ReplicatedSites.Site site, string like, string key)
    {
        var store = await site.ReaderAsync();
        var state = await store.ReadStateAsync(store.Keys.Grain($"test.words/{like}", "words").ToString());
        var (grain, partition) =
            (store.Keys.Grain($"test.words/{key}", "words").ToString(), ReplicatedKeys.PartitionOf($"test.words/{key}"));
        var write = new GrainWrite
        {
            Key = grain, Name = "planted", Incarnation = store.Incarnation.Value, ExpectedVersion = 0, Schema = state.Schema,
            State = state.State, Life = "", LastDot = 0,
            Digest = GrainDigest.Of(GrainDigest.KeyOf(grain), state.State.Span),
        };
        Assert.Equal(GrainCommitStatus.Committed, (await store.WriteAsync(partition, write)).Status);
        return partition;
    }
}
