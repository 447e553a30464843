using System.Buffers;
using Microsoft.Extensions.Logging;

namespace ActiveActive.SiteLink;

/// <summary>
/// Keeps one session to one of a peer's endpoints, and replaces it if it is lost, gets a go-away, or uses old certificates.
/// </summary>
internal sealed partial class SiteLinkPeer : ISiteLinkPeer, IAsyncDisposable
{
    private static readonly TimeSpan MaxDeadline = TimeSpan.FromMilliseconds(FrameWriter.MaxDeadlineMilliseconds);
    private readonly LinkContext _context;
    private readonly ILogger<SiteLinkPeer> _log;
    private readonly EndpointRotation _rotation;
    private readonly RoundTripEstimator _roundTrip = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly Lock _lock = new();
    private readonly List<Task> _work = [];
    private volatile ClientSession? _current;
    private TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string _lastError = "not tried yet";
    private long _connections;
    private Task _running = Task.CompletedTask;

    public SiteLinkPeer(LinkContext context, SiteId site, IEnumerable<string> endpoints)
    {
        (_context, Site, _log) = (context, site, context.Logger<SiteLinkPeer>());
        _rotation = new EndpointRotation(
            [.. endpoints.Select(e => new Uri(e))], context.Options.Name, context.Options.ReconnectMinDelay,
            context.Options.ReconnectMaxDelay);
        var tag = new KeyValuePair<string, object?>("peer", site.Value);
        var meter = context.Metrics.Meter;
        meter.CreateObservableGauge(
            "activeactive.sitelink.connected", () => new System.Diagnostics.Metrics.Measurement<int>(_current is null ? 0 : 1, tag),
            description: "1 while there is a connection to the peer.");
        meter.CreateObservableGauge(
            "activeactive.sitelink.round_trip.smoothed",
            () => new System.Diagnostics.Metrics.Measurement<double>(_roundTrip.Value.Mean?.TotalSeconds ?? double.NaN, tag), "s",
            "Smoothed round trip to the peer.");
        meter.CreateObservableGauge(
            "activeactive.sitelink.calls.in_flight",
            () => new System.Diagnostics.Metrics.Measurement<int>(_current?.CallsInFlight ?? 0, tag),
            description: "Calls waiting to be written or answered.");
        meter.CreateObservableGauge(
            "activeactive.sitelink.queued", () => new System.Diagnostics.Metrics.Measurement<long>(_current?.QueuedBytes ?? 0, tag), "By",
            "Bytes of requests waiting to be written.");
        meter.CreateObservableGauge(
            "activeactive.sitelink.fill",
            () => new System.Diagnostics.Metrics.Measurement<double>(
                (double)(_current?.QueuedBytes ?? 0) / context.Options.MaxQueuedBytes, tag), "1",
            "These bytes as a share of the most that may wait.");
        meter.CreateObservableGauge(
            "activeactive.sitelink.streams", () => new System.Diagnostics.Metrics.Measurement<int>(_current?.Streams ?? 0, tag),
            description: "Open streams opened by this end.");
    }

    public SiteId Site { get; }

    public SiteLinkPeerStatus Status
    {
        get
        {
            var (last, mean) = _roundTrip.Value;
            lock (_lock)
            {
                var session = _current;
                return new SiteLinkPeerStatus
                {
                    Site = Site,
                    IsConnected = session is not null,
                    Endpoint = session?.Endpoint,
                    RemoteName = session?.RemoteName,
                    LastRoundTrip = last,
                    RoundTrip = mean,
                    CallsInFlight = session?.CallsInFlight ?? 0,
                    QueuedBytes = session?.QueuedBytes ?? 0,
                    Streams = session?.Streams ?? 0,
                    Connections = _connections,
                    Endpoints = _rotation.Statuses,
                };
            }
        }
    }

    public void Start() => _running = RunAsync();

    public ValueTask CallAsync(
        string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline,
        CancellationToken cancellationToken = default)
    {
        Check(handler, deadline);
        ArgumentNullException.ThrowIfNull(response);
        if (cancellationToken.IsCancellationRequested) return ValueTask.FromCanceled(cancellationToken);
        while (true)
        {
            var session = Session();
            if (session.TryCall(handler, request, response, deadline, cancellationToken, out var answer)) return answer;
            // It takes no more calls, though its end has not been noticed yet: do not report it as a connection.
            if (TakeOutOfUse(session)) throw Unreachable("it has just ended");
        }
    }

