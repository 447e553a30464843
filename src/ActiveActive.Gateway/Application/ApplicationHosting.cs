using System.Text;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Requests;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpOverrides;

namespace ActiveActive.Gateway.Application;

/// <summary>Gives the application's web servers every request that no route of the gateway takes.</summary>
internal static class ApplicationHosting
{
    /// <summary>Kestrel's default, which the application's servers have.</summary>
    private const int MaxHeaderCount = 100;

    public static void AddApplication(this WebApplicationBuilder builder, GatewaySettings settings)
    {
        builder.Services.AddHttpForwarder().AddSingleton<ApplicationServers>().AddSingleton<ApplicationForwarder>();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
            kestrel.Limits.MaxRequestHeaderCount = MaxHeaderCount;
            // A WebSocket no longer counts as a connection.
            kestrel.Limits.MaxConcurrentUpgradedConnections = settings.Gateway.MaxConnections;
        });
        // Behind a trusted proxy that ends TLS, the application must still make https links.
        if (settings.Callers.Proxies.Count > 0)
            builder.Services.PostConfigure<ForwardedHeadersOptions>(o => o.ForwardedHeaders |= ForwardedHeaders.XForwardedProto);
        // The forwarder logs two lines for each request, and a stack trace for each caller that leaves.
        builder.Logging.AddFilter("Yarp", LogLevel.Error);
    }

    /// <summary>Routes as a gateway does. A request that this finds no route for is the application's, as the caller sent it.</summary>
    public static void UseRoutingWithApplication(this WebApplication app, GatewaySettings settings)
    {
        RequestDelegate forward = app.Services.GetRequiredService<ApplicationForwarder>().ForwardAsync;
        var application = new Endpoint(
            settings.Callers.HasCredentials ? ActiveActiveScopes.ForKnownCallers(forward) : forward,
            new EndpointMetadataCollection(new LoadShedding.IsShed { MayLeaveEarly = true }), "the application");
        app.Use((context, next) =>
        {
            context.Features.Set(new AsReceived(context.Request.Method, context.Request.Path));
            return next(context);
        });
        app.UseHeadAsGet();
        app.UseStrictPaths(otherwise: application);
        app.UseRouting();
        app.Use((context, next) =>
        {
            // What answers a wrong method is no route either.
            if (context.GetEndpoint() is RouteEndpoint) return next(context);
            context.SetEndpoint(application);
            // Traffic rules then match the path as the application will read it, without dot segments.
            (context.Request.Method, context.Request.Path) = context.Features.GetRequiredFeature<AsReceived>();
            // The application has its own limit.
            if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size) size.MaxRequestBodySize = null;
            return next(context);
        });
    }

    private sealed record AsReceived(string Method, PathString Path);
}
