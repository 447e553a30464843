using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Clients;

/// <summary>
/// Sends single attempts to the gateway of a client, and for a while to another one after it did not answer, as a name service or a load
/// balancer would. Never repeats anything by itself: what is recorded is what was said to each attempt.
/// </summary>
/// <param name="http">The connections, with whatever headers the gateways ask for.</param>
/// <param name="gateways">Addresses of the gateways: the client's own first, then where it goes when that one is away.</param>
/// <param name="home">Site of the client.</param>
/// <param name="time">The clock.</param>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class TestCaller(HttpClient http, IReadOnlyList<string> gateways, string home, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AwayFor = TimeSpan.FromSeconds(2);
    private readonly long _origin = time.GetTimestamp();

    /// <summary>Until when each gateway counts as away.</summary>
    private readonly long[] _awayUntil = new long[gateways.Count];

    /// <summary>The site of the client.</summary>
    public string Home => home;

    /// <summary>Makes one attempt.</summary>
    /// <param name="method">HTTP method.</param>
    /// <param name="path">Path below the gateway's address.</param>
    /// <param name="body">JSON body; null for none.</param>
    /// <param name="operation">Id of the intended change; null for a read.</param>
    /// <param name="site">The site that is to execute it, and no other one; null: whichever.</param>
    /// <param name="cancellationToken">Ends the run.</param>
    /// <param name="session">The token that came with the answer to an earlier attempt: it belongs to the site that took that one.</param>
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

    /// <summary>What an answer says about the effect: what it names, and nothing that could be guessed from its status.</summary>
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

    /// <summary>The first one that is not away; when all are, the one that has been for longest.</summary>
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

/// <summary>What a client was told by one attempt.</summary>
/// <param name="Outcome">What is known of its effect.</param>
/// <param name="Status">Status of the answer; 0 when none came.</param>
/// <param name="Site">Site that executed it; empty when nobody said.</param>
/// <param name="Body">Body of a successful answer.</param>
internal sealed record TestAnswer(RecordedOutcome Outcome, int Status, string Site, JsonNode? Body)
{
    /// <summary>The session's token, which remembers where a replicated write was taken; null when none came.</summary>
    public string? Session { get; init; }

    /// <summary>The state did not allow it: known not applied, and an answer to a compare-and-swap.</summary>
    public bool IsConflict => Status == 409;

    /// <summary>True when it was done.</summary>
    public bool IsSuccess => Status is >= 200 and < 300;
}
