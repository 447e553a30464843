using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Shop;

/// <summary>Open reservations, for operators. Not on the public listener: they include those of orders in progress.</summary>
internal static class ReservationDesk
{
    public static void Map(IEndpointRouteBuilder admin)
    {
        var reservations = admin.MapGroup("/shop/stock/{sku}/reservations");
        reservations.MapGet("", async (string sku, IMultiClusterClient grains, CancellationToken aborted) => Results.Json(
            await grains.GetGrain<IOpenReservationsGrain>(PathKeys.Read(nameof(sku), sku)).List(aborted),
            ReservationJson.Default.OpenReservationArray));
        reservations.MapDelete("/{handle}", (string sku, string handle, HttpContext context) => ReleaseAsync(sku, handle, false, context))
            .AllowOperateRole();
        reservations.MapDelete(
            "/{handle}/force", (string sku, string handle, HttpContext context) => ReleaseAsync(sku, handle, true, context));
    }

    private static async Task<IResult> ReleaseAsync(string sku, string handle, bool force, HttpContext context)
    {
        var (key, named, json) =
            (PathKeys.Read(nameof(sku), sku), PathKeys.Read(nameof(handle), handle), ReservationJson.Default.StockLevel);
        var grains = context.RequestServices.GetRequiredService<IMultiClusterClient>();
        var stock = await context.AuditAsync(
            "reservation.release", $"{key}/{named}",
            () => grains.GetGrain<IOpenReservationsGrain>(key).ReleaseListed(named, force, context.RequestAborted), json);
        return Results.Json(stock, json);
    }
}

/// <summary>Serializer contract of <see cref="ReservationDesk"/>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(OpenReservation[]))]
[JsonSerializable(typeof(StockLevel))]
internal sealed partial class ReservationJson : JsonSerializerContext;
