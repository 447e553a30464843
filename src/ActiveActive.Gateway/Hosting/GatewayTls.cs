using ActiveActive.Gateway.Dns;
using ActiveActive.Operations;
using ActiveActive.Security;

namespace ActiveActive.Gateway.Hosting;

/// <summary>A gateway's certificates.</summary>
/// <param name="Own">For silos, other gateways and operators; null when there is none.</param>
/// <param name="Public">For callers; the same, unless they get one of an authority that they know.</param>
internal sealed record GatewayTls(WatchedFiles<TlsCredentials>? Own, WatchedFiles<TlsCredentials>? Public)
{
    /// <summary>Reads them, and holds listeners and peers to the rule on plain text.</summary>
    public static GatewayTls Read(
        GatewayOptions gateway, DnsOptions dns, WorldOptions world, TlsSettings tls, ConfigurationProblems problems)
    {
        var open = gateway.PublicCertificateFile.Length == 0 ? tls.Own : TlsSettings.Open(
            "Gateway:PublicCertificateFile", gateway.PublicCertificateFile, problems,
            () => TlsCredentials.Follow(gateway.PublicCertificateFile, gateway.PublicPrivateKeyFile, authority: null));
        foreach (var (key, url, certificate) in new[]
        {
            ("Gateway:PublicUrl", gateway.PublicUrl, open), ("Gateway:AdminUrl", gateway.AdminUrl, tls.Own),
            ("Gateway:DashboardUrl", gateway.DashboardUrl, tls.Own), ("Dns:Url", dns.Url, tls.Own),
        })
        {
            tls.Rule.Check(key, url);
            if (Listener.TryParse(url, out var listener) && listener.IsTls)
                problems.Require(certificate is not null, key, url, $"needs a certificate: {TlsSettings.SetFiles}.");
        }

        foreach (var (name, url) in gateway.Peers) tls.Rule.Check($"Gateway:Peers:{name}", url);
        tls.Rule.Check("World:ControlUrl", world.ControlUrl);
        return new GatewayTls(tls.Own, open);
    }
}
