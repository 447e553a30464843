using ActiveActive;
using ActiveActive.Gateway.Application;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Makes a web application a gateway to both sites.</summary>
public static class ActiveActiveGateway
{
    /// <summary>
    /// Adds a gateway to the application: the clusters of both sites behind one <see cref="IGrainFactory"/>, and listeners with the
    /// operators' endpoints and console. The settings are those of the application (<c>docs/reference/configuration.md</c>).
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <returns>The application.</returns>
    /// <exception cref="ConfigurationException">The settings are invalid; each problem is listed with its key and remedy.</exception>
    /// <remarks>It listens at <c>Gateway:PublicUrl</c>.</remarks>
    public static WebApplicationBuilder AddActiveActiveGateway(this WebApplicationBuilder builder) => Add(builder, connect: null);

    /// <inheritdoc cref="AddActiveActiveGateway(WebApplicationBuilder)"/>
    /// <param name="builder">The application.</param>
    /// <param name="connect">
    /// Configures the Orleans client of a site: its streams and filters, or where its silos are listed when that is neither PostgreSQL nor
    /// SQLite. Cluster and service id are set already. Called several times for each site, and must do the same each time.
    /// </param>
    public static WebApplicationBuilder AddActiveActiveGateway(this WebApplicationBuilder builder, Action<SiteId, IClientBuilder> connect)
    {
        ArgumentNullException.ThrowIfNull(connect);
        return Add(builder, connect);
    }

    private static WebApplicationBuilder Add(WebApplicationBuilder builder, Action<SiteId, IClientBuilder>? connect)
    {
        ArgumentNullException.ThrowIfNull(builder);
        StartMistakes.Tell(static _ => null);
        var settings = GatewaySettings.Read(builder.Configuration, areListed: connect is null);
        builder.AddGateway(settings, GatewayFiles.Open(settings), connect);
        BuiltWebAssets.UseIfNamed(builder);
        builder.Services.AddHostedService<OpenListeners>().AddHostedService<ActiveActiveClient.FirstSite>();
        GatewayProbes.AddTo(builder);
        return builder;
    }

    /// <summary>
    /// Whether the gateway forwards the requests that none of its routes takes to an application's web servers
    /// (<c>Gateway:Application</c>). False until the gateway has been added.
    /// </summary>
    /// <param name="builder">The gateway.</param>
    public static bool ForwardsToApplication(this WebApplicationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Services.Any(service => service.ServiceType == typeof(ApplicationForwarder));
    }

    /// <summary>
    /// Maps health, and makes the application's responses follow <c>docs/reference/traffic.md</c>: each names the site that served it, or
    /// is a problem document. Call before mapping anything else.
    /// </summary>
    /// <param name="app">The application.</param>
    /// <returns>Where to map endpoints that call grains: each call goes to the site its request asks for and the policy allows.</returns>
    public static RouteGroupBuilder MapActiveActiveGateway(this WebApplication app)
    {
        ArgumentNullException.ThrowIfNull(app);
        app.UseGateway();
        return app.MapCalls();
    }

    /// <summary>
    /// Declares that every grain call of a route is idempotent through ids in its path or body. After a lost response the gateway then
    /// retries the call in the same site, even without an <c>Idempotency-Key</c>.
    /// </summary>
    /// <param name="endpoints">A route, or a group of them.</param>
    public static TBuilder IdempotentById<TBuilder>(this TBuilder endpoints) where TBuilder : IEndpointConventionBuilder =>
        endpoints.WithMetadata(new CallRouting.IdempotentByIdMetadata());

    /// <summary>
    /// Declares that a retry of a route is harmless in either site, e.g. because it calls an ordinary grain that only runs a named
    /// transaction. Its retries then fail over, whatever <c>Session</c> and <c>Allow-Duplicate</c> say. Calls to grains with strong state
    /// do so without this.
    /// </summary>
    /// <param name="endpoints">A route, or a group of them.</param>
    public static TBuilder RetryInAnySite<TBuilder>(this TBuilder endpoints) where TBuilder : IEndpointConventionBuilder =>
        endpoints.WithMetadata(new CallRouting.UnpinnedMetadata());

    internal static RouteGroupBuilder MapCalls(this WebApplication app)
    {
        var calls = app.MapGroup(string.Empty).RouteCalls();
        calls.Shed();
        return calls;
    }
}
