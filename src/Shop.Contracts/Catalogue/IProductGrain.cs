using ActiveActive;
using Orleans.Concurrency;

namespace Shop.Contracts;

/// <summary>One product of the catalogue. Key: the SKU. Consistency: replicated, last writer per field.</summary>
[Alias("shop.IProductGrain")]
public interface IProductGrain : IGrainWithStringKey
{
    /// <summary>The product, or null when it was never put, or was removed.</summary>
    [ReadOnly, Alias("Get")]
    Task<Product?> Get(CancellationToken cancellationToken = default);

    /// <summary>Creates the product and lists it in the catalogue, or replaces its details.</summary>
    /// <param name="details">The new details.</param>
    /// <param name="operation">Deduplicates a retry within this site; the default value does not.</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    /// <exception cref="InvalidRequestException">A detail is out of range.</exception>
    /// <exception cref="ConflictException">The catalogue is full, or the operation id was used for other details.</exception>
    [Alias("Put")]
    Task<Product> Put(ProductDetails details, OperationId operation = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes the product from the catalogue, in both sites. Its carts, stock and views stay; orders for it are rejected. A concurrent
    /// change in the other site keeps the product.
    /// </summary>
    /// <param name="operation">Deduplicates a retry within this site; the default value does not.</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    /// <exception cref="NotFoundException">There is no such product here.</exception>
    /// <exception cref="ConflictException">The operation id was used for something else.</exception>
    [Alias("Remove")]
    Task Remove(OperationId operation = default, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException("this grain's products cannot be removed.");

    /// <summary>Whether the product existed and was removed.</summary>
    [ReadOnly, Alias("IsRemoved")]
    Task<bool> IsRemoved(CancellationToken cancellationToken = default) => Task.FromResult(false);
}

/// <summary>A product as callers see it.</summary>
/// <param name="Sku">Stock keeping unit: the product's key.</param>
/// <param name="Name">Display name.</param>
/// <param name="PriceCents">Price in cents.</param>
/// <param name="Version">Increases with every change; comparable within one product only.</param>
[GenerateSerializer, Immutable, Alias("shop.Product")]
public sealed record Product(
    [property: Id(0)] string Sku,
    [property: Id(1)] string Name,
    [property: Id(2)] long PriceCents,
    [property: Id(3)] long Version);

/// <summary>The editable details of a product.</summary>
/// <param name="Name">Display name: 1 to <see cref="ShopLimits.NameLength"/> characters.</param>
/// <param name="PriceCents">Price in cents: 0 to <see cref="ShopLimits.PriceCents"/>.</param>
[GenerateSerializer, Immutable, Alias("shop.ProductDetails")]
public sealed record ProductDetails(
    [property: Id(0)] string Name,
    [property: Id(1)] long PriceCents);

/// <summary>The SKUs that exist. Key: <see cref="Key"/>. Consistency: replicated, add-wins set.</summary>
[Alias("shop.ICatalogueGrain")]
public interface ICatalogueGrain : IGrainWithStringKey
{
    /// <summary>The only key in use.</summary>
    const string Key = "all";

    /// <summary>All SKUs in ordinal order, at most <see cref="ShopLimits.CatalogueSize"/>.</summary>
    [ReadOnly, Alias("List")]
    Task<IReadOnlyList<string>> List(CancellationToken cancellationToken = default);

    /// <summary>Registers a SKU. It stays registered even if the other site removes it concurrently.</summary>
    /// <exception cref="ActiveActive.ConflictException">The catalogue is full.</exception>
    [Alias("Add")]
    Task Add(string sku, CancellationToken cancellationToken = default);

    /// <summary>Removes a SKU, if present.</summary>
    [Alias("Remove")]
    Task Remove(string sku, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException("nothing can be removed from this catalogue.");
}

/// <summary>View count of a product page. Key: the SKU. Consistency: replicated, counter.</summary>
[Alias("shop.IProductViewsGrain")]
public interface IProductViewsGrain : IGrainWithStringKey
{
    /// <summary>The count; 0 for a product never viewed.</summary>
    [ReadOnly, Alias("Get")]
    Task<long> Get(CancellationToken cancellationToken = default);

    /// <summary>Counts one view and returns the new count as this site knows it.</summary>
    /// <param name="operation">Deduplicates a retry within this site; the default value does not.</param>
    /// <param name="cancellationToken">Gives up waiting; the change may still happen.</param>
    [Alias("Increment")]
    Task<long> Increment(OperationId operation = default, CancellationToken cancellationToken = default);
}
