using Orleans.Concurrency;

namespace Shop.Contracts;

/// <summary>
/// Today's best sellers. Key: <see cref="Key"/>. Consistency: each site independently counts the orders of all sites, shortly after they
/// are confirmed.
/// </summary>
[Alias("shop.IBestSellersGrain")]
public interface IBestSellersGrain : IGrainWithStringKey
{
    /// <summary>The only key in use.</summary>
    const string Key = "today";

    /// <summary>The <see cref="ShopLimits.BestSellers"/> best-selling products since midnight (UTC), highest first.</summary>
    /// <exception cref="ActiveActive.NotFoundException">The silos have no hub for application events.</exception>
    [ReadOnly, Alias("Get")]
    Task<IReadOnlyList<SoldProduct>> Get(CancellationToken cancellationToken = default);
}

/// <summary>Sales of one product.</summary>
/// <param name="Sku">Its SKU.</param>
/// <param name="Sold">Units in confirmed orders.</param>
[GenerateSerializer, Immutable, Alias("shop.SoldProduct")]
public sealed record SoldProduct([property: Id(0)] string Sku, [property: Id(1)] long Sold);
