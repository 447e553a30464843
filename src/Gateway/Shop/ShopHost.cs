using ActiveActive.Gateway.FrontPage;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.OpenApi;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Shop;

/// <summary>A gateway that serves the shop; with <c>Gateway:Application</c>, that application and nothing of the shop.</summary>
internal static class ShopHost
{
    /// <inheritdoc cref="GatewayHost.Build"/>
    public static GatewayHost Build(string[] args, Action<SiteId, IClientBuilder>? connect = null)
    {
        // Under Orleans' key, so that Gateway:ServiceId replaces it.
        var host = GatewayHost.Build(["--Orleans:ServiceId=shop", .. args], AddShop, connect);
        var services = host.Public.Services;
        if (services.GetService<ShopAccess>() is not { } access) return host;
        host.Public.MapFrontPage(services.GetRequiredService<IMultiClusterClient>().HomeSite);
        host.Public.MapContractDocument();
        host.Calls.MapShop(access);
        return host;
    }

    private static void AddShop(WebApplicationBuilder builder)
    {
        if (builder.ForwardsToApplication()) return;
        builder.Services.AddSingleton<Checkout>().AddSingleton<ShopAccess>().AddActiveActiveAdminRoutes(ReservationDesk.Map)
            .AddContractDocument();
    }
}
