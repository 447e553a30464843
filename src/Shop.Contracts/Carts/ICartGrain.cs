using ActiveActive;
using Orleans.Concurrency;

namespace Shop.Contracts;

/// <summary>
/// A shopper's cart. Key: the cart id. Consistency: replicated; additions in both sites add up, a removal takes only what it saw.
/// </summary>
[Alias("shop.ICartGrain")]
public interface ICartGrain : IGrainWithStringKey
{
    /// <summary>The cart; an unknown cart is an empty one.</summary>
    [ReadOnly, Alias("Get")]
    Task<Cart> Get(CancellationToken cancellationToken = default);

    /// <summary>Adds a quantity of one SKU.</summary>
    /// <param name="line">What to add on top of the current quantity. The SKU need not be a product here: the catalogue may lag behind
    /// another site's.</param>
    /// <param name="operation">Deduplicates a retry within this site; the default value does not.</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    /// <exception cref="InvalidRequestException">The quantity is out of range.</exception>
    /// <exception cref="ConflictException">The cart is full, or the line's quantity would exceed its limit.</exception>
    [Alias("Add")]
    Task<Cart> Add(CartLine line, OperationId operation = default, CancellationToken cancellationToken = default);

    /// <summary>Removes the whole quantity of a SKU that this site has seen; does nothing if the SKU is absent.</summary>
    /// <param name="sku">The SKU.</param>
    /// <param name="operation">Deduplicates a retry within this site; the default value does not.</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    [Alias("Remove")]
    Task<Cart> Remove(string sku, OperationId operation = default, CancellationToken cancellationToken = default);

    /// <summary>The cart, plus an observation that lets an order remove exactly these items later.</summary>
    [ReadOnly, Alias("Observe")]
    Task<ObservedCart> Observe(CancellationToken cancellationToken = default);

    /// <summary>Removes exactly what was observed: later additions, in either site, stay.</summary>
    /// <param name="observation"><see cref="ObservedCart.Observation"/>, unchanged.</param>
    /// <param name="operation">Id of the order's step; not needed, see the remarks.</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    /// <remarks>Idempotent, in either site: removed items stay removed, and no others are removed.</remarks>
    /// <exception cref="InvalidRequestException">The observation is invalid.</exception>
    [Alias("RemoveObserved")]
    Task<Cart> RemoveObserved(string observation, OperationId operation, CancellationToken cancellationToken = default);
}

/// <summary>A cart as callers see it.</summary>
/// <param name="Items">Lines in ordinal order of SKU; no quantity is zero.</param>
/// <param name="Version">Increases with every change; comparable within one cart only.</param>
[GenerateSerializer, Immutable, Alias("shop.Cart")]
public sealed record Cart(
    [property: Id(0)] IReadOnlyList<CartLine> Items,
    [property: Id(1)] long Version);

/// <summary>A quantity of one SKU.</summary>
/// <param name="Sku">The SKU.</param>
/// <param name="Quantity">1 to <see cref="ShopLimits.Quantity"/>.</param>
[GenerateSerializer, Immutable, Alias("shop.CartLine")]
public sealed record CartLine(
    [property: Id(0)] string Sku,
    [property: Id(1)] long Quantity);

/// <summary>A cart as it was seen at one site at one moment.</summary>
/// <param name="Cart">What it held.</param>
/// <param name="Observation">Identifies each observed addition; opaque, for <see cref="ICartGrain.RemoveObserved"/>.</param>
[GenerateSerializer, Immutable, Alias("shop.ObservedCart")]
public sealed record ObservedCart(
    [property: Id(0)] Cart Cart,
    [property: Id(1)] string Observation);
