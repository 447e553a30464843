using ActiveActive.Replication;
using ActiveActive.Tests.Replication;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.WorldTests.Replication;

/// <summary>G3: hubs as real processes, over both Kafka and AMQP.</summary>
public sealed class HubChangeTests
{
    /// <summary>
    /// The procedure in <c>docs/reference/hubs.md</c>: a hub's readers switch first, then its writers, one silo at a time, while
    /// both sites keep writing.
    /// </summary>
    [Fact]
    public async Task Hubs_ChangedOverFromKafkaToAmqpUnderWrites_LoseNothing()
    {
        await using var sites = await ReplicatedSites.StartAsync(silos: 2);
        var written = new List<string>();
        foreach (var (reader, hub) in new[] { (sites.A, sites.B), (sites.B, sites.A), (sites.A, sites.A), (sites.B, sites.B) })
        {
            reader.Settings[$"Replication:Hubs:{hub.Id}:ConnectionString"] = hub.HubConnectionString;
            reader.Settings[$"Replication:Hubs:{hub.Id}:Protocol"] = "Amqp";
            for (var silo = 0; silo < 2; silo++)
            {
                await WriteAsync($"{reader.Id}-{hub.Id}-{silo}");
                await reader.StopSiloAsync(silo);
                await reader.StartSiloAsync(silo);
            }
        }

        await WriteAsync("after");

        await sites.UntilIdenticalAsync();
        foreach (var site in new[] { sites.A, sites.B })
            Assert.Equal(written.Order(StringComparer.Ordinal), (await Words(site, "changed-over").Read()).Order(StringComparer.Ordinal));

        async Task WriteAsync(string word)
        {
            foreach (var site in new[] { sites.A, sites.B })
            {
                written.Add($"{word} in {site.Id}");
                await Words(site, "changed-over").Add(written[^1], default, Ack.Local);
            }
        }
    }
}
