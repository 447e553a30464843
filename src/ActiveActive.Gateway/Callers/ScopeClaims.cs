using System.Security.Claims;
using System.Text.Json;
using ActiveActive.Gateway.Issuers.Core;
using Microsoft.IdentityModel.Tokens;

namespace ActiveActive.Gateway.Callers;

/// <summary>Takes a caller's scopes from where the settings say, and from nowhere else.</summary>
/// <param name="claims"><c>Callers:ScopeClaim</c>.</param>
/// <param name="prefix"><c>Callers:ScopePrefix</c>.</param>
internal sealed class ScopeClaims(string claims, string prefix)
{
    public const string Usual = "scope,scp";

    private readonly ClaimPaths _paths = new(claims);

    /// <summary>Issuers write scopes as <c>scope</c> or <c>scp</c>; an application's own authentication may have renamed that.</summary>
    public static bool IsUsual(Claim claim) => claim.Type is "scope" or "scp" or "http://schemas.microsoft.com/identity/claims/scope";

    /// <summary>The same caller, with one <c>scope</c> claim for each scope in place of the usual claims.</summary>
    public ClaimsIdentity Apply(ClaimsIdentity caller, JsonElement token)
    {
        // A role in a list that is called 'no shop.manage' must not be read as two scopes.
        var scopes = _paths.In(token, areScopes: true)
            .Where(scope => scope.StartsWith(prefix, StringComparison.Ordinal) && !scope.Contains(' ', StringComparison.Ordinal))
            .Select(scope => new Claim("scope", scope[prefix.Length..]));
        return new CaseSensitiveClaimsIdentity(
            [.. caller.Claims.Where(claim => !IsUsual(claim)), .. scopes], caller.AuthenticationType, caller.NameClaimType,
            caller.RoleClaimType);
    }
}
