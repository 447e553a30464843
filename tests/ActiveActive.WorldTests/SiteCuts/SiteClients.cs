using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActiveActive.Drills.Histories;
using ActiveActive.WorldTests.Harness;
using ActiveActive.WorldTests.Networks;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>
/// A client in each site for each ownership group, working on registers until stopped. What a client sends begins at its site's place in
/// the network.
/// </summary>
internal sealed class SiteClients : IAsyncDisposable
{
    private readonly HistoryRecorder _history = new(TimeProvider.System);
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<string, HttpClient> _http;
    private readonly Dictionary<string, TestCaller> _callers;
    private readonly Task[] _clients;
    private long _lastValue;

    public SiteClients(NetworkSites sites, int seed)
    {
        _http = NetworkSites.Names.ToDictionary(s => s, s => HttpFrom(sites.Network, s));
        _callers = _http.ToDictionary(h => h.Key, h => new TestCaller(h.Value, sites.Addresses.From(h.Key), h.Key, TimeProvider.System));
        var keys = new GroupKeys();
        _clients = [.. from site in NetworkSites.Names from @group in Enumerable.Range(0, NetworkSites.Groups) select RunAsync(
            site, @group, keys, unchecked((seed * 1000) + (100 * site[0]) + @group))];
    }

    /// <summary>What every client did and was told, with its time on the machine's monotonic clock.</summary>
    public IReadOnlyList<RecordedOperation> History => _history.Operations;

    /// <summary>Acknowledged writes that began at this instant or later, with their groups.</summary>
    public IEnumerable<(int Group, RecordedOperation Write)> WrittenSince(long instant) => History
        .Where(o => o.InvokedAt >= instant && o is { Kind: not OperationKind.Read, Outcome: RecordedOutcome.Applied, Succeeded: true })
        .Select(o => (GroupKeys.GroupOf(o.Key), o));

    /// <summary>Waits until a write of every group that begins now or later is acknowledged.</summary>
    public Task WriteEverywhereAsync(string phase, long since) => Until.HoldsAsync($"{phase}: writes to every group", () => Task.FromResult(
        Enumerable.Range(0, NetworkSites.Groups).Except(WrittenSince(since).Select(w => w.Group)).ToArray() is { Length: > 0 } silent
        ? $"none to {string.Join(", ", silent)}" : null));

    /// <summary>Ends the clients; their calls under way are finished.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
    }

    /// <summary>Reads every register through both sites, as part of the history. Once the clients have ended.</summary>
    public Task ReadEverythingAsync() => StrongClient.ReadAllAsync(
        _history, _callers, atOnce: 16, new Polling(TimeProvider.System, LastResort.Limit, TimeSpan.FromMilliseconds(300)),
        TestContext.Current.CancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var http in _http.Values) http.Dispose();
        _stop.Dispose();
    }

    private Task RunAsync(string site, int group, GroupKeys keys, int seed)
    {
        var pace = new Pace(new Random(seed), TimeProvider.System, TimeSpan.MaxValue);
        return new StrongClient(
            $"{site}-{group}", new Attempts(_callers[site], pace, TimeProvider.System), _history, () => keys.Next(group, pace),
            () => Interlocked.Increment(ref _lastValue)).RunAsync(_stop.Token, CancellationToken.None);
    }

    private static HttpClient HttpFrom(TestNetwork network, string place) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        ConnectCallback = async (context, stop) =>
        {
            var socket = network.CreateSocket(place, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.NoDelay = true;
                await socket.ConnectAsync(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port, stop);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        },
    });
}
