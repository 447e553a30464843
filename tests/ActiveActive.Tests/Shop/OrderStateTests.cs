using System.Text;
using ActiveActive.Arbitration;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Shop;

public sealed class OrderStateTests
{
    private static readonly ObservedCart Observed = new(new Cart([new CartLine("milk", 1), new CartLine("tea", 2)], 7), "seen");
    private static readonly OrderState Placed = new OrderState().Place(
        new OrderPlacement("c1", Observed, new Dictionary<string, long> { ["tea"] = 250 }));

    [Fact]
    public void Order_Placed_FreezesTheCartAndItsPrices()
    {
        Assert.Equal([new OrderLine("milk", 1, 0), new OrderLine("tea", 2, 250)], Placed.Lines);
        Assert.Equal((7, "seen"), (Placed.CartVersion, Placed.Observation));
        Assert.Equal(500, Placed.ToOrder("o1")!.TotalCents);
    }

    /// <summary>The first stored format, which must stay readable.</summary>
    [Fact]
    public void State_CapturedBytes_AreReadAndWrittenTheSame()
    {
        const string Captured = "\u0001\u0000\u0001"
            + """{"cart":"c1","status":"rejected","cartVersion":7,"observation":"seen","lines":["""
            + """{"sku":"milk","quantity":1,"unitPriceCents":0},"""
            + """{"sku":"tea","quantity":2,"unitPriceCents":250}],"reason":"tea: none left."}""";
        var written = new JsonStrongStateCodec().Encode(Placed.Decide(["tea: none left."]).Reject());
        Assert.True(Captured == Encoding.UTF8.GetString(written), $"written today as {Encoding.UTF8.GetString(written)}");

        Assert.Equal(written,
            new JsonStrongStateCodec().Encode(new JsonStrongStateCodec().Decode<OrderState>(Encoding.UTF8.GetBytes(Captured))));
    }

    [Fact]
    public void Order_FromStateToState_NeedsOneStepAfterTheOther()
    {
        var refused = Placed.Decide(["tea: none left."]);

        Assert.Equal(OrderStep.Place, new OrderState().Next);
        Assert.Equal(OrderStep.Reserve, Placed.Next);
        Assert.Equal(OrderStep.Nothing, Placed.Decide([]).Next);
        Assert.Equal(OrderStep.Release, refused.Next);
        Assert.Equal(OrderStep.Nothing, refused.Reject().Next);
    }

    /// <summary>A coordinator that comes late, or a second one, finds the decision and does not change it.</summary>
    [Fact]
    public void Order_Decided_StaysDecided()
    {
        var (refused, confirmed) = (Placed.Decide(["tea: none left."]), Placed.Decide([]));

        Assert.Same(refused, refused.Decide([]));
        Assert.Same(confirmed, confirmed.Decide(["tea: none left."]));
        Assert.Same(confirmed, confirmed.Reject());
        Assert.Same(confirmed,
            confirmed.Place(new OrderPlacement("c1", new ObservedCart(new Cart([], 9), "other"), new Dictionary<string, long>())));
        Assert.Throws<ConflictException>(() => confirmed.Place(new OrderPlacement("c2", Observed, new Dictionary<string, long>())));
    }

    [Fact]
    public void Order_BeingRejected_TellsTheReasonOnlyWhenItIsFinal()
    {
        var refused = Placed.Decide([.. Enumerable.Range(1, 7).Select(i => $"sku-{i}: none left.")]);

        Assert.Equal((OrderStatus.Pending, null), (refused.ToOrder("o1")!.Status, refused.ToOrder("o1")!.Reason));
        Assert.EndsWith("sku-5: none left. And 2 more lines.", refused.Reject().ToOrder("o1")!.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Order_OfAnEmptyCart_IsRefused() =>
        Assert.Throws<ConflictException>(
            () => new OrderState().Place(
                new OrderPlacement("c1", new ObservedCart(new Cart([], 1), "seen"), new Dictionary<string, long>())));

    /// <summary>Each site enforces the limit on its own view, so together they may exceed what stock accepts.</summary>
    [Fact]
    public void Order_OfMoreThanTheLimitOfOneSku_IsRefusedAndNotPlaced()
    {
        var seen = new ObservedCart(new Cart([new CartLine("tea", ShopLimits.Quantity + 1)], 1), "seen");

        Assert.Throws<ConflictException>(() => new OrderState().Place(new OrderPlacement("c1", seen, new Dictionary<string, long>())));
    }

    /// <summary>Whoever resumes an order finds the id it was placed with.</summary>
    [Fact]
    public void Reservation_DrawnForAnOrder_StaysItsOwnWhoeverPlacesItAgain()
    {
        var placement = new OrderPlacement("c1", Observed, new Dictionary<string, long>());
        var placed = new OrderState().Place(placement, "drawn");

        var stored = new JsonStrongStateCodec().Decode<OrderState>(new JsonStrongStateCodec().Encode(placed));

        Assert.Equal("drawn", stored.Place(placement, "another").Decide([]).Reservation);
        Assert.Null(Placed.Reservation);
    }

    [Fact]
    public void ReservationId_OfAnOrder_IsItsOwnAndAlwaysTheSame()
    {
        Assert.Equal(OrderState.ReservationId("o1"), OrderState.ReservationId("o1"));
        Assert.NotEqual(OrderState.ReservationId("o1"), OrderState.ReservationId("o2"));
        Assert.True(OrderState.ReservationId(new string('x', 200)).Length <= ShopLimits.KeyBytes);
    }
}
