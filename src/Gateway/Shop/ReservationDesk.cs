using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;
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
            .WithMetadata(new NeedsRole(OperatorRole.Operate));
        reservations.MapDelete(
            "/{handle}/force", (string sku, string handle, HttpContext context) => ReleaseAsync(sku, handle, true, context));
    }

    private static async Task<IResult> ReleaseAsync(string sku, string handle, bool force, HttpContext context)
    {
        var (grains, audit) = (
            context.RequestServices.GetRequiredService<IMultiClusterClient>(), context.RequestServices.GetRequiredService<AuditTrail>());
        var (key, named, json) =
            (PathKeys.Read(nameof(sku), sku), PathKeys.Read(nameof(handle), handle), ReservationJson.Default.StockLevel);
        using var act = audit.Begin(AuditTrail.ActorOf(context), "reservation.release", $"{key}/{named}", null, null, json);
        try
        {
            var stock = await grains.GetGrain<IOpenReservationsGrain>(key).ReleaseListed(named, force, context.RequestAborted);
            act.Done(stock, json);
            return Results.Json(stock, json);
        }
        catch (ActiveActiveException error)
        {
            act.Failed(error.Outcome, error.Message);
            throw;
        }
    }
}

/// <summary>Serializer contract of <see cref="ReservationDesk"/>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(OpenReservation[]))]
[JsonSerializable(typeof(StockLevel))]
internal sealed partial class ReservationJson : JsonSerializerContext;
