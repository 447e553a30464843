using System.Globalization;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;
using Microsoft.Extensions.Primitives;

namespace ActiveActive.Gateway.Requests;

/// <summary>
/// What the headers of a request to a gateway say about its call (<c>docs/reference/traffic.md</c>). A route gets it as a parameter.
/// Immutable.
/// </summary>
public sealed class CallHeaders
{
    private CallHeaders()
    {
    }

    /// <summary>The caller's preferred site; the default value if not given.</summary>
    public SiteId PreferSite { get; private init; }

    /// <summary>The <c>Idempotency-Key</c>, to be passed to the grain; the default value if not given.</summary>
    public OperationId Operation { get; private init; }

    /// <summary>Cancelled when the caller is gone.</summary>
    public CancellationToken Aborted { get; private init; }

    /// <summary>Maximum staleness of replicated state; null if not given.</summary>
    public TimeSpan? MaxStaleness { get; private init; }

    /// <summary>Whether a replicated write may be retried at a different site than the first; null if not given.</summary>
    internal bool? AllowDuplicate { get; private init; }

    /// <summary>What to do at a site that is behind the session.</summary>
    internal WhenBehind WhenBehind { get; private init; }

    /// <summary>Header that says what to do at a site that is behind the session.</summary>
    public const string WhenBehindHeader = "When-Behind";

    /// <summary>Header that names the caller's preferred site.</summary>
    public const string PreferSiteHeader = "Prefer-Site";

    /// <summary>Header that names the intended change.</summary>
    public const string IdempotencyKeyHeader = "Idempotency-Key";

    /// <summary>Header that bounds staleness.</summary>
    public const string MaxStalenessHeader = "Max-Staleness";

    /// <summary>Header that allows a duplicate.</summary>
    public const string AllowDuplicateHeader = "Allow-Duplicate";

    /// <summary>Highest legal <c>Max-Staleness</c>: a day.</summary>
    public const int MaxStalenessMilliseconds = 24 * 60 * 60 * 1000;

    /// <summary>Binds a parameter of an endpoint.</summary>
    /// <exception cref="InvalidRequestException">A header is invalid.</exception>
    public static ValueTask<CallHeaders?> BindAsync(HttpContext context) =>
        ValueTask.FromResult<CallHeaders?>(
            Read(context.Request.Headers, context.RequestServices.GetRequiredService<KnownSites>(), context.RequestAborted));

    /// <summary>Reads the headers.</summary>
    /// <exception cref="InvalidRequestException">A header is invalid.</exception>
    internal static CallHeaders Read(IHeaderDictionary headers, KnownSites sites, CancellationToken aborted) => new()
    {
        PreferSite = ReadSite(headers, sites),
        Operation = ReadOperation(Single(headers, IdempotencyKeyHeader)),
        MaxStaleness = ReadStaleness(Single(headers, MaxStalenessHeader)),
        AllowDuplicate = ReadFlag(Single(headers, AllowDuplicateHeader)),
        WhenBehind = ReadWhenBehind(Single(headers, WhenBehindHeader)),
        Aborted = aborted,
    };

    /// <summary>Reads only <c>Prefer-Site</c>, for a request whose other headers are the application's.</summary>
    /// <exception cref="InvalidRequestException">It is invalid.</exception>
    internal static SiteId ReadSite(IHeaderDictionary headers, KnownSites sites) =>
        Single(headers, PreferSiteHeader) is { } site ? sites.Read(PreferSiteHeader, site) : default;

    private static string? Single(IHeaderDictionary headers, string name)
    {
        var values = headers[name];
        if (StringValues.IsNullOrEmpty(values) && values.Count == 0) return null;
        return values.Count == 1 ? values[0] : throw new InvalidRequestException(name, $"{name} appears {values.Count} times.");
    }

    private static OperationId ReadOperation(string? text)
    {
        if (text is null) return default;
        return OperationId.TryParse(text, out var operation)
            ? operation
            : throw new InvalidRequestException(
                IdempotencyKeyHeader, $"{IdempotencyKeyHeader} must be 1 to {OperationId.MaxBytes} bytes without control characters.");
    }

    private static TimeSpan? ReadStaleness(string? text)
    {
        if (text is null) return null;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
            && milliseconds <= MaxStalenessMilliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new InvalidRequestException(
                MaxStalenessHeader, $"{MaxStalenessHeader} must be a number of milliseconds from 0 to {MaxStalenessMilliseconds}.");
    }

