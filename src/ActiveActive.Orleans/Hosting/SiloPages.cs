using ActiveActive.Operations;
using ActiveActive.SiteLink;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orleans.Dashboard;

namespace ActiveActive.Silo;

/// <summary>
/// What a silo serves beside its application: health, metrics, dashboard and faults where <c>Silo:OperationsUrl</c> listens, and the site link on its own listener.
/// They have a table of routes of their own, so that nothing the application maps or demands opens or closes them.
/// </summary>
/// <param name="settings">Where that is, and whether there are faults.</param>
/// <param name="key">The key of dashboard and faults; null closes them.</param>
/// <param name="more">What else its host shows to who has the key.</param>
internal sealed class SiloPages(SiloSettings settings, OperationsKey? key, IEnumerable<OperatorsPage> more) : IStartupFilter
{
    private static readonly object Mark = new();

    /// <summary>Opens the listener.</summary>
    public static void Listen(KestrelServerOptions kestrel, SiloSettings settings)
    {
        kestrel.AddServerHeader = false;
        if (settings.OperationsUrl.Host == "localhost") kestrel.ListenLocalhost(settings.OperationsUrl.Port, SetUp);
        else kestrel.Listen(settings.OperationsAddress, settings.OperationsUrl.Port, SetUp);

        void SetUp(ListenOptions listen)
        {
            listen.Use(next => connection =>
            {
                connection.Items[Mark] = Mark;
                return next(connection);
            });
            if (settings.OperationsUrl.Scheme == Uri.UriSchemeHttps) TlsSettings.Secure(listen, settings.Security.Own!);
        }
    }

    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(application =>
        {
            var pages = new ApplicationBuilder(app.ApplicationServices);
            pages.UseRouting();
            pages.Use(page => context => context.GetEndpoint() is null ? application(context) : page(context));
            pages.UseOperationsKey(key);
            pages.UseEndpoints(Map);
            var served = pages.Build();
            return context => IsOurs(context) ? served(context) : application(context);
        });
        next(app);
    };

    private static bool IsOurs(HttpContext context) =>
        context.Features.Get<IConnectionItemsFeature>()?.Items.ContainsKey(Mark) == true || LinkListener.IsLinkConnection(context);

    private void Map(IEndpointRouteBuilder endpoints)
    {
        var pages = endpoints.MapGroup(string.Empty).ExcludeFromDescription();
        pages.MapOperations();
        pages.MapLazily("/dashboard", dashboard => dashboard.MapOrleansDashboard("/dashboard").TellSilos());
        pages.MapFaults(settings.Faults);
        foreach (var page in more) page.Map(pages);
        // The link has its own listener and its own, stronger proof of who calls; the key is not for peers.
        pages.MapGroup(string.Empty).AllowWithoutKey().MapSiteLink();
    }
}

/// <summary>Something that a host shows to who has the key.</summary>
/// <param name="Map">Maps it.</param>
internal sealed record OperatorsPage(Action<IEndpointRouteBuilder> Map);
