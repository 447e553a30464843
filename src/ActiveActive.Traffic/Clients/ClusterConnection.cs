using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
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

    private static readonly TimeSpan LoadPeriod = TimeSpan.FromSeconds(5);

    /// <summary>Grains are spread over the gateways, so consecutive numbers probe different ones.</summary>
    private const int Targets = 32;

    private readonly ClusterRegistration _registration;
    private readonly MultiClusterClientOptions _options;
    private readonly TrafficState _state;
    private readonly int _index;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly OpenConnections _connections;
    private readonly Silence _silence;
    private readonly CancellationTokenSource _stop = new();
    private volatile ConnectedCluster? _current;
    private IHost? _host;
    private Task _running = Task.CompletedTask;

    public ClusterConnection(
        ClusterRegistration registration, int index, MultiClusterClientOptions options, TrafficState state, ILoggerFactory loggers,
        TimeProvider time)
    {
        _registration = registration;
        _index = index;
        _options = options;
        _state = state;
        _loggers = loggers;
        _logger = loggers.CreateLogger<ClusterConnection>();
        _time = time;
        _connections = new OpenConnections(time);
        _silence = new Silence(options.Health.ProbePeriod, time);
        InFlight = new InFlightLimit(options.MaxInFlightPerSite);
        Tag = new("activeactive.site", registration.Site.Value);
    }

    public SiteId Site => _registration.Site;

    /// <summary>The started client; null before the first connection.</summary>
    public ConnectedCluster? Current => _current;

    /// <summary>The plain client; null before the first connection.</summary>
    public IClusterClient? Client => _current?.Client;

    /// <summary>Calls in flight.</summary>
    public InFlightLimit InFlight { get; }

    public KeyValuePair<string, object?> Tag { get; }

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
            var client = _current!.Client;
            await Task.WhenAll(ProbeAsync(client, stop), AskStoresAsync(client, stop), AskLoadsAsync(client, stop)).ConfigureAwait(false);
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
            var gateways = new GatewayConnections();
            _host = Build(gateways);
            try
            {
                await _host.StartAsync(stop).ConfigureAwait(false);
                var services = _host.Services;
                _current = new ConnectedCluster(
                    this, services.GetRequiredService<IClusterClient>(), services.GetRequiredService<IGrainReferenceRuntime>(), gateways);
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

    private IHost Build(GatewayConnections gateways)
    {
        var builder = ClientHosts.CreateBuilder(_loggers);
        builder.UseOrleansClient(client =>
        {
            client.Configure<ClientMessagingOptions>(o => o.ResponseTimeout = _options.AttemptTimeout);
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
                if (gateways.Connected == 0 && !_stop.IsCancellationRequested)
                    _state.Observe(_index, static machine => machine.Disconnected());
            });
            _registration.Configure(client);
        });
        return builder.Build();
    }

    /// <summary>
    /// Probes at a fixed rate without waiting for the previous probe: a silent site is detected after one timeout plus a period per further
    /// failure needed, not a timeout per failure.
    /// </summary>
    private async Task ProbeAsync(IClusterClient client, CancellationToken stop)
    {
        var health = _options.Health;
        var underWay = new Task[(int)Math.Ceiling(health.ProbeTimeout / health.ProbePeriod) + 1];
        Array.Fill(underWay, Task.CompletedTask);
        using var timer = new PeriodicTimer(health.ProbePeriod, _time);
        try
        {
            for (var number = 0L; ; number++)
            {
                var slot = number % underWay.Length;
                await underWay[slot].ConfigureAwait(false);
                underWay[slot] = ProbeOnceAsync(client, number, stop);
                await timer.WaitForNextTickAsync(stop).ConfigureAwait(false);
            }
        }
        finally
        {
            await Task.WhenAll(underWay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Probes the cluster's silos in turn with a no-op that takes the path of a real call: to a stateless grain local to each silo, whose
    /// enumeration extension answers for an unknown enumeration without membership, directory or store. So a probe fails exactly when a
    /// call could not get through.
    /// </summary>
    private async Task ProbeOnceAsync(IClusterClient client, long number, CancellationToken stop)
    {
        var sentAt = _silence.Ask();
        try
        {
            await AskAsync(client, number).WaitAsync(_options.Health.ProbeTimeout, _time, stop).ConfigureAwait(false);
            _state.Observe(_index, machine => machine.ProbeSucceeded(number));
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            LogProbeFailed(_logger, Site, error.Message);
            _state.Observe(_index, machine => machine.ProbeFailed(number));
            // Not earlier: by now, calls in flight when the site fell silent have timed out, and will not be resent over another
            // connection.
            if (error is TimeoutException && _silence.Until(sentAt) >= _options.AttemptTimeout)
                _connections.GiveUp(_options.AttemptTimeout, sentAt);
        }
    }

    private async Task AskAsync(IClusterClient client, long number)
    {
        var target = client.GetGrain<IManagementGrain>(number % Targets).AsReference<IAsyncEnumerableGrainExtension>();
        // Not with the connection's token: Orleans would send the cancellation through a client that is being disposed, and throw.
        await target.DisposeAsync(Guid.Empty, CancellationToken.None).ConfigureAwait(false);
        // Here, not where the response is awaited: even a late response proves that the connections work.
        _silence.Break();
    }

    /// <summary>
    /// Asks the silos in turn whether the site's store accepts writes, which probes do not test. An inconclusive result changes nothing.
    /// </summary>
    private async Task AskStoresAsync(IClusterClient client, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(_options.Health.ProbePeriod, _time);
        for (var number = 0L; await timer.WaitForNextTickAsync(stop).ConfigureAwait(false); number++)
        {
            try
            {
                var store = await client.GetGrain<IStoreStandingGrain>(number % Targets).GetAsync()
                    .WaitAsync(_options.Health.ProbeTimeout, _time, stop).ConfigureAwait(false);
                _state.StoreTold(_index, store.Trouble is null
                    ? null : new UnwellStore(store.Trouble, store.Remedy ?? "", _time.GetUtcNow() - store.Lasting) { IsReturning = store.IsReturning });
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                LogStoreUnknown(_logger, Site, error.Message);
            }
        }
    }

    /// <summary>Asks how busy the site's machines are. An inconclusive result changes nothing.</summary>
    private async Task AskLoadsAsync(IClusterClient client, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(LoadPeriod, _time);
        while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
        {
            double? busy = null;
            try
            {
                busy = await ClusterLoad.AskAsync(client).WaitAsync(_options.AttemptTimeout, _time, stop).ConfigureAwait(false);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                LogLoadUnknown(_logger, Site, error.Message);
            }

            _state.Loaded(_index, busy);
        }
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

    [LoggerMessage(EventId = 2, Level = LogLevel.Debug, Message = "the cluster of site {Site} cannot be connected to yet: {Reason}")]
    private static partial void LogNotConnected(ILogger logger, SiteId site, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Debug, Message = "a probe of site {Site} failed: {Reason}")]
    private static partial void LogProbeFailed(ILogger logger, SiteId site, string reason);

    [LoggerMessage(EventId = 5, Level = LogLevel.Debug, Message = "how busy site {Site} is, is not known: {Reason}")]
    private static partial void LogLoadUnknown(ILogger logger, SiteId site, string reason);

    [LoggerMessage(EventId = 6, Level = LogLevel.Debug, Message = "how the store of site {Site} is, is not known: {Reason}")]
    private static partial void LogStoreUnknown(ILogger logger, SiteId site, string reason);

    [LoggerMessage(EventId = 4, Level = LogLevel.Debug, Message = "the client of site {Site} did not stop in order: {Reason}")]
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
    ClusterConnection Owner, IClusterClient Client, IGrainReferenceRuntime Runtime, GatewayConnections Gateways);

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

    /// <summary>The current connection count.</summary>
    public int Connected => Read().Connected;

    /// <summary>The runtime reported a change.</summary>
    public void Changed(int now, int before)
    {
        if (now > before) Interlocked.Add(ref _counts, OneOpened * (now - before));
        else Interlocked.Add(ref _counts, before - now);
    }

    /// <summary>The counts at this moment.</summary>
    public Mark Read()
    {
        var counts = Volatile.Read(ref _counts);
        return new Mark((int)(counts >> 32), (int)counts);
    }

    /// <summary>How many connections have been opened and closed up to a moment.</summary>
    public readonly record struct Mark(int Opened, int Closed)
    {
        /// <summary>The connection count then.</summary>
        public int Connected => Opened - Closed;

        /// <summary>True when there was no connection at any time from this moment to a later one: nothing can have been sent.</summary>
        public bool NoneUntil(Mark later) => Connected == 0 && later.Opened == Opened;

        /// <summary>True when no connection closed between this moment and a later one: nothing can have been sent twice.</summary>
        public bool NoneClosedUntil(Mark later) => later.Closed == Closed;
    }
}
