using System.Buffers;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;

namespace ActiveActive.SiteLink;

/// <summary>
/// One connection to one endpoint of a peer: multiplexes calls over one gRPC call, opens streams alongside, and pings. Ends once, with one
/// reason, failing all pending calls. Replaced, never repaired.
/// </summary>
internal sealed class ClientSession : IAsyncDisposable
{
    private readonly LinkContext _context;
    private readonly GrpcChannel _channel;
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource<string> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _unusable = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _firstPong = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _goAway = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly RoundTripEstimator _roundTrip;
    private readonly KeepAlive _keepAlive;
    private readonly Lock _keepAliveLock = new();
    private readonly OutgoingQueue _queue;
    private readonly FaultLine<LinkMessage>? _incoming;
    private readonly PendingCall?[] _calls;
    private readonly Stack<ushort> _free;
    private readonly CallLanes _lanes;
    private AsyncDuplexStreamingCall<LinkMessage, LinkMessage>? _call;
    private int _maxPayload;
    private long _received;
    private int _streams;
    private bool _draining;
    private Task _running = Task.CompletedTask;

    private ClientSession(LinkContext context, SiteId peer, Uri endpoint, GrpcChannel channel, RoundTripEstimator roundTrip)
    {
        (_context, Peer, Endpoint, _channel, _roundTrip) = (context, peer, endpoint, channel, roundTrip);
        _maxPayload = context.Options.MaxPayloadBytes;
        _keepAlive = new KeepAlive(context.Options.KeepAliveTimeout, context.Time.TimestampFrequency);
        _lanes = new(context.Options, peer);
        _calls = new PendingCall?[CallLanes.SlotsOf(context.Options)];
        _free = new Stack<ushort>(_calls.Length);
        for (var slot = _calls.Length - 1; slot >= 0; slot--) _free.Push((ushort)slot);
        _queue = new OutgoingQueue(
            message => _call!.RequestStream.WriteAsync(message),
            context.Options.MaxBatchBytes,
            deliver => context.Line(peer, SiteLinkDirection.Outgoing, deliver, _ended.Token),
            context.Metrics);
        _incoming = context.Line(peer, SiteLinkDirection.Incoming, Process, _ended.Token);
    }

    public SiteId Peer { get; }

    public Uri Endpoint { get; }

    public string RemoteName { get; private set; } = "";

    /// <summary>Version of the certificate files this connection was made with.</summary>
    public long CredentialsVersion { get; private set; }

    public TimeProvider Time => _context.Time;

    /// <summary>Completes with the reason when the session is over.</summary>
    public Task<string> Ended => _end.Task;

    /// <summary>Completes with the reason when it should get no new calls: it is over, or silent.</summary>
    public Task<string> Unusable => _unusable.Task;

    /// <summary>Whether it ended while it was in use; set by its peer.</summary>
    public bool WasLost { get; set; }

    /// <summary>Completes when the other silo sends a go-away before it stops.</summary>
    public Task GoAway => _goAway.Task;

    public int CallsInFlight
    {
        get
        {
            lock (_free) return _calls.Length - _free.Count;
        }
    }

    public long QueuedBytes => _lanes.QueuedBytes;

    public int Streams => Volatile.Read(ref _streams);

