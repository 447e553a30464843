using ActiveActive.Testing;
using ActiveActive.Tests.Stores;

namespace ActiveActive.Tests.Views;

public sealed class RedisViewTests
{
    [Fact]
    public async Task Query_OnRedisOrOfStateThatIsNotShared_IsRefusedByName()
    {
        await using var redis = new ThrowawayRedis();
        await redis.StartAsync();
        await using var sites = await TwoSites.StartAsync(options: new() { Stores = { ["b"] = redis.ConnectionString } });

        await AssertRefusedAsync<StrongParcel>(sites.B, "views need PostgreSQL");
        await AssertRefusedAsync<PlainParcel>(sites.A, "neither strong nor replicated");
        await AssertRefusedAsync<Parcel>(sites.A, "needs [StateView");
        var parcels = new Parcels<ReplicatedParcel>();
        await parcels.PutAsync(sites.B, 1, 1);
        await parcels.AssertCurrentAsync(sites.A);

        static async Task AssertRefusedAsync<T>(TestSite site, string why) where T : Parcel, new() => Assert.Contains(
            why, (await Assert.ThrowsAsync<NotFoundException>(() => Parcels<T>.ViewOf(site).FindAsync<IParcel>(_ => true))).Message,
            StringComparison.Ordinal);
    }
}