    private static WhenBehind ReadWhenBehind(string? text) => text?.Trim().ToLowerInvariant() switch
    {
        null or "wait" => WhenBehind.WaitAndForward,
        "forward" => WhenBehind.Forward,
        "answer" => WhenBehind.Answer,
        _ => throw new InvalidRequestException(WhenBehindHeader, $"{WhenBehindHeader} must be 'wait', 'forward' or 'answer'."),
    };

    private static bool? ReadFlag(string? text) => text switch
    {
        null => null,
        "false" => false,
        "true" => true,
        _ => throw new InvalidRequestException(AllowDuplicateHeader, $"{AllowDuplicateHeader} must be 'true' or 'false'."),
    };
}

/// <summary>The headers of every response of the public listener, errors included.</summary>
public static class ContractHeaders
{
    /// <summary>Header with the site that executed the call.</summary>
    public const string Site = "Site";

    /// <summary>Header with the reason for that site.</summary>
    public const string SiteReason = "Site-Reason";

    /// <summary>Header with the session's token.</summary>
    public const string Session = "Session";

    /// <summary>Header with how stale a response may be relative to the session, in ms.</summary>
    public const string SessionBehind = "Session-Behind";

    /// <summary>Sets the headers when the response starts. Place it in front of everything that may answer.</summary>
    /// <param name="app">The application.</param>
    /// <param name="home">The gateway's own site.</param>
    /// <param name="key">Signs sessions.</param>
    /// <param name="cookie">Name of a cookie that carries the session for browsers; empty for none.</param>
    internal static IApplicationBuilder UseContractHeaders(
        this IApplicationBuilder app, SiteId home, SessionToken.SessionKey key, string cookie) => app.Use((context, next) =>
    {
        var presented = context.Request.Headers[Session] is [{ } token]
            ? token : cookie.Length > 0 ? context.Request.Cookies[cookie] : null;
        var note = new RouteNote(home, SessionToken.ReadOrIssue(presented, key));
        context.Features.Set(note);
        context.Response.OnStarting(() =>
        {
            var headers = context.Response.Headers;
            headers[Site] = note.Site.Value;
            headers[SiteReason] = note.Reason;
            if (note.IsApplications) return Task.CompletedTask;
            var session = note.Session.ToString();
            headers[Session] = session;
            // A page's requests run concurrently: a read must not undo what a concurrent write recorded.
            if (cookie.Length > 0
                && (presented is null || !(HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method))))
                context.Response.Cookies.Append(
                    cookie, session, new CookieOptions { HttpOnly = true, SameSite = SameSiteMode.Lax, Secure = context.Request.IsHttps });
            if (note.Behind is { } behind) headers[SessionBehind] = behind.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture);
            // Every response is time-dependent; an intermediate cache would give one caller another's session.
            if (headers.CacheControl.Count == 0) headers.CacheControl = "no-store";
            return Task.CompletedTask;
        });
        return next(context);
    });
}

/// <summary>Which site executed a request and why, and what its session knows, as its response will say.</summary>
internal sealed class RouteNote(SiteId home, SessionToken session)
{
    /// <summary>Reason given when no cluster was asked: the gateway answered by itself.</summary>
    public const string ByGateway = "gateway";

    /// <summary>The site whose cluster executed the call; the gateway's own while none has.</summary>
    public SiteId Site { get; private set; } = home;

    /// <summary>Why that site.</summary>
    public string Reason { get; private set; } = ByGateway;

    /// <summary>Whether that site has been charged with a failure.</summary>
    public bool IsCountedAsFailed { get; set; }

    /// <summary>Whether the response is one of the application's web servers. It has no session, and its own rules for caches.</summary>
    public bool IsApplications { get; set; }

    /// <summary>The session of the request, with what the request added to it.</summary>
    public SessionToken Session { get; private set; } = session;

    /// <summary>Notes that a write was taken by a site, or may have been.</summary>
    public void Pinned(WritePin pin) => Session = Session.With(pin);

    /// <summary>Notes that a write will not be retried.</summary>
    public void Unpinned(ulong write) => Session = Session.Without(write);

    /// <summary>How stale the response may be relative to the session; null if it is not.</summary>
    public TimeSpan? Behind { get; private set; }

    /// <summary>Notes what the session has seen.</summary>
    public void Seen(SessionMarks marks, TimeSpan? behind) => (Session, Behind) = (Session with { Marks = marks }, behind);

    /// <summary>Notes which site was asked.</summary>
    public void Executed(SiteId site, string reason) => (Site, Reason) = (site, reason);
}
