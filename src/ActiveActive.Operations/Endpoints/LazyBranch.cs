using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActiveActive.Operations;

/// <summary>Endpoints that are built on their first request.</summary>
public static class LazyBranch
{
    /// <summary>
    /// Maps endpoints under a path that are costly to build and rarely used, such as a UI that holds all its files in memory.
    /// </summary>
    /// <param name="app">The application.</param>
    /// <param name="path">The path without a trailing slash, e.g. <c>/dashboard</c>; empty for everything. It stays part of what the
    /// endpoints see.</param>
    /// <param name="map">Maps them, with full paths; called once, on the first request.</param>
    /// <returns>For conventions of the whole branch, such as who may call it.</returns>
    public static IEndpointConventionBuilder MapLazily(this WebApplication app, string path, Action<IEndpointRouteBuilder> map) =>
        ((IEndpointRouteBuilder)app).MapLazily(path, map);

    /// <inheritdoc cref="MapLazily(WebApplication, string, Action{IEndpointRouteBuilder})"/>
    internal static IEndpointConventionBuilder MapLazily(this IEndpointRouteBuilder app, string path, Action<IEndpointRouteBuilder> map)
    {
        var branch = new Lazy<RequestDelegate>(() =>
        {
            var builder = new ApplicationBuilder(app.ServiceProvider);
            builder.UseRouting();
            builder.UseEndpoints(map);
            return builder.Build();
        });
        return app.Map(path + "/{**rest}", context =>
        {
            // Otherwise the branch's routing would find this endpoint already selected.
            context.SetEndpoint(null);
            context.Request.RouteValues.Clear();
            return branch.Value(context);
        });
    }
}
