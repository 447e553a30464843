using System.Text.Json.Nodes;
using ActiveActive.Drills.Pacing;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Roles;

namespace ActiveActive.LocalWorld.Demo.Calls;

/// <summary>
/// A caller in one site that knows both gateways: it uses its own, fails over to the other if its own does not respond, and returns once
/// its own reports ready. Retries what is safe to retry (reads, and writes under the same idempotency key) until a deadline.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ShopCaller(HttpClient http, ShopAddresses addresses, string home, TimeProvider time)
{
    /// <summary>How long the caller keeps trying.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LookTimeout = TimeSpan.FromSeconds(2);
    private readonly string _other = addresses.OtherThan(home);
    private int _away;

    /// <summary>Site whose gateway it uses first.</summary>
    public string Home => home;

    /// <summary>Makes a call, with retries.</summary>
    /// <param name="call">The call.</param>
    /// <param name="due">Timestamp at which it was due; time spent waiting to be sent counts.</param>
    /// <param name="cancellationToken">Ends it.</param>
    public async Task<ShopAnswer> SendAsync(GatewayCall call, long due, CancellationToken cancellationToken)
    {
        var doubtful = new HashSet<string>(StringComparer.Ordinal);
        string? trouble = null;
        var pause = FirstPause;
        for (var attempts = 1; ; attempts++)
        {
            var (reply, failed) = await AttemptAsync(call, doubtful, cancellationToken);
            var elapsed = time.GetElapsedTime(due);
            trouble = failed ?? trouble;
            if (failed is null || elapsed >= Deadline)
                return new ShopAnswer(reply.Status, reply.Site, reply.Reason, reply.Body, attempts, elapsed, doubtful, trouble);
            await Task.Delay(pause, time, cancellationToken);
            pause = pause * 2 < LongestPause ? pause * 2 : LongestPause;
        }
    }

    /// <summary>Makes a call that is due now.</summary>
    public Task<ShopAnswer> SendAsync(GatewayCall call, CancellationToken cancellationToken) =>
        SendAsync(call, time.GetTimestamp(), cancellationToken);

    /// <summary>
    /// Makes a call that a specific site must answer, retrying until it does. If that site is too slow with a read, the other one rightly
    /// answers it.
    /// </summary>
    public Task<ShopAnswer> SendToAsync(string site, GatewayCall call, CancellationToken cancellationToken)
    {
        var pinned = call with { PreferSite = site, IsPinned = call.Method != HttpMethod.Get };
        return new Polling(time, TourContext.RecoverWithin, LookEvery).UntilAsync(
            () => SendAsync(pinned, cancellationToken), answer => answer.Site == site && answer.Status is > 0 and < 500, cancellationToken);
    }

    private async Task<(GatewayReply Reply, string? Trouble)> AttemptAsync(
        GatewayCall call, HashSet<string> doubtful, CancellationToken cancellationToken)
    {
        var atHome = Volatile.Read(ref _away) == 0;
        // At either gateway the caller prefers its own site, where nearby DNS would send it.
        var meant = call.PreferSite is null && !atHome ? call with { PreferSite = home } : call;
        var gateway = atHome ? home : _other;
        var reply = await meant.SendAsync(http, addresses.Gateways[gateway], AttemptTimeout, cancellationToken);
        if (reply.Error is { } error)
        {
            // The call may have been sent, and the gateway may have routed it to either site.
            doubtful.UnionWith(addresses.Sites);
            if (atHome && Interlocked.Exchange(ref _away, 1) == 0) _ = ReturnAsync();
            return (reply, $"gateway-{gateway}: {error.Message}");
        }

        if (reply.Status is not (429 or >= 500)) return (reply, null);
        // 429 and 503 mean not applied; other such statuses do not.
        if (reply.Status is not (429 or 503)) Doubt(doubtful, reply.Site);
        return (reply, $"{reply.Status} {reply.Body?["type"]} from site {reply.Site}");
    }

    /// <summary>Probes the home gateway until it is ready. Calls are not used as probes: each would be delayed.</summary>
    private async Task ReturnAsync()
    {
        do await Task.Delay(LookEvery, time);
        while (!await IsHomeReadyAsync());
        Volatile.Write(ref _away, 0);
    }

    private async Task<bool> IsHomeReadyAsync()
    {
        using var deadline = new CancellationTokenSource(LookTimeout, time);
        try
        {
            using var response = await http.GetAsync(addresses.Gateways[home] + "/readyz", deadline.Token);
            return response.IsSuccessStatusCode;
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            // Once the client is disposed the tour is over, and no caller is left to return.
            return error is ObjectDisposedException;
        }
    }

    private void Doubt(HashSet<string> doubtful, string site)
    {
        if (addresses.Gateways.ContainsKey(site)) doubtful.Add(site);
        else doubtful.UnionWith(addresses.Sites);
    }
}

/// <summary>All that a caller knows of the world: a gateway and an admin address per site.</summary>
/// <param name="Gateways">HTTP contract, by site.</param>
/// <param name="Admins">Admin listener, by site.</param>
/// <param name="Key">The admin key.</param>
internal sealed record ShopAddresses(IReadOnlyDictionary<string, string> Gateways, IReadOnlyDictionary<string, string> Admins, string Key)
{
    /// <summary>The sites.</summary>
    public IEnumerable<string> Sites => Gateways.Keys;

    /// <summary>The addresses of a world that runs.</summary>
    public static ShopAddresses Of(WorldPlan plan, string key) => new(
        plan.Sites.ToDictionary(s => s.Site, s => s.GatewayUrl!.Origin()), plan.Sites.ToDictionary(s => s.Site, s => s.AdminUrl!.Origin()),
        key);

    /// <summary>Gateways in a site's failover order: its own first.</summary>
    public IReadOnlyList<string> From(string site) => [Gateways[site], .. Gateways.Where(g => g.Key != site).Select(g => g.Value)];

    /// <summary>A new caller of a site that makes single attempts.</summary>
    public TestCaller CallerAt(string site, HttpClient http, TimeProvider time) => new(http, From(site), site, time);

    /// <summary>Another site than this one.</summary>
    public string OtherThan(string site) => Sites.First(s => s != site);
}

/// <summary>The result of a call after all its attempts.</summary>
/// <param name="Status">Status of the last answer; 0 when none came.</param>
/// <param name="Site">Site that executed it; empty when no answer came.</param>
/// <param name="Reason">Why that site.</param>
/// <param name="Body">Body of the answer; null when there is none.</param>
/// <param name="Attempts">How often it was sent.</param>
/// <param name="Elapsed">From the moment it was due to its answer.</param>
/// <param name="Doubtful">Sites in which an earlier attempt may have been applied without this caller's knowledge.</param>
/// <param name="LastTrouble">The last thing that went wrong; null when nothing did.</param>
internal sealed record ShopAnswer(
    int Status, string Site, string Reason, JsonNode? Body, int Attempts, TimeSpan Elapsed, IReadOnlySet<string> Doubtful,
    string? LastTrouble)
{
    /// <summary>True when it was done.</summary>
    public bool IsSuccess => Status is >= 200 and < 300;
}
