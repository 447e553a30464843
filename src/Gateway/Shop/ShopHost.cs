using ActiveActive.Gateway.Admin;
using ActiveActive.Gateway.FrontPage;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.OpenApi;
using ActiveActive.Gateway.Routing;

namespace ActiveActive.Gateway.Shop;

/// <summary>A gateway that serves the shop.</summary>
internal static class ShopHost
{
    /// <inheritdoc cref="GatewayHost.Build"/>
    public static GatewayHost Build(string[] args, Action<SiteId, IClientBuilder>? connect = null) =>
        GatewayHost.Build(args, new ServedApplication(
            services =>
            {
                services.AddSingleton<Checkout>().AddSingleton<ShopAccess>().AddSingleton(new AdminRoutes(ReservationDesk.Map));
                services.AddContractDocument();
            },
            app =>
            {
                app.MapFrontPage(app.Services.GetRequiredService<KnownSites>().Home);
                app.MapContractDocument();
                app.MapShop();
            }), connect);
}
