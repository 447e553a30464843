namespace ActiveActive.Gateway.Callers;

/// <summary>Who can call a gateway, according to its settings. A service of every gateway.</summary>
/// <param name="HasCredentials">Whether section <c>Callers</c> has an issuer or a key. If not, every caller is anonymous.</param>
/// <param name="IsLoopback">Whether only this machine reaches <c>Gateway:PublicUrl</c>.</param>
public sealed record CallerAccess(bool HasCredentials, bool IsLoopback);

/// <summary>Metadata of a route with <c>RequireCallerScope</c>, for its API description.</summary>
/// <param name="AnyOf">The scopes, of which a caller needs one.</param>
public sealed record CallerScopes(IReadOnlyList<string> AnyOf);
