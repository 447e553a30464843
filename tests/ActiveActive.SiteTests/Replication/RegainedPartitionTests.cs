using ActiveActive.Replication;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Replication;

/// <summary>O2: a site can say what it would lose without waiting for a write to every partition.</summary>
public sealed class RegainedPartitionTests
{
    [Fact]
    public async Task Partition_RegainedUnderANewIncarnation_IsCountedWhileIdle()
    {
        await using var sites = await TwoSites.StartAsync();
        var connection = sites.A.Services.GetRequiredService<StoreConnection>();
        var agent = sites.A.Services.GetRequiredService<RelayAgent>();
        var relay = agent.Owned.First();
        await relay.ReserveAsync(default);
        relay.OnMapChanged(owned: false);
        var before = connection.Store.Incarnation.Value;
        await connection.Store.Stores[0].CondemnAsync(before, "a test says so", default);
        Assert.NotEqual(before, connection.Store.Incarnation.Value);

        relay.OnMapChanged(owned: true);

        await Until.TrueAsync("its unconfirmed events are counted", () => relay.Unconfirmed.IsComplete);
    }
}
