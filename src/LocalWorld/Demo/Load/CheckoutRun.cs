using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Pacing;
using ActiveActive.LocalWorld.Demo.Calls;

namespace ActiveActive.LocalWorld.Demo.Load;

/// <summary>
/// Shoppers in every site who repeatedly fill a cart and check out, retrying each order until they know its outcome. One SKU is scarce, so
/// some orders are rejected. <see cref="RequireExactAsync"/> then checks every order against the stock.
/// </summary>
/// <remarks>Usage: <see cref="StartAsync"/>, then <see cref="StopAsync"/>.</remarks>
internal sealed class CheckoutRun : IDisposable
{
    private const int ShoppersOfASite = 3;
    private const int AtOnce = 8;
    private const long Plenty = 100_000;
    private const long Scarce = 10;

    private readonly StepContext _step;
    private readonly string _name;
    private readonly string[] _skus;
    private readonly CancellationTokenSource _ending = new();
    private readonly ConcurrentQueue<PlacedOrder> _orders = new();
    private Task _shopping = Task.CompletedTask;

    private CheckoutRun(StepContext step)
    {
        (_step, _name) = (step, $"checkout-{step.Tour.Id}");
        _skus = [$"{_name}-tea", $"{_name}-milk", $"{_name}-rare"];
    }

    /// <summary>Orders acknowledged as confirmed so far.</summary>
    public int Confirmed => _orders.Count(o => o.IsConfirmed);

    /// <summary>Sets the stock and begins.</summary>
    public static async Task<CheckoutRun> StartAsync(StepContext step, CancellationToken cancellationToken)
    {
        var run = new CheckoutRun(step);
        foreach (var sku in run._skus)
        {
            var body = new JsonObject { ["onHand"] = sku == run._skus[^1] ? Scarce : Plenty };
            var answer = await step.Tour.Callers.First().Value.SendAsync(
                GatewayCall.Write(HttpMethod.Put, $"/shop/stock/{sku}", body, $"stock-{sku}"), cancellationToken);
            StepContext.Require(answer.IsSuccess, $"the stock of {sku} could not be set: {answer.Status} {answer.LastTrouble}");
        }

        run._shopping = Task.WhenAll(
            step.Tour.Callers.SelectMany(
                c => Enumerable.Range(0, ShoppersOfASite).Select(i => run.ShopAsync(c.Value, $"{run._name}-{c.Key}-{i}"))));
        return run;
    }

    /// <summary>Waits until this many more orders are confirmed.</summary>
    public async Task ProceedAsync(int orders, TimeSpan within, CancellationToken cancellationToken)
    {
        var from = Confirmed;
        var more = await new Polling(_step.Tour.Time, within, TourContext.Pause).UntilAsync(
            () => Task.FromResult(Confirmed - from), confirmed => confirmed >= orders, cancellationToken);
        StepContext.Require(more >= orders, $"waited {within.TotalSeconds:0} s for {orders} more confirmed orders; {more} were");
    }

    /// <summary>Lets every shopper finish its current order.</summary>
    public async Task StopAsync()
    {
        await _ending.CancelAsync();
        await _shopping;
    }

