using System.Diagnostics.Metrics;
using ActiveActive.Arbitration;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Shop;

/// <summary>An order takes effect atomically and exactly once, whatever fails.</summary>
[Collection<OnShopSilo>]
public sealed class CheckoutTests(ShopSilo silo)
{
    [Fact]
    public async Task Order_EveryLineToBeHad_IsConfirmedAtThePricesOfThatMoment()
    {
        var world = await CheckoutAsync(("tea", 3, 10), ("milk", 1, 10));
        await silo.Grains.GetGrain<IProductGrain>(world.Sku("tea")).Put(new ProductDetails("Tea", 250));

        var placed = await world.PlaceAsync();
        var again = await world.PlaceAsync();

        Assert.Equal((true, false), (placed.Created, again.Created));
        Assert.Equal(OrderStatus.Confirmed, placed.Order.Status);
        Assert.Equal([new OrderLine(world.Sku("milk"), 1, 0), new OrderLine(world.Sku("tea"), 3, 250)], placed.Order.Lines);
        Assert.Equal(750, placed.Order.TotalCents);
        await world.FinishedAsync();
        Assert.Empty((await world.Cart.Get()).Items);
        Assert.Equal(3, await world.ReservedAsync("tea"));
        await Assert.ThrowsAsync<ConflictException>(() => silo.Grains.PlaceAsync(world.OrderKey, "another-cart"));
    }

    [Fact]
    public async Task Order_OneLineNotToBeHad_IsRejectedForGoodAndHoldsNothing()
    {
        var world = await CheckoutAsync(("tea", 3, 10), ("milk", 11, 10));

        await Assert.ThrowsAsync<ConflictException>(() => world.PlaceAsync());
        await world.Stock("milk").Set(100);
        var again = await Assert.ThrowsAsync<ConflictException>(() => world.PlaceAsync());

        Assert.Contains("11 wanted, 10 available", again.Message, StringComparison.Ordinal);
        Assert.Equal(OrderStatus.Rejected, (await world.Order.Get())!.Status);
        Assert.Equal((0L, 0L), (await world.ReservedAsync("tea"), await world.ReservedAsync("milk")));
        await world.FinishedAsync();
        Assert.Equal(2, (await world.Cart.Get()).Items.Count);
    }

    [Fact]
    public async Task Order_OfAnEmptyCart_IsRefusedAndItsIdStaysFree()
    {
        var world = await CheckoutAsync(("tea", 1, 10));
        await world.Cart.Remove(world.Sku("tea"));

        await Assert.ThrowsAsync<ConflictException>(() => world.PlaceAsync());
        Assert.Null(await world.Order.Get());
        Assert.False(silo.Reminders.Has(world.Order));
        await world.Cart.Add(new CartLine(world.Sku("tea"), 1));

        Assert.Equal(OrderStatus.Confirmed, (await world.PlaceAsync()).Order.Status);
    }

    [Theory]
    [InlineData("order", "order", WriteFault.Lost)]
    [InlineData("order", "order", WriteFault.AppliedUnconfirmed)]
    [InlineData("stock", "tea", WriteFault.Lost)]
    [InlineData("stock", "tea", WriteFault.AppliedUnconfirmed)]
    public async Task Order_AWriteWithoutAnswer_IsUnknownAndARetryCompletesItOnce(string state, string of, WriteFault fault)
    {
        var world = await CheckoutAsync(("tea", 3, 10), ("milk", 2, 10));
        silo.Storage.Arm(state, of == "order" ? world.OrderKey : world.Sku(of), fault);

        var error = await Assert.ThrowsAsync<OutcomeUnknownException>(() => world.PlaceAsync());
        var retry = await world.PlaceAsync();
        await world.FinishedAsync();

        Assert.Equal(CallOutcome.Unknown, error.Outcome);
        Assert.Equal(OrderStatus.Confirmed, retry.Order.Status);
        Assert.Equal((3L, 2L), (await world.ReservedAsync("tea"), await world.ReservedAsync("milk")));
        Assert.Empty((await world.Cart.Get()).Items);
    }

    /// <summary>The order is decided. Its reminder finishes the remaining steps, and leaves later cart additions alone.</summary>
    [Theory]
    [InlineData("cart")]
    [InlineData("stock")]
    public async Task Order_ConfirmedAndNotFinished_IsFinishedByItsReminder(string of)
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        if (of == "cart") silo.Replicated.Arm("cart", world.CartKey, WriteFault.NotSent);
        // The first write is the reservation.
        silo.Storage.Arm("stock", world.Sku("tea"), WriteFault.None);
        if (of == "stock") silo.Storage.Arm("stock", world.Sku("tea"), WriteFault.NotSent);

