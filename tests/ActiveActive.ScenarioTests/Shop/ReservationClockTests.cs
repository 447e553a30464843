using ActiveActive.Testing;
using ActiveActive.Tests.Strong;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Shop;

/// <summary>S1: an expiry that a caller has seen holds for the next owner, whatever its clock says.</summary>
public sealed class ReservationClockTests
{
    [Fact]
    public async Task Expiry_SeenInAReadOrARefusal_HoldsWhenTheClockGoesBack()
    {
        var stop = TestContext.Current.CancellationToken;
        var ahead = new Ahead();
        await using var sites = await TwoSites.StartAsync(
            silo => silo.AddShopGrains().Services.AddSingleton<TimeProvider>(ahead), cancellationToken: stop);
        var (read, refused) = (sites.A.Grains.GetGrain<IStockGrain>("read"), sites.A.Grains.GetGrain<IStockGrain>("refused"));
        ReservationLife.Seconds = 600;
        foreach (var stock in new[] { read, refused })
        {
            await Retry.UntilOwnedAsync(() => stock.Set(10, default, stop));
            await stock.Reserve("r", 4, stop);
        }

        ahead.By = TimeSpan.FromSeconds(602);
        var seen = await read.Get(stop);
        await Assert.ThrowsAsync<ConflictException>(() => refused.Reserve("r", 4, stop));
        ahead.By = TimeSpan.Zero;

        Assert.Equal((0, 0, 0), (seen!.Reserved, (await read.Get(stop))!.Reserved, (await refused.Get(stop))!.Reserved));
    }

    private sealed class Ahead : TimeProvider
    {
        public TimeSpan By { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + By;
    }
}
