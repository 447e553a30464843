using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.WorldTests.Replication;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>Real servers with the settings and permissions that managed services have.</summary>
public sealed class RedisManagedStoreTests() : ReplicatedStoreTests(new RedisProcess())
{
    private RedisProcess Redis => (RedisProcess)Server;

    /// <summary>G3, G5: see <see cref="LaggingCopyTests"/>. The declaration is false, so only the data can tell.</summary>
    [Fact]
    public async Task Proxy_FailsOverToALaggingCopy_AllEightWritesCount()
    {
        await using var proxy = new LyingProxy(Redis);
        await using var sites = await LaggingCopyTests.StartAsync();
        await Redis.ExecuteAsync("ACL", "SETUSER", "default", "-config");
        await sites.A.StopSiloAsync(0);
        sites.A.Settings["Store:ConnectionString"] = proxy.ConnectionString;
        sites.A.Settings["Store:Durability"] = "PowerLoss";
        await sites.A.StartSiloAsync(0);
        Assert.Equal("declared-power-loss", sites.A.Services.GetRequiredService<StoreConnection>().Store.DurabilityName);
        await LaggingCopyTests.AddAsync(sites, 3, total: 3);
        var store = sites.A.Services.GetRequiredService<StoreConnection>().Store;
        await ReplicatedSites.UntilAsync("site a's store is complete", async () =>
            !(await store.ReadInboxAsync(ReplicatedKeys.PartitionOf("test.tally/t"), sites.B.Id)).NeedsState);
        await using var copy = await Redis.LaggingCopyAsync();
        await LaggingCopyTests.AddAsync(sites, 3, total: 6);
        await LaggingCopyTests.RestAsync(sites);

        proxy.MoveTo(copy);

        await LaggingCopyTests.AddAsync(sites, 2, total: 8);
        await sites.A.StopSiloAsync(0);
    }

    /// <summary>No append-only file and no <c>CONFIG</c>, as where a service keeps a transaction log of its own.</summary>
    [Fact]
    public async Task Connect_StoreIsDurableByOtherMeans_IsRefusedUntilThatIsDeclared()
    {
        await Redis.ExecuteAsync("CONFIG", "SET", "appendonly", "no");
        await Redis.ExecuteAsync("ACL", "SETUSER", "default", "-config");

        var refused = await Assert.ThrowsAsync<StoreException>(() => ConnectAsync());
        Assert.Contains("set Store:Durability to PowerLoss", refused.Message, StringComparison.Ordinal);

        await using var replicated = await ConnectAsync(options => options.Connection.Declared = StoreDurability.PowerLoss);
        Assert.Equal((StoreDurability.PowerLoss, "declared-power-loss"), (replicated.Durability, replicated.DurabilityName));
        var options = new RedisStrongStoreOptions
        {
            ConnectionString = Server.ConnectionString, CallTimeout = StoreProcess.Patience, Declared = StoreDurability.PowerLoss,
        };
        await using var strong = new RedisStrongStore(
            options, "test", SiteId.Parse("a"), 4, new VolatileArbiter(), () => "life", NullLogger<RedisStrongStore>.Instance);
        Assert.Equal("life", await strong.ProbeAsync("s", default));
    }

    /// <summary>O14.</summary>
    [Fact]
    public async Task Connect_StoreHidesEverything_IsRefusedToASiloUntilItsDurabilityIsDeclared()
    {
        await Redis.ExecuteAsync("ACL", "SETUSER", "default", "-config", "-info");
        var claim = new StoreClaim("test", SiteId.Parse("a"), 0);

        var refused = await Assert.ThrowsAsync<StoreException>(() => ConnectAsync(options => options.Connection.Claim = claim));
        await using var ofACommand = await ConnectAsync();
        await using var declared = await ConnectAsync(options =>
        {
            options.Connection.Claim = claim;
            options.Connection.Declared = StoreDurability.ProcessDeath;
        });

        Assert.Contains("set Store:Durability", refused.Message, StringComparison.Ordinal);
        Assert.Equal(("unknown", "declared-process-death"), (ofACommand.DurabilityName, declared.DurabilityName));
    }
}
