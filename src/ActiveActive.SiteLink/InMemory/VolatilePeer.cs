using System.Buffers;
using System.Threading.Channels;
using ActiveActive.InMemory;

namespace ActiveActive.SiteLink.InMemory;

/// <summary>The in-process channel from one silo to another site. Handlers start in call order, as on a connection.</summary>
internal sealed class VolatilePeer : ISiteLinkPeer
{
    private readonly SiteId _from;
    private readonly string _fromName;
    private readonly VolatileLinks _links;
    private readonly VolatileNetwork _network;
    private readonly TimeProvider _time;
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>(new UnboundedChannelOptions { SingleReader = true });
    private readonly SiteLinkOptions _options;
    private readonly CallLanes _lanes;
    private int _handled;

    public VolatilePeer(SiteId from, string fromName, SiteId site, VolatileLinks links, SiteLinkOptions options, TimeProvider time)
    {
        (_from, _fromName, Site, _links, _time) = (from, fromName, site, links, time);
        (_options, _lanes) = (options, new(options, site));
        _network = links.Networks.Between(from, site);
        _ = Task.Run(CarryAsync);
    }

    /// <inheritdoc/>
    public SiteId Site { get; }

    /// <inheritdoc/>
    public SiteLinkPeerStatus Status => new()
    {
        Site = Site, IsConnected = !_network.IsCut && _links.Find(Site) is not null, RemoteName = _links.Find(Site)?.Name,
        CallsInFlight = _lanes.Calls,
        QueuedBytes = _lanes.QueuedBytes,
    };

    /// <inheritdoc/>
    public async ValueTask CallAsync(
        string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline,
        CancellationToken cancellationToken = default)
    {
        HandlerName.Require(handler);
        using var visit = _network.IsCut ? null : _links.Visit(Site);
        if (visit is null)
            throw new SiteLinkException(
                SiteLinkError.PeerUnreachable, CallOutcome.NotApplied, Site, $"there is no connection to site {Site}.");
        using var late = new CancellationTokenSource(deadline, _time);
        using var ended =
            CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken, _network.Standing, visit.Silo.Gone);
        // Linked only while the call lasts, and after the other: a token runs its last callback first.
        using var byCaller = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _lanes.Of(handler).Enter(request.Length, Math.Min(_options.MaxPayloadBytes, visit.Silo.Options.MaxPayloadBytes));
        try
        {
            // Each travels from now on, so that a delay does not limit the rate.
            var sent = new SiteLinkRequest(_from, _fromName, request.ToArray()) { CancelledByCaller = byCaller.Token };
            var call = new Call(visit.Silo, handler, sent, _network.PassAsync(ended.Token).AsTask(), ended.Token);
            _calls.Writer.TryWrite(call);
            response.Write((await call.Answer.Task.WaitAsync(ended.Token).ConfigureAwait(false)).Span);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw late.IsCancellationRequested
                ? new SiteLinkException(
                    SiteLinkError.DeadlineExceeded, CallOutcome.Unknown, Site,
                    $"site {Site} did not answer '{handler}' within {deadline.TotalMilliseconds:0} ms.")
                : Lost();
        }
        finally
        {
            _lanes.Of(handler).Ended();
        }
    }

    /// <inheritdoc/>
    public ValueTask<ISiteLinkDuplex> OpenStreamAsync(
        string handler, ReadOnlyMemory<byte> opening, TimeSpan deadline, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException("In-process sites support calls but not streams: test streams on a real site link.");

    /// <inheritdoc/>
    public async ValueTask<TimeSpan> MeasureRoundTripAsync(TimeSpan deadline, CancellationToken cancellationToken = default)
    {
        var began = _time.GetTimestamp();
        await CallAsync(HandlerName.Echo, default, new ArrayBufferWriter<byte>(), deadline, cancellationToken).ConfigureAwait(false);
        return _time.GetElapsedTime(began);
    }

    /// <inheritdoc/>
    public Task WaitForConnectionAsync(CancellationToken cancellationToken = default) =>
        _links.WhenReachableAsync(Site, _network, cancellationToken);

    private SiteLinkException Lost() =>
        new(SiteLinkError.ConnectionLost, CallOutcome.Unknown, Site, $"the connection to site {Site} was lost before its answer came.");

    private async Task CarryAsync()
    {
        await foreach (var call in _calls.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            _lanes.Of(call.Handler).LeftQueue(call.Request.Payload.Length);
            try
            {
                if (await call.Arrives.ConfigureAwait(false)) _ = HandleAsync(call);
                else call.Answer.TrySetException(Lost());
            }
            catch (OperationCanceledException)
            {
                // Nobody waits for it any more.
            }
        }
    }

    private async Task HandleAsync(Call call)
    {
        var isCounted = !StoreTraffic.Has(call.Handler);
        try
        {
            if (isCounted && Interlocked.Increment(ref _handled) > call.To.Options.MaxCallsHandled)
                throw new SiteLinkException(
                    SiteLinkError.PeerOverloaded, CallOutcome.NotApplied, Site,
                    $"silo {call.To.Name} already handles {call.To.Options.MaxCallsHandled} calls (SiteLink:MaxCallsHandled there).");

            var response = new ArrayBufferWriter<byte>();
            await call.To.HandleAsync(call.Handler, call.Request, response, call.Ended).ConfigureAwait(false);
            if (!await _network.PassAsync(call.Ended).ConfigureAwait(false)) throw Lost();
            if (Math.Min(_options.MaxPayloadBytes, call.To.Options.MaxPayloadBytes) is var most && response.WrittenCount > most)
                throw new SiteLinkException(
                    SiteLinkError.ResponseTooLarge, ErrorSlugs.Internal, CallOutcome.Applied, Site,
                    $"handler {call.Handler} ran, but its answer exceeds {most} bytes (SiteLink:MaxPayloadBytes of either end).");

            call.Answer.TrySetResult(response.WrittenMemory);
        }
        catch (Exception error)
        {
            call.Answer.TrySetException(error);
        }
        finally
        {
            if (isCounted) Interlocked.Decrement(ref _handled);
        }
    }

    private sealed record Call(VolatileLink To, string Handler, SiteLinkRequest Request, Task<bool> Arrives, CancellationToken Ended)
    {
        public TaskCompletionSource<ReadOnlyMemory<byte>> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
