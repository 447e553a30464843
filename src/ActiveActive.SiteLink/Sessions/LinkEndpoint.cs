using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.SiteLink;

/// <summary>The gRPC service: admits silos of peers, and nobody else, and keeps their sessions.</summary>
internal sealed partial class LinkEndpoint : IDisposable
{
    private static readonly TimeSpan TimeToLeave = TimeSpan.FromSeconds(2);

    private readonly LinkContext _context;
    private readonly HandlerRegistry _handlers;
    private readonly LinkAdmission _admission;
    private readonly ILogger<LinkEndpoint> _log;
    private readonly ConcurrentDictionary<ServerSession, bool> _sessions = new();
    private readonly ConcurrentDictionary<SiteId, int> _streams = new();
    private readonly CancellationTokenSource _stopped = new();
    private volatile TaskCompletionSource? _emptied;
    private volatile bool _stopping;

    public LinkEndpoint(LinkContext context, HandlerRegistry handlers, ILogger<LinkEndpoint> log)
    {
        (_context, _handlers, _log) = (context, handlers, log);

        // Switched off, the link has no site and admits nobody.
        var site = context.Options.ListenUrl.Length > 0 ? SiteId.Parse(context.Options.Site) : default;
        _admission = new LinkAdmission(site, context.Options.ServiceId, context.Options.Peers.Keys.Select(SiteId.Parse).ToHashSet());
    }

    /// <summary>Serves the calls of one connection.</summary>
    public async Task Calls(IAsyncStreamReader<LinkMessage> reader, IServerStreamWriter<LinkMessage> writer, ServerCallContext call)
    {
        var remote = await AdmitAsync(call).ConfigureAwait(false);
        var session = new ServerSession(_context, _handlers, remote, reader, writer, call.CancellationToken);
        _sessions[session] = true;
        LogAccepted(remote.Site, remote.Name, remote.Address);
        _context.Diagnostics.Raise(new SiteLinkEvent.Accepted(remote.Site, remote.Name));
        var reason = await session.RunAsync().ConfigureAwait(false);
        _sessions.TryRemove(session, out _);
        if (_sessions.IsEmpty) _emptied?.TrySetResult();
        LogReleased(remote.Site, remote.Name, reason);
        _context.Diagnostics.Raise(new SiteLinkEvent.Released(remote.Site, remote.Name, reason));
    }

