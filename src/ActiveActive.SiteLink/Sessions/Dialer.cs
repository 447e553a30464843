using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;

namespace ActiveActive.SiteLink;

/// <summary>Opens the gRPC channel for one attempt, with the current credentials, and verifies the server.</summary>
internal sealed class Dialer(LinkContext context, SiteId peer)
{
    /// <summary>Maximum unread bytes in flight per HTTP/2 stream.</summary>
    public const int StreamWindow = 4 << 20;

    private volatile string? _problem;

    /// <summary>What was wrong with the server's certificate; null if nothing.</summary>
    public string? Problem => _problem;

    /// <summary>Headers that identify this silo and its target.</summary>
    public static Metadata Headers(LinkContext context, SiteId peer) => new()
    {
        { LinkMethods.ProtocolHeader, LinkMethods.ProtocolVersion },
        { LinkMethods.ServiceIdHeader, context.Options.ServiceId },
        { LinkMethods.SiteHeader, context.Options.Site },
        { LinkMethods.NameHeader, context.Options.Name },
        { LinkMethods.TargetHeader, peer.Value },
        { LinkMethods.MaxPayloadHeader, context.Options.MaxPayloadBytes.ToString(System.Globalization.CultureInfo.InvariantCulture) },
    };

    /// <summary>A channel over one TLS connection of its own.</summary>
    /// <exception cref="CredentialsException">This silo's certificate files are unusable.</exception>
    public GrpcChannel Open(Uri endpoint, out long credentialsVersion)
    {
        var handler = new SocketsHttpHandler
        {
            SslOptions = context.Credentials.ForClient(Verify, out credentialsVersion),
            EnableMultipleHttp2Connections = false,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            PooledConnectionLifetime = Timeout.InfiniteTimeSpan,
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,

            InitialHttp2StreamWindowSize = StreamWindow,
        };
        return GrpcChannel.ForAddress(endpoint, new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = LinkMethods.MaxMessageBytes(context.Options),
            MaxSendMessageSize = null,
        });
    }

    private bool Verify(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (!PeerVerifier.TryVerify(certificate, chain, errors, out var site, out var problem))
        {
            _problem = $"the server {problem}";
            return false;
        }

        if (site == peer) return true;
        _problem = $"the server presented a certificate of site {site} instead of {peer}";
        return false;
    }
}

/// <summary>An endpoint could not be connected; the message says why.</summary>
internal sealed class ConnectException(string message, Exception? inner = null) : Exception(message, inner);
