using System.Security.Claims;
using ActiveActive;
using ActiveActive.Gateway.Callers;
using ActiveActive.Operations;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Restricts a gateway's routes to callers with a scope.</summary>
public static class ActiveActiveScopes
{
    /// <summary>
    /// Serves only callers whose token or key has one of the scopes (<c>docs/reference/security.md</c>). Anonymous callers get 401, and
    /// other callers 403. If no credentials are configured, nobody is served.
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
        endpoints.WithMetadata(new CallerScopes(anyOf));
        // Wrap the finished endpoint, so this applies to every kind, wherever authentication is in the pipeline.
        endpoints.Finally(endpoint =>
        {
            var serve = endpoint.RequestDelegate;
            if (serve is not null)
                endpoint.RequestDelegate = context => anyOf.Any(context.User.HasCallerScope) ? serve(context) : Refuse(context, anyOf);
        });
        return endpoints;
    }

    /// <summary>The subject of a caller's token, or <c>key:NAME</c> for a key; null if the caller is anonymous.</summary>
    /// <param name="user">The request's user.</param>
    public static string? CallerSubject(this ClaimsPrincipal user) => user.Subject();

    /// <summary>Whether a caller's token or key has a scope.</summary>
    /// <param name="user">The request's user.</param>
    /// <param name="scope">The scope.</param>
    public static bool HasCallerScope(this ClaimsPrincipal user, string scope) => user.HasScope(scope);

    /// <summary>Serves only callers with any valid credential, or with a key of the operators.</summary>
    internal static void RequireCallerOr(this IEndpointConventionBuilder endpoints, OperationsKey key) => endpoints.Finally(endpoint =>
    {
        var serve = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context => context.User.IsKnown() || key.Matches(OperationsKeyMiddleware.BearerOf(context.Request))
            ? serve(context) : Refuse(context, []);
    });

    /// <summary>Serves only callers with any valid credential.</summary>
    internal static RequestDelegate ForKnownCallers(RequestDelegate serve) =>
        context => context.User.IsKnown() ? serve(context) : Refuse(context, []);

    private static Task Refuse(HttpContext context, string[] scopes)
    {
        if (!context.User.IsKnown() && context.Features.Get<TokenRejection>() is { } rejection) return rejection.WriteAsync(context);
        var (isKnown, wanted) = (context.User.IsKnown(), string.Join(" or ", scopes));
        var credential = scopes.Length == 0 ? "token or key" : $"token or key with the scope {wanted}";
        context.Response.Headers.WWWAuthenticate = isKnown ? "Bearer error=\"insufficient_scope\""
            : OperationsKeyMiddleware.BearerOf(context.Request) is null ? "Bearer" : "Bearer error=\"invalid_token\"";
        return (isKnown
            ? ProblemMap.Of(ErrorSlugs.Forbidden, $"This needs the scope {wanted}.")
            : ProblemMap.Of(ErrorSlugs.Unauthorized, $"Present a valid {credential} as 'Authorization: Bearer …'."))
            .WriteAsync(context);
    }
}
