using ActiveActive.Drills.Plans;
using Shop.Contracts;

namespace ActiveActive.LocalWorld.Demo.Steps;

/// <summary>Shops in every site: a product, stock, a cart, an order; all of it read back.</summary>
internal sealed class ShopStep : IDemoStep
{
    private const long OnHand = 10;
    private const long Quantity = 3;
    private const long PriceCents = 1250;

    /// <inheritdoc/>
    public string Title => "Shop in both sites";

    /// <inheritdoc/>
    public string Expectation =>
        "Each gateway serves its own site (Site-Reason: home). Catalogue and carts are in both; stock and orders are each owned by one "
        + "(Site-Reason: owner when it is the other).";

    /// <inheritdoc/>
    public IReadOnlyList<string> ByHand => ["shop --help"];

    /// <inheritdoc/>
    public async Task ActAsync(StepContext step, CancellationToken cancellationToken)
    {
        var began = step.Now;
        foreach (var (site, shopper) in step.Shoppers)
            step.Tour.Purchases[site] = await BuyAsync($"{step.Tour.Id}-{site}", shopper, cancellationToken);
        step.Measure("ordersConfirmed", step.Tour.Purchases.Count);
        await step.CalmAsync(began, cancellationToken);
    }

    /// <summary>Checks that everything bought in a site is unchanged.</summary>
    public static async Task VerifyAsync(Purchase purchase, Shopper shopper, CancellationToken stop)
    {
        var product = await shopper.AtHomeAsync((shop, call) => shop.GetProductAsync(purchase.Sku, call, stop), stop);
        PlanRunner.Require(product.PriceCents == PriceCents, $"product {purchase.Sku} costs {product.PriceCents}, not {PriceCents}");
        var order = (await shopper.Shop.GetOrderAsync(purchase.OrderId, shopper.Anywhere, stop)).Value;
        PlanRunner.Require(
            order is { Status: OrderStatus.Confirmed, TotalCents: PriceCents * Quantity },
            $"order {purchase.OrderId} is {order.Status}, for {order.TotalCents} cents");
        var stock = (await shopper.Shop.GetStockAsync(purchase.Sku, shopper.Anywhere, stop)).Value;
        PlanRunner.Require(
            stock.Available == OnHand - Quantity, $"{stock.Available} of {purchase.Sku} are available, not {OnHand - Quantity}");
    }

    /// <summary>The shopper's site must serve catalogue and cart; stock and order are served by whichever site owns them.</summary>
    private static async Task<Purchase> BuyAsync(string visit, Shopper shopper, CancellationToken stop)
    {
        var (sku, order, cart) = ($"tea-{visit}", $"order-{visit}", $"visitor-{visit}");
        await shopper.AtHomeAsync((shop, call) => shop.PutProductAsync(sku, new ProductDetails("Green tea", PriceCents), call, stop), stop);
        await shopper.Shop.SetStockAsync(sku, OnHand, shopper.Anywhere, stop);
        await shopper.AtHomeAsync((shop, call) => shop.AddToCartAsync(cart, new CartLine(sku, Quantity), call, stop), stop);
        await shopper.Shop.PlaceOrderAsync(order, cart, shopper.Anywhere, stop);

        var purchase = new Purchase(sku, order);
        await VerifyAsync(purchase, shopper, stop);
        var left = await shopper.AtHomeAsync((shop, call) => shop.GetCartAsync(cart, call, stop), stop);
        PlanRunner.Require(left.Items.Count == 0, $"cart {cart} is not empty after the order: {string.Join(", ", left.Items)}");
        return purchase;
    }
}

/// <summary>What was bought in a site.</summary>
/// <param name="Sku">The product.</param>
/// <param name="OrderId">The order.</param>
internal sealed record Purchase(string Sku, string OrderId);