    /// <summary>Dials an endpoint; completes once the peer is authenticated and a ping has made the round trip.</summary>
    /// <exception cref="ConnectException">It failed; the message says why.</exception>
    public static async Task<ClientSession> ConnectAsync(
        LinkContext context, SiteId peer, Uri endpoint, RoundTripEstimator roundTrip, CancellationToken cancellationToken)
    {
        var dialer = new Dialer(context, peer);
        GrpcChannel channel;
        long version;
        try
        {
            channel = dialer.Open(endpoint, out version);
        }
        catch (CredentialsException e)
        {
            throw new ConnectException(e.Message, e);
        }

        var session = new ClientSession(context, peer, endpoint, channel, roundTrip) { CredentialsVersion = version };
        try
        {
            using var timeout = new CancellationTokenSource(context.Options.ConnectTimeout, context.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            try
            {
                await session.IntroduceAsync(either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                throw new ConnectException($"no answer within {context.Options.ConnectTimeout.TotalSeconds:0.###} s");
            }

            return session;
        }
        catch (Exception e)
        {
            await session.DisposeAsync().ConfigureAwait(false);
            if (e is ConnectException or OperationCanceledException) throw;
            throw new ConnectException(dialer.Problem ?? Innermost(e), e);
        }
    }

    /// <summary>Begins a call; false when the session is over, and nothing was begun.</summary>
    /// <exception cref="SiteLinkException">A bound is reached, or the request is too large.</exception>
    public bool TryCall(
        string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline, CancellationToken cancellationToken,
        out ValueTask answer)
    {
        var lane = _lanes.Of(handler);
        lane.Enter(request.Length, _maxPayload);
        PendingCall call;
        lock (_free) call = Rent();
        answer = call.Begin(lane, handler, request, response, deadline);
        if (!_queue.TryEnqueue(call, StoreTraffic.Has(handler)) && call.TryWithdraw()) return false;
        call.Watch(cancellationToken);
        return true;
    }

    /// <summary>Opens a stream beside the calls.</summary>
    /// <exception cref="SiteLinkException">It could not be opened.</exception>
    public async ValueTask<ISiteLinkDuplex> OpenStreamAsync(
        string handler, ReadOnlyMemory<byte> opening, TimeSpan deadline, CancellationToken cancellationToken)
    {
        if (opening.Length > _maxPayload)
            throw new SiteLinkException(
                SiteLinkError.PayloadTooLarge, CallOutcome.NotApplied, Peer,
                $"the opening payload has {opening.Length} bytes; at most {_maxPayload} are allowed "
                + $"(SiteLink:MaxPayloadBytes of either end).");
        if (Interlocked.Increment(ref _streams) > _context.Options.MaxStreams)
        {
            StreamEnded();
            throw new SiteLinkException(
                SiteLinkError.Overloaded, CallOutcome.NotApplied, Peer,
                $"{_context.Options.MaxStreams} streams to site {Peer} are open already (SiteLink:MaxStreams). Close one, or retry later.");
        }

        var ended = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        var call = _channel.CreateCallInvoker().AsyncDuplexStreamingCall(
            LinkMethods.Stream, null, new CallOptions(Dialer.Headers(_context, Peer), cancellationToken: ended.Token));
        var stream = DuplexEnd.Client(_context, Peer, handler, _maxPayload, call, ended, StreamEnded);
        try
        {
            await stream.OpenAsync(opening, deadline, cancellationToken).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Lets work in flight finish, up to the timeout, then ends the session. Completes once it has ended.</summary>
    public async Task DrainAsync(string reason, TimeSpan timeout)
    {
        Volatile.Write(ref _draining, true);
        CheckIdle();
        await Task.WhenAny(_idle.Task, _end.Task, Task.Delay(timeout, Time, _ended.Token)).ConfigureAwait(false);
        End(reason);
    }

    /// <summary>Ends the session; only the first reason counts.</summary>
    public void End(string reason)
    {
        if (!_end.TrySetResult(reason)) return;
        _unusable.TrySetResult(reason);
        _queue.Close();
        _firstPong.TrySetException(new ConnectException(reason));
        _ended.Cancel();
        PendingCall?[] waiting;
        lock (_free) waiting = [.. _calls];
        foreach (var call in waiting) call?.Lose(reason);
    }

    /// <summary>Ends the session and frees its connection. Called once, by the watcher of its end.</summary>
    public async ValueTask DisposeAsync()
    {
        End("closed here");
        await _running.ConfigureAwait(false);
        _call?.Dispose();
        _channel.Dispose();
    }

    internal void SendCancel(ulong id) => _queue.TryEnqueue(new ControlFrame(FrameKind.Cancel, id));

    internal void Return(PendingCall call)
    {
        var lane = call.Lane!; // the next use of the object may have another
        lock (_free) _free.Push(call.Slot);
        lane.Ended();
        CheckIdle();
    }

    internal void Measured(string handler, Exception? failure, long beganAt)
    {
        if (!_context.Metrics.CallsAreMeasured) return;
        var outcome = failure switch
        {
            null => "ok",
            SiteLinkException e => e.Error.ToString(),
            _ => "Cancelled",
        };
        _context.Metrics.Call(Peer, handler, outcome, Time.GetElapsedTime(beganAt));
    }

    private PendingCall Rent()
    {
        var slot = _free.Pop();
        ref var call = ref _calls[slot];
        return call is { IsReusable: true } ? call : call = new PendingCall(this, slot, call);
    }

    private async Task IntroduceAsync(CancellationToken cancellationToken)
    {
        _call = _channel.CreateCallInvoker().AsyncDuplexStreamingCall(
            LinkMethods.Calls, null, new CallOptions(Dialer.Headers(_context, Peer), cancellationToken: _ended.Token));
        _running = Task.WhenAll(WriteAsync(), ReadAsync());
        var headers = await _call.ResponseHeadersAsync.WaitAsync(cancellationToken).ConfigureAwait(false);
        RemoteName = headers.GetValue(LinkMethods.NameHeader) ?? "";
        if (int.TryParse(headers.GetValue(LinkMethods.MaxPayloadHeader), out var theirs) && theirs > 0)
            _maxPayload = Math.Min(_maxPayload, theirs);

        // A refusal names no silo. A ping would fail, and could end the session before the reader has the reason.
        if (headers.Get(LinkMethods.NameHeader) is not null) Tick();
        await _firstPong.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        _running = Task.WhenAll(_running, new Periodic(_context.Options.KeepAliveInterval, Time).RunAsync(Tick, _ended.Token));
    }

    private async Task WriteAsync()
    {
        try
        {
            await _queue.RunAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            End(Innermost(e));
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            while (await _call!.ResponseStream.MoveNext(_ended.Token).ConfigureAwait(false))
            {
                var message = _call.ResponseStream.Current;
                if (_incoming is null) await Process(message).ConfigureAwait(false);
                else await _incoming.SubmitAsync(message).ConfigureAwait(false);
            }

            End("the other end closed the connection");
        }
        catch (Exception e)
        {
            End(e is RpcException { StatusCode: StatusCode.PermissionDenied or StatusCode.FailedPrecondition } refused
                ? $"refused: {refused.Status.Detail}" : Innermost(e));
        }
    }

    private ValueTask Process(LinkMessage message)
    {
        // Counted here, not on read: a message held by a fault has not arrived.
        Interlocked.Increment(ref _received);
        try
        {
            var reader = new FrameReader(message.Memory, _context.Options.MaxPayloadBytes);
            while (reader.TryRead(out var frame)) Process(frame);
        }
        finally
        {
            message.Release();
        }

        return ValueTask.CompletedTask;
    }

    private void Process(in Frame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Response:
                Find(frame.Id)?.Complete(frame.Id, frame.Payload.Span);
                break;
            case FrameKind.Failure:
                Find(frame.Id)?.Fail(
                    frame.Id, frame.Error, Encoding.ASCII.GetString(frame.Name.Span), frame.Outcome,
                    Encoding.UTF8.GetString(frame.Payload.Span));
                break;
            case FrameKind.Pong:
                Pong(frame.Id);
                break;
            case FrameKind.GoAway:
                _goAway.TrySetResult();
                break;
            default:
                throw new WireFormatException($"frame {frame.Kind} is not valid in this direction");
        }
    }

    private PendingCall? Find(ulong id)
    {
        var slot = (int)(id & ushort.MaxValue);
        if (slot >= _calls.Length) throw new WireFormatException($"no call has the id {id}");
        lock (_free) return _calls[slot];
    }

    private void Pong(ulong sequence)
    {
        TimeSpan? roundTrip;
        lock (_keepAliveLock) roundTrip = _keepAlive.Pong(sequence, Time.GetTimestamp());
        if (roundTrip is not { } elapsed) return;
        _roundTrip.Add(elapsed);
        _context.Metrics.RoundTrip(Peer, elapsed);
        _firstPong.TrySetResult();
    }

    private void Tick()
    {
        KeepAlive.Step step;
        ulong ping;
        lock (_keepAliveLock) step = _keepAlive.Tick(Time.GetTimestamp(), Interlocked.Read(ref _received), out ping);
        if (step == KeepAlive.Step.Ping) _queue.TryEnqueue(new ControlFrame(FrameKind.Ping, ping));
        else if (step == KeepAlive.Step.Lost)
            _unusable.TrySetResult(
                $"no answer to a ping, and nothing else, within {_context.Options.KeepAliveTimeout.TotalSeconds:0.###} s");
    }

    private void StreamEnded()
    {
        Interlocked.Decrement(ref _streams);
        CheckIdle();
    }

    private void CheckIdle()
    {
        if (Volatile.Read(ref _draining) && CallsInFlight == 0 && Streams == 0) _idle.TrySetResult();
    }

    private static string Innermost(Exception e)
    {
        if (e is RpcException { Status.DebugException: { } cause }) e = cause;
        while (e.InnerException is { } inner) e = inner;
        return e is RpcException rpc ? $"{rpc.StatusCode}: {rpc.Status.Detail}" : e.Message;
    }
}
