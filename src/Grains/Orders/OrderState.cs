using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>
/// An order and all its logic: placed → pending → confirmed | rejected. Each arrow is one write, and any step between two writes may be
/// repeated when the order resumes, in either site.
/// </summary>
/// <remarks>
/// <para>The lines frozen at placement are reserved, however the cart changes.</para>
/// <para>The decision to reject is written before the first reservation is released. After that a resumed order cannot confirm: it would
/// find some lines released and others newly available.</para>
/// <para>Immutable.</para>
/// </remarks>
[StateSchema(1), Immutable, StateView("orders")]
internal sealed record OrderState
{
    private const int ReasonsTold = 5;

    /// <summary>Members written by newer code; preserved, so that a rollback loses nothing.</summary>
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
    /// Id of the order's reservations, the same in every line's stock, so a resumed order reserves nothing twice. Generated at placement
    /// and kept secret: callers also choose reservation ids, and knowing an order's id must not be enough to release its stock. Null in
    /// orders placed by older code; see <see cref="ReservationId"/>.
    /// </summary>
    public string? Reservation { get; init; }

    /// <summary>The day (UTC) it was confirmed; null in an order that older code confirmed.</summary>
    public DateOnly? ConfirmedOn { get; init; }

    /// <summary>Whether its confirmation was published in the same commit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPublished { get; init; }

    /// <summary>What has to be done next.</summary>
    [JsonIgnore]
    public OrderStep Next => (Cart, Status, Reason) switch
    {
        (null, _, _) => OrderStep.Place,
        (_, OrderStatus.Pending, null) => OrderStep.Reserve,
        (_, OrderStatus.Pending, _) => OrderStep.Release,
        _ => OrderStep.Nothing,
    };

    /// <summary>Places the order from the observed cart; an order that is already placed is unchanged.</summary>
    /// <param name="placement">What it is made from.</param>
    /// <param name="reservation">The <see cref="Reservation"/> generated for this order; null uses the derived id.</param>
    /// <exception cref="ConflictException">The cart is empty, holds a removed product or exceeds a SKU's quantity limit (nothing is stored
    /// then); or the order was placed for another cart.</exception>
    public OrderState Place(OrderPlacement placement, string? reservation = null)
    {
        var (cart, observed) = (placement.Cart, placement.Observed.Cart);
        if (Cart is not null)
            return Cart == cart ? this : throw new ConflictException($"the order was placed for a different cart than '{cart}'.");
        if (observed.Items.Count == 0) throw new ConflictException($"cart '{cart}' is empty.");
        if (placement.Removed is { Count: > 0 } removed)
            throw new ConflictException(
                $"cart '{cart}' holds products that are no longer sold: {string.Join(", ", removed.Take(ReasonsTold))}. Remove them "
                + "from the cart.");
        // Each site enforces the limit on its own view; together they may exceed it.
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

    /// <summary>Confirms if every reservation is held, otherwise rejects. A decision is final.</summary>
    /// <param name="refusals">Why lines were refused.</param>
    /// <param name="today">Today (UTC).</param>
    public OrderState Decide(IReadOnlyList<string> refusals, DateOnly? today = null) =>
        Next != OrderStep.Reserve ? this
        : refusals.Count == 0 ? this with { Status = OrderStatus.Confirmed, ConfirmedOn = today }
        : this with
        {
            Reason = string.Join(" ", refusals.Take(ReasonsTold))
            + (refusals.Count > ReasonsTold ? $" And {refusals.Count - ReasonsTold} more lines." : "")
        };

    /// <summary>All reservations are released.</summary>
    public OrderState Reject() => Next == OrderStep.Release ? this with { Status = OrderStatus.Rejected } : this;

    /// <summary>The order as callers see it; null when it was never placed.</summary>
    public Order? ToOrder(string orderId) => Cart is null ? null : new Order(
        orderId, Cart, Status, Lines, Lines.Sum(l => l.Quantity * l.UnitPriceCents), Status == OrderStatus.Rejected ? Reason : null);

    /// <summary>
    /// Reservation id of an order without its own <see cref="Reservation"/>: a digest of the order id, which anyone who knows that id can
    /// compute.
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

    /// <summary>Release every reservation.</summary>
    Release = 2,

    /// <summary>Nothing: it is final.</summary>
    Nothing = 3,
}
