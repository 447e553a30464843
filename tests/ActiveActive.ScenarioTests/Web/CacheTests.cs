using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Operations.Web;
using ActiveActive.Silo.Web.Core;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;

namespace ActiveActive.Tests.Web;

/// <summary>T8: the cache of all servers.</summary>
public sealed class CacheTests : IAsyncLifetime
{
    private static readonly DistributedCacheEntryOptions Lasting = new();

    private ScriptedSites _sites = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _sites = await ScriptedSites.StartAsync(1, ("Silo:ResponseTimeout", $"{LastResort.Limit}"));

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [Fact]
    public async Task Operations_FromBothSitesThroughAHandoverAndALoss_AreThoseOfADictionary()
    {
        var (model, random) = (new Dictionary<string, string>(), new Random(1));
        for (var step = 0; step < 600; step++)
        {
            if (step == 200) await _sites.DeployAsync();
            if (step == 400) await LoseTheOwnerAsync();
            var cache = CacheIn(_sites.A.IsRunning && random.Next(2) == 0 ? _sites.A : _sites.B);
            var (key, verb) = ($"k|é/{random.Next(20)}", random.Next(4));
            if (verb == 0) await cache.SetStringAsync(key, model[key] = new('v', random.Next(3) * step), Lasting, Stop);
            else if (verb == 1 && (model.Remove(key) || step % 2 == 0)) await cache.RemoveAsync(key, Stop);
            else Assert.Equal(model.GetValueOrDefault(key), await cache.GetStringAsync(key, Stop));
        }
    }

    [Fact]
    public async Task Entries_HaveExpired_LeaveTheStoreUnasked()
    {
        var cache = CacheIn(_sites.B);
        var moment = TimeSpan.FromMilliseconds(1);
        await cache.SetStringAsync("absolute", "1", new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = moment }, Stop);
        await cache.SetStringAsync("sliding", "2", new DistributedCacheEntryOptions { SlidingExpiration = moment }, Stop);
        await cache.SetStringAsync("lasting", "3", Lasting, Stop);

        await Until.AnswerAsync("one entry to be left", () => SweepAsync(cache), bytes => bytes == CacheEntry.FixedBytes + 8);

        Assert.Single(await StoredPagesAsync());
        Assert.Null(await cache.GetAsync("sliding", Stop));
    }

    [Fact]
    public async Task Reads_OfASlidingEntry_WriteNothing()
    {
        var cache = CacheIn(_sites.B);
        await cache.SetStringAsync("session", "1", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(2) }, Stop);
        var before = Assert.Single(await StoredPagesAsync());

        for (var i = 0; i < 10; i++) await cache.RefreshAsync("session", Stop);

        Assert.Equal("1", cache.GetString("session"));
        Assert.Equal(before, Assert.Single(await StoredPagesAsync()));
    }

    [Fact]
    public async Task Cache_IsGivenMoreThanItsLimit_KeepsWhatIsInUse()
    {
        const int Limit = 1 << 20;
        var (cache, value) = (CacheIn(_sites.A, Limit), new byte[4000]);
        await cache.SetAsync("used", value, Lasting, Stop);

        foreach (var some in Enumerable.Range(0, 600).Chunk(20))
        {
            await Task.WhenAll(some.Select(key => cache.SetAsync($"{key}", value, Lasting, Stop)));
            _sites.A.Clock.Advance(TimeSpan.FromMilliseconds(1));
            Assert.NotNull(await cache.GetAsync("used", Stop));
        }

        Assert.InRange(await SweepAsync(cache), Limit / 2, Limit);
        Assert.Null(await cache.GetAsync("0", Stop));
        await Assert.ThrowsAsync<InvalidRequestException>(() => cache.SetAsync("large", new byte[Limit / 32], Lasting, Stop));
        await Assert.ThrowsAsync<InvalidRequestException>(() => cache.GetAsync(new('k', 5000), Stop));
        await Assert.ThrowsAsync<EncoderFallbackException>(() => cache.GetAsync("\ud800", Stop));
    }

    [Fact]
    public async Task HybridCache_InTwoSites_SharesValuesAndRemovals()
    {
        await using var a = ServerIn(_sites.A);
        await using var b = ServerIn(_sites.B);
        var (first, second) = (a.GetRequiredService<HybridCache>(), b.GetRequiredService<HybridCache>());
        // What a server has in its own memory stays for its LocalCacheExpiration, as with Redis.
        var shared = new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableLocalCache };

        await first.SetAsync("price", 1, shared, cancellationToken: Stop);

        Assert.Equal(1, await second.GetOrCreateAsync("price", _ => ValueTask.FromResult(2), shared, cancellationToken: Stop));
        await first.RemoveAsync("price", Stop);
        Assert.Equal(3, await second.GetOrCreateAsync("price", _ => ValueTask.FromResult(3), shared, cancellationToken: Stop));

        static ServiceProvider ServerIn(TestSite site) =>
            new ServiceCollection().AddSingleton<IGrainFactory>(site.Grains).AddHybridCache().Services.AddActiveActiveCache()
                .BuildServiceProvider();
    }

    private static SharedCache CacheIn(TestSite site, long limit = 1 << 28) => new(site.Grains, limit, site.Clock);

    private static async Task<long> SweepAsync(SharedCache cache) =>
        (await Task.WhenAll(Enumerable.Range(0, ICacheGrain.Shards).Select(shard => cache.Shard(shard).SweepAsync()))).Sum();

    private async Task LoseTheOwnerAsync()
    {
        if (await _sites.OwnerAsync() != _sites.A) await _sites.HandOverAsync();
        await _sites.LoseAAsync();
    }

    private async Task<string[]> StoredPagesAsync()
    {
        var group = _sites.A.Grains.GetGrain<IGroupRecordsGrain>(StrongGroups.KeyIn(GroupRecordsGrain.Type, new(0), 1));
        var cells = (await group.ListAsync(0)).Cells.Where(cell => cell.Name.StartsWith("aa.cache/", StringComparison.Ordinal));
        return [.. cells.Where(cell => !cell.Stored.IsEmpty).Select(cell => Convert.ToHexString(cell.Stored.Span))];
    }
}
