using ActiveActive.Replication;
using ActiveActive.Tests.Replication;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.WorldTests.Replication;

/// <summary>G3: hubs as real processes, spoken to in both of their languages.</summary>
public sealed class HubChangeTests
{
    /// <summary>
    /// The way that <c>docs/configuration.md</c> describes: first those who read a hub change over, then those who write to it, one silo
    /// after the other, and both sites go on writing.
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
