using ActiveActive;
using ActiveActive.Gateway.Callers;
using ActiveActive.Operations;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Restricts a gateway's routes to callers with a scope.</summary>
public static class ActiveActiveScopes
{
    /// <summary>
    /// Serves only callers whose token or key has one of the scopes (<c>docs/security.md</c>). Anonymous callers get 401, and other callers
    /// 403. If no credentials are configured, nobody is served.
    /// </summary>
    /// <param name="endpoints">A route, or a group of them.</param>
    /// <param name="anyOf">At least one scope, without spaces.</param>
    /// <exception cref="ArgumentException">There is no scope, or one that no token can have.</exception>
    public static TBuilder RequireCallerScope<TBuilder>(this TBuilder endpoints, params string[] anyOf)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(anyOf);
        if (anyOf.Length == 0 || anyOf.Any(scope => string.IsNullOrEmpty(scope) || scope.Contains(' ', StringComparison.Ordinal)))
            throw new ArgumentException("name at least one scope, each as a separate argument.", nameof(anyOf));
        endpoints.WithMetadata(new NeededScopes(anyOf));
        // Wrap the finished endpoint, so this applies to every kind, wherever authentication is in the pipeline.
        endpoints.Finally(endpoint =>
        {
            var serve = endpoint.RequestDelegate;
            if (serve is not null)
                endpoint.RequestDelegate = context => anyOf.Any(context.User.HasScope) ? serve(context) : Refuse(context, anyOf);
        });
        return endpoints;
    }

    private static Task Refuse(HttpContext context, string[] scopes)
    {
        var (isKnown, wanted) = (context.User.IsKnown(), string.Join(" or ", scopes));
        context.Response.Headers.WWWAuthenticate = isKnown ? "Bearer error=\"insufficient_scope\""
            : OperationsKeyMiddleware.BearerOf(context.Request) is null ? "Bearer" : "Bearer error=\"invalid_token\"";
        return (isKnown
            ? ProblemMap.Of(ErrorSlugs.Forbidden, $"This needs the scope {wanted}.")
            : ProblemMap.Of(ErrorSlugs.Unauthorized, $"Present a valid token or key with the scope {wanted} as 'Authorization: Bearer …'."))
            .WriteAsync(context);
    }

    /// <summary>For the route's API description.</summary>
    internal sealed record NeededScopes(IReadOnlyList<string> AnyOf);
}
