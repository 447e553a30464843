using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Shop;

/// <summary>Stock and reservations.</summary>
internal static class StockEndpoints
{
    public static void MapStock(this RouteGroupBuilder shop, ShopAccess access)
    {
        var stock = shop.MapGroup("/stock/{sku}").WithTags("Stock");
        stock.MapGet("", Get).WithName("GetStock").WithSummary("The stock of one SKU").Produces<StockLevel>();
        var staff = access.Staff(stock);
        staff.MapPut("", Set).WithName("SetStock").WithSummary("Sets the quantity on hand")
            .Accepts<StockQuantity>("application/json").Produces<StockLevel>();
        staff.MapPost("/reservations", Reserve).WithName("Reserve")
            .WithSummary("Reserves a quantity; idempotent by reservation id")
            .WithDescription("It expires after `seconds`: one day by default, 30 days at most.")
            .IdempotentById().Accepts<ReservationRequest>("application/json").Produces<ReservationResult>(StatusCodes.Status201Created)
            .Produces<ReservationResult>();
        staff.MapDelete("/reservations/{id}", Release).WithName("Release").WithSummary("Releases a reservation and returns the stock")
            .IdempotentById().Produces<StockLevel>();
    }

    private static async Task<IResult> Get(string sku, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        return await grains.GetGrain<IStockGrain>(key).Get(call.Aborted) is { } level ? Results.Ok(level) : NoStock(key);
    }

    private static async Task<IResult> Set(string sku, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        var quantity = await JsonBody.ReadAsync(request, fields => new StockQuantity(fields.Integer("onHand", 0, ShopLimits.Quantity)));
        return Results.Ok(await grains.GetGrain<IStockGrain>(key).Set(quantity.OnHand, call.Operation, call.Aborted));
    }

    private static async Task<IResult> Reserve(string sku, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        var wanted = await JsonBody.ReadAsync(request, fields => new ReservationRequest(
            fields.Key("reservationId"), fields.Integer("quantity", 1, ShopLimits.Quantity),
            fields.Has("seconds") ? fields.Integer("seconds", 1, ReservationLife.MostSeconds) : ReservationLife.DefaultSeconds));
        ReservationLife.Seconds = wanted.Seconds;
        var result = await grains.GetGrain<IStockGrain>(key).Reserve(wanted.ReservationId, wanted.Quantity, call.Aborted);
        return result.Created
            ? Results.Created($"/shop/stock/{PathKeys.Escape(key)}/reservations/{PathKeys.Escape(wanted.ReservationId)}", result)
            : Results.Ok(result);
    }

    private static async Task<IResult> Release(string sku, string id, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(sku), sku);
        var reservation = PathKeys.Read(nameof(id), id);
        var result = await grains.GetGrain<IStockGrain>(key).Release(reservation, call.Aborted);
        return result switch
        {
            { Stock: null } => NoStock(key),
            { Known: false } => GatewayProblems.Result(ErrorSlugs.NotFound, $"Stock '{key}' never held a reservation '{reservation}'."),
            _ => Results.Ok(result.Stock),
        };
    }

    private static IResult NoStock(string sku) => GatewayProblems.Result(ErrorSlugs.NotFound, $"The stock of '{sku}' was never set.");
}

/// <summary>Body of <c>PUT /shop/stock/{sku}</c>.</summary>
/// <param name="OnHand">Quantity in the warehouse.</param>
internal sealed record StockQuantity(long OnHand);

/// <summary>Body of <c>POST /shop/stock/{sku}/reservations</c>.</summary>
/// <param name="ReservationId">Id of the reservation, chosen by the caller; makes it idempotent.</param>
/// <param name="Quantity">How many.</param>
/// <param name="Seconds">Time until it is released automatically.</param>
internal sealed record ReservationRequest(string ReservationId, long Quantity, long Seconds = ReservationLife.DefaultSeconds);
