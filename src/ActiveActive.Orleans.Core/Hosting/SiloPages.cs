using ActiveActive.Operations;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActiveActive.Silo;

/// <summary>
/// The silo's own endpoints: health, metrics, dashboard and faults on <c>Silo:OperationsUrl</c>. They have a separate route table,
/// ahead of all middleware, so the application's routes, filters and policies can neither expose nor block them.
/// </summary>
/// <param name="settings">The addresses, and whether faults are enabled.</param>
/// <param name="key">The key for dashboard and faults; null blocks them.</param>
/// <param name="more">Further pages of the host that require the key.</param>
/// <param name="starting">Has the port until now.</param>
/// <param name="servesHost">Whether the host's endpoints are served here too. An application's are not.</param>
internal sealed class SiloPages(
    SiloSettings settings, OperationsKey? key, IEnumerable<OperatorsPage> more, StartingProbes starting, bool servesHost) : IStartupFilter
{
    private static readonly object Mark = new();

    public static void AddTo(SiloHostBuilder builder, SiloSettings settings, OperationsKey? key)
    {
        var services = builder.Services;
        var servesHost = builder.ServesOnlyOperators;
        services.AddSingleton(provider => new SiloPages(
            settings, key, provider.GetServices<OperatorsPage>(), provider.GetRequiredService<StartingProbes>(), servesHost));
        if (!builder.SharesServer)
        {
            PagesServer.AddTo(services);
            return;
        }

        services.Configure<KestrelServerOptions>(kestrel => Listen(kestrel, settings));
        // The first filter is the outermost.
        var filter = ServiceDescriptor.Singleton<IStartupFilter>(provider => provider.GetRequiredService<SiloPages>());
        services.Insert(0, filter);
        builder.AtBuild(() =>
        {
            if (services.Remove(filter)) services.Insert(0, filter);
        });
    }

    /// <summary>Opens the listener.</summary>
    public static void Listen(KestrelServerOptions kestrel, SiloSettings settings)
    {
        kestrel.AddServerHeader = false;
        if (settings.OperationsUrl.Host == "localhost") kestrel.ListenLocalhost(settings.OperationsUrl.Port, SetUp);
        else kestrel.Listen(settings.OperationsAddress, settings.OperationsUrl.Port, SetUp);

        void SetUp(ListenOptions listen)
        {
            listen.Protocols = HttpProtocols.Http1AndHttp2; // a gRPC application's default admits no probe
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
            var served = Build(app.ApplicationServices, servesHost ? application : null);
            return context => IsOurs(context) ? served(context) : application(context);
        });
        next(app);
        starting.Dispose();
    };

    /// <param name="services">The application's.</param>
    /// <param name="others">Answers what is none of these pages; null for 404.</param>
    public RequestDelegate Build(IServiceProvider services, RequestDelegate? others = null)
    {
        others ??= Results.NotFound().ExecuteAsync;
        var pages = new ApplicationBuilder(services);
        pages.UseRouting();
        pages.Use(page => context => context.GetEndpoint() is null ? others(context) : UntracedRequests.ServeAsync(context, page));
        pages.UseOperationsKey(key);
        pages.UseEndpoints(Map);
        return pages.Build();
    }

    private static bool IsOurs(HttpContext context) => context.Features.Get<IConnectionItemsFeature>()?.Items.ContainsKey(Mark) == true;

    private void Map(IEndpointRouteBuilder endpoints)
    {
        var pages = endpoints.MapGroup(string.Empty).ExcludeFromDescription();
        // A silo that is not ready leaves its site's link too, which a failing dependency of the application's routes must not cause.
        pages.MapOperations(metrics: true, check => !ApplicationHealth.IsApplications(check));
        pages.MapFaults(settings.Faults);
        foreach (var page in more) page.Map(pages);
    }
}

/// <summary>A host's page that requires the key.</summary>
/// <param name="Map">Maps it.</param>
internal sealed record OperatorsPage(Action<IEndpointRouteBuilder> Map)
{
    /// <summary>Pages under a path that are built on their first request.</summary>
    public static OperatorsPage Lazy(string path, Action<IEndpointRouteBuilder> map) => new(pages => pages.MapLazily(path, map));
}
