using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ActiveActive.Security;

/// <summary>The certificate and trusted authorities of one TLS endpoint: an immutable snapshot of its PEM files.</summary>
internal sealed class TlsCredentials
{
    /// <summary>Allowed protocols.</summary>
    public const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    private readonly X509Certificate2Collection? _authorities;

    private TlsCredentials(string? certificate, string key, string? authorities)
    {
        _authorities = authorities is null ? null : Certificates(authorities, "the authority's file");
        if (certificate is null) return;
        var intermediates = Certificates(certificate, "the certificate's file");
        intermediates.RemoveAt(0);
        var own = X509Certificate2.CreateFromPem(certificate, key);
        // Schannel cannot use a key that lives in memory only.
        if (OperatingSystem.IsWindows()) own = X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null);
        // Given the list of authorities, a browser does not offer its user unrelated certificates.
        var told = _authorities is not null && OperatingSystem.IsLinux()
            ? SslCertificateTrust.CreateForX509Collection(_authorities, sendTrustInHandshake: true) : null;
        Own = SslStreamCertificateContext.Create(own, intermediates, offline: true, told);
    }

    /// <summary>The certificate to present; null if there is none.</summary>
    public SslStreamCertificateContext? Own { get; }

    /// <summary>When this end's certificate expires, or the last authority if that is sooner.</summary>
    public DateTimeOffset? NotAfter => new[] { Own?.TargetCertificate.NotAfter, _authorities?.Max(a => a.NotAfter) }.Min();

    /// <summary>Watches PEM files.</summary>
    /// <param name="certificate">This end's certificate, then intermediates; null or empty for none.</param>
    /// <param name="key">Its private key; null or empty when it is in the certificate's file.</param>
    /// <param name="authority">One or more authorities; null or empty for those of the machine.</param>
    /// <param name="check">Throws <see cref="FormatException"/> to reject the credentials.</param>
    public static WatchedFiles<TlsCredentials> Follow(
        string? certificate, string? key, string? authority, Action<TlsCredentials>? check = null)
    {
        string?[] files = [certificate, string.IsNullOrEmpty(key) ? certificate : key, authority];
        return new(() => [.. files.Select(file => string.IsNullOrEmpty(file) ? "" : File.ReadAllText(file))], texts =>
        {
            var read = new TlsCredentials(
                string.IsNullOrEmpty(certificate) ? null : texts[0], texts[1], string.IsNullOrEmpty(authority) ? null : texts[2]);
            check?.Invoke(read);
            return read;
        })
        { Name = $"{certificate} {authority}:" };
    }

    /// <summary>Whether a peer's certificate is valid and names a role. The role is the identity, so host names are not compared.</summary>
    public static bool Admits(X509Certificate? certificate, SslPolicyErrors errors, ServiceRoles roles) =>
        (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None
        && certificate is X509Certificate2 shown && shown.HasRole(roles);

    /// <summary>The policy for peer certificates; null for the system default.</summary>
    public X509ChainPolicy? Trust()
    {
        if (_authorities is null) return null;
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck, // a private authority publishes no revocation list
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(_authorities);
        return policy;
    }

    /// <summary>Configures one client handshake. Sessions are never resumed: they would outlive their certificates.</summary>
    public SslClientAuthenticationOptions Apply(SslClientAuthenticationOptions options)
    {
        (options.ClientCertificateContext, options.CertificateChainPolicy) = (Own, Trust());
        (options.EnabledSslProtocols, options.AllowTlsResume) = (Protocols, false);
        return options;
    }

    /// <summary>Sets up one handshake as a server.</summary>
    public SslServerAuthenticationOptions Apply(SslServerAuthenticationOptions options)
    {
        (options.ServerCertificateContext, options.CertificateChainPolicy) = (Own, Trust());
        (options.EnabledSslProtocols, options.AllowTlsResume) = (Protocols, !options.ClientCertificateRequired);
        return options;
    }

    private static X509Certificate2Collection Certificates(string pem, string what)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(pem);
        return certificates.Count > 0 ? certificates : throw new FormatException($"{what} holds no PEM certificate.");
    }
}

/// <summary>HTTP clients whose certificates may be replaced.</summary>
internal static class TlsDialing
{
    /// <summary>
    /// Opens each <c>https</c> connection with the current credentials; a handler's own options are frozen at its first request.
    /// </summary>
    /// <param name="handler">Must not use a proxy.</param>
    /// <param name="credentials">The credentials.</param>
    /// <param name="server">The role that servers must have; without one, their host name must match.</param>
    public static void DialWith(
        this SocketsHttpHandler handler, WatchedFiles<TlsCredentials> credentials, ServiceRoles server = ServiceRoles.None) =>
        handler.ConnectCallback = async (context, cancellationToken) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            IDisposable opened = socket;
            try
            {
                await socket.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
                var (plain, url) = (new NetworkStream(socket, ownsSocket: true), context.InitialRequestMessage.RequestUri!);
                if (url.Scheme != Uri.UriSchemeHttps) return plain;
                var secure = new SslStream(plain);
                opened = secure;
                var options = credentials.Current.Apply(new SslClientAuthenticationOptions { TargetHost = url.IdnHost });
                if (server != ServiceRoles.None)
                    options.RemoteCertificateValidationCallback = (_, shown, _, errors) => TlsCredentials.Admits(shown, errors, server);
                await secure.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);
                return secure;
            }
            catch
            {
                opened.Dispose();
                throw;
            }
        };
}
