using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Drills.Clients;

namespace ActiveActive.Client.Shop;

/// <summary>Sends one call until it gets a final response, runs out of retries, or times out.</summary>
internal sealed class ShopCaller : IDisposable
{
    private const string IdempotencyKey = "Idempotency-Key";
    private const string SessionHeader = "Session";
    private const string AllowDuplicate = "Allow-Duplicate";
    private const string SiteHeader = "Site";

    // Paths contain escaped keys and must be sent byte for byte, without normalization.
    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };
    private readonly ShopHttpClientOptions _options;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private readonly GatewaySet _gateways;
    private readonly RetryRules _rules;
    private readonly bool _isAscii;

    /// <summary>Each gateway's site, learned from its responses. An address from the command line has none.</summary>
    private readonly ConcurrentDictionary<GatewayAddress, string> _homes = new();
    private volatile string? _session;

    public ShopCaller(ShopHttpClientOptions options, HttpMessageHandler? handler, TimeProvider time)
    {
        if (options.Gateways.Count == 0) throw new ArgumentException("give at least one gateway.", nameof(options));
        if (options.MaxAttempts is < 1 or > 100)
            throw new ArgumentException($"MaxAttempts is {options.MaxAttempts}: use 1 to 100.", nameof(options));
        if (options.Timeout <= TimeSpan.Zero || options.AttemptTimeout <= TimeSpan.Zero || options.RetryPause < TimeSpan.Zero)
            throw new ArgumentException("Timeout and AttemptTimeout are more than zero, RetryPause is not negative.", nameof(options));
        (_options, _time, _session) = (options, time, options.Session);
        _http = new HttpClient(
            handler ?? NewHandler(), disposeHandler: handler is null)
        { Timeout = System.Threading.Timeout.InfiniteTimeSpan };
        _gateways = new GatewaySet(options.Gateways);
        _isAscii = handler is HttpClientHandler or SocketsHttpHandler { RequestHeaderEncodingSelector: null };
        _rules = new RetryRules(options.Gateways.Count, options.MaxAttempts, options.RetryPause);
    }

    /// <summary>The current session token.</summary>
    public string? Session => _session;

    /// <summary>Connections that several clients may share.</summary>
    public static SocketsHttpHandler NewHandler() => new()
    {
        ConnectTimeout = TimeSpan.FromSeconds(2),
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        UseCookies = false,
        AllowAutoRedirect = false,
        // Callers may choose any names, and gateways read headers as UTF-8; the default rejects non-ASCII.
        RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8,
    };

    public async Task<ShopAnswer<T>> SendAsync<TBody, T>(
        Call call, TBody? body, JsonTypeInfo<TBody>? bodyType, JsonTypeInfo<T> type, ShopCallOptions wishes,
        CancellationToken cancellationToken)
    {
        var begun = _time.GetTimestamp();
        using var overall = new CancellationTokenSource(_options.Timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(overall.Token, cancellationToken);
        var key = call.IsRead ? default : wishes.Operation.IsNone ? OperationId.Parse(Guid.NewGuid().ToString("N")) : wishes.Operation;
        var prefer = wishes.PreferSite;
        var state = new CallState { PinnedTo = wishes.IsPinned ? prefer : null };
        while (true)
        {
            state.Attempts++;
            var gateway = _gateways.Current;
            var sentTo = wishes.AllowDuplicate ? null : state.PinnedTo;
            AttemptResult failed;
            try
            {
                using var request = Request(call, gateway, body, bodyType, key, prefer, state.PinnedTo is not null, wishes);
                using var attempt = new CancellationTokenSource(_options.AttemptTimeout, _time);
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(either.Token, attempt.Token);
                using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token)
                    .ConfigureAwait(false);
                Remember(response, gateway);
                if (response.IsSuccessStatusCode)
                    return await ReadAsync(response, gateway, call, type, begun, state, limit.Token).ConfigureAwait(false);
                failed = await ProblemAsync(response, call, limit.Token).ConfigureAwait(false);
                sentTo = Header(response, SiteHeader) ?? sentTo;
            }
            catch (Exception e)
                when (e is HttpRequestException or SocketException or IOException or OperationCanceledException or JsonException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                failed = Broken(e, call, gateway, overall.IsCancellationRequested);
            }

            state.Add(failed, sentTo);
            var next = overall.IsCancellationRequested ? null : _rules.Next(failed, state.Attempts);
            if (next is not { } step) throw state.Failure(failed);
            _gateways.Failed(gateway);

            // Replicated writes are deduplicated per site: retry a possibly applied write at the site it most likely reached.
            if (step.KeepSite && !call.IsRead && (sentTo ?? prefer ?? gateway.Site ?? _homes.GetValueOrDefault(gateway)) is { } pinned)
                prefer = state.PinnedTo = pinned;

            if (step.Wait > TimeSpan.Zero && !await WaitAsync(step.Wait, either.Token).ConfigureAwait(false))
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw state.Failure(failed);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<bool> WaitAsync(TimeSpan pause, CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(pause, _time, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private HttpRequestMessage Request<TBody>(
        Call call, GatewayAddress gateway, TBody? body, JsonTypeInfo<TBody>? bodyType, OperationId key, string? prefer, bool pinned,
        ShopCallOptions wishes)
    {
        var request = new HttpRequestMessage(call.Method, new Uri(gateway.Url.AbsoluteUri + call.Path, AsWritten));
        request.Content = bodyType is null ? EmptyBody.For(call.Method) : JsonContent.Create(body!, bodyType);
        if (!key.IsNone) Add(request, IdempotencyKey, key.Value);
        if (_options.Token is { } token) Add(request, "Authorization", $"Bearer {token()}");
        if (prefer is not null) Add(request, "Prefer-Site", prefer);
        if (wishes.MaxStaleness is { } staleness)
            request.Headers.TryAddWithoutValidation(
                "Max-Staleness", ((long)staleness.TotalMilliseconds).ToString(CultureInfo.InvariantCulture));
        // The session token says where an answered attempt went; for an interrupted one the client knows only the intended site.
        if (wishes.AllowDuplicate) request.Headers.TryAddWithoutValidation(AllowDuplicate, "true");
        else if (pinned && !call.IsStrong) request.Headers.TryAddWithoutValidation(AllowDuplicate, "false");
        if (_session is { } session) Add(request, SessionHeader, session);
        return request;
    }

    /// <summary>Adds a header with a caller-supplied value.</summary>
    /// <exception cref="ShopCallException">The value would arrive altered, or not at all.</exception>
    private void Add(HttpRequestMessage request, string name, string value)
    {
        var problem = value.Length == 0 ? "is empty"
            : value.Any(char.IsControl) ? "has control characters"
            : value[0] == ' ' || value[^1] == ' ' ? "begins or ends with a space, which HTTP leaves out"
            : _isAscii && !Ascii.IsValid(value)
            ? "has characters beyond ASCII, which the connections given to this client refuse: have their "
            + "RequestHeaderEncodingSelector answer UTF-8"
            : null;
        if (problem is not null)
            throw new ShopCallException(
                ErrorSlugs.InvalidRequest, CallOutcome.NotApplied, $"{name} {problem}. Nothing was sent.", null, name, 0);
        request.Headers.TryAddWithoutValidation(name, value);
    }

    private void Remember(HttpResponseMessage response, GatewayAddress gateway)
    {
        if (Header(response, "Site-Reason") == "home" && Header(response, SiteHeader) is { } home) _homes[gateway] = home;
        if (_options.KeepsSession && Header(response, SessionHeader) is { Length: > 0 } session) _session = session;
    }

    private async Task<ShopAnswer<T>> ReadAsync<T>(
        HttpResponseMessage response, GatewayAddress gateway, Call call, JsonTypeInfo<T> type, long begun, CallState state,
        CancellationToken cancellationToken)
    {
        var value = await response.Content.ReadFromJsonAsync(type, cancellationToken).ConfigureAwait(false)
            ?? throw new JsonException("the answer is empty");
        var site = Header(response, SiteHeader) ?? "";
        var served = new ServedBy(
            site, Header(response, "Site-Reason") ?? "", gateway.Url, state.Attempts, _time.GetElapsedTime(begun),
            !call.IsStrong && state.MayBeAppliedOutside(site))
        { RetriedAfter = state.LastDetail };
        return new ShopAnswer<T>(value, served, response.StatusCode == System.Net.HttpStatusCode.Created);
    }

    private static async Task<AttemptResult> ProblemAsync(HttpResponseMessage response, Call call, CancellationToken cancellationToken)
    {
        var status = (int)response.StatusCode;
        ProblemDocument? problem = null;
        if (response.Content.Headers.ContentType?.MediaType is "application/problem+json" or "application/json")
        {
            try
            {
                problem = await response.Content.ReadFromJsonAsync(ShopJson.Default.ProblemDocument, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (JsonException)
            {
                // Not a problem document after all: use the status alone.
            }
        }

        var slug = problem?.Type ?? (status switch
        {
            429 => ErrorSlugs.Overloaded,
            503 => ErrorSlugs.SiteUnavailable,
            502 or 504 => ErrorSlugs.OutcomeUnknown,
            404 => ErrorSlugs.NotFound,
            _ => $"http-{status}",
        });
        var outcome = call.IsRead ? CallOutcome.NotApplied : problem?.Outcome switch
        {
            "not-applied" => CallOutcome.NotApplied,
            "applied" => CallOutcome.Applied,
            "unknown" => CallOutcome.Unknown,
            _ => status is < 500 or 501 or 503 ? CallOutcome.NotApplied : CallOutcome.Unknown,
        };
        var detail = problem?.Detail ?? problem?.Title ?? $"the gateway answered {status} {response.ReasonPhrase}.";
        return new AttemptResult(slug, outcome, status, detail, problem?.Field, Delay(response.Headers.RetryAfter));
    }

    private static AttemptResult Broken(Exception e, Call call, GatewayAddress gateway, bool timeIsOver)
    {
        if (e is HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
            or HttpRequestError.SecureConnectionError
            })
            return Unreached(e, gateway);

        // Only the handler's connect timeout has an inner TimeoutException: the client has no overall timeout, and our limits cancel
        // tokens. Nothing was sent.
        if (e is OperationCanceledException { InnerException: TimeoutException }) return Unreached(e, gateway);
        var what = e switch
        {
            OperationCanceledException when timeIsOver => "did not answer before the call's time was over",
            OperationCanceledException => "did not answer in time",
            JsonException => $"sent an answer that cannot be read ({e.Message})",
            _ => $"broke the connection ({e.Message})",
        };
        return new AttemptResult(
            call.IsRead ? ErrorSlugs.SiteUnavailable : ErrorSlugs.OutcomeUnknown,
            call.IsRead ? CallOutcome.NotApplied : CallOutcome.Unknown, null, $"the gateway {gateway.Url} {what}.", Cause: e);
    }

    private static AttemptResult Unreached(Exception e, GatewayAddress gateway) =>
        new(ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied, null, $"the gateway {gateway.Url} cannot be reached: {e.Message}",
            Cause: e);

    private static TimeSpan? Delay(RetryConditionHeaderValue? retryAfter) => retryAfter?.Delta;

    private static string? Header(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? values.FirstOrDefault() : null;

    /// <summary>One call of the contract.</summary>
    /// <param name="Method">Its method.</param>
    /// <param name="Path">Its path and query.</param>
    /// <param name="IsStrong">Whether retries are deduplicated across sites; replicated writes are deduplicated only within one.</param>
    internal readonly record struct Call(HttpMethod Method, string Path, bool IsStrong)
    {
        public bool IsRead => Method == HttpMethod.Get;
    }

    /// <summary>What one call's attempts have shown so far.</summary>
    private sealed class CallState
    {
        /// <summary>Where attempts may have been applied. Null is any site: a gateway need not route to its own.</summary>
        private readonly List<string?> _inDoubtAt = [];
        private string? _lastSite;
        private string? _lastAnswer;

        public int Attempts { get; set; }

        public string? PinnedTo { get; set; }

        public string? LastDetail { get; private set; }

        private bool MayBeApplied => _inDoubtAt.Count > 0;

        public void Add(AttemptResult failed, string? site)
        {
            (LastDetail, _lastSite) = (failed.Detail, site);
            if (failed.Status is not null) _lastAnswer = failed.Detail;
            if (failed.Outcome != CallOutcome.NotApplied) _inDoubtAt.Add(site);
        }

        public bool MayBeAppliedOutside(string site) => _inDoubtAt.Any(doubt => doubt != site);

        /// <summary>The call's final failure: a later "not applied" does not override an earlier "unknown".</summary>
        public ShopCallException Failure(AttemptResult last)
        {
            var outcome = last.Outcome == CallOutcome.Applied
                ? CallOutcome.Applied : MayBeApplied ? CallOutcome.Unknown : CallOutcome.NotApplied;
            var slug = MayBeApplied && last.Outcome == CallOutcome.NotApplied ? ErrorSlugs.OutcomeUnknown : last.Slug;
            var message = MayBeApplied && last.Outcome == CallOutcome.NotApplied
                ? $"{last.Detail} An earlier sending may have been applied."
                : last.Detail;
            // Which gateway was tried last is chance, and one that answered knows more.
            if (last.Status is null && _lastAnswer is not null) message += $" An earlier sending was answered: {_lastAnswer}";
            return new ShopCallException(slug, outcome, message, last.Status, last.Field, Attempts, last.Cause) { Site = _lastSite };
        }
    }
}

/// <summary>Chooses the gateway for the next attempt: the last one that responded, or the next if that fails. Thread-safe.</summary>
internal sealed class GatewaySet(IReadOnlyList<GatewayAddress> gateways)
{
    private int _current;

    /// <summary>The preferred gateway.</summary>
    public GatewayAddress Current => gateways[Volatile.Read(ref _current)];

    public int Count => gateways.Count;

    /// <summary>Moves on from a failed gateway, unless another call already has.</summary>
    public void Failed(GatewayAddress gateway)
    {
        for (var i = 0; i < gateways.Count; i++)
            if (ReferenceEquals(gateways[i], gateway)) Interlocked.CompareExchange(ref _current, (i + 1) % gateways.Count, i);
    }
}

/// <summary>The result of one failed attempt.</summary>
/// <param name="Slug">Kind of failure.</param>
/// <param name="Outcome">What is known about the effect of this attempt.</param>
/// <param name="Status">HTTP status; null when there was no answer.</param>
/// <param name="Detail">For display.</param>
/// <param name="Field">The offending field.</param>
/// <param name="RetryAfter">The delay the gateway asked for.</param>
/// <param name="Cause">The exception behind it.</param>
internal sealed record AttemptResult(
    string Slug, CallOutcome Outcome, int? Status, string Detail, string? Field = null, TimeSpan? RetryAfter = null,
    Exception? Cause = null);

/// <summary>One gateway.</summary>
/// <param name="Url">Its public address.</param>
/// <param name="Site">Its own site; null if unknown.</param>
public sealed record GatewayAddress(Uri Url, string? Site = null);

/// <summary>
/// A call failed permanently: it was rejected, or ran out of retries. <see cref="ActiveActiveException.Outcome"/> covers all its attempts.
/// </summary>
public sealed class ShopCallException : ActiveActiveException
{
    /// <summary>Creates a failure.</summary>
    /// <param name="slug">Kind of failure, one of <see cref="ErrorSlugs"/> or a slug of the gateway.</param>
    /// <param name="outcome">What is known about the effect of all attempts.</param>
    /// <param name="message">For display.</param>
    /// <param name="status">HTTP status of the last answer; null when there was none.</param>
    /// <param name="field">The offending field, if the gateway named one.</param>
    /// <param name="attempts">How often the call was sent.</param>
    /// <param name="inner">The last cause.</param>
    public ShopCallException(
        string slug, CallOutcome outcome, string message, int? status, string? field, int attempts, Exception? inner = null)
        : base(slug, outcome, message, inner)
    {
        Status = status;
        Field = field;
        Attempts = attempts;
    }

    /// <summary>HTTP status of the last answer; null when there was none.</summary>
    public int? Status { get; }

    /// <summary>The offending field, if the gateway named one.</summary>
    public string? Field { get; }

    /// <summary>How often the call was sent.</summary>
    public int Attempts { get; }

    /// <summary>The site of the last attempt; null if unknown.</summary>
    internal string? Site { get; init; }
}

/// <summary>Who answered a call, and what it took.</summary>
/// <param name="Site">Site whose cluster executed the call; empty when no site did.</param>
/// <param name="Reason">Why that site: the header <c>Site-Reason</c>.</param>
/// <param name="Gateway">The gateway that answered.</param>
/// <param name="Attempts">Number of attempts, including the answered one.</param>
/// <param name="Elapsed">From the first attempt to the response.</param>
/// <param name="MayBeDuplicate">True if an earlier attempt of a replicated write may have been applied at a site other than the one that
/// answered: deduplication is per site.</param>
public sealed record ServedBy(string Site, string Reason, Uri Gateway, int Attempts, TimeSpan Elapsed, bool MayBeDuplicate = false)
{
    /// <summary>Why the attempt before the answered one failed; null if there was none.</summary>
    internal string? RetriedAfter { get; init; }
}