        var placed = await world.PlaceAsync();
        await world.Cart.Add(new CartLine(world.Sku("tea"), 1));
        await world.Order.EndActivationAsync(); // waits for what is under way
        Assert.True(silo.Reminders.Has(world.Order));
        await silo.Reminders.TickAsync(silo.Grains, world.Order);

        Assert.Equal((OrderStatus.Confirmed, 3L), (placed.Order.Status, Assert.Single(placed.Order.Lines).Quantity));
        Assert.Equal([new CartLine(world.Sku("tea"), 1)], (await world.Cart.Get()).Items);
        Assert.Equal(3, await world.ReservedAsync("tea"));
        Assert.False(silo.Reminders.Has(world.Order));
    }

    [Theory]
    [InlineData(WriteFault.Lost)]
    [InlineData(WriteFault.AppliedUnconfirmed)]
    public async Task Order_EmptyingTheCartIsNotAnswered_IsFoundOut(WriteFault fault)
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        silo.Replicated.Arm("cart", world.CartKey, fault);

        Assert.Equal(OrderStatus.Confirmed, (await world.PlaceAsync()).Order.Status);
        await world.FinishedAsync();
        Assert.Empty((await world.Cart.Get()).Items);
    }

    /// <summary>Keys of the cart's own writes are the shopper's to choose.</summary>
    [Fact]
    public async Task Order_ShopperUsedTheKeyOfAStep_IsFinishedAllTheSame()
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        await world.Cart.Add(new CartLine(world.Sku("tea"), 1), OperationId.Parse(world.OrderKey).Step("empty-cart"));

        await world.PlaceAsync();

        await world.FinishedAsync();
        Assert.Empty((await world.Cart.Get()).Items);
    }

    /// <summary>
    /// A coordinator lost its order with a reservation in flight: arriving after the order has finished, it changes nothing.
    /// </summary>
    [Fact]
    public async Task Reservation_ArrivesAfterItsOrderWasFinished_ChangesNothing()
    {
        var world = await CheckoutAsync(("tea", 3, 10), ("milk", 11, 10));
        await Assert.ThrowsAsync<ConflictException>(world.PlaceAsync);
        var other = await CheckoutAsync(("tea", 3, 10));
        await other.PlaceAsync();
        await other.FinishedAsync();

        var rejected = await world.ReservationAsync();
        await Assert.ThrowsAsync<ConflictException>(() => world.Stock("tea").Reserve(rejected, 3));
        Assert.False((await other.Stock("tea").Reserve(await other.ReservationAsync(), 3)).Created);

        Assert.Equal((0L, 3L), (await world.ReservedAsync("tea"), await other.ReservedAsync("tea")));
    }

    /// <summary>Order ids are not secret, and anyone who can name a reservation can release it.</summary>
    [Fact]
    public async Task Order_SomebodyGivesBackWhatItsIdStandsFor_KeepsItsStock()
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        // The first write is the reservation, the second would settle it.
        silo.Storage.Arm("stock", world.Sku("tea"), WriteFault.None);
        silo.Storage.Arm("stock", world.Sku("tea"), WriteFault.NotSent);
        await world.PlaceAsync();
        await world.Order.EndActivationAsync(); // waits for what is under way

        var released = await world.Stock("tea").Release(OrderState.ReservationId(world.OrderKey));
        await silo.Reminders.TickAsync(silo.Grains, world.Order);

        Assert.False(released.Known);
        Assert.Equal(3, await world.ReservedAsync("tea"));
    }

    /// <summary>
    /// Older code's orders have predictable reservation ids. Such an order was confirmed to its customer, so it takes stock again as far
    /// as any is left.
    /// </summary>
    [Theory]
    [InlineData(0, 3, "taken-again")]
    [InlineData(8, 8, "missing")]
    public async Task Order_OfOlderCode_ItsReservationIsGivenBack_TakesStockAnewAndSaysSo(long takenByOthers, long reserved, string outcome)
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        var id = OrderState.ReservationId(world.OrderKey);
        var older = new OrderState().Place(await silo.Grains.ObserveAsync(world.CartKey)).Decide([]);
        await silo.Storage.WriteStateAsync(
            "order", world.Order.GetGrainId(),
            new GrainState<VolatileStrongRecord>(new VolatileStrongRecord { State = new JsonStrongStateCodec().Encode(older) }));
        await silo.Reminders.RegisterAsync(
            silo.Grains.GetGrain<IStrongRemindable>(world.Order.GetGrainId()), "unfinished", TimeSpan.Zero, TimeSpan.Zero);
        await world.Stock("tea").Reserve(id, 3);
        await world.Stock("tea").Release(id);
        if (takenByOthers > 0) await world.Stock("tea").Reserve("others", takenByOthers);
        var told = new List<string>();
        using var listener =
            new MeterListener { InstrumentPublished = (i, l) => { if (i.Name == "shop.orders.released") l.EnableMeasurementEvents(i); } };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) => { if (count > 0) told.Add((string)tags[0].Value!); });
        listener.Start();

        await silo.Reminders.TickAsync(silo.Grains, world.Order);

        Assert.Equal(reserved, await world.ReservedAsync("tea"));
        Assert.Equal([outcome], told);
        Assert.Equal(OrderStatus.Confirmed, (await world.Order.Get())!.Status);
        Assert.False(silo.Reminders.Has(world.Order));
    }

    [Fact]
    public async Task Reminder_OfAnOrderThatWasNeverPlaced_Ends()
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        silo.Storage.Arm("order", world.OrderKey, WriteFault.NotSent);
        var error = await Assert.ThrowsAnyAsync<ActiveActiveException>(world.PlaceAsync);

        Assert.True(silo.Reminders.Has(world.Order));
        await silo.Reminders.TickAsync(silo.Grains, world.Order);

        Assert.Equal(CallOutcome.NotApplied, error.Outcome);
        Assert.False(silo.Reminders.Has(world.Order));
        Assert.Equal(OrderStatus.Confirmed, (await world.PlaceAsync()).Order.Status);
    }

    [Fact]
    public async Task Order_LeftPending_KeepsWhatItFrozeAndTakesNothingAddedSince()
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        silo.Storage.Arm("stock", world.Sku("tea"), WriteFault.NotSent);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => world.PlaceAsync());
        await world.Cart.Add(new CartLine(world.Sku("tea"), 2));
        await world.Order.EndActivationAsync();

        var placed = await world.PlaceAsync();

        await world.FinishedAsync();
        Assert.Equal(3, Assert.Single(placed.Order.Lines).Quantity);
        Assert.Equal([new CartLine(world.Sku("tea"), 2)], (await world.Cart.Get()).Items);
        Assert.Equal(3, await world.ReservedAsync("tea"));
    }

    [Fact]
    public async Task Order_LeftPending_IsCompletedWithoutBeingCalled()
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        silo.Storage.Arm("stock", world.Sku("tea"), WriteFault.NotSent);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => world.PlaceAsync());
        Assert.Equal(OrderStatus.Pending, (await world.Order.Get())!.Status);

        await silo.Reminders.TickAsync(silo.Grains, world.Order);

        Assert.Equal(OrderStatus.Confirmed, (await world.Order.Get())!.Status);
        Assert.Equal(3, await world.ReservedAsync("tea"));
        Assert.Empty((await world.Cart.Get()).Items);
    }

    [Fact]
    public async Task Orders_OfOneCart_BothObservedTheSame_TakeItOutOnce()
    {
        var world = await CheckoutAsync(("tea", 3, 10));
        var other = silo.NewKey("order");
        silo.Storage.Arm("stock", world.Sku("tea"), WriteFault.NotSent);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => world.PlaceAsync());
        await silo.Grains.PlaceAsync(other, world.CartKey);
        await silo.Reminders.EndedAsync(silo.Grains.GetGrain<IOrderGrain>(other));
        await world.Cart.Add(new CartLine(world.Sku("tea"), 1));

        await world.PlaceAsync();
        await world.FinishedAsync();

        Assert.Equal([new CartLine(world.Sku("tea"), 1)], (await world.Cart.Get()).Items);
        Assert.Equal(6, await world.ReservedAsync("tea"));
    }

    private async Task<Checkout> CheckoutAsync(params (string Sku, long Wanted, long OnHand)[] lines)
    {
        var world = new Checkout(silo, silo.NewKey("cart"), silo.NewKey("order"));
        foreach (var (sku, wanted, onHand) in lines)
        {
            await world.Stock(sku).Set(onHand);
            await world.Cart.Add(new CartLine(world.Sku(sku), wanted));
        }

        return world;
    }

    private sealed record Checkout(ShopSilo Silo, string CartKey, string OrderKey)
    {
        public ICartGrain Cart => Silo.Grains.GetGrain<ICartGrain>(CartKey);

        public IOrderGrain Order => Silo.Grains.GetGrain<IOrderGrain>(OrderKey);

        public string Sku(string name) => $"{name}-{CartKey}";

        public IStockGrain Stock(string name) => Silo.Grains.GetGrain<IStockGrain>(Sku(name));

        public Task<PlaceOrderResult> PlaceAsync() => Silo.Grains.PlaceAsync(OrderKey, CartKey);

        public Task FinishedAsync() => Silo.Reminders.EndedAsync(Order);

        /// <summary>What only the order knows.</summary>
        public async Task<string> ReservationAsync()
        {
            var stored = new GrainState<VolatileStrongRecord>();
            await Silo.Storage.ReadStateAsync("order", Order.GetGrainId(), stored);
            return new JsonStrongStateCodec().Decode<OrderState>(stored.State!.State).Reservation!;
        }

        public async Task<long> ReservedAsync(string name) => (await Stock(name).Get())!.Reserved;
    }
}
