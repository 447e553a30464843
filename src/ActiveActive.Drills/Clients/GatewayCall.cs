using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Clients;

/// <summary>One call of the HTTP contract, as the caller intends it.</summary>
internal sealed record GatewayCall
{
    /// <summary>HTTP method.</summary>
    public required HttpMethod Method { get; init; }

    /// <summary>Path below the gateway's address.</summary>
    public required string Path { get; init; }

    /// <summary>JSON body; null for none.</summary>
    public JsonObject? Body { get; init; }

    /// <summary>Identifies the intended change; null for a read.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>The preferred site; null for the gateway's own.</summary>
    public string? PreferSite { get; init; }

    /// <summary>Whether a write is restricted to the preferred site, even if that delays it.</summary>
    public bool IsPinned { get; init; }

    /// <summary>The token that came with an earlier answer; null for none.</summary>
    public string? Session { get; init; }

    /// <summary>Bearer key, for a listener that asks for one; null for none.</summary>
    public string? Key { get; init; }

    /// <summary>A read.</summary>
    public static GatewayCall Get(string path, string? preferSite = null) =>
        new() { Method = HttpMethod.Get, Path = path, PreferSite = preferSite };

    /// <summary>A write.</summary>
    public static GatewayCall Write(HttpMethod method, string path, JsonObject? body, string key, string? preferSite = null) =>
        new() { Method = method, Path = path, Body = body, IdempotencyKey = key, PreferSite = preferSite };

    /// <summary>The same call at one site: a write goes nowhere else, a read prefers it. Null leaves the choice to the gateway.</summary>
    public GatewayCall At(string? site) => this with { PreferSite = site, IsPinned = site is not null && IdempotencyKey is not null };

    /// <summary>The request to send to a gateway.</summary>
    public HttpRequestMessage ToRequest(string gateway)
    {
        var request = new HttpRequestMessage(Method, gateway + Path);
        request.Content = Body is null ? EmptyBody.For(Method) : JsonContent.Create(Body);
        if (IdempotencyKey is not null) request.Headers.Add("Idempotency-Key", IdempotencyKey);
        if (PreferSite is not null) request.Headers.Add("Prefer-Site", PreferSite);
        if (IsPinned) request.Headers.Add("Allow-Duplicate", "false");
        if (Session is not null) request.Headers.Add("Session", Session);
        if (Key is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", Key);
        return request;
    }

    /// <summary>Makes one attempt. A broken connection or a timeout is a reply with status 0, not an exception.</summary>
    /// <param name="http">The HTTP client.</param>
    /// <param name="gateway">Where to send it.</param>
    /// <param name="patience">How long to wait for the answer.</param>
    /// <param name="cancellationToken">Cancels it with an exception.</param>
    public async Task<GatewayReply> SendAsync(HttpClient http, string gateway, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var request = ToRequest(gateway);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(patience);
        try
        {
            using var response = await http.SendAsync(request, deadline.Token);
            return await GatewayReply.ReadAsync(response, deadline.Token);
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            // Without a connection nothing was sent. One that is reset as it opens comes as a bare SocketException.
            return error is HttpRequestException
            {
                // The name of a container that has stopped is no longer resolved.
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
            }
                ? GatewayReply.None with { Outcome = RecordedOutcome.NotApplied } : GatewayReply.None;
        }
    }
}

/// <summary>The response to one attempt.</summary>
/// <param name="Outcome">What is known of its effect.</param>
/// <param name="Status">HTTP status; 0 when no response came.</param>
/// <param name="Site">Site that executed the call; empty if not reported.</param>
/// <param name="Body">Its body; null if missing or not JSON.</param>
internal sealed record GatewayReply(RecordedOutcome Outcome, int Status, string Site, JsonNode? Body)
{
    /// <summary>No response.</summary>
    public static GatewayReply None { get; } = new(RecordedOutcome.Unknown, 0, "", null);

    /// <summary>The session token, which records where a replicated write was accepted; null if there is none.</summary>
    public string? Session { get; init; }

    /// <summary>True on success.</summary>
    public bool IsSuccess => Status is >= 200 and < 300;

    /// <summary>The state did not allow it: known not applied, and a valid compare-and-swap result.</summary>
    public bool IsConflict => Status == 409;

    /// <summary>What a gateway or silo answers that lacks the route or its grain.</summary>
    public bool IsUnsupported => Status is 404 or 405 or 500 or 501;

    /// <summary>A response with the outcome that it states explicitly; nothing is inferred from an error status.</summary>
    public static GatewayReply Of(int status, string site, JsonNode? body)
    {
        var outcome = status is >= 200 and < 300 ? RecordedOutcome.Applied : (string?)(body as JsonObject)?["outcome"] switch
        {
            "not-applied" => RecordedOutcome.NotApplied,
            "applied" => RecordedOutcome.Applied,
            _ => RecordedOutcome.Unknown,
        };
        return new GatewayReply(outcome, status, site, body);
    }

    /// <summary>Reads a response.</summary>
    public static async Task<GatewayReply> ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var text = await response.Content.ReadAsStringAsync(cancellationToken);
        return Of((int)response.StatusCode, Header("Site") ?? "", Parse(text)) with { Session = Header("Session") };

        string? Header(string name) => response.Headers.TryGetValues(name, out var values) ? values.First() : null;
    }

    private static JsonNode? Parse(string text)
    {
        try
        {
            return text.Length == 0 ? null : JsonNode.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
