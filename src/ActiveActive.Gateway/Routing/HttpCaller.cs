using System.Net;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Routing;

/// <summary>Who sent a request, for the rules of the traffic policy.</summary>
internal sealed class HttpCaller(HttpContext context) : ICaller
{
    /// <summary>Header that names the tenant where no tokens are read.</summary>
    public const string TenantHeader = "Tenant";

    /// <summary>Claim that names the tenant.</summary>
    public const string TenantClaim = "tenant";

    /// <inheritdoc/>
    public string? Route => context.Request.Path.Value;

    /// <inheritdoc/>
    public string? Tenant => Claim(TenantClaim) ?? (AreTokensRead ? null : Header(TenantHeader));

    /// <inheritdoc/>
    public IPAddress? Address => context.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped
        ? mapped.MapToIPv4() : context.Connection.RemoteIpAddress;

    /// <inheritdoc/>
    public string? Header(string name) => context.Request.Headers.TryGetValue(name, out var values) ? values.ToString() : null;

    /// <inheritdoc/>
    public string? Claim(string type) => context.User.FindFirst(type)?.Value;

    /// <summary>Whoever leaves his token out must not choose his tenant.</summary>
    private bool AreTokensRead => context.RequestServices.GetRequiredService<GatewaySettings>().Callers.AreTokensRead;
}
