using System.Buffers.Binary;
using System.Net;
using ActiveActive.LocalBroker.Apis;
using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Protocol;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalBroker.Server;

/// <summary>Serves clients. Each client's requests are answered in order, as in Kafka; further requests wait in the socket.</summary>
internal sealed partial class ClientConnections(
    TopicStore store, BrokerOptions options, TimeProvider time, ILogger<ClientConnections> logger) : ConnectionHandler
{
    private const int MaxBytesBeforeLogIn = 64 << 10;

    /// <summary>Serves the client until it leaves, breaks the protocol, or the broker stops.</summary>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        var local = (IPEndPoint)connection.LocalEndPoint!;
        var session = new Session(
            options.Advertised ?? new DnsEndPoint(local.Address.ToString(), local.Port), authenticated: options.Users.Count == 0);
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()!.ConnectionClosedRequested;
        using var aborted = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, stopping);
        await using var input = connection.Transport.Input.AsStream();
        try
        {
            while (await ReadFrame(input, session, aborted.Token) is { } frame)
            {
                using var response = await Answer(frame, session, aborted.Token);
                if (!response.Suppressed)
                    await connection.Transport.Output.WriteAsync(response.Complete(), aborted.Token);
                if (response.CloseAfter)
                    return;
            }
        }
        catch (MalformedRequestException malformed)
        {
            Refused(logger, connection.RemoteEndPoint, malformed.Message);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The peer left, was silent too long, or the broker stops.
        }
    }

    private async Task<byte[]?> ReadFrame(Stream input, Session session, CancellationToken aborted)
    {
        using var idle = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        idle.CancelAfter(session.Authenticated ? options.IdleTimeout : options.IdleTimeout / 10);
        var prefix = new byte[4];
        if (await input.ReadAtLeastAsync(prefix, prefix.Length, throwOnEndOfStream: false, idle.Token) < prefix.Length)
            return null;
        var length = BinaryPrimitives.ReadInt32BigEndian(prefix);
        var limit = session.Authenticated ? options.MaxRequestBytes : MaxBytesBeforeLogIn;
        if (length <= 0 || length > limit)
            throw new MalformedRequestException($"a request of {length} bytes; 1 to {limit} are accepted");
        var frame = new byte[length];
        await input.ReadExactlyAsync(frame, idle.Token);
        return frame;
    }

    private async Task<ResponseWriter> Answer(byte[] frame, Session session, CancellationToken aborted)
    {
        if (session.BareTokenFollows)
            return SessionApis.AnswerBareToken(frame, session, options);
        var request = new RequestReader(frame);
        var (key, version, correlation) = (request.Int16(), request.Int16(), request.Int32());
        request.NullableString();
        if (ApiTable.Find(key) is not { } api)
            throw new MalformedRequestException($"API {key} version {version} is not supported; see ApiVersions");
        if (!session.Authenticated && !api.BeforeLogIn)
            throw new MalformedRequestException(
                $"{api.Name} before authentication; set security.protocol=SASL_PLAINTEXT, sasl.mechanism=PLAIN");
        var response = new ResponseWriter().Int32(correlation);
        if (version < api.Min || version > api.Max)
        {
            if (key != ApiTable.ApiVersionsKey)
                throw new MalformedRequestException($"{api.Name} version {version} is not supported; {api.Min} to {api.Max} are");
            SessionApis.WriteApiVersions(response, ErrorCode.UnsupportedVersion);
            return response;
        }

        request.Version = response.Version = version;
        request.Flexible = response.Flexible = version >= api.FirstFlexible;
        request.SkipTags();
        if (key != ApiTable.ApiVersionsKey)
            response.Tags();
        await api.Answer(new(request, response, session, store, options, time, aborted));
        return response;
    }

    [LoggerMessage(LogLevel.Warning, "{Remote}: connection closed: {Reason}")]
    private static partial void Refused(ILogger logger, EndPoint? remote, string reason);
}
