using ActiveActive;
using Microsoft.AspNetCore.Mvc;

namespace Ported;

/// <summary>Bodies of the routes, as the gateways' test endpoints have them.</summary>
internal sealed record JudgedChange(long? Value, long? From, long? To, long? Delta, string? Add, string? Remove);

internal static class JudgedRoutes
{
    private const string Id = "Idempotency-Key";

    /// <summary>
    /// Maps registers, counters and sets that answer what the gateways' own test endpoints answer, so that <c>chaos</c> works on them as it
    /// does on the shop's (docs/contributing/chaos.md).
    /// </summary>
    public static void MapJudged(this RouteGroupBuilder routes)
    {
        var registers = routes.MapGroup("/test/strong/{key}");
        registers.MapGet("", async (string key, IGrainFactory grains) =>
            new { Value = await grains.GetGrain<IRegisterGrain>(key).Get() });
        registers.MapPut("", (string key, JudgedChange change, [FromHeader(Name = Id)] string id, IGrainFactory grains) =>
            grains.GetGrain<IRegisterGrain>(key).Set(change.Value!.Value, OperationId.Parse(id)));
        registers.MapPost("/cas", (string key, JudgedChange change, [FromHeader(Name = Id)] string id, IGrainFactory grains) =>
            grains.GetGrain<IRegisterGrain>(key).CompareAndSet(change.From, change.To!.Value, OperationId.Parse(id)));

        var counters = routes.MapGroup("/test/replicated/counter/{key}");
        counters.MapGet("", (string key, IGrainFactory grains) => grains.GetGrain<IPointsGrain>(key).Get());
        counters.MapPost("", (string key, JudgedChange change, [FromHeader(Name = Id)] string id, IGrainFactory grains) =>
            grains.GetGrain<IPointsGrain>(key).Add(change.Delta!.Value, OperationId.Parse(id)));

        var sets = routes.MapGroup("/test/replicated/set/{key}");
        sets.MapGet("", (string key, IGrainFactory grains) => grains.GetGrain<IWishListGrain>(key).Get());
        sets.MapPost("", (string key, JudgedChange change, [FromHeader(Name = Id)] string id, IGrainFactory grains) =>
            change.Add is { } wish
            ? grains.GetGrain<IWishListGrain>(key).Add(wish, OperationId.Parse(id))
            : grains.GetGrain<IWishListGrain>(key).Remove(change.Remove!, OperationId.Parse(id)));
    }
}