    /// <summary>Serves one stream.</summary>
    public async Task Stream(IAsyncStreamReader<LinkMessage> reader, IServerStreamWriter<LinkMessage> writer, ServerCallContext call)
    {
        var remote = await AdmitAsync(call).ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken, _stopped.Token);
        await using var stream = DuplexEnd.Server(_context, remote, reader, writer, ended);
        var open = _streams.AddOrUpdate(remote.Site, 1, static (_, count) => count + 1);
        try
        {
            await stream.FinishAsync(await ServeAsync(stream, remote, open, ended.Token).ConfigureAwait(false)).ConfigureAwait(false);
        }
        finally
        {
            _streams.AddOrUpdate(remote.Site, 0, static (_, count) => count - 1);
            await ended.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Sends every caller a go-away and waits until they disconnect or time runs out; then ends the remaining sessions.</summary>
    public async Task StopAsync(TimeSpan share, CancellationToken cancellationToken)
    {
        var emptied = _emptied = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _stopping = true;
        foreach (var session in _sessions.Keys) session.SendGoAway();
        if (!_sessions.IsEmpty)
        {
            using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var late = Task.Delay(_context.Options.DrainWithin(share), _context.Time, enough.Token);
            await Task.WhenAny(emptied.Task, late, WhenIdleAsync(enough.Token)).ConfigureAwait(false);
            await enough.CancelAsync().ConfigureAwait(false);
        }

        foreach (var session in _sessions.Keys) session.End("this silo is stopping");
        await _stopped.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>A caller was refused, here or in the TLS handshake.</summary>
    public void Refused(string remote, SiteLinkRefusal reason, string detail)
    {
        LogRefused(remote, reason, detail);
        _context.Metrics.Refused(reason);
        _context.Diagnostics.Raise(new SiteLinkEvent.Refused(remote, reason, detail));
    }

    public void Dispose() => _stopped.Dispose();

    /// <summary>A caller that finds no other silo of this site never disconnects.</summary>
    private async Task WhenIdleAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(TimeToLeave, _context.Time, cancellationToken).ConfigureAwait(false);
        while (_sessions.Keys.Any(session => session.IsAtWork) || _streams.Values.Sum() > 0)
            await Task.Delay(TimeToLeave / 100, _context.Time, cancellationToken).ConfigureAwait(false);
    }

    private async Task<FailureFrame?> ServeAsync(DuplexEnd stream, RemoteSilo remote, int open, CancellationToken ended)
    {
        var handler = "";
        try
        {
            if (await stream.ReadOpeningAsync(ended).ConfigureAwait(false) is not { } opening)
                return new FailureFrame(
                    0, SiteLinkError.StreamFailed, CallOutcome.NotApplied, ErrorSlugs.InvalidRequest,
                    "the stream did not say what it is for.");
            handler = opening.Handler;
            if (open > _context.Options.MaxStreams)
                return new FailureFrame(
                    0, SiteLinkError.PeerOverloaded, CallOutcome.NotApplied, ErrorSlugs.Overloaded,
                    $"silo {_context.Options.Name} already serves {_context.Options.MaxStreams} streams of site {remote.Site} "
                    + $"(SiteLink:MaxStreams there). Retry later.");
            if (_handlers.FindStream(handler) is not { } named)
                return new FailureFrame(
                    0, SiteLinkError.UnknownHandler, CallOutcome.NotApplied, ErrorSlugs.NotFound,
                    $"silo {_context.Options.Name} of site {_context.Options.Site} has no stream handler {handler}: does it run an older "
                    + $"version, or lack a feature?");

            stream.Accept();
            await named.Handler.HandleAsync(stream, new SiteLinkRequest(remote.Site, remote.Name, opening.Opening), ended)
                .ConfigureAwait(false);
            return null;
        }
        catch (Exception e) when (ended.IsCancellationRequested && e is OperationCanceledException or SiteLinkException)
        {
            // The other end left, or this silo stops: there is nobody to tell, or no more to say.
            return new FailureFrame(
                0, SiteLinkError.ConnectionLost, CallOutcome.Unknown, ErrorSlugs.OutcomeUnknown, "the stream was ended.");
        }
        catch (ActiveActiveException e)
        {
            return new FailureFrame(0, SiteLinkError.HandlerFailed, e.Outcome, e.Slug, e.Message);
        }
        catch (Exception e)
        {
            LogStreamFailed(e, handler, remote.Site, remote.Name);
            return new FailureFrame(
                0, SiteLinkError.HandlerFailed, CallOutcome.Unknown, ErrorSlugs.Internal,
                $"stream handler {handler} failed; the log of {_context.Options.Name} says why.");
        }
    }

    private async Task<RemoteSilo> AdmitAsync(ServerCallContext call)
    {
        var http = call.GetHttpContext();
        var address = $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}";
        var headers = call.RequestHeaders;
        var claims = new LinkAdmission.Introduction(
            headers.GetValue(LinkMethods.ProtocolHeader),
            headers.GetValue(LinkMethods.ServiceIdHeader),
            headers.GetValue(LinkMethods.SiteHeader),
            headers.GetValue(LinkMethods.TargetHeader));

        if (_stopping) throw new RpcException(new Status(StatusCode.Unavailable, $"silo {_context.Options.Name} is stopping"));

        // Only the link's own listener asks for a certificate; on any other there is none.
        if (!LinkListener.IsLinkConnection(http) || http.Connection.ClientCertificate is not { } certificate
            || !SiteIdentity.TryRead(certificate, out var proven, out _))
            throw Refuse(address, SiteLinkRefusal.Certificate, "no verified certificate on this connection");
        if (_admission.Refuse(proven, claims) is { } refusal) throw Refuse(address, refusal.Reason, refusal.Detail);

        await call.WriteResponseHeadersAsync(new Metadata
        {
            { LinkMethods.SiteHeader, _context.Options.Site },
            { LinkMethods.NameHeader, _context.Options.Name },
            { LinkMethods.MaxPayloadHeader, _context.Options.MaxPayloadBytes.ToString(CultureInfo.InvariantCulture) },
        }).ConfigureAwait(false);
        var maxPayload = int.TryParse(headers.GetValue(LinkMethods.MaxPayloadHeader), CultureInfo.InvariantCulture, out var theirs)
            && theirs > 0
            ? theirs
            : _context.Options.MaxPayloadBytes;
        var name = headers.GetValue(LinkMethods.NameHeader) is { Length: <= 100 } given ? given : "?";
        return new RemoteSilo(proven, name, address, new DateTimeOffset(certificate.NotAfter), maxPayload);
    }

    private RpcException Refuse(string remote, SiteLinkRefusal reason, string detail)
    {
        Refused(remote, reason, detail);
        return new RpcException(new Status(StatusCode.PermissionDenied, detail));
    }

    [LoggerMessage(1, LogLevel.Information, "site link from site {Peer}, silo {Name} ({Address}), accepted")]
    private partial void LogAccepted(SiteId peer, string name, string address);

