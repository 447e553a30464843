using System.Net.Http.Headers;
using ActiveActive.Operations;
using ActiveActive.Security;

namespace ActiveActive.Gateway.Admin;

/// <summary>
/// Authenticates this gateway to an admin listener: by certificate over <c>https</c>, so the key is never sent, and otherwise by the key.
/// </summary>
internal sealed class PeerHandler : DelegatingHandler
{
    private readonly OperationsKey _key;
    private readonly bool _hasCertificate;

    public PeerHandler(OperationsKey key, WatchedFiles<TlsCredentials>? certificate, TimeSpan? connectTimeout = null)
    {
        var connections = new SocketsHttpHandler
        {
            AllowAutoRedirect = false, UseProxy = false, UseCookies = false, ConnectTimeout = connectTimeout ?? Timeout.InfiniteTimeSpan,
            ActivityHeadersPropagator = null, // polling is not traced
        };
        if (certificate is not null) connections.DialWith(certificate, ServiceRoles.Gateway);
        (InnerHandler, _key, _hasCertificate) = (connections, key, certificate is not null);
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (!_hasCertificate || request.RequestUri!.Scheme != Uri.UriSchemeHttps)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _key.Text);
        return base.SendAsync(request, cancellationToken);
    }
}
