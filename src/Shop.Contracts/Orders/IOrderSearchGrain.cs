using Orleans.Concurrency;

namespace Shop.Contracts;

/// <summary>Finds orders by a product. Key: the SKU. Consistency: a view in each site, some seconds behind.</summary>
[Alias("shop.IOrderSearchGrain")]
public interface IOrderSearchGrain : IGrainWithStringKey
{
    /// <summary>A page of the orders that contain the product, whatever their status.</summary>
    /// <param name="limit">The most orders; 1 to 1,000.</param>
    /// <param name="after">The <see cref="FoundOrders.Next"/> of the page before; null for the first.</param>
    /// <param name="maxStaleness">Waits until the answer is that recent; null for any.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActiveActive.NotFoundException">The site's store is Redis.</exception>
    [ReadOnly, Alias("Find")]
    Task<FoundOrders> Find(int limit, string? after, TimeSpan? maxStaleness, CancellationToken cancellationToken = default);
}

/// <summary>Some of the orders that contain a product.</summary>
/// <param name="OrderIds">Their ids.</param>
/// <param name="Next">Value of <c>after</c> for the next page; null on the last page.</param>
/// <param name="StalenessMs">Orders that were placed within so many milliseconds before the call may be missing.</param>
[GenerateSerializer, Immutable, Alias("shop.FoundOrders")]
public sealed record FoundOrders(
    [property: Id(0)] IReadOnlyList<string> OrderIds, [property: Id(1)] string? Next, [property: Id(2)] long StalenessMs);
