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
        var runtime = sites.A.Services.GetRequiredService<ReplicationRuntime>();
        var relay = runtime.Relay.Owned.First();
        await relay.ReserveAsync(default);
        relay.OnMapChanged(owned: false);
        var before = runtime.Store.Incarnation.Value;
        await runtime.Store.Stores[0].CondemnAsync(before, "a test says so", default);
        Assert.NotEqual(before, runtime.Store.Incarnation.Value);

        relay.OnMapChanged(owned: true);

        await Until.TrueAsync("its unconfirmed events are counted", () => relay.Unconfirmed.IsComplete);
    }
}
