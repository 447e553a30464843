using System.Security.Claims;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Issuers;
using ActiveActive.Gateway.Issuers.Core;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.DataProtection;

namespace ActiveActive.Gateway.Admin.Access;

/// <summary>Signs operators in through OpenID Connect: bearer tokens for programs, the code flow with PKCE for the console.</summary>
/// <remarks>A session is a sealed cookie with a name and a role. No gateway stores anything of it, so any can serve it.</remarks>
internal sealed partial class SignOn(
    GatewaySettings settings, GatewayFiles files, TokenIssuers issuers, TimeProvider time, ILogger<SignOn> logger)
{
    private const string Session = "session";
    private const string Issuer = "issuer";
    private const string NameClaim = "name";
    private const string RoleClaim = "role";
    private const string SealedWith = "key";

    /// <summary>How long a role outlives its removal at the issuer.</summary>
    private static readonly TimeSpan SessionLife = TimeSpan.FromHours(1);

    private readonly OperatorSettings _operators = settings.Operators;
    private readonly OperatorClaims _claims = new(settings.Operators.Options);
    private readonly SessionSeal _seal = new(files.Key, () => TermsOf(settings.Operators));

    /// <summary>Adds the framework's handlers to a listener.</summary>
    public void AddTo(IServiceCollection services)
    {
        if (!_operators.HasSignOn) return;
        services.AddSingleton<IDataProtectionProvider>(_seal);
        var flow = new CodeFlow(_operators, issuers.Operators!, Begin);
        TokenIssuer.AddAuthentication(services).AddOpenIdConnect(Issuer, options =>
        {
            options.SignInScheme = Session;
            flow.Configure(options);
        }).AddCookie(Session, options =>
        {
            // Consoles on one host share their cookies.
            options.Cookie.Name = SessionEndpoints.SignOnCookies + Uri.EscapeDataString(settings.Gateway.Site);
            // The dashboard's listener renews it too, and does not know of the proxy.
            if (_operators.Options.ConsoleUrl.StartsWith("https:", StringComparison.OrdinalIgnoreCase))
                options.Cookie.SecurePolicy = CookieSecurePolicy.Always;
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

        if (_operators.HasSignOn) app.UseAuthentication();
    }

    /// <summary>The sender according to a token or session; null if none. A token's rejection becomes a feature of the request.</summary>
    public async Task<OperatorIdentity?> IdentifyAsync(HttpContext context)
    {
        if (OperationsKeyMiddleware.BearerOf(context.Request) is not { } bearer)
            return _operators.HasSignOn ? await BySessionAsync(context) : null;
        // Anything with fewer than a token's two dots is a wrong key.
        return issuers.Operators is { } checker && bearer.AsSpan().Count('.') >= 2 ? await ByTokenAsync(context, checker, bearer) : null;
    }

    /// <summary>Redirects a browser to the issuer. False if it is down, as it may be with a lost site; keys still work.</summary>
    public async Task<bool> TrySignInAsync(HttpContext context)
    {
        if (!_operators.HasSignOn) return false;
        if (issuers.Operators!.Keys is { State.Error: not null } keys)
        {
            keys.RequestRefresh();
            return false;
        }

        try
        {
            // With the query, so that a link to a change still leads there.
            var back = $"{context.Request.PathBase}/{context.Request.QueryString}";
            await context.ChallengeAsync(Issuer, new AuthenticationProperties { RedirectUri = back });
            return true;
        }
        catch (InvalidOperationException error)
        {
            LogFailed(error.GetBaseException().Message);
            return false;
        }
    }

    /// <summary>
    /// With the client secret, the admin key alone cannot forge a session under somebody's name. With the rest, a session does not outlive
    /// the settings that gave it its role.
    /// </summary>
    private static string TermsOf(OperatorSettings operators)
    {
        var own = operators.Options;
        return string.Join(
            '\0', operators.ClientSecret?.Current, own.Issuer, own.ClientId, own.RolesFrom, own.RoleClaim,
            own.Look, own.Operate, own.Break);
    }

    private async Task<OperatorIdentity?> ByTokenAsync(HttpContext context, TokenChecker checker, string bearer)
    {
        var result = await checker.CheckAsync(bearer, isForUs: true, context.RequestAborted);
        var claims = result.Token is null ? default : TokenChecker.ClaimsOf(result.Token);
        var who = _claims.Identify(claims, claims);
        if (who is { Role: > OperatorRole.None }) return who;
        var rejection = result.Rejection
            ?? (who is null ? new(RejectionReasons.Malformed, "The token has no 'sub'.") : new(RejectionReasons.NoRole, _claims.NoRole));
        checker.Note(rejection, context, isLoggedElsewhere: !rejection.IsUndecided);
        context.Features.Set(rejection);
        return who;
    }

    private void Begin(TicketReceivedContext received, OperatorIdentity who)
    {
        received.Principal = new ClaimsPrincipal(new ClaimsIdentity([new(NameClaim, who.Name), new(RoleClaim, $"{who.Role}")], Issuer));
        received.Properties = Until(time.GetUtcNow() + SessionLife);
    }

    private async Task<OperatorIdentity?> BySessionAsync(HttpContext context)
    {
        if (await context.AuthenticateAsync(Session) is not { Principal: { } user, Properties: { ExpiresUtc: { } end } session })
            return null;
        // Only a forged session ends later, and renewing it would let a retired key outlive its rotation.
        if (end > time.GetUtcNow() + SessionLife + TokenIssuer.LargestClockSkew) return null;
        var role = Enum.Parse<OperatorRole>(user.FindFirstValue(RoleClaim)!);
        // Opening the console asks the issuer again, so that a role granted since counts at once.
        if (role == OperatorRole.None && context.Request.Path == "/") return null;
        // The end stays. The console asks every second, so it has the new seal before the old key is dropped.
        if (session.GetString(SealedWith) != _seal.KeyId) await context.SignInAsync(Session, user, Until(end));
        return new OperatorIdentity(user.FindFirstValue(NameClaim)!, role, ByCookie: true);
    }

    private AuthenticationProperties Until(DateTimeOffset end) => new() { ExpiresUtc = end, Items = { [SealedWith] = _seal.KeyId } };

    [LoggerMessage(1, LogLevel.Warning, "An operator could not sign in at the issuer: {Reason}")]
    private partial void LogFailed(string? reason);
}
