using ActiveActive;
using Orleans.Concurrency;

namespace Shop.Contracts;

/// <summary>Stock of one product. Key: the SKU. Consistency: strong; never oversold.</summary>
[Alias("shop.IStockGrain")]
public interface IStockGrain : IGrainWithStringKey
{
    /// <summary>The stock, or null when it was never set.</summary>
    [ReadOnly, Alias("Get")]
    Task<StockLevel?> Get(CancellationToken cancellationToken = default);

    /// <summary>Sets the quantity on hand.</summary>
    /// <param name="onHand">0 to <see cref="ShopLimits.Quantity"/>.</param>
    /// <param name="operation">The same id and value apply only once, within 24 h.</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    /// <exception cref="ConflictException">Less than is reserved.</exception>
    [Alias("Set")]
    Task<StockLevel> Set(long onHand, OperationId operation = default, CancellationToken cancellationToken = default);

    /// <summary>Reserves a quantity. Idempotent: a retry with the same reservation id and quantity returns the original result.</summary>
    /// <exception cref="NotFoundException">The stock was never set.</exception>
    /// <exception cref="ConflictException">Not enough available, the id was used with another quantity, it was released before, or too many
    /// are open.</exception>
    [Alias("Reserve")]
    Task<ReservationResult> Reserve(string reservationId, long quantity, CancellationToken cancellationToken = default);

    /// <summary>Releases a reservation. Idempotent; if the reservation has not arrived yet, this blocks its late arrival.</summary>
    /// <returns>The stock and whether a reservation of that id was ever held; the stock is null when it was never set.</returns>
    /// <exception cref="ConflictException">It belongs to a confirmed order.</exception>
    [Alias("Release")]
    Task<ReleaseResult> Release(string reservationId, CancellationToken cancellationToken = default);

    /// <summary>
    /// Makes a reservation a permanent part of an order: it stays reserved, cannot be released, and no longer counts as open. Idempotent;
    /// does nothing for an unknown id.
    /// </summary>
    /// <exception cref="ConflictException">It was released: nothing is reserved under that id.</exception>
    [Alias("Settle")]
    Task Settle(string reservationId, CancellationToken cancellationToken = default);
}

/// <summary>Stock of one product as callers see it.</summary>
/// <param name="OnHand">Quantity in the warehouse.</param>
/// <param name="Reserved">Part of it promised to reservations and orders.</param>
/// <param name="Available"><paramref name="OnHand"/> minus <paramref name="Reserved"/>; never negative.</param>
/// <param name="Version">Grows by one with every change.</param>
/// <param name="Epoch">Ownership epoch under which it was read or written; increases with every change of owner.</param>
/// <param name="Owner">Id of the site that owns it.</param>
[GenerateSerializer, Immutable, Alias("shop.StockLevel")]
public sealed record StockLevel(
    [property: Id(0)] long OnHand,
    [property: Id(1)] long Reserved,
    [property: Id(2)] long Available,
    [property: Id(3)] long Version,
    [property: Id(4)] long Epoch,
    [property: Id(5)] string Owner);

/// <summary>An active reservation.</summary>
/// <param name="ReservationId">Its id.</param>
/// <param name="Quantity">Its quantity.</param>
/// <param name="Created">False if it was already held: the call was a retry.</param>
/// <param name="Stock">The stock after it.</param>
[GenerateSerializer, Immutable, Alias("shop.ReservationResult")]
public sealed record ReservationResult(
    [property: Id(0)] string ReservationId,
    [property: Id(1)] long Quantity,
    [property: Id(2)] bool Created,
    [property: Id(3)] StockLevel Stock);

/// <summary>Result of a release.</summary>
/// <param name="Known">True if a reservation with that id was ever held; if false, the id is now blocked.</param>
/// <param name="Stock">The stock after it; null when it was never set.</param>
[GenerateSerializer, Immutable, Alias("shop.ReleaseResult")]
public sealed record ReleaseResult(
    [property: Id(0)] bool Known,
    [property: Id(1)] StockLevel? Stock);
