using System.Security.Cryptography;
using ActiveActive;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>
/// One order, owned by one site at a time. Executes what <see cref="OrderState"/> decides; every step is idempotent. Before the order is
/// placed, a group reminder records that it may be unfinished, so the group's next owner finishes it, in either site.
/// </summary>
/// <remarks>
/// Writes: the reminder, the order, the decision, and one reservation per line. After the response: one per line to settle it, the cart,
/// and the reminder's removal.
/// </remarks>
[GrainType("shop.order")]
internal sealed partial class OrderGrain(
    [StrongState("order")] IStrongState<OrderState> order, IStrongReminders reminders, IGrainContext context, IGrainFactory grains,
    ConfirmedOrders confirmedOrders, ShopMetrics metrics, ILogger<OrderGrain> logger, IOutbox? outbox = null)
    : IGrainBase, IOrderGrain, IStrongRemindable
{
    private const string Unfinished = "unfinished";
    private static readonly TimeSpan ResumeAfter = TimeSpan.FromSeconds(2);

    private Task? _advancing;
    private Task? _finishing;
    private int _placing;

    public IGrainContext GrainContext => context;

    private string OrderId => this.GetPrimaryKeyString();

    private string ReservationId => order.Value.Reservation ?? OrderState.ReservationId(OrderId);

    public Task<Order?> Get(CancellationToken cancellationToken) => Task.FromResult(order.Value.ToOrder(OrderId));

    public async Task<PlaceOrderResult> Place(OrderPlacement placement, CancellationToken cancellationToken)
    {
        Check(placement);
        cancellationToken.ThrowIfCancellationRequested();
        var isNew = order.Value.Next == OrderStep.Place;
        _ = order.Value.Place(placement); // what is refused needs no reminder
        if (isNew) await FreezeAsync(placement);
        var created = order.Value.Next != OrderStep.Nothing;
        try
        {
            await AdvanceAsync();
        }
        catch (Exception error)
        {
            LogUndecided(OrderId, error.Message);
            throw new OutcomeUnknownException(
                $"order '{OrderId}' is placed but not decided yet. Place it again to get the outcome.");
        }

        var decided = order.Value;
        if (decided.Status != OrderStatus.Confirmed) throw new ConflictException($"order '{OrderId}' was rejected: {decided.Reason}");
        if (created) FinishLater();
        return new PlaceOrderResult(decided.ToOrder(OrderId)!, created, decided.Observation);
    }

    /// <summary>Finishes the order's remaining steps, and removes the reminder once none are left.</summary>
    public async Task ReceiveStrongReminderAsync(string reminder, CancellationToken cancellationToken)
    {
        // A call is already working on it.
        if (_placing > 0 || _advancing is { IsCompleted: false } || _finishing is { IsCompleted: false }) return;
        if (order.Value.Next != OrderStep.Place)
        {
            LogResumed(OrderId, order.Value.Status);
            await AdvanceAsync();
        }

        if (_finishing is not { IsCompleted: false }) _finishing = FinishAsync();
        await _finishing;
    }

    private static void Check(OrderPlacement? placement)
    {
        KeyText.Check("cart", placement?.Cart);
        if (placement!.Observed?.Cart?.Items is not { } items || placement.Observed.Observation is null || placement.UnitPrices is null)
            throw new InvalidRequestException("observed", "the cart's observation is missing.");
        if (items.Count > 2 * ShopLimits.CartLines)
            throw new ConflictException($"cart '{placement.Cart}' holds {items.Count} SKUs; {2 * ShopLimits.CartLines} is the limit.");
        foreach (var item in items) KeyText.Check("sku", item.Sku);
        foreach (var item in items)
            if (placement.UnitPrices.GetValueOrDefault(item.Sku) is < 0 or > ShopLimits.PriceCents)
                throw new InvalidRequestException("unitPrices", $"the price of '{item.Sku}' is out of range.");
    }

    /// <summary>Stores what is ordered. Until this one write, no failure has any effect.</summary>
    private async Task FreezeAsync(OrderPlacement placement)
    {
        KeyText.Check("orderId", OrderId);
        _placing++;
        try
        {
            // Removing an earlier reminder must not remove this one.
            if (_finishing is { IsCompleted: false } ending)
                await ending.ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            await RemindAsync();
            var reservation = $"order-{RandomNumberGenerator.GetHexString(32, lowercase: true)}";
            await order.ChangeAsync(state => state.Place(placement, reservation));
        }
        finally
        {
            _placing--;
        }
    }

    private async Task RemindAsync()
    {
        try
        {
            await reminders.RegisterAsync(this, Unfinished, ResumeAfter, ResumeAfter);
        }
        catch (OutcomeUnknownException error)
        {
            // A reminder of an order that was never placed ends with its first tick.
            throw new SiteUnavailableException($"order '{OrderId}' was not placed: {error.Message}");
        }
    }

    /// <summary>Drives the order to its decision, once for all waiting callers.</summary>
    private Task AdvanceAsync() => _advancing is { IsCompleted: false } running ? running : _advancing = AdvanceOnceAsync();

    private async Task AdvanceOnceAsync()
    {
        if (order.Value.Next == OrderStep.Reserve)
        {
            var refusals = await ReserveAsync();
            await order.ChangeAsync(state => Decide(state, refusals));
        }

        if (order.Value.Next == OrderStep.Release)
        {
            await Task.WhenAll(
                order.Value.Lines.Select(l => grains.GetGrain<IStockGrain>(l.Sku).Release(ReservationId, order.OwnershipLost)));
            await order.ChangeAsync(state => state.Reject());
            LogFinal(OrderId, OrderStatus.Rejected);
            FinishLater();
        }
    }

    private OrderState Decide(OrderState before, IReadOnlyList<string> refusals)
    {
        var after = before.Decide(refusals, confirmedOrders.Today);
        if (before.Next != OrderStep.Reserve || after.ConfirmedOn is not { } day || outbox?.IsAvailable != true) return after;
        outbox.Publish(grains.GetGrain<ITallyGrain>(TallyGrain.KeyOf(context)), new OrderConfirmed(OrderId, day, after.Lines.ToArray()));
        return after with { IsPublished = true };
    }

    /// <summary>Reserves every line at once: reservations do not wait for each other, so their order cannot deadlock.</summary>
    /// <returns>Why lines were refused; empty when all are held. Anything but a refusal is thrown.</returns>
    private async Task<IReadOnlyList<string>> ReserveAsync()
    {
        var owned = order.OwnershipLost;
        var results = await Task.WhenAll(order.Value.Lines.Select(async line =>
        {
            try
            {
                await grains.GetGrain<IStockGrain>(line.Sku).Reserve(ReservationId, line.Quantity, owned);
                return null;
            }
            catch (Exception error) when (error is ConflictException or NotFoundException)
            {
                return $"{line.Sku}: {error.Message}";
            }
        }));
        return [.. results.OfType<string>()];
    }

    /// <summary>Runs in the background after the response; the reminder retries whatever fails.</summary>
    private void FinishLater()
    {
        if (_finishing is { IsCompleted: false }) return;
        _finishing = CarryOutAsync();

        async Task CarryOutAsync()
        {
            try
            {
                await FinishAsync();
            }
            catch (Exception error)
            {
                LogNotFinished(OrderId, error.Message);
            }
        }
    }

    private async Task FinishAsync()
    {
        if (order.Value is { Status: OrderStatus.Confirmed } confirmed)
        {
            var owned = order.OwnershipLost;
            await Task.WhenAll(
                [
                    .. confirmed.Lines.Select(l => SettleAsync(l, owned)),
                    EmptyCartAsync(grains.GetGrain<ICartGrain>(confirmed.Cart!), confirmed.Observation, owned),
                ]);
            if (!confirmed.IsPublished) await TellAsync(confirmed);
            LogFinal(OrderId, OrderStatus.Confirmed);
        }

        await reminders.UnregisterAsync(this, Unfinished);
    }

    /// <summary>Tried once, for statistics only: orders must not pile up while a hub is down.</summary>
    private async Task TellAsync(OrderState confirmed)
    {
        try
        {
            await confirmedOrders.TellAsync(OrderId, confirmed.ConfirmedOn, confirmed.Lines);
        }
        catch (SiteUnavailableException error)
        {
            metrics.OrderNotTold();
            LogNotTold(OrderId, error.Message);
        }
    }

    /// <summary>
    /// Makes the line's reservation a permanent part of the order. If it was released since the confirmation, the line reserves again: the
    /// customer was told that the order stands. If no stock is left, the order stays confirmed and this is reported.
    /// </summary>
    private async Task SettleAsync(OrderLine line, CancellationToken owned)
    {
        var stock = grains.GetGrain<IStockGrain>(line.Sku);
        try
        {
            await stock.Settle(ReservationId, owned);
            return;
        }
        catch (ConflictException)
        {
            // Released: a released id cannot be reused.
        }

        var again = $"{ReservationId}-again";
        try
        {
            var taken = await stock.Reserve(again, line.Quantity, owned);
            if (taken.Created)
            {
                metrics.OrderReleased(ShopMetrics.TakenAgain);
                LogTakenAgain(OrderId, line.Quantity, line.Sku);
            }

            await stock.Settle(again, owned);
        }
        catch (Exception error) when (error is ConflictException or NotFoundException)
        {
            metrics.OrderReleased(ShopMetrics.Missing);
            LogMissing(OrderId, line.Quantity, line.Sku, error.Message);
        }
    }

    private async Task EmptyCartAsync(ICartGrain cart, string observation, CancellationToken owned)
    {
        try
        {
            // The id spares the cart a write when it was emptied already.
            await cart.RemoveObserved(observation, OperationId.Parse(OrderId).Step("empty-cart"), owned);
        }
        catch (ConflictException)
        {
            // A shopper used the same id in this cart. The call is idempotent without one too: removed items stay removed.
            await cart.RemoveObserved(observation, default, owned);
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "Order {Order} is {Status} and nothing is left to do")]
    private partial void LogFinal(string order, OrderStatus status);

    [LoggerMessage(2, LogLevel.Warning, "Order {Order} is decided but not finished; its reminder will finish it: {Reason}")]
    private partial void LogNotFinished(string order, string reason);

    [LoggerMessage(3, LogLevel.Warning, "Order {Order} is pending, and its reminder resumes it: {Reason}")]
    private partial void LogUndecided(string order, string reason);

    [LoggerMessage(4, LogLevel.Information, "Order {Order} was left unfinished as {Status} and is resumed")]
    private partial void LogResumed(string order, OrderStatus status);

    [LoggerMessage(5, LogLevel.Warning,
        "Order {Order} is confirmed, but its {Quantity} of {Sku} had been released: they are reserved again")]
    private partial void LogTakenAgain(string order, long quantity, string sku);

    [LoggerMessage(6, LogLevel.Error,
        "Order {Order} is confirmed, but its {Quantity} of {Sku} had been released and cannot be reserved again: {Reason} Raise the "
        + "stock for it, or tell the customer")]
    private partial void LogMissing(string order, long quantity, string sku, string reason);

    [LoggerMessage(7, LogLevel.Warning, "Order {Order} is missing from the best sellers: {Reason}")]
    private partial void LogNotTold(string order, string reason);
}
