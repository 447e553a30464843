using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>
/// One cluster's Orleans client, in its own container: two clients in one container silently merge. Connects in the background and retries
/// forever, so a cluster that is down blocks nobody and is used once it is up.
/// </summary>
/// <remarks>Lifecycle: <see cref="Start"/> once, then <see cref="DisposeAsync"/>. <see cref="Client"/> is set on the first connection and
/// stays set; Orleans handles reconnects.</remarks>
internal sealed partial class ClusterConnection : IAsyncDisposable
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(300);

    private readonly ClusterRegistration _registration;
    private readonly MultiClusterClientOptions _options;
    private readonly TrafficState _state;
    private readonly int _index;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly OpenConnections _connections;
    private readonly ClientObservers _observers;
    private readonly Silence _silence;
    private readonly SiloRouter _silos;
    private readonly CancellationTokenSource _stop = new();
    private volatile ConnectedCluster? _current;
    private IHost? _host;
    private Task _running = Task.CompletedTask;

    public ClusterConnection(
        ClusterRegistration registration, int index, MultiClusterClientOptions options, TrafficState state, ILoggerFactory loggers,
        TimeProvider time, ClientObservers observers)
    {
        _observers = observers;
        _registration = registration;
        _index = index;
        _options = options;
        _state = state;
        _loggers = loggers;
        _logger = loggers.CreateLogger<ClusterConnection>();
        _time = time;
        _connections = new OpenConnections(time);
        _silence = new Silence(options.Health.ProbePeriod, time);
        _silos = new SiloRouter(registration.Site, options, time, _logger);
        InFlight = new InFlightLimit(options.MaxInFlightPerSite);
        StoppingSilos = new(3 * options.GatewayRefreshPeriod, time);
        Tag = new("activeactive.site", registration.Site.Value);
    }

    public SiteId Site => _registration.Site;

    /// <summary>The started client; null before the first connection.</summary>
    public ConnectedCluster? Current => _current;

    /// <summary>The plain client; null before the first connection.</summary>
    public IClusterClient? Client => _current?.Client;

    /// <summary>Calls in flight.</summary>
    public InFlightLimit InFlight { get; }

    public StoppingSilos StoppingSilos { get; }

    public KeyValuePair<string, object?> Tag { get; }

    public bool IsStopping => _stop.IsCancellationRequested;

    public void Start() => _running = RunAsync(_stop.Token);

    /// <summary>A call got a response of any kind. Every successful call comes here.</summary>
    public void Answered()
    {
        _silence.Break();
        _state.CallAnswered(_index);
    }

    /// <summary>A call was sent and not answered.</summary>
    public void NotAnswered() => _state.Observe(_index, static machine => machine.CallNotAnswered());

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await ConnectAsync(stop).ConfigureAwait(false);
            var probes = new ClusterProbes(Site, _index, _current!.Client, _options, _state, _silence, _connections, _time, _logger);
            await Task.WhenAll(probes.RunAsync(stop), _silos.RunAsync(_current, stop)).ConfigureAwait(false);
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // A client that is being stopped may fail a probe in any way.
        }
        finally
        {
            await StopHostAsync().ConfigureAwait(false);
        }
    }

    private async Task ConnectAsync(CancellationToken stop)
    {
        while (true)
        {
            var (gateways, timeout) = (new GatewayConnections(), _options.AttemptTimeout);
            var deadline = new AttemptDeadline(timeout, _time);
            _host = Build(gateways, timeout, deadline);
            try
            {
                _observers.Attach(Site, _host.Services);
                await _host.StartAsync(stop).ConfigureAwait(false);
                var services = _host.Services;
                if (TimeoutOfSilos(services) is { } theirs && theirs > timeout)
                {
                    // A client's timeout is fixed when it is built.
                    if (theirs > _options.CallTimeout) _options.CallTimeout = theirs;
                    _options.AttemptTimeout = theirs;
                    await StopHostAsync().ConfigureAwait(false);
                    continue;
                }

                _silos.Attach(services);
                var calls = OrleansRegistrations.CallsWith(services, _silos, deadline);
                _current = new ConnectedCluster(this, services.GetRequiredService<IClusterClient>(), calls, gateways)
                {
                    PatientRuntime = OrleansRegistrations.CallsWith(services, _silos, deadline.WhileOpen(gateways)),
                };
                LogConnected(_logger, Site);
                return;
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                // The retry filter covers only the failures Orleans expects, not a membership database that is not up yet.
                LogNotConnected(_logger, Site, error.Message);
                _state.Observe(_index, static machine => machine.ConnectFailed());
                await StopHostAsync().ConfigureAwait(false);
                await Task.Delay(ReconnectDelay, _time, stop).ConfigureAwait(false);
            }
        }
    }

    private TimeSpan? TimeoutOfSilos(IServiceProvider client) => _options.TakesTimeoutFromSilos
        && client.GetRequiredService<GrainPropertiesResolver>()
            .TryGetGrainProperties(GrainType.Create(StrongGroups.GrainType), out var type)
        && TimeSpan.TryParse(
            type.Properties.GetValueOrDefault(StrongGroups.CallTimeoutProperty), CultureInfo.InvariantCulture, out var limit)
            ? limit
            : null;

    private IHost Build(GatewayConnections gateways, TimeSpan timeout, AttemptDeadline deadline)
    {
        var builder = ClientHosts.CreateBuilder(_loggers);
        builder.UseOrleansClient(client =>
        {
            client.Configure<ClientMessagingOptions>(o => o.ResponseTimeout = timeout);
            client.Configure<GatewayOptions>(o => o.GatewayListRefreshPeriod = _options.GatewayRefreshPeriod);
            client.Configure<ClientConnectionOptions>(o => o.ConfigureConnection(connection => connection.Use(_connections.Watch)));
            client.UseConnectionRetryFilter(async (error, stop) =>
            {
                LogNotConnected(_logger, Site, error.Message);
                _state.Observe(_index, static machine => machine.ConnectFailed());
                await Task.Delay(ReconnectDelay, _time, stop).ConfigureAwait(false);
                return true;
            });
            client.AddGatewayCountChangedHandler((_, change) =>
            {
                gateways.Changed(change.NumberOfConnectedGateways, change.PreviousNumberOfConnectedGateways);
                if (gateways.Connected == 0) StoppingSilos.OnGone();
                if (gateways.Connected == 0 && !_stop.IsCancellationRequested)
                    _state.Observe(_index, static machine => machine.Disconnected());
            });
            _registration.Configure(client);
            client.Services.PostConfigure<ClientConnectionOptions>(o => o.ConfigureConnection(last => last.Use(gateways.WatchWrites)));
            _observers.Streams.AddTo(client.Services, this);
            client.AddOutgoingGrainCallFilter(_silos);
            client.AddOutgoingGrainCallFilter(deadline);
            if (_options.WaitsForSlowSilos)
                client.Services.PostConfigure<ClientMessagingOptions>(o => deadline.Replace(o, _options.CallTimeout));
        });
        builder.Services.AddSingleton(client => new OpenCalls(client, StoppingSilos, InFlight));
        _observers.AddTo(builder.Services);
        return builder.Build();
    }

    private async Task StopHostAsync()
    {
        if (Interlocked.Exchange(ref _host, null) is not { } host) return;
        try
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2), _time);
            await host.StopAsync(patience.Token).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            LogStopFailed(_logger, Site, error.Message);
        }

        host.Dispose();
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "connected to the cluster of site {Site}")]
    private static partial void LogConnected(ILogger logger, SiteId site);

    [LoggerMessage(EventId = 2, Level = LogLevel.Debug, Message = "cannot connect to the cluster of site {Site} yet: {Reason}")]
    private static partial void LogNotConnected(ILogger logger, SiteId site, string reason);

    [LoggerMessage(EventId = 4, Level = LogLevel.Debug, Message = "the client of site {Site} did not stop cleanly: {Reason}")]
    private static partial void LogStopFailed(ILogger logger, SiteId site, string reason);
}

