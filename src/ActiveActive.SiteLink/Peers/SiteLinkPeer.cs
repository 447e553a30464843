using System.Buffers;
using Microsoft.Extensions.Logging;

namespace ActiveActive.SiteLink;

/// <summary>
/// Keeps one session to one of a peer's endpoints, and replaces it if it is lost, gets a go-away, or uses old certificates.
/// </summary>
internal sealed partial class SiteLinkPeer : ISiteLinkPeer, IStalledCalls, IAsyncDisposable
{
    private static readonly TimeSpan MaxDeadline = TimeSpan.FromMilliseconds(FrameWriter.MaxDeadlineMilliseconds);
    private readonly LinkContext _context;
    private readonly ILogger<SiteLinkPeer> _log;
    private readonly EndpointRotation _rotation;
    private readonly RoundTripEstimator _roundTrip = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly Lock _lock = new();
    private readonly List<Task> _work = [];

    /// <summary>Completes once an endpoint has connected or all have failed. Until then nothing says that the site is away.</summary>
    private readonly TaskCompletionSource _dialled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile ClientSession? _current;
    private TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _abandoned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Task _stall = Task.CompletedTask;
    private string _lastError = "no endpoint has answered yet";
    private long _connections;
    private Task? _running;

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

    public bool IsStalled => _current is null && !_stall.IsCompleted;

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

    public void Start()
    {
        lock (_lock)
        {
            if (_running is not null || _stopped.IsCancellationRequested) return;
            // A call may start it, and the connection outlives that call's trace and request context.
            using (ExecutionContext.SuppressFlow()) _running = Task.Run(RunAsync);
        }
    }

    public ValueTask CallAsync(
        string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline,
        CancellationToken cancellationToken = default)
    {
        Check(handler, deadline);
        ArgumentNullException.ThrowIfNull(response);
        if (cancellationToken.IsCancellationRequested) return ValueTask.FromCanceled(cancellationToken);
        return _dialled.Task.IsCompleted
            ? SendAsync(handler, request, response, deadline, cancellationToken)
            : SendOnceDialledAsync(handler, request, response, deadline, cancellationToken);
    }

    public async ValueTask<ISiteLinkDuplex> OpenStreamAsync(
        string handler, ReadOnlyMemory<byte> opening, TimeSpan deadline, CancellationToken cancellationToken = default)
    {
        Check(handler, deadline);
        cancellationToken.ThrowIfCancellationRequested();
        if (!_dialled.Task.IsCompleted) deadline = await DialAsync(deadline, cancellationToken).ConfigureAwait(false);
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

    public void Abandon() => Interlocked.Exchange(ref _abandoned, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        _dialled.TrySetResult();
        Task? running;
        lock (_lock) running = _running;
        if (running is not null) await running.ConfigureAwait(false);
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

    private ValueTask SendAsync(
        string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            var session = Session();
            if (session.TryCall(handler, request, response, deadline, cancellationToken, out var answer)) return answer;
            // It takes no more calls, though its end has not been noticed yet: do not report it as a connection.
            if (TakeOutOfUse(session)) throw Unreachable("it has just ended");
        }
    }

    private async ValueTask SendOnceDialledAsync(
        string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline, CancellationToken cancellationToken)
    {
        var left = await DialAsync(deadline, cancellationToken).ConfigureAwait(false);
        await SendAsync(handler, request, response, left, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the first attempts to connect: a silo takes calls before its host has started.</summary>
    /// <returns>What is left of the deadline.</returns>
    private async Task<TimeSpan> DialAsync(TimeSpan deadline, CancellationToken cancellationToken)
    {
        var began = _context.Time.GetTimestamp();
        var patience = deadline < _context.Options.ConnectTimeout ? deadline : _context.Options.ConnectTimeout;
        Start();
        await _dialled.Task.WaitAsync(patience, _context.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        var left = deadline - _context.Time.GetElapsedTime(began);
        return left > TimeSpan.Zero ? left : throw Unreachable(_lastError);
    }

    private ClientSession Session() => _current ?? throw Unreachable(_lastError);

    private SiteLinkException Unreachable(string why) =>
        new(SiteLinkError.PeerUnreachable, CallOutcome.NotApplied, Site, $"there is no connection to site {Site}: {why}");

    private async Task RunAsync()
    {
        try
        {
            while (true) await SurviveAsync(ConnectAndKeepAsync(_stopped.Token)).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }

        Publish(null)?.End("this silo is stopping");
    }

    /// <summary>No failure may end the loop: the silo would never connect again.</summary>
    private async Task SurviveAsync(Task connection)
    {
        try
        {
            await connection.ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OperationCanceledException || !_stopped.IsCancellationRequested)
        {
            LogFailed(error, Site);
            await PauseAsync(_context.Options.ReconnectMaxDelay, _stopped.Token).ConfigureAwait(false);
        }
    }

    private async Task ConnectAndKeepAsync(CancellationToken stopped)
    {
        if (await TryConnectAsync(stopped).ConfigureAwait(false) is not { } session) return;
        var connectedAt = _context.Time.GetTimestamp();
        // Created before the session is published, so its time counts from now.
        using var timer = SharedTicks.Every(_context.Options.KeepAliveInterval, _context.Time);
        Replace(session);
        var renew = await KeepAsync(session, timer, stopped).ConfigureAwait(false);
        if (_context.Time.GetElapsedTime(connectedAt) >= _context.Options.KeepAliveTimeout) WithRotation(r => r.Stable());
        if (renew) return;

        var reason = await session.Unusable.ConfigureAwait(false);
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
            if (pause > TimeSpan.Zero) _dialled.TrySetResult();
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
            var first = await Task.WhenAny(session.Unusable, session.GoAway, tick).ConfigureAwait(false);
            if (first == session.Unusable) return false;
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

    /// <summary>Takes a session out of use when it ends or falls silent, even while its successor is still connecting.</summary>
    private async Task ReleaseAtEndAsync(ClientSession session)
    {
        var reason = await session.Unusable.ConfigureAwait(false);
        var stall = session.Ended.IsCompleted
            ? Task.CompletedTask
            : _stall = Task.WhenAny(Volatile.Read(ref _abandoned).Task, Task.Delay(Stalls.Tolerance, _context.Time, _stopped.Token));
        TakeOutOfUse(session);
        // Else it had been replaced.
        if (session.WasLost)
        {
            _lastError = $"the connection to {session.Endpoint} was lost ({reason})";
            LogDisconnected(Site, session.Endpoint, reason);
            _context.Diagnostics.Raise(new SiteLinkEvent.Disconnected(Site, session.Endpoint, reason));
        }

        // The calls in flight on a silent connection are still answered if its silo was only slow (S34).
        await Task.WhenAny(session.DrainAsync(reason, Timeout.InfiniteTimeSpan), stall).ConfigureAwait(false);
        session.End(reason);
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
        if (before is { Unusable.IsCompleted: false }) Track(before.DrainAsync("replaced", _context.Options.DrainTimeout));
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
                _dialled.TrySetResult();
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

    [LoggerMessage(5, LogLevel.Error, "site link to site {Peer} has failed unexpectedly, and is connected anew")]
    private partial void LogFailed(Exception error, SiteId peer);
}
