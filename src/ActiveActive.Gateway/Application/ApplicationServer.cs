using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Security;

namespace ActiveActive.Gateway.Application;

/// <summary>The connections to one of the application's web servers. Thread-safe.</summary>
/// <remarks>
/// It prefers HTTP/2, where a server that stops says which requests it has not taken. In HTTP/1.1 a request can cross the closing of
/// an idle connection, and nobody can tell whether it was served.
/// </remarks>
internal sealed class ApplicationServer : IDisposable
{
    /// <summary>
    /// What the handler says, with no inner exception, of a new connection that ended before it took any request. It has no code for
    /// that. In other words than these, the outcome stays unknown.
    /// </summary>
    private const string EndedUnused = "An HTTP/2 connection could not be established";

    /// <summary>Well below Kestrel's 130 s, so that this end closes an idle connection.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(30);

    /// <summary>How long new connections, and so new addresses, certificates and protocols, may take to come into use.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan ShortestPing = TimeSpan.FromSeconds(1);

    /// <summary>How long a connection that timed out speaks for those that follow it.</summary>
    private static readonly TimeSpan SameTimeout = TimeSpan.FromSeconds(1);

    private readonly GatewayOptions _options;
    private readonly WatchedFiles<TlsCredentials>? _credentials;
    private readonly TimeProvider _time;
    private readonly string _origin;
    private readonly HttpMessageInvoker _http1;
    private readonly HttpMessageInvoker _http2;
    private readonly OwnConnections _http2Streams;

    /// <summary>When it last declined HTTP/2; 0 for never.</summary>
    private long _declinedAt;

    /// <summary>When connecting last timed out; 0 for never.</summary>
    private long _timedOutAt;

    public ApplicationServer(ServerAddress address, GatewayOptions options, WatchedFiles<TlsCredentials>? credentials, TimeProvider time)
    {
        Address = address;
        _options = options;
        _credentials = credentials;
        _time = time;
        _origin = address.Url.GetLeftPart(UriPartial.Authority);
        _http1 = Pool(isHttp2: false);
        _http2 = Pool(isHttp2: true);
        _http2Streams = new(() => Pool(isHttp2: true));
    }

    public ServerAddress Address { get; }

    private string TooLate => $"no connection within {_options.AttemptTimeout.TotalSeconds:0.#} s (Gateway:AttemptTimeout)";

    /// <summary>Why a request that failed is known not to have been taken; null if it may have been.</summary>
    /// <remarks>The handler connects anew by itself only for a request that HTTP/2 has handed back, or that has no content.</remarks>
    public static string? WhyNotSent(Exception error) =>
        error is HttpRequestException { InnerException: null } && error.Message.StartsWith(EndedUnused, StringComparison.Ordinal)
            ? "it ended a new connection before any request" : CauseOf(error)?.Message;

    /// <summary>Whether a content type is gRPC's, and not that of gRPC-Web.</summary>
    public static bool IsGrpc(string? contentType) => contentType?.Split('+', ';')[0] == "application/grpc";

