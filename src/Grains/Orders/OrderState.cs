using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>
/// An order and every decision about it: placed → pending → confirmed | rejected. Each arrow is one write, and each step between two writes
/// may be repeated by whoever resumes the order, in either site.
/// </summary>
/// <remarks>
/// <para>What was frozen when the order was placed is what is reserved, however the cart changes.</para>
/// <para>The decision to reject is written before the first reservation is given back. From then on no resumption can confirm: it would
/// find some lines given back and others newly to be had.</para>
/// <para>Immutable.</para>
/// </remarks>
[StateSchema(1)]
internal sealed record OrderState
{
    private const int ReasonsTold = 5;

    /// <summary>What newer code wrote beside this: kept as it is, so that taking that code back loses nothing.</summary>
    [JsonExtensionData]
    public IDictionary<string, JsonElement>? Newer { get; set; }

    /// <summary>The cart it was made from; null until it is placed.</summary>
    public string? Cart { get; init; }

    public OrderStatus Status { get; init; }

    /// <summary>Version of the cart that was frozen.</summary>
    public long CartVersion { get; init; }

    /// <summary>What was seen in the cart, as <see cref="ICartGrain.RemoveObserved"/> takes it.</summary>
    public string Observation { get; init; } = "";

    /// <summary>What was frozen, in ordinal order of SKU.</summary>
    public IReadOnlyList<OrderLine> Lines { get; init; } = [];

    /// <summary>Why it is being rejected, or was; null otherwise.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// Id of the order's reservations, the same in every line's stock: whoever resumes the order reserves nothing twice. Drawn when the
    /// order is placed and told to nobody, because callers name reservations too, and whoever knows an order's id must not be able to give
    /// back what it holds. Null in an order that older code placed: <see cref="ReservationId"/>.
    /// </summary>
    public string? Reservation { get; init; }

    /// <summary>The day (UTC) it was confirmed; null in an order that older code confirmed.</summary>
    public DateOnly? ConfirmedOn { get; init; }

    /// <summary>What has to be done next.</summary>
    [JsonIgnore]
    public OrderStep Next => (Cart, Status, Reason) switch
    {
        (null, _, _) => OrderStep.Place,
        (_, OrderStatus.Pending, null) => OrderStep.Reserve,
        (_, OrderStatus.Pending, _) => OrderStep.Release,
        _ => OrderStep.Nothing,
    };

    /// <summary>Places the order on what was seen in the cart; an order that is placed already stays what it is.</summary>
    /// <param name="placement">What it is made from.</param>
    /// <param name="reservation"><see cref="Reservation"/>, drawn for this order; null leaves the one that can be worked out.</param>
    /// <exception cref="ConflictException">The cart is empty, or holds a product that was removed or more of a SKU than can be ordered, and
    /// nothing is remembered of the order then; or the order was placed for another cart.</exception>
    public OrderState Place(OrderPlacement placement, string? reservation = null)
    {
        var (cart, observed) = (placement.Cart, placement.Observed.Cart);
        if (Cart is not null)
            return Cart == cart ? this : throw new ConflictException($"the order was placed for another cart than '{cart}'.");
        if (observed.Items.Count == 0) throw new ConflictException($"cart '{cart}' is empty.");
        if (placement.Removed is { Count: > 0 } removed)
            throw new ConflictException(
                $"cart '{cart}' holds what is not sold any more: {string.Join(", ", removed.Take(ReasonsTold))}. Take it out of the cart.");
        // Each site keeps the limit on what it sees; together they may have added more.
        if (observed.Items.FirstOrDefault(i => i.Quantity > ShopLimits.Quantity) is { } over)
            throw new ConflictException($"cart '{cart}' holds {over.Quantity} of {over.Sku}; {ShopLimits.Quantity} is the limit.");
        return this with
        {
            Cart = cart,
            Status = OrderStatus.Pending,
            CartVersion = observed.Version,
            Observation = placement.Observed.Observation,
            Reservation = reservation,
            Lines = [.. observed.Items.Select(i => new OrderLine(i.Sku, i.Quantity, placement.UnitPrices.GetValueOrDefault(i.Sku)))],
        };
    }

    /// <summary>Decides: to confirm when every reservation is held, else to reject. A decision that was taken stays.</summary>
    /// <param name="refusals">Why lines were refused.</param>
    /// <param name="today">Today (UTC).</param>
    public OrderState Decide(IReadOnlyList<string> refusals, DateOnly? today = null) =>
        Next != OrderStep.Reserve ? this
        : refusals.Count == 0 ? this with { Status = OrderStatus.Confirmed, ConfirmedOn = today }
        : this with
        {
            Reason = string.Join(" ", refusals.Take(ReasonsTold))
            + (refusals.Count > ReasonsTold ? $" And {refusals.Count - ReasonsTold} lines more." : "")
        };

    /// <summary>Every reservation is given back.</summary>
    public OrderState Reject() => Next == OrderStep.Release ? this with { Status = OrderStatus.Rejected } : this;

    /// <summary>The order as callers see it; null when it was never placed.</summary>
    public Order? ToOrder(string orderId) => Cart is null ? null : new Order(
        orderId, Cart, Status, Lines, Lines.Sum(l => l.Quantity * l.UnitPriceCents), Status == OrderStatus.Rejected ? Reason : null);

    /// <summary>
    /// Id of the reservations of an order that has no <see cref="Reservation"/> of its own: a digest of the order's id, which anybody can
    /// work out who knows that.
    /// </summary>
    public static string ReservationId(string orderId) =>
        $"order-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"shop order {orderId}")).AsSpan(0, 16))}";
}

/// <summary>What an order needs done next.</summary>
internal enum OrderStep
{
    /// <summary>Nothing: it was never placed.</summary>
    Place = 0,

    /// <summary>Reserve every line.</summary>
    Reserve = 1,

    /// <summary>Give every reservation back.</summary>
    Release = 2,

    /// <summary>Nothing: it is final.</summary>
    Nothing = 3,
}
