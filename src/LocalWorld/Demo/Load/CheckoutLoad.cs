using System.Collections.Concurrent;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Pacing;
using ActiveActive.Drills.Plans;
using Shop.Contracts;

namespace ActiveActive.LocalWorld.Demo.Load;

/// <summary>
/// Shoppers in every site who repeatedly fill a cart and check out, retrying each order until they know its outcome. One SKU is scarce, so
/// some orders are rejected. <see cref="RequireExactAsync"/> then checks every order against the stock.
/// </summary>
/// <remarks>It runs from <see cref="StartAsync"/> until it is checked or disposed.</remarks>
internal sealed class CheckoutLoad(StepContext step) : IAsyncDisposable
{
    private const int ShoppersOfASite = 3;
    private const int AtOnce = 8;
    private const long Plenty = 100_000;
    private const long Scarce = 10;

    private readonly string[] _skus = [.. new[] { "tea", "milk", "rare" }.Select(sku => $"checkout-{step.Tour.Id}-{sku}")];
    private readonly PlanRunner _runner = step.NewRunner();
    private readonly ConcurrentQueue<PlacedOrder> _orders = new();

    private int Confirmed => _orders.Count(o => o.Confirmed is not null);

    /// <summary>Sets the stock and begins.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var sku in _skus)
            await step.Shoppers.First().Value.Shop.SetStockAsync(sku, sku == _skus[^1] ? Scarce : Plenty, null, cancellationToken);
        _runner.StartLoad((stop, _) =>
            from site in step.Shoppers.Keys from n in Enumerable.Range(0, ShoppersOfASite) select ShopAsync(site, n, stop));
    }

    /// <summary>Waits until this many more orders are confirmed.</summary>
    public Task ProceedAsync(int orders, CancellationToken cancellationToken)
    {
        var from = Confirmed;
        return _runner.UntilAsync(
            $"{orders} more confirmed orders", () => Task.FromResult(Confirmed - from is var more && more < orders ? $"{more}" : null),
            cancellationToken);
    }

    /// <summary>
    /// Lets every shopper finish its order. Then checks that every order matches its reported outcome, that none is undecided, and that
    /// each SKU's reserved quantity equals what confirmed orders took and does not exceed the stock.
    /// </summary>
    /// <exception cref="StepFailedException">An order was lost or doubled, or the stock is not exact.</exception>
    public async Task RequireExactAsync(ShopHttpClient shop, CancellationToken cancellationToken)
    {
        await _runner.StopLoadAsync(cancellationToken);
        var sold = new ConcurrentQueue<OrderLine>();
        var wrong = new ConcurrentQueue<string>();
        await _orders.ForAllAsync(AtOnce, async (placed, cancel) =>
        {
            var order = await FindAsync(placed.Id, shop, cancel);
            var lines = order is { Status: OrderStatus.Confirmed } ? order.Lines : null;
            if (placed.Confirmed is { } told && lines?.SequenceEqual(told.Lines) != true)
                wrong.Enqueue($"order {placed.Id} was confirmed and is {(lines is null ? order?.Status.ToString() ?? "gone" : "changed")}");
            if (placed.IsRefused && lines is not null) wrong.Enqueue($"order {placed.Id} was refused and is confirmed");
            foreach (var line in lines ?? []) sold.Enqueue(line);
        }, cancellationToken);
        foreach (var sku in _skus)
        {
            var stock = (await shop.GetStockAsync(sku, null, cancellationToken)).Value;
            var taken = sold.Where(line => line.Sku == sku).Sum(line => line.Quantity);
            if (stock.Reserved != taken || stock.Reserved > stock.OnHand)
                wrong.Enqueue($"{stock.Reserved} of {sku} are reserved of {stock.OnHand}, and confirmed orders took {taken}");
        }

        PlanRunner.Require(wrong.IsEmpty, string.Join("; ", wrong.Take(10)));
        step.Measure("ordersConfirmed", Confirmed);
        step.Measure("ordersRejected", _orders.Count(o => o.IsRefused));
        step.Measure("ordersPlacedMoreThanOnce", _orders.Count(o => o.Attempts > 1));
        step.Measure("unitsReserved", sold.Sum(line => line.Quantity));
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    /// <summary>Polls until the order is decided: its owner may be changing, and an abandoned order is finished by its reminder.</summary>
    /// <returns>Null if it was never placed.</returns>
    private async Task<Order?> FindAsync(string id, ShopHttpClient shop, CancellationToken cancellationToken)
    {
        Order? order = null;
        await _runner.UntilAsync($"order {id} to be decided", async () =>
        {
            try
            {
                order = (await shop.GetOrderAsync(id, null, cancellationToken)).Value;
                return order.Status == OrderStatus.Pending ? "it is pending" : null;
            }
            catch (ShopCallException error)
            {
                order = null;
                return error.Status == 404 ? null : error.Message;
            }
        }, cancellationToken);
        return order;
    }

    private async Task ShopAsync(string site, int index, CancellationToken stop)
    {
        using var shopper = step.NewShopper(site);
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var id = $"checkout-{step.Tour.Id}-{site}-{index}-{number}";
            try
            {
                foreach (var sku in (string[])[_skus[0], number % 3 == 0 ? _skus[2] : _skus[1]])
                    await shopper.Shop.AddToCartAsync(id, new CartLine(sku, 1 + (number % 2)), shopper.Anywhere, CancellationToken.None);
            }
            catch (ShopCallException)
            {
                // It orders whatever the cart holds.
            }

            _orders.Enqueue(await OrderAsync(shopper, id));
        }
    }

    private static async Task<PlacedOrder> OrderAsync(Shopper shopper, string id)
    {
        try
        {
            var answer = await shopper.Shop.PlaceOrderAsync(id, id, shopper.Anywhere);
            return new PlacedOrder(id, answer.Value, false, answer.Served.Attempts);
        }
        catch (ShopCallException error)
        {
            return new PlacedOrder(id, null, error.Status == 409, error.Attempts);
        }
    }

    /// <summary>What a shopper knows of an order.</summary>
    private sealed record PlacedOrder(string Id, Order? Confirmed, bool IsRefused, int Attempts);
}
