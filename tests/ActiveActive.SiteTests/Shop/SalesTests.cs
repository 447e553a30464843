using Microsoft.Extensions.DependencyInjection;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Shop;

/// <summary>Each confirmed order counts once among the best sellers, however often it is reported.</summary>
[Collection<OnShopSilo>]
public sealed class SalesTests(ShopSilo silo)
{
    private static readonly DateOnly Today = new(2026, 5, 2);

    [Fact]
    public void Order_ToldAgain_CountsOnceAlsoAfterMidnight()
    {
        var sales = new SalesState();

        Assert.True(sales.Count(Order("o1", Today), Today));
        Assert.False(sales.Count(Order("o1", Today), Today));
        Assert.False(sales.Count(Order("o1", Today.AddDays(1)), Today.AddDays(1)));
        Assert.True(sales.Count(Order("o2", Today.AddDays(1)), Today.AddDays(1)));

        Assert.Equal(3, sales.Of(Today)["tea"]);
        Assert.Equal(3, sales.Of(Today.AddDays(1))["tea"]);
    }

    [Fact]
    public void Days_BeforeYesterday_AreForgottenAndNotCountedAnew()
    {
        var sales = new SalesState();
        sales.Count(Order("o1", Today), Today);

        Assert.True(sales.Count(Order("o2", Today.AddDays(2)), Today.AddDays(2)));
        Assert.False(sales.Count(Order("o1", Today), Today.AddDays(2)));

        Assert.Equal("2026-05-04", Assert.Single(sales.Days.Keys));
    }

    /// <summary>
    /// An order is finished after its response. If the activation ends meanwhile, as when a silo leaves, the reminder must redo it.
    /// Mistaking this for an unavailable hub would lose the sale for good.
    /// </summary>
    [Fact]
    public async Task ConfirmedOrder_ToldByAnActivationThatHasEnded_IsNotTakenForTold()
    {
        var ended = new ServiceCollection().BuildServiceProvider();
        await ended.DisposeAsync();
        var orders = new ConfirmedOrders(new ShopStreams(["events-a", "events-b"]), ended, TimeProvider.System);

        await Assert.ThrowsAsync<ObjectDisposedException>(() => orders.TellAsync("o1", Today, []));
    }

    /// <summary>The shop's first stream provider does not exist here, so this also covers the fallback to the next.</summary>
    [Fact]
    public async Task ConfirmedOrder_WhoseCountWasStoredWithoutAnAnswer_IsCountedOnce()
    {
        var sku = silo.NewKey("sku");
        var first = silo.NewKey("order");
        var share = ConfirmedOrders.KeyOf(first);
        var second = Enumerable.Range(0, int.MaxValue).Select(i => $"{first}-{i}").First(id => ConfirmedOrders.KeyOf(id) == share);
        await silo.Grains.GetGrain<IStockGrain>(sku).Set(1_000_000);
        var began = Now();

        var counted = silo.Storage.Hold("sales", share);
        silo.Storage.Arm("sales", share, WriteFault.AppliedUnconfirmed);
        await OrderAsync(first, 400_000);
        await counted.Begun.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        var next = silo.Storage.Hold("sales", share);
        counted.Release();
        await OrderAsync(second, 500_000); // told behind every repetition of the first
        await next.Begun.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        next.Release();

        var sales = silo.Grains.GetGrain<ISalesGrain>(share);
        var sold = await Task.WhenAll(new[] { began, Now() }.Distinct().Select(sales.Of));
        Assert.Equal(900_000, sold.Sum(day => day.GetValueOrDefault(sku)));
        Assert.Contains(await silo.Grains.GetGrain<IBestSellersGrain>(IBestSellersGrain.Key).Get(), p => p.Sku == sku);

        static DateOnly Now() => DateOnly.FromDateTime(TimeProvider.System.GetUtcNow().UtcDateTime);

        async Task OrderAsync(string order, long quantity)
        {
            await silo.Grains.GetGrain<ICartGrain>(order).Add(new CartLine(sku, quantity));
            await silo.Grains.PlaceAsync(order, cart: order);
        }
    }

    private static OrderConfirmed Order(string id, DateOnly day) => new(id, day, [new OrderLine("tea", 3, 250)]);
}