/// <summary>One cluster as configured.</summary>
/// <param name="Site">The site it serves.</param>
/// <param name="Configure">Configures its Orleans client: clustering, cluster and service id. Called for every container the client is
/// built in: again after a failed start, and for the home site once more for the routed references. Must do the same each time.</param>
public sealed record ClusterRegistration(SiteId Site, Action<IClientBuilder> Configure);

/// <summary>
/// Tracks one Orleans client's connections, so dead ones can be closed. TCP doubles its retransmission delay up to two minutes, so a healed
/// path would stay unused for as long again as the cut lasted.
/// </summary>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class OpenConnections(TimeProvider time)
{
    private readonly ConcurrentDictionary<ConnectionContext, long> _open = new();

    /// <summary>Connection middleware.</summary>
    public ConnectionDelegate Watch(ConnectionDelegate next) => async connection =>
    {
        _open[connection] = time.GetTimestamp();
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            _open.TryRemove(connection, out _);
        }
    };

    /// <summary>Closes the connections that were open throughout a silence; Orleans opens new ones.</summary>
    /// <param name="silence">How long it lasted.</param>
    /// <param name="until">When the last unanswered probe was sent; the time since may have been a pause of this process.</param>
    public void GiveUp(TimeSpan silence, long until)
    {
        foreach (var (connection, openedAt) in _open)
            if (time.GetElapsedTime(openedAt, until) >= silence)
                connection.Abort(new ConnectionAbortedException($"nothing was heard for {silence.TotalSeconds:0.#} s."));
    }
}