    public async ValueTask<ISiteLinkDuplex> OpenStreamAsync(
        string handler, ReadOnlyMemory<byte> opening, TimeSpan deadline, CancellationToken cancellationToken = default)
    {
        Check(handler, deadline);
        cancellationToken.ThrowIfCancellationRequested();
        return await Session().OpenStreamAsync(handler, opening, deadline, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<TimeSpan> MeasureRoundTripAsync(TimeSpan deadline, CancellationToken cancellationToken = default)
    {
        var beganAt = _context.Time.GetTimestamp();
        await CallAsync(HandlerName.Echo, default, new ArrayBufferWriter<byte>(), deadline, cancellationToken).ConfigureAwait(false);
        var elapsed = _context.Time.GetElapsedTime(beganAt);
        _roundTrip.Add(elapsed);
        _context.Metrics.RoundTrip(Site, elapsed);
        return elapsed;
    }

    public Task WaitForConnectionAsync(CancellationToken cancellationToken = default)
    {
        lock (_lock) return _connected.Task.WaitAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        Task[] work;
        lock (_lock) work = [.. _work];
        await Task.WhenAll(work).ConfigureAwait(false);
    }

    private static void Check(string handler, TimeSpan deadline)
    {
        HandlerName.Require(handler);
        if (deadline <= TimeSpan.Zero || deadline > MaxDeadline)
            throw new ArgumentOutOfRangeException(nameof(deadline), deadline, $"a deadline must be positive and at most {MaxDeadline}.");
    }

    private ClientSession Session() => _current ?? throw Unreachable(_lastError);

    private SiteLinkException Unreachable(string why) =>
        new(SiteLinkError.PeerUnreachable, CallOutcome.NotApplied, Site, $"there is no connection to site {Site}: {why}");

    private async Task RunAsync()
    {
        // Everything below runs off the thread that starts the host.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            while (true) await ConnectAndKeepAsync(_stopped.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }

        Publish(null)?.End("this silo is stopping");
    }

    private async Task ConnectAndKeepAsync(CancellationToken stopped)
    {
        if (await TryConnectAsync(stopped).ConfigureAwait(false) is not { } session) return;
        var connectedAt = _context.Time.GetTimestamp();
        // Created before the session is published, so its time counts from now.
        using var timer = new PeriodicTimer(_context.Options.KeepAliveInterval, _context.Time);
        Replace(session);
        var renew = await KeepAsync(session, timer, stopped).ConfigureAwait(false);
        if (_context.Time.GetElapsedTime(connectedAt) >= _context.Options.KeepAliveTimeout) WithRotation(r => r.Stable());
        if (renew) return;

        var reason = await session.Ended.ConfigureAwait(false);
        await PauseAsync(WithRotation(r => r.Failed(reason)), stopped).ConfigureAwait(false);
    }

    private async Task<ClientSession?> TryConnectAsync(CancellationToken stopped)
    {
        var endpoint = WithRotation(r => r.Current);
        try
        {
            var session = await ClientSession.ConnectAsync(_context, Site, endpoint, _roundTrip, stopped).ConfigureAwait(false);
            WithRotation(r => r.Connected());
            return session;
        }
        catch (ConnectException e)
        {
            var pause = WithRotation(r => r.Failed(e.Message));
            _lastError = $"{endpoint} failed ({e.Message})";
            _context.Metrics.ConnectFailed(Site);
            LogConnectFailed(Site, endpoint, e.Message, pause.TotalMilliseconds);
            _context.Diagnostics.Raise(new SiteLinkEvent.ConnectFailed(Site, endpoint, e.Message, pause));

            // An existing session that is being renewed keeps serving meanwhile.
            await PauseAsync(pause, stopped).ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>Watches a session; true when it still works but is to be replaced.</summary>
    private async Task<bool> KeepAsync(ClientSession session, PeriodicTimer timer, CancellationToken stopped)
    {
        var tick = timer.WaitForNextTickAsync(stopped).AsTask();
        while (true)
        {
            var first = await Task.WhenAny(session.Ended, session.GoAway, tick).ConfigureAwait(false);
            if (first == session.Ended) return false;
            if (first == session.GoAway)
            {
                LogGoAway(Site, session.Endpoint);
                WithRotation(r => r.Skip());
                return true;
            }

            await tick.ConfigureAwait(false);
            if (_context.Credentials.Current.Version != session.CredentialsVersion) return true;
            tick = timer.WaitForNextTickAsync(stopped).AsTask();
        }
    }

    /// <summary>Takes a session out of use when it ends, even while its successor is still connecting.</summary>
    private async Task ReleaseAtEndAsync(ClientSession session)
    {
        var reason = await session.Ended.ConfigureAwait(false);
        TakeOutOfUse(session);
        // Else it had been replaced.
        if (session.WasLost)
        {
            _lastError = $"the connection to {session.Endpoint} was lost ({reason})";
            LogDisconnected(Site, session.Endpoint, reason);
            _context.Diagnostics.Raise(new SiteLinkEvent.Disconnected(Site, session.Endpoint, reason));
        }

        await session.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>False when it was not in use any more.</summary>
    private bool TakeOutOfUse(ClientSession session)
    {
        lock (_lock)
        {
            if (!ReferenceEquals(_current, session)) return false;
            session.WasLost = true;
            Publish(null);
            return true;
        }
    }

    private void Replace(ClientSession session)
    {
        var before = Publish(session);
        _context.Metrics.Connected(Site);
        LogConnected(Site, session.Endpoint, session.RemoteName);
        _context.Diagnostics.Raise(new SiteLinkEvent.Connected(Site, session.Endpoint, session.RemoteName));
        Track(ReleaseAtEndAsync(session));
        if (before is not null) Track(before.DrainAsync("replaced", _context.Options.DrainTimeout));
    }

    /// <summary>Tracks work that shutdown must wait for.</summary>
    private void Track(Task work)
    {
        lock (_lock)
        {
            _work.RemoveAll(done => done.IsCompleted);
            _work.Add(work);
        }
    }

    /// <summary>Sets the current session (or none); returns the old one.</summary>
    private ClientSession? Publish(ClientSession? session)
    {
        lock (_lock)
        {
            var before = _current;
            _current = session;
            if (session is not null)
            {
                _connections++;
                _connected.TrySetResult();
            }
            else if (_connected.Task.IsCompleted)
            {
                _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            return before;
        }
    }

    private Task PauseAsync(TimeSpan pause, CancellationToken stopped) =>
        pause > TimeSpan.Zero ? Task.Delay(pause, _context.Time, stopped) : Task.CompletedTask;

    private void WithRotation(Action<EndpointRotation> act)
    {
        lock (_lock) act(_rotation);
    }

    private T WithRotation<T>(Func<EndpointRotation, T> ask)
    {
        lock (_lock) return ask(_rotation);
    }

    [LoggerMessage(1, LogLevel.Information, "site link to site {Peer} connected: {Endpoint}, silo {Name}")]
    private partial void LogConnected(SiteId peer, Uri endpoint, string name);

    [LoggerMessage(2, LogLevel.Warning, "site link to site {Peer} lost: {Endpoint}, {Reason}")]
    private partial void LogDisconnected(SiteId peer, Uri endpoint, string reason);

    [LoggerMessage(3, LogLevel.Warning, "site link to site {Peer}: {Endpoint} failed, {Reason}; next attempt in {PauseMilliseconds} ms")]
    private partial void LogConnectFailed(SiteId peer, Uri endpoint, string reason, double pauseMilliseconds);

    [LoggerMessage(4, LogLevel.Information, "site link to site {Peer}: {Endpoint} is about to stop, switching to another endpoint")]
    private partial void LogGoAway(SiteId peer, Uri endpoint);
}

/// <summary>What is known about the channel to one site: an immutable snapshot.</summary>
public sealed record SiteLinkPeerStatus
{
    /// <summary>The other site.</summary>
    public required SiteId Site { get; init; }

    /// <summary>True while there is a connection whose last ping was answered in time.</summary>
    public bool IsConnected { get; init; }

    /// <summary>The endpoint in use; null without a connection.</summary>
    public Uri? Endpoint { get; init; }

    /// <summary>The connected silo's self-reported name; null without a connection.</summary>
    public string? RemoteName { get; init; }

    /// <summary>The last measured round trip; null before the first.</summary>
    public TimeSpan? LastRoundTrip { get; init; }

    /// <summary>
    /// Exponentially weighted mean of the round trips, weight 1/8 for the newest (the smoothing of RFC 6298); null before the first.
    /// </summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>Calls waiting to be written or to be answered.</summary>
    public int CallsInFlight { get; init; }

    /// <summary>Bytes of requests waiting to be written.</summary>
    public long QueuedBytes { get; init; }

    /// <summary>Open streams that this end opened.</summary>
    public int Streams { get; init; }

    /// <summary>Connections made since start.</summary>
    public long Connections { get; init; }

    /// <summary>Every configured endpoint, in the order of configuration.</summary>
    public IReadOnlyList<SiteLinkEndpointStatus> Endpoints { get; init; } = [];
}

/// <summary>What is known about one endpoint of a peer.</summary>
/// <param name="Endpoint">Its address.</param>
/// <param name="IsHealthy">Null before the first attempt; false since the last attempt or connection to it failed.</param>
/// <param name="ConsecutiveFailures">Failures since the last success.</param>
/// <param name="LastError">Why the last attempt failed; null when it did not.</param>
public sealed record SiteLinkEndpointStatus(Uri Endpoint, bool? IsHealthy, int ConsecutiveFailures, string? LastError);

/// <summary>Smooths round trips: mean ← 7/8 mean + 1/8 newest (RFC 6298, section 2). Safe for concurrent use.</summary>
internal sealed class RoundTripEstimator
{
    private readonly Lock _lock = new();
    private TimeSpan? _last;
    private TimeSpan? _mean;

    public (TimeSpan? Last, TimeSpan? Mean) Value
    {
        get
        {
            lock (_lock) return (_last, _mean);
        }
    }

    public void Add(TimeSpan roundTrip)
    {
        lock (_lock)
        {
            _last = roundTrip;
            _mean = _mean is { } mean ? mean + ((roundTrip - mean) / 8) : roundTrip;
        }
    }
}
