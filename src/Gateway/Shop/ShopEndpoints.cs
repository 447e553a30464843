using System.Security.Claims;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Shop;

/// <summary>
/// The shop of the HTTP contract: one handler per call, which checks the request and makes grain calls on ordinary interfaces.
/// </summary>
internal static class ShopEndpoints
{
    public static void MapShop(this RouteGroupBuilder calls, ShopAccess access)
    {
        var shop = calls.MapGroup("/shop");
        access.WarnIfOpen();
        shop.MapCatalogue(access);
        access.Customers(shop).MapCarts(access);
        shop.MapStock(access);
        shop.MapCredit(access);
        access.Customers(shop).MapOrders();
    }
}

/// <summary>Carts.</summary>
internal static class CartEndpoints
{
    public static void MapCarts(this RouteGroupBuilder shop, ShopAccess access)
    {
        var carts = shop.MapGroup("/carts/{cart}").WithTags("Carts");
        carts.AddEndpointFilter((call, next) =>
            access.MayUse(call.HttpContext.User, PathKeys.Read("cart", (string)call.HttpContext.GetRouteValue("cart")!))
                ? next(call) : new ValueTask<object?>(ShopAccess.NotYourCart));
        carts.MapGet("", Get).WithName("GetCart").WithSummary("The cart; an unknown cart is an empty one").Produces<Cart>();
        carts.MapPost("/items", Add).WithName("AddToCart").WithSummary("Adds a quantity of one SKU and returns the cart")
            .WithDescription(
                "Any SKU is accepted, even one that is not a product here: another site may have just added it. The order "
                + "reports whether it is available.")
            .Accepts<CartLine>("application/json").Produces<Cart>();
        carts.MapDelete("/items/{sku}", Remove).WithName("RemoveFromCart")
            .WithSummary("Removes one SKU and returns the cart; removing an absent SKU changes nothing").Produces<Cart>();
    }

    private static async Task<IResult> Get(string cart, CallHeaders call, IMultiClusterClient grains) =>
        Results.Ok(await grains.GetGrain<ICartGrain>(PathKeys.Read(nameof(cart), cart)).Get(call.Aborted));

    private static async Task<IResult> Add(string cart, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(cart), cart);
        var line = await JsonBody.ReadAsync(
            request, fields => new CartLine(fields.Key("sku"), fields.Integer("quantity", 1, ShopLimits.Quantity)));
        return Results.Ok(await grains.GetGrain<ICartGrain>(key).Add(line, call.Operation, call.Aborted));
    }

    private static async Task<IResult> Remove(string cart, string sku, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(cart), cart);
        return Results.Ok(await grains.GetGrain<ICartGrain>(key).Remove(PathKeys.Read(nameof(sku), sku), call.Operation, call.Aborted));
    }
}

/// <summary>Checkout.</summary>
internal static class OrderEndpoints
{
    public static void MapOrders(this RouteGroupBuilder shop)
    {
        var orders = shop.MapGroup("/orders").WithTags("Orders");
        orders.MapPost("", Place).WithName("PlaceOrder")
            .WithSummary("Checks out a cart, all or nothing; idempotent by order id")
            .WithDescription(
                "An out-of-stock SKU rejects the order, which names it. A SKU with stock but no product in any site is free.")
            .Accepts<OrderRequest>("application/json").Produces<Order>(StatusCodes.Status201Created).Produces<Order>()
            .IdempotentById().RetryInAnySite();
        orders.MapGet("/{orderId}", Get).WithName("GetOrder").WithSummary("One order").Produces<Order>();
    }

    private static async Task<IResult> Place(HttpRequest request, CallHeaders call, Checkout checkout, ShopAccess access)
    {
        var wanted = await JsonBody.ReadAsync(request, fields => new OrderRequest(fields.Key("orderId"), fields.Key("cart")));
        if (!access.MayUse(request.HttpContext.User, wanted.Cart)) return ShopAccess.NotYourCart;
        var placed = await checkout.PlaceAsync(wanted, call);
        var location = $"/shop/orders/{PathKeys.Escape(wanted.OrderId)}";
        if (placed.Created) return Results.Created(location, placed.Order);
        request.HttpContext.Response.Headers.Location = location;
        return Results.Ok(placed.Order);
    }

    private static async Task<IResult> Get(
        string orderId, CallHeaders call, IMultiClusterClient grains, ClaimsPrincipal user, ShopAccess access)
    {
        var key = PathKeys.Read(nameof(orderId), orderId);
        return await grains.GetGrain<IOrderGrain>(key).Get(call.Aborted) is { } order && access.MayUse(user, order.Cart)
            ? Results.Ok(order)
            : GatewayProblems.Result(ErrorSlugs.NotFound, $"There is no order '{key}'.");
    }
}

/// <summary>Body of <c>POST /shop/orders</c>.</summary>
/// <param name="OrderId">Id of the order, chosen by the caller; makes checkout idempotent.</param>
/// <param name="Cart">The cart to check out.</param>
internal sealed record OrderRequest(string OrderId, string Cart);