/// <summary>A started Orleans client with what the router needs of it.</summary>
/// <param name="Owner">Whose client it is.</param>
/// <param name="Client">The client itself.</param>
/// <param name="Runtime">What the client's own references call.</param>
/// <param name="Gateways">Its connections.</param>
internal sealed record ConnectedCluster(
    ClusterConnection Owner, IClusterClient Client, IGrainReferenceRuntime Runtime, GatewayConnections Gateways)
{
    /// <summary>For the calls that wait for a slow silo.</summary>
    public required IGrainReferenceRuntime PatientRuntime { get; init; }

    public SiteRelease Release { get; } = new(Client.ServiceProvider.GetRequiredService<IClusterManifestProvider>());
}

/// <summary>
/// Counts the connections of one Orleans client to its cluster's gateways: the evidence by which a failed attempt can be known not to have
/// been applied.
/// </summary>
/// <remarks>
/// <para>The runtime reports a connection before it writes to it, and after it has stopped writing. Reports may arrive out of order, so the
/// change in each is counted and the total in it is ignored.</para>
/// <para>Needed because the client silently <em>resends</em> a closed connection's in-flight calls over another gateway. A failure ("no
/// gateways available", "rejected") then describes only the last copy. Safe for concurrent use.</para>
/// </remarks>
internal sealed class GatewayConnections
{
    private const long OneOpened = 1L << 32;

    // The upper half counts opens and the lower half closes, so one read gets both atomically.
    private long _counts;
    private int _torn;

    /// <summary>The current connection count.</summary>
    public int Connected => Read().Connected;

    /// <summary>The runtime reported a change.</summary>
    public void Changed(int now, int before)
    {
        if (now > before) Interlocked.Add(ref _counts, OneOpened * (now - before));
        else Interlocked.Add(ref _counts, before - now);
    }

    /// <summary>Connection middleware. It must be the last.</summary>
    public ConnectionDelegate WatchWrites(ConnectionDelegate next) => connection =>
    {
        connection.Transport = new WatchedTransport(connection.Transport, () => Interlocked.Increment(ref _torn));
        return next(connection);
    };

    /// <summary>The counts at this moment.</summary>
    public Mark Read()
    {
        var counts = Volatile.Read(ref _counts);
        return new Mark((int)(counts >> 32), (int)counts, Volatile.Read(ref _torn));
    }

    /// <summary>How many connections have been opened, closed, and closed in the middle of a write, up to a moment.</summary>
    public readonly record struct Mark(int Opened, int Closed, int Torn = 0)
    {
        /// <summary>The connection count then.</summary>
        public int Connected => Opened - Closed;

        /// <summary>True when there was no connection at any time from this moment to a later one: nothing can have been sent.</summary>
        public bool NoneUntil(Mark later) => Connected == 0 && later.Opened == Opened;

        /// <summary>True when no connection closed between this moment and a later one.</summary>
        public bool NoneClosedUntil(Mark later) => later.Closed == Closed;

        /// <summary>True when no write was torn between this moment and a later one: nothing can have been sent twice.</summary>
        public bool NoneTornUntil(Mark later) => later.Torn == Torn;
    }
}

/// <summary>
/// How long a cluster has been silent despite repeated probes. Measured from probe to probe, so neither time without probes nor a pause of
/// this process, during which responses were not read, counts against the cluster.
/// </summary>
/// <param name="period">Time between probes.</param>
/// <param name="time">The clock.</param>
/// <remarks>Only one caller probes at a time; all else is safe for concurrent use.</remarks>
internal sealed class Silence(TimeSpan period, TimeProvider time)
{
    private readonly long _period = (long)(period.TotalSeconds * time.TimestampFrequency);
    private long _askedAt;
    private long _since;
    private volatile bool _broken = true;

    /// <summary>A probe is about to be sent.</summary>
    /// <returns>The timestamp to pass to <see cref="Until"/>.</returns>
    public long Ask()
    {
        var now = time.GetTimestamp();
        if (Interlocked.Exchange(ref _broken, false)) Volatile.Write(ref _since, now);
        else Volatile.Write(ref _since, _since + Math.Max(0, now - _askedAt - _period));
        _askedAt = now;
        return now;
    }

    /// <summary>
    /// A response arrived, however late. Every successful call comes here: all cores read the same flag, and one writes it once per probe.
    /// </summary>
    public void Break()
    {
        if (!_broken) _broken = true;
    }

    /// <summary>The length of the silence when a probe was sent; zero if there has been a response since.</summary>
    public TimeSpan Until(long asked) =>
        _broken || asked <= Volatile.Read(ref _since) ? TimeSpan.Zero : time.GetElapsedTime(Volatile.Read(ref _since), asked);
}
