using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.SiteLink;

/// <summary>
/// The current credentials. Checks the files' stamps on each access (every handshake and keep-alive) and reloads them on a change. If the
/// new files are invalid, the old credentials stay. Thread-safe.
/// </summary>
internal sealed partial class CredentialsStore(
    IOptions<SiteLinkOptions> options, TimeProvider time, SiteLinkMetrics metrics, SiteLinkDiagnostics diagnostics,
    ILogger<CredentialsStore> log)
{
    private readonly SiteLinkOptions _options = options.Value;
    private readonly Lock _lock = new();
    private LinkCredentials? _current;
    private string _stamp = "";
    private string _rejected = "";

    /// <summary>The credentials to use for the next handshake.</summary>
    /// <exception cref="CredentialsException">There are none yet and the files cannot be used.</exception>
    public LinkCredentials Current
    {
        get
        {
            var stamp = Stamp();
            lock (_lock)
            {
                if (_current is null) return Adopt(LinkCredentials.Read(_options, 1, time.GetUtcNow()), stamp);
                if (stamp == _stamp) return _current;
                try
                {
                    return Adopt(LinkCredentials.Read(_options, _current.Version + 1, time.GetUtcNow()), stamp);
                }
                catch (CredentialsException e)
                {
                    // Retried soon: the three files are not replaced atomically. Reported once per change.
                    if (_rejected != stamp) Reject(e.Message, stamp);
                    return _current;
                }
            }
        }
    }

    /// <summary>TLS options for accepting one connection.</summary>
    /// <param name="verify">Validates the peer's certificate.</param>
    public SslServerAuthenticationOptions ForServer(RemoteCertificateValidationCallback verify)
    {
        var credentials = Current;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = credentials.Own,
            ClientCertificateRequired = true,
            CertificateChainPolicy = credentials.Policy(time.GetUtcNow(), peerIsServer: false),
            RemoteCertificateValidationCallback = verify,
            EnabledSslProtocols = PeerVerifier.Protocols,
            AllowRenegotiation = false,
            AllowTlsResume = false,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
        };
    }

    /// <summary>TLS options for dialling one connection.</summary>
    /// <param name="verify">Validates the peer's certificate.</param>
    /// <param name="version">Version of the credentials used.</param>
    public SslClientAuthenticationOptions ForClient(RemoteCertificateValidationCallback verify, out long version)
    {
        var credentials = Current;
        version = credentials.Version;
        return new SslClientAuthenticationOptions
        {
            ClientCertificateContext = credentials.Own,
            CertificateChainPolicy = credentials.Policy(time.GetUtcNow(), peerIsServer: true),
            RemoteCertificateValidationCallback = verify,
            EnabledSslProtocols = PeerVerifier.Protocols,
            AllowRenegotiation = false,
            AllowTlsResume = false,
        };
    }

    private LinkCredentials Adopt(LinkCredentials read, string stamp)
    {
        (_current, _stamp, _rejected) = (read, stamp, "");
        metrics.CertificateEnds(read.NotAfter);
        LogLoaded(read.Version, _options.CertificateFile, read.NotAfter);
        diagnostics.Raise(new SiteLinkEvent.CertificatesLoaded(read.Version, read.NotAfter));
        return read;
    }

    private void Reject(string why, string stamp)
    {
        _rejected = stamp;
        LogRejected(why);
        diagnostics.Raise(new SiteLinkEvent.CertificatesRejected(why));
    }

    private string Stamp() =>
        string.Join('|', new[] { _options.CertificateFile, _options.PrivateKeyFile, _options.AuthorityFile }.Select(Stamp));

    /// <summary>Follows symbolic links: in a Kubernetes volume the link stays the same when its target is replaced.</summary>
    private static string Stamp(string path)
    {
        var file = new FileInfo(path);
        if (file.LinkTarget is not null) file = (FileInfo?)file.ResolveLinkTarget(returnFinalTarget: true) ?? file;
        return file.Exists ? $"{file.LastWriteTimeUtc.Ticks}:{file.Length}" : "missing";
    }

    [LoggerMessage(1, LogLevel.Information, "site link certificate version {Version} in force: {File}, valid until {NotAfter:u}")]
    private partial void LogLoaded(long version, string file, DateTimeOffset notAfter);

    [LoggerMessage(2, LogLevel.Error,
        "the site link's certificate files changed but cannot be used; the old ones stay in use: {Reason}")]
    private partial void LogRejected(string reason);
}

/// <summary>Verifies the peer's certificate.</summary>
internal static class PeerVerifier
{
    /// <summary>Allowed protocols.</summary>
    public const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>
    /// True if the certificate chains to a configured authority, is valid now, and names a site. The host name is not checked: the site in
    /// the certificate is the identity (<see cref="SiteIdentity"/>).
    /// </summary>
    public static bool TryVerify(
        X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, out SiteId site, out string problem)
    {
        site = default;
        problem = "";
        if (certificate is not X509Certificate2 shown || errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable))
        {
            problem = "presented no certificate";
            return false;
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            problem = $"presented a certificate that is refused ({LinkCredentials.Why(chain)}): {shown.Subject}";
            return false;
        }

        if (SiteIdentity.TryRead(shown, out site, out var unreadable)) return true;
        problem = $"presented a certificate that {unreadable}";
        return false;
    }
}
