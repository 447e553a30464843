using ActiveActive.Gateway.Dns;
using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Hosting;

/// <summary>
/// Answers the public listener's probes ahead of the application's pipeline. Load balancers ask by IP address, in plain text and without
/// credentials, which the application's <c>AllowedHosts</c>, redirections or policies would turn away.
/// </summary>
internal sealed class GatewayProbes(GatewaySettings settings, GatewayFiles files, Leaving leaving) : IStartupFilter
{
    /// <summary>Adds it as the first filter, which is the outermost. The application may put one in front, so again at the end.</summary>
    public static void AddTo(WebApplicationBuilder builder)
    {
        var probes = ServiceDescriptor.Singleton<IStartupFilter, GatewayProbes>();
        builder.Services.Insert(0, probes);
        builder.Host.ConfigureContainer<object>((_, _) =>
        {
            if (builder.Services.Remove(probes)) builder.Services.Insert(0, probes);
        });
    }

    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        var probes = new ApplicationBuilder(app.ApplicationServices);
        probes.UseContractHeaders(settings.Sites.Home, new SessionToken.SessionKey(files.Key), settings.Gateway.SessionCookie);
        probes.UseHeadAsGet().UseRouting().UseEndpoints(routes =>
        {
            var group = routes.MapGroup(string.Empty).ExcludeFromDescription();
            group.MapOperations(settings.Gateway.PublicMetrics);
            group.MapSiteReadiness(settings.Sites.Home);
        });
        var serve = probes.Build();
        next(app.Use(application => context =>
        {
            if (!IsProbe(context.Request)) return application(context);
            leaving.AskToReconnect(context);
            return UntracedRequests.ServeAsync(context, serve);
        }));
    };

    private bool IsProbe(HttpRequest request) => (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method))
        && (request.Path.Value is "/healthz" or "/readyz" or "/readyz/site"
            || (request.Path.Value == "/metrics" && settings.Gateway.PublicMetrics));
}
