using System.Text.Json.Serialization;
using ActiveActive;
using Orleans.Concurrency;

namespace Shop.Contracts;

/// <summary>One order. Key: the order id, which makes checkout idempotent. Consistency: strong.</summary>
[Alias("shop.IOrderGrain")]
public interface IOrderGrain : IGrainWithStringKey
{
    /// <summary>The order, or null when it was never placed.</summary>
    [ReadOnly, Alias("Get")]
    Task<Order?> Get(CancellationToken cancellationToken = default);

    /// <summary>
    /// Checks out a cart: freezes its observed contents, reserves every line, confirms, and removes the frozen items from the cart. All or
    /// nothing: if a line is unavailable, all reservations are released and the order is rejected. Once frozen, the order is finished by
    /// its current owner, despite any crash.
    /// </summary>
    /// <param name="placement">The order's input. If the order is already placed, only the cart id matters.</param>
    /// <param name="cancellationToken">Gives up waiting; the order may still be placed.</param>
    /// <returns>The order, <see cref="OrderStatus.Confirmed"/>; a retry with the same cart returns it again.</returns>
    /// <exception cref="ConflictException">The cart is empty or holds a removed product, a line is unavailable (the order is then
    /// permanently rejected), or the order id was used for another cart.</exception>
    [Alias("Place")]
    Task<PlaceOrderResult> Place(OrderPlacement placement, CancellationToken cancellationToken = default);
}

/// <summary>An order as callers see it.</summary>
/// <param name="OrderId">Its id.</param>
/// <param name="Cart">The cart it was made from.</param>
/// <param name="Status">Its status.</param>
/// <param name="Lines">What was ordered, in ordinal order of SKU, at the prices of the time.</param>
/// <param name="TotalCents">Sum of the lines in cents.</param>
/// <param name="Reason">Why it was rejected; null otherwise.</param>
[GenerateSerializer, Immutable, Alias("shop.Order")]
public sealed record Order(
    [property: Id(0)] string OrderId,
    [property: Id(1)] string Cart,
    [property: Id(2)] OrderStatus Status,
    [property: Id(3)] IReadOnlyList<OrderLine> Lines,
    [property: Id(4)] long TotalCents,
    [property: Id(5)] string? Reason);

/// <summary>Status of an order.</summary>
[GenerateSerializer, Alias("shop.OrderStatus")]
[JsonConverter(typeof(JsonStringEnumConverter<OrderStatus>))]
public enum OrderStatus
{
    /// <summary>Frozen; its lines are being reserved.</summary>
    [JsonStringEnumMemberName("pending")] Pending = 0,

    /// <summary>Every line is reserved. Final.</summary>
    [JsonStringEnumMemberName("confirmed")] Confirmed = 1,

    /// <summary>A line was unavailable; all reservations were released. Final.</summary>
    [JsonStringEnumMemberName("rejected")] Rejected = 2,
}

/// <summary>Result of a checkout.</summary>
/// <param name="Order">The confirmed order.</param>
/// <param name="Created">False if it was already confirmed: the call was a retry.</param>
/// <param name="Observation">What the order removes from the cart, for <see cref="ICartGrain.RemoveObserved"/>. The order does this in its
/// own site; to see the cart empty in another site immediately, call it there too.</param>
[GenerateSerializer, Immutable, Alias("shop.PlaceOrderResult")]
public sealed record PlaceOrderResult(
    [property: Id(0)] Order Order,
    [property: Id(1)] bool Created,
    [property: Id(2)] string Observation);

/// <summary>
/// The input of an order. Observed at the caller's site, whose copy of the cart has the caller's writes; the order's owner may be in the
/// other site.
/// </summary>
/// <param name="Cart">The cart's id.</param>
/// <param name="Observed">What it held.</param>
/// <param name="UnitPrices">Price in cents by SKU; a SKU without one costs nothing.</param>
[GenerateSerializer, Immutable, Alias("shop.OrderPlacement")]
public sealed record OrderPlacement(
    [property: Id(0)] string Cart,
    [property: Id(1)] ObservedCart Observed,
    [property: Id(2)] IReadOnlyDictionary<string, long> UnitPrices)
{
    /// <summary>SKUs in the cart whose product was removed: they cannot be ordered. Null if not checked.</summary>
    [Id(3)]
    public IReadOnlyList<string>? Removed { get; init; }
}

/// <summary>One line of an order.</summary>
/// <param name="Sku">The SKU.</param>
/// <param name="Quantity">How many.</param>
/// <param name="UnitPriceCents">Price of one at the time of the order, in cents; 0 when no site has such a product.</param>
[GenerateSerializer, Immutable, Alias("shop.OrderLine")]
public sealed record OrderLine(
    [property: Id(0)] string Sku,
    [property: Id(1)] long Quantity,
    [property: Id(2)] long UnitPriceCents);