    /// <summary>Sends a request, and waits for the head of its response.</summary>
    /// <param name="request">The request; its address and version are set here.</param>
    /// <param name="target">Its path and query, which are sent as they are.</param>
    /// <param name="isStream">Whether it is an upgrade, or has a body that is still arriving.</param>
    /// <param name="keep">Takes what must be disposed when the request has ended.</param>
    /// <param name="cancellationToken">Gives it up.</param>
    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, string target, bool isStream, Action<IDisposable> keep, CancellationToken cancellationToken)
    {
        request.RequestUri = new Uri(_origin + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
        if (MayUseHttp2(request))
            try
            {
                request.Version = HttpVersion.Version20;
                var loan = isStream ? _http2Streams.Take() : null;
                if (loan is not null) keep(loan);
                return await (loan?.Invoker ?? _http2).SendAsync(request, cancellationToken);
            }
            catch (HttpRequestException error) when (CauseOf(error) is { LacksHttp2: true })
            {
                Volatile.Write(ref _declinedAt, _time.GetTimestamp());
            }

        request.Version = HttpVersion.Version11;
        return await _http1.SendAsync(request, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _http1.Dispose();
        _http2.Dispose();
        _http2Streams.Dispose();
    }

    /// <summary>Without TLS nothing says whether the server speaks HTTP/2, except that gRPC needs it.</summary>
    private bool MayUseHttp2(HttpRequestMessage request)
    {
        if (request.Headers.NonValidated.Contains("Upgrade")) return false;
        if (Address.Url.Scheme != Uri.UriSchemeHttps)
            return request.Content is { } content && content.Headers.NonValidated.TryGetValues("Content-Type", out var type)
                && IsGrpc(type.ToString());
        return Volatile.Read(ref _declinedAt) is var declinedAt && (declinedAt == 0 || _time.GetElapsedTime(declinedAt) > Lifetime);
    }

    private static NotConnectedException? CauseOf(Exception? error) =>
        error is null ? null : error as NotConnectedException ?? CauseOf(error.InnerException);

    /// <summary>
    /// The only sign that HTTP/2 has handed a request back is that the handler encodes its head again. From then on, only the next
    /// connection decides whether it may have arrived.
    /// </summary>
    private static Encoding OnEncodingHead(HttpRequestMessage request, bool isHttp2)
    {
        if (isHttp2 && request.Content is KeptBody kept) kept.BeginAnew();
        return Encoding.UTF8;
    }

    private HttpMessageInvoker Pool(bool isHttp2) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false, UseProxy = false, UseCookies = false,
        ActivityHeadersPropagator = null, // the caller's trace headers pass as they are
        PooledConnectionIdleTimeout = IdleTime, PooledConnectionLifetime = Lifetime, EnableMultipleHttp2Connections = true,
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests, KeepAlivePingDelay = ShortestPing,
        KeepAlivePingTimeout = _options.CallTimeout > ShortestPing ? _options.CallTimeout : ShortestPing,
        // As Kestrel reads and writes them here, so that the bytes stay the same.
        RequestHeaderEncodingSelector = (_, request) => OnEncodingHead(request, isHttp2),
        ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        ConnectCallback = (_, cancellationToken) => ConnectAsync(isHttp2, cancellationToken),
    });

    /// <summary>Does the handshake too: the handler would name the caller's host in it, and could not follow replaced files.</summary>
    private async ValueTask<Stream> ConnectAsync(bool isHttp2, CancellationToken cancellationToken)
    {
        // The handler connects for HTTP/2 requests one after the other: the hundredth would wait for a hundred timeouts.
        if (Volatile.Read(ref _timedOutAt) is not 0 and var timedOutAt && _time.GetElapsedTime(timedOutAt) < SameTimeout)
            throw new NotConnectedException(TooLate, null);
        var begun = _time.GetTimestamp();
        using var limit = new CancellationTokenSource(_options.AttemptTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        IDisposable opened = socket;
        try
        {
            await socket.ConnectAsync(Address.Url.IdnHost, Address.Url.Port, either.Token);
            var plain = new ReadToTheEnd(socket, isHttp2 ? null : WatchForLostHost(socket));
            if (Address.Url.Scheme != Uri.UriSchemeHttps) return plain;
            var secure = isHttp2
                ? new Http2Opening(plain, (step, token) => FinishConnectingAsync(begun, step, token)) : new SslStream(plain);
            opened = secure;
            await secure.AuthenticateAsClientAsync(Handshake(isHttp2), either.Token);
            return !isHttp2 || secure.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2
                ? secure : throw new NotConnectedException("it does not speak HTTP/2", null) { LacksHttp2 = true };
        }
        catch (Exception error)
        {
            opened.Dispose();
            if (error is NotConnectedException || cancellationToken.IsCancellationRequested) throw;
            throw NoteFailure(error);
        }
    }

    /// <summary>Runs a step of connecting that the handler sets off, in the time that the earlier ones have left.</summary>
    private async Task FinishConnectingAsync(long begun, Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        var left = _options.AttemptTimeout - _time.GetElapsedTime(begun);
        using var limit = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            await step(either.Token);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            throw NoteFailure(error);
        }
    }

    private NotConnectedException NoteFailure(Exception error)
    {
        if (error is OperationCanceledException) Volatile.Write(ref _timedOutAt, _time.GetTimestamp());
        return new NotConnectedException(error switch
        {
            OperationCanceledException => TooLate,
            AuthenticationException => "the TLS handshake failed: it must serve https, with a certificate from Tls:AuthorityFile that "
                + $"has the name {CertificateNames.RolePrefix}silo or {CertificateNames.RolePrefix}client",
            _ => error.Message,
        }, error);
    }

    private SslClientAuthenticationOptions Handshake(bool isHttp2)
    {
        var options = _credentials!.Current.Apply(new SslClientAuthenticationOptions
        {
            TargetHost = Address.Url.IdnHost,
            ApplicationProtocols =
                isHttp2 ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] : [SslApplicationProtocol.Http11],
            RemoteCertificateValidationCallback =
                (_, shown, _, errors) => TlsCredentials.Admits(shown, errors, ServiceRoles.Silo | ServiceRoles.Client),
        });
        // The requests are anybody's. With its certificate they would have the rights of a gateway.
        options.ClientCertificateContext = null;
        return options;
    }

    /// <summary>HTTP/1.1 has no pings. Without this, a request on a connection to a host that is gone waits for minutes.</summary>
    private LostHostWatch? WatchForLostHost(Socket socket)
    {
        var seconds = (int)Math.Ceiling(_options.CallTimeout.TotalSeconds);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, LostHostWatch.LeastUnanswered);
        return OperatingSystem.IsLinux() ? new(socket, _options.CallTimeout, _time) : null;
    }

    private sealed class NotConnectedException(string message, Exception? inner) : IOException(message, inner)
    {
        public bool LacksHttp2 { get; init; }
    }

    /// <summary>
    /// Leaves it to the reader to find a connection broken. A failed write would end it before the server's last words are read: in
    /// HTTP/2 what it has not taken, and in HTTP/1.1 its answer to an upload that it has refused.
    /// </summary>
    private sealed class ReadToTheEnd(Socket socket, LostHostWatch? watch) : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                var writing = base.WriteAsync(buffer, cancellationToken);
                watch?.OnWritten();
                await writing;
            }
            catch (IOException)
            {
                // The next read fails too, after what has arrived.
            }
        }

        protected override void Dispose(bool disposing)
        {
            watch?.Dispose();
            base.Dispose(disposing);
        }
    }
}
