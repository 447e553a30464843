using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.Tests.Strong;
using ActiveActive.WorldTests.Stores;
using Microsoft.Extensions.Logging.Abstractions;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.WorldTests.Strong;

/// <summary>Strong state of two clusters on real stores that are killed, started again and emptied (F12, F14, F23).</summary>
public sealed class StrongStateOnRedisTests : IAsyncLifetime
{
    private readonly RedisProcess _storeA = new();
    private readonly RedisProcess _storeB = new();
    private int _lives;

    public async ValueTask InitializeAsync()
    {
        if (_storeA.Missing is { } reason) Assert.Skip(reason);
        await Task.WhenAll(_storeA.StartAsync(), _storeB.StartAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _storeA.DisposeAsync();
        await _storeB.DisposeAsync();
    }

    /// <summary>
    /// S2, S5: the owner's store is killed under writes; whoever owns afterwards has everything that was acknowledged, once.
    /// </summary>
    [Fact]
    public async Task OwnersStore_IsKilledUnderWrites_NothingAcknowledgedIsLostOrDoubled()
    {
        await using var world = await StartWorldAsync();
        var writer = new TallyWriter(world, "tally");
        await writer.WriteAsync(30);

        await _storeA.KillAsync();
        await writer.WriteAsync(30); // site b takes over: a silo without a store cannot renew
        await world.UntilAsync("site b serves the group", () => world.ServerOf(writer.Group)?.Site == B);
        await _storeA.StartAsync();
        await world.UntilAsync("both stores are in the set", () => world.Record(writer.Group).InSync.Count == 2);
        await writer.WriteAsync(30);

        await writer.RetryAllAsync();
        Assert.Equal(90, await writer.ReadAsync());
    }

    /// <summary>
    /// F12, G3: the other store comes back empty: out of the set as another life, back with a copy of cells and log; then it is all there
    /// is.
    /// </summary>
    [Fact]
    public async Task OtherStore_ComesBackEmpty_IsCopiedAndCanTakeOver()
    {
        await using var world = await StartWorldAsync();
        var writer = new TallyWriter(world, "tally");
        await writer.WriteAsync(60);
        InSyncMember? before = null;
        await world.UntilAsync(
            "store b is in the set", () => (before = world.Record(writer.Group).InSync.FirstOrDefault(m => m.Site == B)) is not null);

        await _storeB.KillAsync();
        _storeB.LoseData();
        await _storeB.StartAsync();
        await writer.WriteAsync(10);
        await world.UntilAsync("the new life is in the set", () => world.Record(writer.Group).InSync.Any(m => m.Site == B && m != before));
        foreach (var silo in new[] { "a-2", "a-1" }) await world.KillAsync(silo);
        await world.UntilAsync("site b serves the group", () => world.ServerOf(writer.Group)?.Site == B);

        await writer.RetryAllAsync();
        Assert.Equal(70, await writer.ReadAsync());
    }

    /// <summary>F14: a store that evicts is refused when the silo starts, with the remedy.</summary>
    [Fact]
    public async Task Store_EvictsWhenFull_EndsTheStartOfTheSilo()
    {
        using var redis = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(_storeA.ConnectionString + ",allowAdmin=true");
        await redis.GetServers()[0].ConfigSetAsync("maxmemory-policy", "allkeys-lru");

        var refusal = await Assert.ThrowsAnyAsync<Exception>(StartWorldAsync);

        Assert.Contains("noeviction", refusal.ToString(), StringComparison.Ordinal);
        Assert.Contains(nameof(StrongStoreRefusedException), refusal.ToString(), StringComparison.Ordinal);
    }

    private Task<StrongWorld> StartWorldAsync() =>
        StrongWorld.StartAsync(timings: BriskTakeOver, stores: (site, arbiter) => new RedisStrongStore(
            new RedisStrongStoreOptions
            {
                ConnectionString = (site == A ? _storeA : _storeB).ConnectionString,
                CallTimeout = StoreProcess.Patience
            },
            "test",
            site,
            groups: 4,
            arbiter,
            () => $"{site}-{Interlocked.Increment(ref _lives)}",
            NullLogger<RedisStrongStore>.Instance));
}
