using System.Security.Cryptography.X509Certificates;
using ActiveActive.Gateway.Console;
using ActiveActive.Operations;
using ActiveActive.Security;

namespace ActiveActive.Gateway.Admin.Access;

/// <summary>Access rules for the admin listener and the dashboard, all in one place so they can be checked at a glance.</summary>
/// <param name="operators">Named keys come first: one that equals the admin key must not gain its role.</param>
/// <param name="admin">The admin key, which opens everything.</param>
/// <param name="signOn">Tokens and sessions.</param>
internal sealed class AdminAccess(OperatorSettings operators, OperationsKey admin, SignOn signOn)
    : OperatorAccess([.. operators.Keys, new OperatorKey(admin)])
{
    /// <summary>Reads need <c>look</c>. Any other unlisted route needs <c>break</c>, so new routes are closed by default.</summary>
    public override OperatorRole Needed(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method) ? OperatorRole.Look
        : context.GetEndpoint()?.Metadata.GetMetadata<NeedsRole>()?.Role ?? RouteOf(context) switch
        {
            "/admin/traffic/check" or "/admin/traffic/explain" or "/session" => OperatorRole.Look,
            "/admin/traffic" or "/admin/traffic/shift" or "/admin/sites/{site}/drain" or "/admin/sites/{site}/undrain"
                or "/admin/failover" or "/admin/failover/approve" or "/admin/failover/to" or "/admin/failover/back"
                or "/admin/ownership/move" or "/admin/conflicts/replay" or "/admin/replication/repair" or "/admin/outbox/replay"
                or "/admin/ownership/repair"
                or "/admin/replication/parked/replay" or "/admin/replication/sites/register" => OperatorRole.Operate,
            // The on-call operator can end a fault somebody else started.
            "/admin/drills" or "/admin/faults/{id}" when HttpMethods.IsDelete(context.Request.Method) => OperatorRole.Operate,
            _ => OperatorRole.Break,
        };

    public override async Task<OperatorIdentity?> IdentifyAsync(HttpContext context) =>
        PeerOf(context) ?? await signOn.IdentifyAsync(context);

    /// <summary><c>/?sign-in</c> bypasses the issuer: this gateway may not have noticed that it is down.</summary>
    public override Task<bool> TrySignInAsync(HttpContext context) =>
        RouteOf(context) == "/" && !context.Request.Query.ContainsKey("sign-in") ? signOn.TrySignInAsync(context) : Task.FromResult(false);

    public override IResult? PageThatAsksForKey(HttpContext context) =>
        RouteOf(context) == "/" && $"{context.Request.Headers.Accept}".Contains("text/html", StringComparison.OrdinalIgnoreCase)
            ? ConsolePage.SignIn : null;

    /// <summary>
    /// Another gateway, authenticated by certificate in the handshake. It may only exchange the policy and make drill calls.
    /// </summary>
    private static OperatorIdentity? PeerOf(HttpContext context) =>
        RouteOf(context) is { } route && (route == "/admin/traffic/exchange" || route.StartsWith("/test/", StringComparison.Ordinal))
        && context.Connection.ClientCertificate is { } shown && shown.HasRole(ServiceRoles.Gateway)
            ? new OperatorIdentity($"gateway:{shown.GetNameInfo(X509NameType.SimpleName, forIssuer: false)}", OperatorRole.Break) : null;

    private static string? RouteOf(HttpContext context) => (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText;
}

/// <summary>The role of a route that the application adds to the admin listener.</summary>
internal sealed record NeedsRole(OperatorRole Role);
