using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using global::Shop.Contracts;

namespace ActiveActive.Client.Shop;

/// <summary>
/// A client for the shop's HTTP contract: one method per call, retried across all gateways where that is safe. Every write carries an
/// <c>Idempotency-Key</c>; the <c>Session</c> token links a session's writes and reads.
/// </summary>
/// <remarks>One instance is one session. Thread-safe. Every method throws <see cref="ShopCallException"/> if the call failed permanently,
/// and <see cref="OperationCanceledException"/> if the caller cancelled: the call may then have been applied.</remarks>
public sealed class ShopHttpClient : IDisposable
{
    private readonly ShopCaller _caller;

    /// <summary>Creates a client.</summary>
    /// <param name="options">Where and how.</param>
    /// <param name="handler">A handler to share between clients, disposed by the caller; null creates one.</param>
    /// <param name="time">Clock of timeouts and pauses; null is the system's.</param>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public ShopHttpClient(ShopHttpClientOptions options, HttpMessageHandler? handler = null, TimeProvider? time = null) =>
        _caller = new ShopCaller(options, handler, time ?? TimeProvider.System);

    /// <summary>The current session token, for resuming elsewhere; null until a response has carried one.</summary>
    public string? Session => _caller.Session;

    /// <summary>A page of the catalogue.</summary>
    /// <param name="limit">Maximum page size; null for the gateway's default.</param>
    /// <param name="after">The previous page's <see cref="ProductPage.Next"/>; null for the first page.</param>
    /// <param name="call">Call options.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    public Task<ShopAnswer<ProductPage>> ListProductsAsync(
        int? limit = null, string? after = null, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/products{PageOf(limit, after)}", ShopJson.Default.ProductPage, call, cancellationToken);