    /// <summary>
    /// Checks that every order matches its reported outcome, that none is undecided, and that each SKU's reserved quantity equals what
    /// confirmed orders took and does not exceed the stock.
    /// </summary>
    /// <exception cref="StepFailedException">An order was lost or doubled, or the stock is not exact.</exception>
    public async Task RequireExactAsync(ShopCaller caller, CancellationToken cancellationToken)
    {
        var sold = new ConcurrentDictionary<string, long>(StringComparer.Ordinal);
        var wrong = new ConcurrentQueue<string>();
        await _orders.ForAllAsync(AtOnce, async (order, cancel) =>
        {
            var now = await AskAsync(order.Id, caller, cancel);
            var status = now.Status == 404
                ? "never placed" : now.IsSuccess ? (string)now.Body!["status"]! : $"not told ({now.Status} {now.LastTrouble})";
            if (status is not ("confirmed" or "rejected" or "never placed")) wrong.Enqueue($"order {order.Id} is {status}");
            if (order.IsConfirmed && (status != "confirmed" || now.Body!["lines"]!.ToJsonString() != order.Lines))
                wrong.Enqueue($"order {order.Id} was confirmed and is {status}");
            if (order.IsRefused && status == "confirmed") wrong.Enqueue($"order {order.Id} was refused and is confirmed");
            if (status == "confirmed")
                foreach (var line in now.Body!["lines"]!.AsArray())
                    sold.AddOrUpdate((string)line!["sku"]!, (long)line["quantity"]!, (_, sum) => sum + (long)line["quantity"]!);
        }, cancellationToken);
        foreach (var sku in _skus)
        {
            var (held, onHand) = await ReservedAsync(sku, caller, cancellationToken);
            var taken = sold.GetValueOrDefault(sku);
            if (held != taken || held > onHand)
                wrong.Enqueue($"{held} of {sku} are reserved of {onHand}, and confirmed orders took {taken}");
        }

        if (!wrong.IsEmpty) throw new StepFailedException(string.Join("; ", wrong.Take(10)));
        _step.Measure("ordersConfirmed", Confirmed);
        _step.Measure("ordersRejected", _orders.Count(o => o.IsRefused));
        _step.Measure("ordersPlacedMoreThanOnce", _orders.Count(o => o.Attempts > 1));
        _step.Measure("unitsReserved", sold.Values.Sum());
    }

    /// <summary>Only after <see cref="StopAsync"/>.</summary>
    public void Dispose() => _ending.Dispose();

    /// <summary>
    /// Polls until the order is returned and decided: its owner may be changing, and an abandoned order is finished by its reminder.
    /// </summary>
    private Task<ShopAnswer> AskAsync(string order, ShopCaller caller, CancellationToken cancellationToken) =>
        new Polling(_step.Tour.Time, TourContext.RecoverWithin, TourContext.Pause).UntilAsync(
            () => caller.SendAsync(GatewayCall.Get($"/shop/orders/{order}"), cancellationToken),
            answer => (answer.IsSuccess && (string?)answer.Body!["status"] != "pending") || answer.Status == 404, cancellationToken);

    private static async Task<(long Reserved, long OnHand)> ReservedAsync(
        string sku, ShopCaller caller, CancellationToken cancellationToken)
    {
        var answer = await caller.SendAsync(GatewayCall.Get($"/shop/stock/{sku}"), cancellationToken);
        StepContext.Require(answer.IsSuccess, $"the stock of {sku} is not told: {answer.Status} {answer.LastTrouble}");
        return ((long)answer.Body!["reserved"]!, (long)answer.Body["onHand"]!);
    }

    private async Task ShopAsync(ShopCaller caller, string shopper)
    {
        for (var number = 0; !_ending.IsCancellationRequested; number++)
        {
            var id = $"{shopper}-{number}";
            foreach (var sku in (string[])[_skus[0], number % 3 == 0 ? _skus[2] : _skus[1]])
            {
                var line = new JsonObject { ["sku"] = sku, ["quantity"] = 1 + (number % 2) };
                await caller.SendAsync(
                    GatewayCall.Write(HttpMethod.Post, $"/shop/carts/{id}/items", line, $"{id}-{sku}"), CancellationToken.None);
            }

            var body = new JsonObject { ["orderId"] = id, ["cart"] = id };
            var answer = await caller.SendAsync(GatewayCall.Write(HttpMethod.Post, "/shop/orders", body, id), CancellationToken.None);
            _orders.Enqueue(
                new PlacedOrder(id, answer.IsSuccess, answer.Status == 409, answer.Attempts, answer.Body?["lines"]?.ToJsonString()));
        }
    }

    /// <summary>What a shopper knows of an order.</summary>
    private sealed record PlacedOrder(string Id, bool IsConfirmed, bool IsRefused, int Attempts, string? Lines);
}
