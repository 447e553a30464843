using System.Security.Claims;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace ActiveActive.Gateway.Admin.Access;

/// <summary>Signs operators in through OpenID Connect: bearer tokens for programs, the code flow with PKCE for the console.</summary>
/// <remarks>Sessions are sealed with a key local to this process. After a restart, browsers go through the issuer again.</remarks>
internal sealed partial class SignOn(GatewaySettings settings, ILogger<SignOn> logger)
{
    private const string Token = "token";
    private const string Session = "session";
    private const string Issuer = "issuer";

    /// <summary>How long a role outlives its removal at the issuer.</summary>
    private static readonly TimeSpan SessionLife = TimeSpan.FromHours(1);

    private readonly OperatorSettings _operators = settings.Operators;
    private readonly Lazy<IDataProtectionProvider> _seal = new(() => new EphemeralDataProtectionProvider());

    /// <summary>Adds the framework's handlers to a listener.</summary>
    public void AddTo(IServiceCollection services)
    {
        if (_operators.Issuer is not { } issuer) return;
        var authentication = TokenIssuer.AddAuthentication(services).AddJwtBearer(Token, issuer.Apply);
        if (!_operators.HasSignOn) return;
        services.AddSingleton(_seal.Value);
        authentication.AddOpenIdConnect(Issuer, options => Configure(options, issuer)).AddCookie(Session, options =>
        {
            // Gateways on one host share their cookies, and cannot read each other's.
            options.Cookie.Name = $"aa-session-{Uri.EscapeDataString(settings.Gateway.Name)}";
            (options.ExpireTimeSpan, options.SlidingExpiration) = (SessionLife, false);
        });
    }

    /// <summary>Serves <c>/signin-oidc</c>, where the issuer sends browsers back.</summary>
    public void Use(WebApplication app)
    {
        if (_operators.Issuer is null) return;
        if (_operators.Options.ConsoleUrl is { Length: > 0 } address)
        {
            var url = new Uri(address);
            app.Use((context, next) =>
            {
                (context.Request.Scheme, context.Request.Host) = (url.Scheme, new HostString(url.Authority));
                context.Request.PathBase = url.AbsolutePath.TrimEnd('/');
                return next(context);
            });
        }

        app.UseAuthentication();
    }

    /// <summary>The sender according to a token or session; null if none.</summary>
    public async Task<OperatorIdentity?> IdentifyAsync(HttpContext context)
    {
        var (options, byCookie) = (_operators.Options, OperationsKeyMiddleware.BearerOf(context.Request) is null);
        if (_operators.Issuer is null || (byCookie && !_operators.HasSignOn)) return null;
        if ((await context.AuthenticateAsync(byCookie ? Session : Token)).Principal is not { } user) return null;
        var name = user.FindFirstValue(options.NameClaim) ?? user.FindFirstValue("sub");
        var role = user.HasClaim(options.RoleClaim, options.Break) ? OperatorRole.Break
            : user.HasClaim(options.RoleClaim, options.Operate) ? OperatorRole.Operate
            : user.HasClaim(options.RoleClaim, options.Look) ? OperatorRole.Look : OperatorRole.None;
        return name is null ? null : new OperatorIdentity($"user:{string.Concat(name.Where(c => !char.IsControl(c)))}", role, byCookie);
    }

    /// <summary>Redirects a browser to the issuer. False if it is down, as it may be with a lost site; keys still work.</summary>
    public async Task<bool> TrySignInAsync(HttpContext context)
    {
        if (!_operators.HasSignOn) return false;
        try
        {
            // With the query, so that a link to a change still leads there.
            var back = $"{context.Request.PathBase}/{context.Request.QueryString}";
            await context.ChallengeAsync(Issuer, new AuthenticationProperties { RedirectUri = back });
            return true;
        }
        catch (Exception error) when (error is InvalidOperationException or HttpRequestException or OpenIdConnectProtocolException)
        {
            LogFailed(error.GetBaseException().Message);
            return false;
        }
    }

    private void Configure(OpenIdConnectOptions options, TokenIssuer issuer)
    {
        var own = _operators.Options;
        (options.Authority, options.ClientId, options.RequireHttpsMetadata) = (issuer.Url, own.ClientId, issuer.IsTls);
        (options.BackchannelHttpHandler, options.BackchannelTimeout) = (issuer.Connections(), TokenIssuer.Patience);
        (options.ResponseType, options.ResponseMode) = (OpenIdConnectResponseType.Code, OpenIdConnectResponseMode.Query);
        (options.SignInScheme, options.MapInboundClaims) = (Session, false);
        // Pushed requests would let anybody who opens the page have this gateway call the issuer.
        options.PushedAuthorizationBehavior = PushedAuthorizationBehavior.Disable;
        foreach (var cookie in new[] { options.CorrelationCookie, options.NonceCookie })
            (cookie.SameSite, cookie.SecurePolicy) = (SameSiteMode.Lax, CookieSecurePolicy.SameAsRequest);
        options.Events.OnAuthorizationCodeReceived = received =>
        {
            received.TokenEndpointRequest!.ClientSecret = _operators.ClientSecret?.Current;
            return Task.CompletedTask;
        };
        options.Events.OnTicketReceived = received =>
        {
            // A user with hundreds of groups would get a cookie too large for any request.
            string[] roles = [own.Look, own.Operate, own.Break];
            var kept = received.Principal!.Claims.Where(
                claim =>
                    claim.Type == "sub" || claim.Type == own.NameClaim || (claim.Type == own.RoleClaim && roles.Contains(claim.Value)));
            received.Principal = new ClaimsPrincipal(new ClaimsIdentity(kept, Issuer));
            return Task.CompletedTask;
        };
        options.Events.OnRemoteFailure = failed =>
        {
            failed.HandleResponse();
            LogFailed(failed.Failure?.Message.ReplaceLineEndings(" "));
            return ProblemMap.Of(ErrorSlugs.Unauthorized, "Signing in failed; the gateway's log says why. Open the console again.")
                .WriteAsync(failed.HttpContext);
        };
    }

    [LoggerMessage(1, LogLevel.Warning, "An operator could not sign in at the issuer: {Reason}")]
    private partial void LogFailed(string? reason);
}
