using System.Net.Security;
using Orleans.Connections.Security;

namespace ActiveActive.Security;

/// <summary>Mutual TLS on Orleans' connections, for silo and gateway: this file is compiled into both.</summary>
internal static class OrleansTls
{
    /// <summary>Options for either end of a connection. Each handshake uses the current certificates.</summary>
    /// <param name="credentials">This end's credentials.</param>
    /// <param name="peers">The roles accepted for the other end.</param>
    public static TlsOptions With(WatchedFiles<TlsCredentials> credentials, ServiceRoles peers) => new()
    {
        // Orleans requires one up front. It is replaced below by a context that includes the intermediates.
        LocalCertificate = credentials.Current.Own!.TargetCertificate,
        RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
        ClientCertificateMode = RemoteCertificateMode.RequireCertificate,
        RemoteCertificateValidation = (shown, _, errors) => TlsCredentials.Admits(shown, errors, peers),
        OnAuthenticateAsServer = (_, handshake) =>
        {
            var options = credentials.Current.Apply((SslServerAuthenticationOptions)handshake.SslServerAuthenticationOptions);
            (options.ServerCertificate, options.ServerCertificateSelectionCallback) = (null, null);
        },
        OnAuthenticateAsClient = (_, handshake) =>
        {
            var options = credentials.Current.Apply((SslClientAuthenticationOptions)handshake.SslClientAuthenticationOptions);
            (options.ClientCertificates, options.LocalCertificateSelectionCallback, options.TargetHost) = (null, null, "silo");
        },
    };
}
