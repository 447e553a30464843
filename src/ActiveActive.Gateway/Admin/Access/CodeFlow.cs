using System.Text.Json;
using ActiveActive.Gateway.Issuers;
using ActiveActive.Gateway.Issuers.Core;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace ActiveActive.Gateway.Admin.Access;

/// <summary>A browser's way through the issuer: the framework's code flow with PKCE, and who comes out of it.</summary>
/// <param name="operators">The settings.</param>
/// <param name="checker">The operators' issuer.</param>
/// <param name="begin">Turns the outcome into a session.</param>
internal sealed class CodeFlow(OperatorSettings operators, TokenChecker checker, Action<TicketReceivedContext, OperatorIdentity> begin)
{
    private const int LongestReason = 300;

    private readonly OperatorOptions _own = operators.Options;
    private readonly OperatorClaims _claims = new(operators.Options);

    public void Configure(OpenIdConnectOptions options)
    {
        var issuer = checker.Issuer;
        (options.ConfigurationManager, options.ClientId, options.MapInboundClaims) = (checker.Keys, _own.ClientId, false);
        (options.BackchannelHttpHandler, options.BackchannelTimeout) = (issuer.Connections(), issuer.Timeout);
        (options.ResponseType, options.ResponseMode) = (OpenIdConnectResponseType.Code, OpenIdConnectResponseMode.Query);
        options.GetClaimsFromUserInfoEndpoint = _own.RolesFrom == RoleSource.UserInfo;
        options.Scope.Clear();
        foreach (var scope in $"openid {_own.Scopes}".Split([' ', ','], StringSplitOptions.RemoveEmptyEntries)) options.Scope.Add(scope);
        options.TokenValidationParameters.ClockSkew = issuer.ClockSkew;
        // The handler takes the keys before it has the token, which may be signed with a newer one.
        options.TokenValidationParameters.IssuerSigningKeyResolver = (_, _, _, _) => checker.Keys.State.Published!.SigningKeys;
        // Pushed requests would let anybody who opens the page have this gateway call the issuer.
        options.PushedAuthorizationBehavior = PushedAuthorizationBehavior.Disable;
        foreach (var cookie in new[] { options.CorrelationCookie, options.NonceCookie })
            (cookie.SameSite, cookie.SecurePolicy) = (SameSiteMode.Lax, CookieSecurePolicy.SameAsRequest);
        options.Events.OnMessageReceived = received =>
        {
            // Anybody can send this text, and the handler would log all of it.
            if (received.ProtocolMessage is { Error.Length: > 0 } message)
                received.Fail(RejectionReasons.Line($"{message.Error}: {message.ErrorDescription}", LongestReason));
            return Task.CompletedTask;
        };
        options.Events.OnAuthorizationCodeReceived = received =>
        {
            received.TokenEndpointRequest!.ClientSecret = operators.ClientSecret?.Current;
            return Task.CompletedTask;
        };
        options.Events.OnTokenResponseReceived = KeepTokensAsync;
        options.Events.OnUserInformationReceived = received =>
        {
            received.HttpContext.Features.Set(new UserInfo(received.User.RootElement.Clone()));
            return Task.CompletedTask;
        };
        options.Events.OnTicketReceived = FinishAsync;
        options.Events.OnRemoteFailure = failed => FailAsync(failed, failed.Failure?.Message ?? "");
    }

    private Task KeepTokensAsync(TokenResponseReceivedContext received)
    {
        received.HttpContext.Features.Set(received.TokenEndpointResponse);
        return TokenChecker.Read(received.TokenEndpointResponse.IdToken) is { } token && !checker.Keys.State.Knows(token.Kid)
            ? checker.Keys.RefetchAsync(received.HttpContext.RequestAborted) : Task.CompletedTask;
    }

    /// <summary>By now the handler has checked the ID token, and that userinfo is about the same subject.</summary>
    private async Task FinishAsync(TicketReceivedContext received)
    {
        var context = received.HttpContext;
        var tokens = context.Features.Get<OpenIdConnectMessage>();
        var access = _own.RolesFrom == RoleSource.AccessToken
            ? await checker.CheckAsync(tokens?.AccessToken, isForUs: false, context.RequestAborted) : null;
        if (access?.Rejection is { } rejection)
        {
            await FailAsync(received, $"Operators:RolesFrom is AccessToken, and that is rejected. {rejection.Detail}");
            return;
        }

        var id = TokenChecker.Read(tokens?.IdToken) is { } token ? TokenChecker.ClaimsOf(token) : default;
        var roles = _own.RolesFrom switch
        {
            RoleSource.AccessToken => TokenChecker.ClaimsOf(access!.Token!),
            RoleSource.UserInfo => context.Features.Get<UserInfo>()?.Claims ?? default,
            _ => id,
        };
        if (id.ValueKind == JsonValueKind.Undefined || _claims.Identify(id, roles) is not { } who)
        {
            await FailAsync(received, "the issuer's token endpoint sent no ID token with a subject.");
            return;
        }

        begin(received, who);
        if (who.Role == OperatorRole.None) await RefuseAsync(received);
    }

    /// <summary>Answers here: the console would send somebody without a role to the issuer again.</summary>
    private async Task RefuseAsync(TicketReceivedContext received)
    {
        received.HandleResponse();
        await received.HttpContext.SignInAsync(received.Options.SignInScheme, received.Principal!, received.Properties);
        var detail = $"{_claims.NoRole} It was looked for in {_own.RolesFrom} (Operators:RolesFrom), and may need Operators:Scopes.";
        checker.Note(new TokenRejection(RejectionReasons.NoRole, detail), received.HttpContext);
        await ProblemMap.Of(ErrorSlugs.Forbidden, detail).WriteAsync(received.HttpContext);
    }

    private Task FailAsync(HandleRequestContext<RemoteAuthenticationOptions> failed, string reason)
    {
        failed.HandleResponse();
        checker.Note(new TokenRejection(RejectionReasons.SignIn, RejectionReasons.Line(reason, LongestReason)), failed.HttpContext);
        return ProblemMap.Of(ErrorSlugs.Unauthorized, "Signing in failed; the gateway's log says why. Open the console again.")
            .WriteAsync(failed.HttpContext);
    }

    private sealed record UserInfo(JsonElement Claims);
}
