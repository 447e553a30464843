using ActiveActive.Operations;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActiveActive.SiteLink;

/// <summary>Adds the site link to a host.</summary>
public static class SiteLinkServiceCollectionExtensions
{
    /// <summary>
    /// Adds <see cref="ISiteLink"/>, <see cref="ISiteLinkFaults"/> and <see cref="SiteLinkDiagnostics"/>, and, unless the link is switched
    /// off, its own listener in Kestrel. The host also calls <c>app.MapSiteLink()</c>.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="section">The section <c>SiteLink</c>.</param>
    /// <param name="identity">Sets <see cref="SiteLinkOptions.Site"/>, <see cref="SiteLinkOptions.Name"/>,
    /// <see cref="SiteLinkOptions.ServiceId"/> and <see cref="SiteLinkOptions.FaultsEnabled"/> from the host's own configuration.</param>
    /// <remarks>
    /// Adding the listener to Kestrel's options makes Kestrel ignore <c>urls</c>, so the host must add its other listeners there too
    /// (<c>ConfigureKestrel</c>). Invalid options fail host startup with an <see cref="OptionsValidationException"/>.
    /// </remarks>
    public static IServiceCollection AddSiteLink(this IServiceCollection services, IConfiguration section, Action<SiteLinkOptions> identity)
    {
        services.AddOptions<SiteLinkOptions>().Configure(options => Bind(section, options)).Configure(identity).ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<SiteLinkOptions>, SiteLinkOptionsValidator>());
        services.TryAddSingleton(TimeProvider.System);
        SiloStop.AddTo(services);
        services.TryAddSingleton<SiteLinkDiagnostics>();
        services.TryAddSingleton<SiteLinkMetrics>();
        services.TryAddSingleton<SiteLinkFaults>();
        services.TryAddSingleton<ISiteLinkFaults>(provider => provider.GetRequiredService<SiteLinkFaults>());
        services.TryAddSingleton<CredentialsStore>();
        services.TryAddSingleton<LinkContext>();
        services.TryAddSingleton<HandlerRegistry>();
        services.TryAddSingleton<LinkEndpoint>();
        services.TryAddSingleton<SiteLinkPeers>();
        services.TryAddSingleton<ISiteLink>(provider => provider.GetRequiredService<SiteLinkPeers>());
        services.AddHostedService(provider => provider.GetRequiredService<SiteLinkPeers>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigureOptions<KestrelServerOptions>, LinkListener>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, LinkListenerFilter>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IServiceMethodProvider<LinkEndpoint>, LinkMethodProvider>());
        services.AddGrpc().AddServiceOptions<LinkEndpoint>(grpc => grpc.MaxSendMessageSize = null);
        services.AddOptions<Grpc.AspNetCore.Server.GrpcServiceOptions<LinkEndpoint>>()
            .Configure<IOptions<SiteLinkOptions>>(
                (grpc, options) => grpc.MaxReceiveMessageSize = LinkMethods.MaxMessageBytes(options.Value));
        return services;
    }

    private static void Bind(IConfiguration section, SiteLinkOptions options)
    {
        var problems = new ConfigurationProblems();
        OptionsSection.Bind(section, options, problems);
        if (problems.All.Count > 0)
            throw new OptionsValidationException(nameof(SiteLinkOptions), typeof(SiteLinkOptions), problems.All.Select(p => p.ToString()));
    }

    /// <summary>Registers a named handler for calls from other sites.</summary>
    /// <typeparam name="THandler">A singleton; created by the container if not registered.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="name">1 to 64 characters of <c>a-z</c>, <c>0-9</c>, <c>-</c> and <c>.</c>; unique among call handlers. By convention
    /// <c>{library}.{what}</c>.</param>
    /// <exception cref="ArgumentException">The name is not legal.</exception>
    public static IServiceCollection AddSiteLinkHandler<THandler>(
        this IServiceCollection services, string name) where THandler : class, ISiteLinkHandler
    {
        services.TryAddSingleton<THandler>();
        return services.AddSingleton(
            new SiteLinkHandlerRegistration(HandlerName.Require(name), provider => provider.GetRequiredService<THandler>(), null));
    }

    /// <summary>Registers a named handler for streams opened by other sites.</summary>
    /// <typeparam name="THandler">A singleton; created by the container if not registered.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="name">As for <see cref="AddSiteLinkHandler{THandler}"/>; unique among stream handlers.</param>
    /// <exception cref="ArgumentException">The name is not legal.</exception>
    [Obsolete("Streams of the site link still work, but are deprecated: use AddSiteLinkHandler.")]
    public static IServiceCollection AddSiteLinkStreamHandler<THandler>(this IServiceCollection services, string name)
        where THandler : class, ISiteLinkStreamHandler
    {
        services.TryAddSingleton<THandler>();
        return services.AddSingleton(
            new SiteLinkHandlerRegistration(HandlerName.Require(name), null, provider => provider.GetRequiredService<THandler>()));
    }
}

/// <summary>Keeps the host's other endpoints off the link's listener: peers must not reach dashboards or operations.</summary>
internal sealed class LinkListenerFilter : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(static (http, next) =>
        {
            if (!LinkListener.IsLinkConnection(http)
                || http.Request.Path.StartsWithSegments("/" + LinkMethods.Service, StringComparison.Ordinal)) return next(http);
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        });
        next(app);
    };
}

/// <summary>One handler name and what serves it. Registered through <c>services.AddSiteLinkHandler</c>.</summary>
internal sealed record SiteLinkHandlerRegistration(
    string Name, Func<IServiceProvider, ISiteLinkHandler>? Call, Func<IServiceProvider, ISiteLinkStreamHandler>? Stream);

/// <summary>Maps the site link in a host.</summary>
public static class SiteLinkEndpointRouteBuilderExtensions
{
    /// <summary>Serves the peers of this silo. Maps nothing when the link is switched off.</summary>
    public static IEndpointRouteBuilder MapSiteLink(this IEndpointRouteBuilder endpoints)
    {
        if (endpoints.ServiceProvider.GetRequiredService<ISiteLink>().IsEnabled) endpoints.MapGrpcService<LinkEndpoint>();
        return endpoints;
    }
}
