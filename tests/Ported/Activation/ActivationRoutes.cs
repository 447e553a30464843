using ActiveActive;

namespace Ported;

/// <summary>What the price service does in this silo, and how often it was needed.</summary>
internal sealed record PriceServiceStatus(string Mode, int Asked);

internal static class ActivationRoutes
{
    /// <summary>Maps grains that do work during activation.</summary>
    public static void MapActivation(this RouteGroupBuilder routes)
    {
        routes.MapPost("/warm/{key}", (string key, IGrainFactory grains) => grains.GetGrain<IWarmGrain>(key).Add());
        routes.MapGet("/visits/{key}", (string key, IGrainFactory grains) => grains.GetGrain<IVisitsGrain>(key).Get());
        routes.MapPost("/counts/{key}/{id}", (string key, string id, IGrainFactory grains) =>
            grains.GetGrain<ICountGrain>(key).Add(OperationId.Parse(id)));
        routes.MapGet("/counts/{key}", (string key, IGrainFactory grains) => grains.GetGrain<ICountGrain>(key).Get());
        routes.MapPost("/quotes/{key}/{id}", (string key, string id, IGrainFactory grains) =>
            grains.GetGrain<IQuoteGrain>(key).Add(OperationId.Parse(id)));
        routes.MapGet("/quotes/{key}", (string key, IGrainFactory grains) => grains.GetGrain<IQuoteGrain>(key).Get());
        routes.MapGet("/price-service", Status);
        routes.MapPut("/price-service/{mode}", (PriceServiceMode mode) =>
        {
            PriceService.Mode = mode;
            return Status();
        });
    }

    private static PriceServiceStatus Status() => new(PriceService.Mode.ToString(), PriceService.Asked);
}