    /// <summary>A page of the orders that contain a product. Only a site on PostgreSQL answers it.</summary>
    public Task<ShopAnswer<FoundOrders>> FindOrdersAsync(
        string sku, int? limit = null, string? after = null, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/products/{Key(sku)}/orders{PageOf(limit, after)}", ShopJson.Default.FoundOrders, call, cancellationToken);

    /// <summary>One product.</summary>
    public Task<ShopAnswer<Product>> GetProductAsync(
        string sku, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/products/{Key(sku)}", ShopJson.Default.Product, call, cancellationToken);

    /// <summary>Creates a product or replaces its details.</summary>
    public Task<ShopAnswer<Product>> PutProductAsync(
        string sku, ProductDetails details, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write(HttpMethod.Put, $"shop/products/{Key(sku)}", details, ShopJson.Default.ProductDetails, ShopJson.Default.Product, false, call,
            cancellationToken);

    /// <summary>Takes a product out of the catalogue, in both sites.</summary>
    public Task<ShopAnswer<RemovedProduct>> RemoveProductAsync(
        string sku, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write<object, RemovedProduct>(
            HttpMethod.Delete, $"shop/products/{Key(sku)}", null, null, ShopJson.Default.RemovedProduct, false, call, cancellationToken);

    /// <summary>Today's best-selling products, across all sites' orders.</summary>
    public Task<ShopAnswer<BestSellers>> GetBestSellersAsync(ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get("shop/bestsellers", ShopJson.Default.BestSellers, call, cancellationToken);

    /// <summary>How often a product was looked at.</summary>
    public Task<ShopAnswer<ProductViews>> GetViewsAsync(
        string sku, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/products/{Key(sku)}/views", ShopJson.Default.ProductViews, call, cancellationToken);

    /// <summary>Counts one view.</summary>
    public Task<ShopAnswer<ProductViews>> AddViewAsync(
        string sku, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write<object, ProductViews>(
            HttpMethod.Post, $"shop/products/{Key(sku)}/views", null, null, ShopJson.Default.ProductViews, false, call, cancellationToken);

    /// <summary>A cart; an unknown cart is an empty one.</summary>
    public Task<ShopAnswer<Cart>> GetCartAsync(string cart, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/carts/{Key(cart)}", ShopJson.Default.Cart, call, cancellationToken);

    /// <summary>Adds a quantity of one SKU to a cart.</summary>
    public Task<ShopAnswer<Cart>> AddToCartAsync(
        string cart, CartLine line, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write(HttpMethod.Post, $"shop/carts/{Key(cart)}/items", line, ShopJson.Default.CartLine, ShopJson.Default.Cart, false, call,
            cancellationToken);

    /// <summary>Removes one SKU from a cart.</summary>
    public Task<ShopAnswer<Cart>> RemoveFromCartAsync(
        string cart, string sku, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write<object, Cart>(
            HttpMethod.Delete, $"shop/carts/{Key(cart)}/items/{Key(sku)}", null, null, ShopJson.Default.Cart, false, call,
            cancellationToken);

    /// <summary>The stock of one SKU.</summary>
    public Task<ShopAnswer<StockLevel>> GetStockAsync(
        string sku, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/stock/{Key(sku)}", ShopJson.Default.StockLevel, call, cancellationToken);

    /// <summary>Sets the quantity on hand.</summary>
    public Task<ShopAnswer<StockLevel>> SetStockAsync(
        string sku, long onHand, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write(HttpMethod.Put, $"shop/stock/{Key(sku)}", new StockQuantity(onHand), ShopJson.Default.StockQuantity,
            ShopJson.Default.StockLevel, true, call, cancellationToken);

    /// <summary>Reserves a quantity; the reservation's id makes it idempotent.</summary>
    public Task<ShopAnswer<ReservationResult>> ReserveAsync(
        string sku, string reservationId, long quantity, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write(
            HttpMethod.Post,
            $"shop/stock/{Key(sku)}/reservations",
            new ReservationRequest(reservationId, quantity),
            ShopJson.Default.ReservationRequest,
            ShopJson.Default.ReservationResult,
            true,
            call,
            cancellationToken);

    /// <summary>Releases a reservation.</summary>
    public Task<ShopAnswer<StockLevel>> ReleaseAsync(
        string sku, string reservationId, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write<object, StockLevel>(
            HttpMethod.Delete, $"shop/stock/{Key(sku)}/reservations/{Key(reservationId)}", null, null, ShopJson.Default.StockLevel, true,
            call, cancellationToken);

    /// <summary>Checks a cart out; the order's id makes it idempotent.</summary>
    public Task<ShopAnswer<Order>> PlaceOrderAsync(
        string orderId, string cart, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write(HttpMethod.Post, "shop/orders", new OrderRequest(orderId, cart), ShopJson.Default.OrderRequest, ShopJson.Default.Order, true,
            call, cancellationToken);

    /// <summary>One order.</summary>
    public Task<ShopAnswer<Order>> GetOrderAsync(
        string orderId, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/orders/{Key(orderId)}", ShopJson.Default.Order, call, cancellationToken);

    /// <summary>The store credit of one customer; not found when it was never touched.</summary>
    public Task<ShopAnswer<Credit>> GetCreditAsync(
        string customer, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/credit/{Key(customer)}", ShopJson.Default.Credit, call, cancellationToken);

    /// <summary>Sets the store credit of one customer.</summary>
    public Task<ShopAnswer<Credit>> SetCreditAsync(
        string customer, long cents, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Write(HttpMethod.Put, $"shop/credit/{Key(customer)}", new CreditCents(cents), ShopJson.Default.CreditCents,
            ShopJson.Default.Credit, true, call, cancellationToken);

    /// <summary>Moves store credit between two customers atomically; the transfer's id makes it idempotent.</summary>
    public Task<ShopAnswer<CreditTransfer>> TransferCreditAsync(
        string transferId, string from, string to, long cents, ShopCallOptions? call = null,
        CancellationToken cancellationToken = default) =>
        Write(HttpMethod.Post, "shop/credit/transfers", new TransferBody(transferId, from, to, cents), ShopJson.Default.TransferBody,
            ShopJson.Default.CreditTransfer, true, call, cancellationToken);

    /// <summary>A transfer from the last 24 hours. If a staff lookup does not find it, no attempt already started takes effect.</summary>
    public Task<ShopAnswer<CreditTransfer>> GetTransferAsync(
        string transferId, ShopCallOptions? call = null, CancellationToken cancellationToken = default) =>
        Get($"shop/credit/transfers/{Key(transferId)}", ShopJson.Default.CreditTransfer, call, cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _caller.Dispose();

    private static string PageOf(int? limit, string? after)
    {
        var query = new List<string>();
        if (limit is { } most) query.Add($"limit={most.ToString(CultureInfo.InvariantCulture)}");
        if (after is not null) query.Add($"after={Uri.EscapeDataString(after)}");
        return query.Count == 0 ? "" : "?" + string.Join('&', query);
    }

    private static string Key(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);

        // An all-dots key would be treated as a dot segment and dropped from the path.
        return key is "." or ".." ? key.Replace(".", "%2E", StringComparison.Ordinal) : Uri.EscapeDataString(key);
    }

    private Task<ShopAnswer<T>> Get<T>(string path, JsonTypeInfo<T> type, ShopCallOptions? call, CancellationToken cancellationToken) =>
        _caller.SendAsync<object, T>(
            new(HttpMethod.Get, path, IsStrong: true), null, null, type, call ?? ShopCallOptions.None, cancellationToken);

    private Task<ShopAnswer<T>> Write<TBody, T>(
        HttpMethod method,
        string path,
        TBody? body,
        JsonTypeInfo<TBody>? bodyType,
        JsonTypeInfo<T> type,
        bool isStrong,
        ShopCallOptions? call,
        CancellationToken cancellationToken) =>
        _caller.SendAsync(new(method, path, isStrong), body, bodyType, type, call ?? ShopCallOptions.None, cancellationToken);
}

/// <summary>Options of <see cref="ShopHttpClient"/>.</summary>
public sealed class ShopHttpClientOptions
{
    /// <summary>The gateways, in the order in which they are tried; at least one.</summary>
    public required IReadOnlyList<GatewayAddress> Gateways { get; init; }

    /// <summary>Total timeout of a call, including retries and pauses: more than zero, default 30 s.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Timeout of one attempt: more than zero, default 5 s. At most <see cref="Timeout"/>.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Maximum attempts per call: 1 to 100, default 8. 1 disables retries.</summary>
    public int MaxAttempts { get; init; } = 8;

    /// <summary>Pause before a retry once every gateway was tried, or after a repeated 504; doubles each time. Default 50 ms.</summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Token of an earlier session; null begins a new one.</summary>
    public string? Session { get; init; }

    /// <summary>Supplies the bearer token or key for each request; null sends none.</summary>
    public Func<string>? Token { get; init; }

    /// <summary>False for a client that stands for many callers: their reads need not wait for each other's writes.</summary>
    internal bool KeepsSession { get; init; } = true;
}

/// <summary>Some products of the catalogue.</summary>
/// <param name="Items">The products in ordinal order of SKU.</param>
/// <param name="Next">Where the next page begins; null on the last page.</param>
public sealed record ProductPage(IReadOnlyList<Product> Items, string? Next);

/// <summary>The answer to a call.</summary>
/// <typeparam name="T">What was asked for.</typeparam>
/// <param name="Value">What was asked for.</param>
/// <param name="Served">Who answered.</param>
/// <param name="Created">True if the call created something; false if it was a repeat or created nothing.</param>
public sealed record ShopAnswer<T>(T Value, ServedBy Served, bool Created);

/// <summary>Options of one call.</summary>
public sealed record ShopCallOptions
{
    /// <summary>No options.</summary>
    public static ShopCallOptions None { get; } = new();

    /// <summary>Identifies the intended change; by default the client generates a new id for each write.</summary>
    public OperationId Operation { get; init; }

    /// <summary>Site that should serve the call while it is healthy; null leaves it to the gateway.</summary>
    public string? PreferSite { get; init; }

    /// <summary>Maximum staleness of replicated state; null accepts any.</summary>
    public TimeSpan? MaxStaleness { get; init; }

    /// <summary>Whether a replicated write may be retried at a different site.</summary>
    public bool AllowDuplicate { get; init; }

    /// <summary>Whether only <see cref="PreferSite"/> may take a replicated write, from the first attempt on.</summary>
    internal bool IsPinned { get; init; }
}

/// <summary>Serializer contract of the shop calls.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Product))]
[JsonSerializable(typeof(ProductPage))]
[JsonSerializable(typeof(RemovedProduct))]
[JsonSerializable(typeof(ProductViews))]
[JsonSerializable(typeof(BestSellers))]
[JsonSerializable(typeof(FoundOrders))]
[JsonSerializable(typeof(ProductDetails))]
[JsonSerializable(typeof(Cart))]
[JsonSerializable(typeof(CartLine))]
[JsonSerializable(typeof(StockLevel))]
[JsonSerializable(typeof(StockQuantity))]
[JsonSerializable(typeof(ReservationRequest))]
[JsonSerializable(typeof(ReservationResult))]
[JsonSerializable(typeof(Order))]
[JsonSerializable(typeof(OrderRequest))]
[JsonSerializable(typeof(Credit))]
[JsonSerializable(typeof(CreditCents))]
[JsonSerializable(typeof(CreditTransfer))]
[JsonSerializable(typeof(TransferBody))]
[JsonSerializable(typeof(ProblemDocument))]
internal sealed partial class ShopJson : JsonSerializerContext;

/// <summary>A product that is not in the catalogue any more.</summary>
/// <param name="Sku">Its SKU.</param>
public sealed record RemovedProduct(string Sku);

/// <summary>How often a product was looked at.</summary>
/// <param name="Sku">Its SKU.</param>
/// <param name="Views">The count as the answering site knows it.</param>
public sealed record ProductViews(string Sku, long Views);

/// <summary>What sells best.</summary>
/// <param name="Items">The products, most sold first.</param>
public sealed record BestSellers(IReadOnlyList<SoldProduct> Items);

/// <summary>Body of <c>PUT /shop/stock/{sku}</c>.</summary>
internal sealed record StockQuantity(long OnHand);

/// <summary>Body of <c>POST /shop/stock/{sku}/reservations</c>.</summary>
internal sealed record ReservationRequest(string ReservationId, long Quantity);

/// <summary>Body of <c>PUT /shop/credit/{customer}</c>.</summary>
internal sealed record CreditCents(long Cents);

/// <summary>Body of <c>POST /shop/credit/transfers</c>.</summary>
internal sealed record TransferBody(string TransferId, string From, string To, long Cents);

/// <summary>Body of <c>POST /shop/orders</c>.</summary>
internal sealed record OrderRequest(string OrderId, string Cart);

/// <summary>Body of an error answer (RFC 9457), as far as it is read.</summary>
internal sealed record ProblemDocument(string? Type, string? Title, string? Detail, string? Field, string? Outcome);