    [LoggerMessage(2, LogLevel.Information, "site link from site {Peer}, silo {Name}, closed: {Reason}")]
    private partial void LogReleased(SiteId peer, string name, string reason);

    [LoggerMessage(3, LogLevel.Warning, "site link from {Remote} refused ({Reason}): {Detail}")]
    private partial void LogRefused(string remote, SiteLinkRefusal reason, string detail);

    [LoggerMessage(4, LogLevel.Error, "stream handler {Handler} failed on a stream of site {Peer}, silo {Name}")]
    private partial void LogStreamFailed(Exception failure, string handler, SiteId peer, string name);
}

/// <summary>What every session of this silo needs.</summary>
internal sealed class LinkContext(
    IOptions<SiteLinkOptions> options,
    TimeProvider time,
    CredentialsStore credentials,
    SiteLinkFaults faults,
    SiteLinkMetrics metrics,
    SiteLinkDiagnostics diagnostics,
    ILoggerFactory loggers)
{
    public SiteLinkOptions Options { get; } = options.Value;

    public TimeProvider Time => time;

    public CredentialsStore Credentials => credentials;

    public SiteLinkMetrics Metrics => metrics;

    public SiteLinkDiagnostics Diagnostics => diagnostics;

    public ILogger<T> Logger<T>() => loggers.CreateLogger<T>();

    /// <summary>The line that holds messages during a fault; null if faults are off, so production skips the check.</summary>
    public FaultLine<LinkMessage>? Line(
        SiteId peer, SiteLinkDirection direction, Func<LinkMessage, ValueTask> deliver, CancellationToken ended) =>
        faults.IsEnabled ? new(faults.Gate(peer, direction), time, deliver, HeldMessages, ended) : null;

    /// <summary>Maximum messages per line; the limits on calls and stream bytes in flight are usually hit first.</summary>
    private const int HeldMessages = 4096;
}

/// <summary>Decides whether a caller is the peer it claims to be. Its certificate is already verified.</summary>
/// <param name="site">Own site.</param>
/// <param name="serviceId">Own installation.</param>
/// <param name="peers">The sites that may dial.</param>
internal sealed class LinkAdmission(SiteId site, string serviceId, IReadOnlySet<SiteId> peers)
{
    /// <summary>Null when the caller is admitted; otherwise why not, and a sentence for its log and ours.</summary>
    public (SiteLinkRefusal Reason, string Detail)? Refuse(SiteId proven, in Introduction claims)
    {
        if (claims.Protocol != LinkMethods.ProtocolVersion)
            return (SiteLinkRefusal.Protocol,
                $"protocol version '{claims.Protocol}' is not supported, only '{LinkMethods.ProtocolVersion}'");
        if (proven.Value != claims.Site)
            return (SiteLinkRefusal.Site, $"the certificate is for site '{proven}' but site '{claims.Site}' is claimed");
        if (claims.ServiceId != serviceId)
            return (SiteLinkRefusal.ServiceId,
                $"service id '{claims.ServiceId}' is not '{serviceId}': the silos belong to different installations");
        if (claims.Target != site.Value)
            return (SiteLinkRefusal.WrongTarget,
                $"site '{claims.Target}' was dialled but this is site '{site}': correct the endpoints of the peer");
        if (!peers.Contains(proven))
            return (SiteLinkRefusal.NotAPeer, $"site '{proven}' is not a peer of site '{site}': list it under SiteLink:Peers");
        return null;
    }

    /// <summary>What a caller says about itself.</summary>
    internal readonly record struct Introduction(string? Protocol, string? ServiceId, string? Site, string? Target);
}

/// <summary>The failure of a call, or with id 0 of a stream.</summary>
internal sealed class FailureFrame(ulong id, SiteLinkError error, CallOutcome outcome, string slug, string message) : IOutgoingFrame
{
    public int Size => FrameWriter.MaxOverhead + message.Length;

    public void WriteTo(IBufferWriter<byte> to) => FrameWriter.Failure(to, id, error, outcome, slug, message);

    public void Written()
    {
    }
}

/// <summary>Who is at the other end of an accepted connection.</summary>
/// <param name="Site">Its site, proven by its certificate.</param>
/// <param name="Name">The name it gave itself; informative.</param>
/// <param name="Address">Its network address; informative.</param>
/// <param name="CertificateEnds">When its certificate expires.</param>
/// <param name="MaxPayloadBytes">The largest answer it takes.</param>
internal sealed record RemoteSilo(SiteId Site, string Name, string Address, DateTimeOffset CertificateEnds, int MaxPayloadBytes);
