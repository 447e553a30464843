using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ActiveActive.Security;

/// <summary>What one end of a TLS connection shows and whom it trusts: one reading of its PEM files. Immutable.</summary>
internal sealed class TlsCredentials
{
    /// <summary>What is spoken.</summary>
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
        // A browser that is told the authorities does not ask its user to pick among other certificates.
        var told = _authorities is not null && OperatingSystem.IsLinux()
            ? SslCertificateTrust.CreateForX509Collection(_authorities, sendTrustInHandshake: true) : null;
        Own = SslStreamCertificateContext.Create(own, intermediates, offline: true, told);
    }

    /// <summary>What this end shows; null when it only trusts.</summary>
    public SslStreamCertificateContext? Own { get; }

    /// <summary>When the own certificate ends, or the last of the authorities if that is sooner.</summary>
    public DateTimeOffset? NotAfter => new[] { Own?.TargetCertificate.NotAfter, _authorities?.Max(a => a.NotAfter) }.Min();

    /// <summary>Follows PEM files.</summary>
    /// <param name="certificate">The own certificate, then intermediates; null or empty for none.</param>
    /// <param name="key">Its private key; null or empty when it is in the certificate's file.</param>
    /// <param name="authority">One or more authorities; null or empty for those of the machine.</param>
    /// <param name="check">Throws <see cref="FormatException"/> for credentials that must not come into force.</param>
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

    /// <summary>Whether a peer's certificate holds and names a role. The role is the identity, so host names are not compared.</summary>
    public static bool Admits(X509Certificate? certificate, SslPolicyErrors errors, ServiceRoles roles) =>
        (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None
        && certificate is X509Certificate2 shown && shown.HasRole(roles);

    /// <summary>How a peer's certificate is checked; null for the machine's way.</summary>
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

    /// <summary>Sets up one handshake as a client. No session is resumed: it would outlive the certificates that made it.</summary>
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
    /// Makes each <c>https</c> connection with the credentials then in force; a handler's own options are fixed at its first request.
    /// </summary>
    /// <param name="handler">One that uses no proxy.</param>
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
