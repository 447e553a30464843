using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Clients;

/// <summary>
/// Sends single attempts to a client's gateway. If that does not respond, it uses another for a while, as DNS or a load balancer would.
/// Never retries on its own, so the history records each attempt's response.
/// </summary>
/// <param name="http">The HTTP client, with any headers the gateways require.</param>
/// <param name="gateways">Gateway addresses: the client's own first, then its fallbacks.</param>
/// <param name="home">Site of the client.</param>
/// <param name="time">The clock.</param>
/// <remarks>Thread-safe.</remarks>
internal sealed class TestCaller(HttpClient http, IReadOnlyList<string> gateways, string home, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AwayFor = TimeSpan.FromSeconds(2);
    private readonly long _origin = time.GetTimestamp();

    /// <summary>Until when each gateway counts as down.</summary>
    private readonly long[] _awayUntil = new long[gateways.Count];

    /// <summary>The site of the client.</summary>
    public string Home => home;

    /// <summary>Makes one attempt.</summary>
    /// <param name="method">HTTP method.</param>
    /// <param name="path">Path below the gateway's address.</param>
    /// <param name="body">JSON body; null for none.</param>
    /// <param name="operation">Id of the intended change; null for a read.</param>
    /// <param name="site">The only site that may execute it; null for any.</param>
    /// <param name="cancellationToken">Ends the run.</param>
    /// <param name="session">The token from an earlier attempt's response: it belongs to the site that accepted that attempt.</param>
    public Task<TestAnswer> SendAsync(
        HttpMethod method, string path, JsonObject? body, string? operation, string? site, CancellationToken cancellationToken,
        string? session = null)
    {
        var call = new GatewayCall
        {
            Method = method, Path = path, Body = body, IdempotencyKey = operation, PreferSite = site,
            IsPinned = site is not null && operation is not null, Session = session,
        };
        return SendAsync(call, cancellationToken);
    }

    /// <summary>Makes one attempt.</summary>
    public async Task<TestAnswer> SendAsync(GatewayCall call, CancellationToken cancellationToken)
    {
        var gateway = Choose();
        var reply = await call.SendAsync(http, gateways[gateway], Patience, cancellationToken);
        if (reply.Error is null) return Judge(reply.Status, reply.Site, reply.Body) with { Session = reply.Session };
        Leave(gateway);
        // Without a connection nothing was sent.
        var isUnsent = reply.Error is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
        return new TestAnswer(isUnsent ? RecordedOutcome.NotApplied : RecordedOutcome.Unknown, 0, "", null);
    }

    /// <summary>The outcome that a response states explicitly; nothing is inferred from its status.</summary>
    internal static TestAnswer Judge(int status, string site, JsonNode? body)
    {
        var outcome = status is >= 200 and < 300 ? RecordedOutcome.Applied : (string?)(body as JsonObject)?["outcome"] switch
        {
            "not-applied" => RecordedOutcome.NotApplied,
            "applied" => RecordedOutcome.Applied,
            _ => RecordedOutcome.Unknown,
        };
        return new TestAnswer(outcome, status, site, body);
    }

    /// <summary>The first gateway that is not down; if all are, the one down longest.</summary>
    private int Choose()
    {
        var (now, best) = (time.GetElapsedTime(_origin).Ticks, 0);
        for (var i = 0; i < _awayUntil.Length; i++)
        {
            if (Interlocked.Read(ref _awayUntil[i]) <= now) return i;
            if (Interlocked.Read(ref _awayUntil[i]) < Interlocked.Read(ref _awayUntil[best])) best = i;
        }

        return best;
    }

    private void Leave(int gateway) => Interlocked.Exchange(ref _awayUntil[gateway], (time.GetElapsedTime(_origin) + AwayFor).Ticks);
}

/// <summary>The response to one attempt.</summary>
/// <param name="Outcome">What is known of its effect.</param>
/// <param name="Status">Status of the answer; 0 when none came.</param>
/// <param name="Site">Site that executed it; empty if not reported.</param>
/// <param name="Body">Body of a successful answer.</param>
internal sealed record TestAnswer(RecordedOutcome Outcome, int Status, string Site, JsonNode? Body)
{
    /// <summary>The session token, which records where a replicated write was accepted; null if there is none.</summary>
    public string? Session { get; init; }

    /// <summary>The state did not allow it: known not applied, and a valid compare-and-swap result.</summary>
    public bool IsConflict => Status == 409;

    /// <summary>True on success.</summary>
    public bool IsSuccess => Status is >= 200 and < 300;
}
