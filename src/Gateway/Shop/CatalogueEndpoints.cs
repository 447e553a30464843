using System.Globalization;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Shop;

/// <summary>Products and their views.</summary>
internal static class CatalogueEndpoints
{
    /// <summary>Maximum products per response.</summary>
    public const int PageSize = 1000;

    /// <summary>Products read in parallel per response.</summary>
    private const int ParallelReads = 32;

    public static void MapCatalogue(this RouteGroupBuilder shop, ShopAccess access)
    {
        var products = shop.MapGroup("/products").WithTags("Catalogue");
        products.MapGet("", List).WithName("ListProducts").WithSummary("Products in ordinal order of SKU, a page at a time")
            .Produces<ProductPage>();
        products.MapGet("/{sku}", Get).WithName("GetProduct").WithSummary("One product").Produces<Product>();
        var staff = access.Staff(products);
        staff.MapPut("/{sku}", Put).WithName("PutProduct").WithSummary("Creates the product or replaces its details")
            .Accepts<ProductDetails>("application/json").Produces<Product>();
        staff.MapDelete("/{sku}", Remove).WithName("RemoveProduct").WithSummary("Removes the product from the catalogue, in both sites")
            .WithDescription(
                "Its stock, views and cart lines remain; orders for it are rejected. A concurrent change in another site "
                + "keeps the product.")
            .Produces<RemovedProduct>();
        staff.MapGet("/{sku}/orders", FindOrders).WithName("FindOrders")
            .WithSummary("The orders that contain the product, a page at a time; only from a site on PostgreSQL").Produces<FoundOrders>();
        shop.MapGet("/bestsellers", GetBestSellers).WithTags("Catalogue").WithName("GetBestSellers")
            .WithSummary("Today's (UTC) ten best-selling products, across all sites").Produces<BestSellers>();
        products.MapGet("/{sku}/views", GetViews).WithName("GetViews").WithSummary("How often the product was viewed")
            .Produces<ProductViews>();
        products.MapPost("/{sku}/views", AddView).WithName("AddView").WithSummary("Counts one view; takes no body")
            .Produces<ProductViews>();
    }

    private static async Task<IResult> List(string? limit, string? after, CallHeaders call, IMultiClusterClient grains)
    {
        var size = SizeOf(limit);
        if (after is not null) KeyText.Check(nameof(after), string.IsNullOrWhiteSpace(after) ? null : after);
        var listed = await grains.GetGrain<ICatalogueGrain>(ICatalogueGrain.Key).List(call.Aborted);
        var page = listed.SkipWhile(sku => after is not null && string.CompareOrdinal(sku, after) <= 0).Take(size + 1).ToArray();
        var shown = page.AsMemory(0, Math.Min(size, page.Length));
        var products = new Product?[shown.Length];
        await Parallel.ForAsync(
            0, shown.Length, new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = call.Aborted },
            async (i, cancellation) => products[i] = await grains.GetGrain<IProductGrain>(page[i]).Get(cancellation));
        // A SKU is listed before its product is written; one that was never written is not a product.
        return Results.Ok(new ProductPage([.. products.OfType<Product>()], page.Length > size ? page[size - 1] : null));
    }

    private static int SizeOf(string? limit)
    {
        var size = PageSize;
        if (limit is not null
            && !(int.TryParse(limit, NumberStyles.None, CultureInfo.InvariantCulture, out size) && size is >= 1 and <= PageSize))
            throw new InvalidRequestException(nameof(limit), $"limit must be an integer from 1 to {PageSize}.");
        return size;
    }

    private static async Task<IResult> FindOrders(string sku, string? limit, string? after, CallHeaders call, IMultiClusterClient grains) =>
        Results.Ok(await grains.GetGrain<IOrderSearchGrain>(PathKeys.Read(nameof(sku), sku))
            .Find(SizeOf(limit), after, call.MaxStaleness, call.Aborted));

    private static async Task<IResult> Get(string sku, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        return await grains.GetGrain<IProductGrain>(key).Get(call.Aborted) is { } product
            ? Results.Ok(product)
            : GatewayProblems.Result(ErrorSlugs.NotFound, $"There is no product '{key}'.");
    }

    private static async Task<IResult> Put(string sku, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        var details = await JsonBody.ReadAsync(request, ReadDetails);
        return Results.Ok(await grains.GetGrain<IProductGrain>(key).Put(details, call.Operation, call.Aborted));
    }

    private static async Task<IResult> Remove(string sku, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        await grains.GetGrain<IProductGrain>(key).Remove(call.Operation, call.Aborted);
        return Results.Ok(new RemovedProduct(key));
    }

    private static async Task<IResult> GetBestSellers(CallHeaders call, IMultiClusterClient grains) =>
        Results.Ok(new BestSellers(await grains.GetGrain<IBestSellersGrain>(IBestSellersGrain.Key).Get(call.Aborted)));

    private static async Task<IResult> GetViews(string sku, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        return Results.Ok(new ProductViews(key, await grains.GetGrain<IProductViewsGrain>(key).Get(call.Aborted)));
    }

    private static async Task<IResult> AddView(string sku, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        return Results.Ok(new ProductViews(key, await grains.GetGrain<IProductViewsGrain>(key).Increment(call.Operation, call.Aborted)));
    }

    private static ProductDetails ReadDetails(JsonFields fields)
    {
        var name = fields.String("name");
        if (string.IsNullOrWhiteSpace(name) || name.Length > ShopLimits.NameLength || name.Any(char.IsControl))
            throw new InvalidRequestException(
                "name", $"name must be 1 to {ShopLimits.NameLength} characters, not all of them spaces, without control characters.");
        return new ProductDetails(name, fields.Integer("priceCents", 0, ShopLimits.PriceCents));
    }
}

/// <summary>Some products of the catalogue.</summary>
/// <param name="Items">The products in ordinal order of SKU.</param>
/// <param name="Next">Value of <c>after</c> for the next page; null on the last page.</param>
internal sealed record ProductPage(IReadOnlyList<Product> Items, string? Next);

/// <summary>A product that is not in the catalogue any more.</summary>
/// <param name="Sku">Its SKU.</param>
internal sealed record RemovedProduct(string Sku);

/// <summary>How often a product was viewed.</summary>
/// <param name="Sku">Its SKU.</param>
/// <param name="Views">The count as the answering site knows it.</param>
internal sealed record ProductViews(string Sku, long Views);

/// <summary>What sells best.</summary>
/// <param name="Items">The products, most sold first.</param>
internal sealed record BestSellers(IReadOnlyList<SoldProduct> Items);
