using Shop.Contracts;

namespace ActiveActive.Tests.Shop;

/// <summary>Places orders as a gateway does.</summary>
internal static class Placing
{
    /// <summary>Looks at the cart and its prices, and places the order.</summary>
    public static async Task<PlaceOrderResult> PlaceAsync(this IGrainFactory grains, string order, string cart) =>
        await grains.GetGrain<IOrderGrain>(order).Place(await grains.ObserveAsync(cart));

    public static async Task<OrderPlacement> ObserveAsync(this IGrainFactory grains, string cart)
    {
        var observed = await grains.GetGrain<ICartGrain>(cart).Observe();
        var prices = new Dictionary<string, long>();
        foreach (var item in observed.Cart.Items)
            if (await grains.GetGrain<IProductGrain>(item.Sku).Get() is { } product) prices[item.Sku] = product.PriceCents;
        return new OrderPlacement(cart, observed, prices);
    }
}
