using System.Security.Claims;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Issuers;
using ActiveActive.Gateway.Issuers.Core;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.HttpOverrides;

namespace ActiveActive.Gateway.Callers;

/// <summary>Identifies a request's sender. An invalid credential counts as none: each route decides whether it needs one.</summary>
internal static class CallerIdentity
{
    /// <summary>Marks a token's identity that is only good for matching traffic rules.</summary>
    public const string ForRulesOnly = "traffic-rules";

    /// <summary>Not the framework's <c>Bearer</c>, which the application may use itself.</summary>
    private const string Scheme = "ActiveActive.Callers";

    public static void AddCallers(this IServiceCollection services, CallerSettings callers)
    {
        services.AddSingleton(callers.Quota).AddSingleton<Quotas>();
        if (callers.Proxies.Count > 0)
            services.Configure<ForwardedHeadersOptions>(options =>
            {
                options.ForwardedHeaders = ForwardedHeaders.XForwardedFor;
                options.KnownProxies.Clear();
                options.KnownIPNetworks.Clear();
                foreach (var proxy in callers.Proxies) options.KnownIPNetworks.Add(proxy);
                options.ForwardLimit = null;
            });
        if (callers.Issuer is not null) services.AddAuthorization();
        if (!callers.AreTokensRead) return;
        // Keep the application's default scheme, even if it is the default only as the sole scheme.
        services.PostConfigure<AuthenticationOptions>(options => options.DefaultScheme ??=
            options.Schemes.Where(scheme => scheme.Name != Scheme).ToArray() is [var only] ? only.Name : Scheme);
        TokenIssuer.AddAuthentication(services).AddJwtBearer(Scheme, options =>
        {
            (options.MapInboundClaims, options.SaveToken) = (false, false);
            if (callers.RuleTokens is not null) options.TokenValidationParameters = callers.RuleTokens;
            options.Events.OnMessageReceived = received => CheckAsync(received, callers);
        });
    }

    /// <summary>Call after routing. An address is charged its quota before any signature is checked.</summary>
    public static void UseCallers(this WebApplication app, CallerSettings callers)
    {
        var quotas = app.Services.GetRequiredService<Quotas>();
        if (callers.Proxies.Count > 0) app.UseForwardedHeaders();
        if (callers.Quota.PerAddress > 0) app.Use(quotas.ByAddressAsync);
        if (callers.AreTokensRead) app.UseAuthentication();
        if (callers.Keys.Count > 0 || callers.AreTokensRead)
            app.Use(async (context, next) =>
            {
                if (KeyOf(context.Request, callers) is { } key)
                    context.User = new ClaimsPrincipal(
                        new ClaimsIdentity([new("sub", $"key:{key.Name}"), new("scope", key.Scopes)], "key"));
                else if (callers.AreTokensRead && !context.User.IsKnown()
                    && (await context.AuthenticateAsync(Scheme)).Principal is { } user)
                    context.User = user;
                await next(context);
            });
        if (app.Services.GetRequiredService<TokenIssuers>().Callers is { } checker)
            app.Use((context, next) => context.Features.Get<TokenRejection>() is { } rejection && !context.User.IsKnown()
                ? AfterRejectionAsync(context, next, rejection, checker) : next(context));
        if (callers.Quota.PerCaller > 0) app.Use(quotas.ByCallerAsync);
        if (callers.Issuer is not null) app.UseAuthorization();
    }

    /// <summary>Whether the caller is authenticated, here or by the application's own authentication.</summary>
    public static bool IsKnown(this ClaimsPrincipal user) =>
        user.Identity is { IsAuthenticated: true, AuthenticationType: not ForRulesOnly };

    /// <summary>Who the caller is; null if anonymous.</summary>
    public static string? Subject(this ClaimsPrincipal user) =>
        user.IsKnown() ? user.FindFirstValue("sub") ?? user.FindFirstValue(ClaimTypes.NameIdentifier) : null;

    /// <summary>Issuers write scopes as a list, or separated by spaces.</summary>
    public static bool HasScope(this ClaimsPrincipal user, string scope) =>
        user.IsKnown() && user.HasClaim(claim => ScopeClaims.IsUsual(claim) && claim.Value.Split(' ').Contains(scope));

    /// <summary>Decides about an issuer's tokens. Those for rules are left to the framework's handler.</summary>
    private static async Task CheckAsync(MessageReceivedContext received, CallerSettings callers)
    {
        var (context, bearer) = (received.HttpContext, OperationsKeyMiddleware.BearerOf(received.Request));
        if (bearer is null || KeyOf(context.Request, callers) is not null
            || context.RequestServices.GetRequiredService<GatewayFiles>().Key.Matches(bearer))
        {
            received.NoResult();
            return;
        }

        if (context.RequestServices.GetRequiredService<TokenIssuers>().Callers is not { } checker) return;
        var result = await checker.CheckAsync(bearer, isForUs: true, context.RequestAborted);
        if (result.Identity is not { } caller)
        {
            context.Features.Set(result.Rejection);
            received.NoResult();
            return;
        }

        received.Principal = new ClaimsPrincipal(callers.Scopes?.Apply(caller, TokenChecker.ClaimsOf(result.Token!)) ?? caller);
        received.Success();
    }

    /// <summary>Notes a token's rejection, and gives its reason where the request is refused without one.</summary>
    private static async Task AfterRejectionAsync(HttpContext context, RequestDelegate next, TokenRejection rejection, TokenChecker checker)
    {
        checker.Note(rejection, context);
        // A token that cannot be checked may be valid: serving its sender as anonymous would silently be the wrong answer.
        if (rejection.IsUndecided && context.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is null)
        {
            await rejection.WriteAsync(context);
            return;
        }

        await next(context);
        var response = context.Response;
        // The framework's authorization answers with a bare status, through whichever scheme is the application's default.
        if (response is not { StatusCode: StatusCodes.Status401Unauthorized, HasStarted: false, ContentType: null }) return;
        // Another issuer's token may be meant for that scheme, which then knows better what is wrong with it.
        var isExplained = rejection.Reason == RejectionReasons.Issuer
            && $"{response.Headers.WWWAuthenticate}".Contains("error_description", StringComparison.Ordinal);
        if (!isExplained) await rejection.WriteAsync(context);
    }

    private static CallerKey? KeyOf(HttpRequest request, CallerSettings callers) =>
        OperationsKeyMiddleware.BearerOf(request) is { } bearer ? callers.Keys.FirstOrDefault(known => known.Key.Matches(bearer)) : null;
}
