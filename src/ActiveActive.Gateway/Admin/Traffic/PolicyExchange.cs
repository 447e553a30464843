using System.Collections.Concurrent;
using System.Threading.Channels;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>
/// Keeps the gateways in sync: sends this one's report to each of the others every second and right after a change, and adopts their reply
/// if it is newer. One request carries both directions, so it works even if only one side can reach the other.
/// </summary>
/// <remarks>The traffic policy is a single value with totally ordered versions, so any gateway that has seen the newest has converged,
/// regardless of order or duplicates. An unreachable gateway blocks nobody.</remarks>
internal sealed partial class PolicyExchange : BackgroundLoop
{
    /// <summary>Time between two exchanges with one gateway.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private const int MaxAnswerBytes = 2 * PolicyDocument.MaxBytes;

    private readonly ConcurrentDictionary<string, PeerReport> _peers = new(StringComparer.Ordinal);
    private readonly GatewaySettings _settings;
    private readonly PolicyKeeper _policies;
    private readonly GatewayReporter _reporter;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly HttpClient _http;

    public PolicyExchange(
        GatewaySettings settings, GatewayFiles files, PolicyKeeper policies, GatewayReporter reporter, TimeProvider time,
        ILogger<PolicyExchange> logger)
    {
        _settings = settings;
        _policies = policies;
        _reporter = reporter;
        _time = time;
        _logger = logger;
        _http = new HttpClient(new PeerHandler(files.Key, settings.Tls.Own, Patience))
        {
            Timeout = Patience,
            MaxResponseContentBufferSize = MaxAnswerBytes,
        };
        foreach (var (name, url) in settings.Peers)
            _peers[name] = new PeerReport(name, url.GetLeftPart(UriPartial.Authority), Reachable: false, "not asked yet", null);
    }

    /// <summary>What is known of the other gateways, in ordinal order of their names.</summary>
    public IReadOnlyList<PeerReport> Peers => [.. _peers.Values.OrderBy(p => p.Peer, StringComparer.Ordinal)];

    /// <summary>Brings <see cref="Peers"/> up to date, which may be a period old. Never throws.</summary>
    public Task RefreshAsync() => Task.WhenAll(_settings.Peers.Select(peer => ExchangeAsync(peer.Key, UrlOf(peer.Value), default)));

    /// <inheritdoc/>
    public override void Dispose()
    {
        _http.Dispose();
        base.Dispose();
    }

    /// <inheritdoc/>
    protected override Task RunAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_settings.Peers.Select(peer => ExchangeWithAsync(peer.Key, UrlOf(peer.Value), stoppingToken)));

    private static Uri UrlOf(Uri peer) => new(peer, "admin/traffic/exchange");

    private async Task ExchangeWithAsync(string name, Uri url, CancellationToken stop)
    {
        var wake = new WakeUp();
        _policies.Changed += wake.Ring;
        try
        {
            while (true)
            {
                await ExchangeAsync(name, url, stop);
                await wake.WaitAsync(Period, _time, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
        }
        finally
        {
            _policies.Changed -= wake.Ring;
        }
    }

    private async Task ExchangeAsync(string name, Uri url, CancellationToken stop)
    {
        var before = _peers[name];
        try
        {
            using var response = await _http.PostAsJsonAsync(url, _reporter.Report(), TrafficJson.Default.GatewayReport, stop);
            if (!response.IsSuccessStatusCode) throw new HttpRequestException($"it answered {(int)response.StatusCode}.");
            var answer = await response.Content.ReadFromJsonAsync(TrafficJson.Default.GatewayReport, stop)
                ?? throw new HttpRequestException("it answered without a report.");
            _peers[name] = before with { Reachable = true, Error = null, Report = answer };
            if (!before.Reachable) LogReached(name);
            _policies.Adopt(answer.Name, answer.Policy);
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            // Whatever the error, the next exchange may succeed; operators can see the state.
            _peers[name] = _peers[name] with { Reachable = error is InvalidRequestException, Error = error.Message };
            if (before.Error != error.Message) LogTrouble(name, error.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Exchanging traffic policy with {Peer}")]
    private partial void LogReached(string peer);

    [LoggerMessage(2, LogLevel.Warning, "No traffic policy from {Peer}: {Reason}")]
    private partial void LogTrouble(string peer, string reason);
}

/// <summary>What is known of another gateway.</summary>
/// <param name="Peer">Its name in the configuration of this one.</param>
/// <param name="Url">Its admin listener.</param>
/// <param name="Reachable">Whether the last exchange succeeded.</param>
/// <param name="Error">What is wrong with it; null when nothing is.</param>
/// <param name="Report">What it said last; null when it never answered.</param>
internal sealed record PeerReport(string Peer, string Url, bool Reachable, string? Error, GatewayReport? Report);

/// <summary>Wakes a loop before its period ends. Signals received while it is awake cause one more turn. Safe for concurrent use.</summary>
internal sealed class WakeUp
{
    private readonly Channel<bool> _bell = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Wakes the loop, now or when it next waits.</summary>
    public void Ring() => _bell.Writer.TryWrite(true);

    /// <summary>Waits until the period is over or the bell rings.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="stop"/> was cancelled.</exception>
    public async Task WaitAsync(TimeSpan period, TimeProvider time, CancellationToken stop)
    {
        using var over = new CancellationTokenSource(period, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, stop);
        try
        {
            await _bell.Reader.ReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
        }
    }
}
