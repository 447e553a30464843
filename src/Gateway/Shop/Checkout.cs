using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Shop;

/// <summary>
/// Places an order: reads the cart at the caller's site, which has the caller's writes, and places the order at its owner, which may be the
/// other site. Before responding, it removes the ordered items from the caller's copy of the cart, so the caller sees them gone; the order
/// does the same at its own site. A singleton.
/// </summary>
internal sealed partial class Checkout(IMultiClusterClient grains, ILogger<Checkout> logger)
{
    public async Task<PlaceOrderResult> PlaceAsync(OrderRequest wanted, CallHeaders call)
    {
        var (placement, seenAt) = await ObserveAsync(wanted.Cart, call);
        var placed = await grains.GetGrain<IOrderGrain>(wanted.OrderId).Place(placement, call.Aborted);
        await EmptyAsync(wanted, placed.Observation, seenAt, call);
        return placed;
    }

    /// <returns>What to place, and the site whose copy of the cart it is.</returns>
    private async Task<(OrderPlacement Placement, SiteId SeenAt)> ObserveAsync(string cart, CallHeaders call)
    {
        // A separate scope: the response names the site that took the order.
        using var scope = RouteScope.Begin(new RouteWish { PreferSite = call.PreferSite, Idempotent = true });
        var observed = await grains.GetGrain<ICartGrain>(cart).Observe(call.Aborted);
        var seenAt = scope.Site;
        var found = await Task.WhenAll(observed.Cart.Items.Select(i => FindAsync(i.Sku, call)));
        var prices = found.Select(f => f.Product).OfType<Product>()
            .ToDictionary(p => p.Sku, p => p.PriceCents, StringComparer.Ordinal);
        var removed = observed.Cart.Items.Zip(found).Where(i => i.Second.IsRemoved).Select(i => i.First.Sku).ToArray();
        return (new OrderPlacement(cart, observed, prices) { Removed = removed }, seenAt);
    }

    /// <summary>
    /// A product from any site that has it; null if none does. Carts accept any SKU because this site's catalogue may be stale: a product
    /// just listed at another site would otherwise sell for nothing. A product removed here is not looked up: the other site may not know
    /// yet.
    /// </summary>
    private async Task<(Product? Product, bool IsRemoved)> FindAsync(string sku, CallHeaders call)
    {
        var here = grains.GetGrain<IProductGrain>(sku);
        if (await here.Get(call.Aborted) is { } known) return (known, false);
        if (await IsRemovedAsync(here, call)) return (null, true);
        foreach (var site in grains.Traffic.Sites.Select(known => known.Site))
        {
            using var scope = RouteScope.Begin(new RouteWish { PreferSite = site, Idempotent = true });
            var there = grains.GetGrain<IProductGrain>(sku);
            if (await there.Get(call.Aborted) is { } product) return (product, false);
            if (await IsRemovedAsync(there, call)) return (null, true);
        }

        return (null, false);
    }

    private static async Task<bool> IsRemovedAsync(IProductGrain product, CallHeaders call)
    {
        try
        {
            return await product.IsRemoved(call.Aborted);
        }
        catch (TypeLoadException)
        {
            // A silo of an earlier version lacks this method, and removes nothing.
            return false;
        }
    }

    /// <remarks>
    /// Not at the site that took the order, though the session just wrote there: the caller reads the copy it read before.
    /// </remarks>
    private async Task EmptyAsync(OrderRequest wanted, string observation, SiteId seenAt, CallHeaders call)
    {
        using var scope = RouteScope.Begin(new RouteWish { PreferSite = seenAt, Idempotent = true, IgnoresSession = true });
        try
        {
            await grains.GetGrain<ICartGrain>(wanted.Cart).RemoveObserved(
                observation, OperationId.Parse(wanted.OrderId).Step("empty-cart"), call.Aborted);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // The order is confirmed, and its owner empties the cart; that change replicates here.
            LogNotEmptied(logger, wanted.Cart, wanted.OrderId, error.Message);
        }
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning,
        Message = "cart {Cart} was not cleared of order {Order} here; the order's site will clear it: {Reason}")]
    private static partial void LogNotEmptied(ILogger logger, string cart, string order, string reason);
}
