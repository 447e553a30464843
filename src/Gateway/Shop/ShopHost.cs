using ActiveActive.Gateway.FrontPage;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.OpenApi;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Shop;

/// <summary>A gateway that serves the shop.</summary>
internal static class ShopHost
{
    /// <inheritdoc cref="GatewayHost.Build"/>
    public static GatewayHost Build(string[] args, Action<SiteId, IClientBuilder>? connect = null)
    {
        var host = GatewayHost.Build(
            args,
            builder => builder.Services.AddSingleton<Checkout>().AddSingleton<ShopAccess>()
                .AddActiveActiveAdminRoutes(ReservationDesk.Map).AddContractDocument(),
            connect);
        var services = host.Public.Services;
        host.Public.MapFrontPage(services.GetRequiredService<IMultiClusterClient>().HomeSite);
        host.Public.MapContractDocument();
        host.Calls.MapShop(services.GetRequiredService<ShopAccess>());
        return host;
    }
}
