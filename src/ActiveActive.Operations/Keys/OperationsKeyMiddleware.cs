using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Operations;

/// <summary>
/// Lets a request through when its endpoint is open, or when its sender has the role. Everything else is refused, unknown paths included:
/// new endpoints are closed by default.
/// </summary>
internal sealed class OperationsKeyMiddleware(RequestDelegate next, OperatorAccess access, Refusals refusals)
{
    private const string BearerPrefix = "Bearer ";
    private const string KeyParameter = "key";

    /// <summary>What a request presents as <c>Authorization: Bearer</c>; null for nothing.</summary>
    public static string? BearerOf(HttpRequest request) =>
        request.Headers.Authorization is [{ } header] && header.StartsWith(BearerPrefix, StringComparison.OrdinalIgnoreCase)
            ? header[BearerPrefix.Length..].Trim() : null;

    public Task InvokeAsync(HttpContext context)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<OpenEndpointMetadata>() is not null) return next(context);
        if (access.Keys.Count == 0) return Refuse(context, "this process has no key: set its key file and restart it.");

        var request = context.Request;
        if (BearerOf(request) is { } bearer) return ByBearerAsync(context, bearer);
        if (!IsRead(request) || request.Query[KeyParameter] is not [{ } parameter]) return WithoutBearerAsync(context);
        // The cookie of the key presented: a key being retired must not obtain its successor's cookie.
        return access.Keys.Any(known => known.Key.Matches(parameter))
            ? GiveCookie(context, OperationsKey.Parse(parameter).CookieValue) : RefuseWrong(context, "the key in the URL is wrong.");
    }

    private async Task ByBearerAsync(HttpContext context, string bearer)
    {
        var who = access.Keys.FirstOrDefault(known => known.Key.Matches(bearer))?.Identity(byCookie: false)
            ?? await access.IdentifyAsync(context);
        if (who is null && context.Features.Get<TokenRejection>() is { } rejection)
        {
            if (!rejection.IsUndecided) refusals.Note(context, Refusals.WrongCredential, rejection.Detail);
            await rejection.WriteAsync(context);
            return;
        }

        await (who is null ? RefuseWrong(context, "the key in Authorization is wrong.") : Admit(context, who));
    }

    private async Task WithoutBearerAsync(HttpContext context)
    {
        var cookie = context.Request.Cookies[OperationsKey.CookieName];
        var who = access.Keys.FirstOrDefault(known => known.Key.MatchesCookie(cookie))?.Identity(byCookie: true)
            ?? await access.IdentifyAsync(context);
        if (who is not null)
        {
            await Admit(context, who);
            return;
        }

        // Keys can be guessed through cookies, too. A console that was left open repeats one stale cookie, which counts once.
        if (cookie is not null && refusals.IsNew(cookie))
            refusals.Note(context, Refusals.WrongCredential, "the cookie does not match any current key.");
        if (!await access.TrySignInAsync(context))
            await Refuse(context, "present the key as 'Authorization: Bearer KEY', or open the address once with '?key=KEY'.");
    }

    private Task Admit(HttpContext context, OperatorIdentity who)
    {
        if (who.ByCookie && !IsRead(context.Request) && !IsSameOrigin(context.Request))
            return Refuse(context, "a change authenticated by cookie must come from a page of the same origin.");
        if (access.Needed(context) is var needed && who.Role < needed)
        {
            var detail = $"this needs the role '{Word(needed)}', and {who.Name} has '{Word(who.Role)}'.";
            if (context.Features.Get<TokenRejection>() is { } why) detail += $" {why.Detail}";
            refusals.Note(context, Refusals.MissingRole, detail);
            return ProblemMap.Of(ErrorSlugs.Forbidden, detail).WriteAsync(context);
        }

        context.Features.Set(who);
        return next(context);

        static string Word(OperatorRole role) => role.ToString().ToLowerInvariant();
    }

    private Task RefuseWrong(HttpContext context, string detail)
    {
        refusals.Note(context, Refusals.WrongCredential, detail);
        return Refuse(context, detail);
    }

    private static bool IsRead(HttpRequest request) => HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    /// <summary>
    /// Cookies are shared by all ports of a host, and SameSite ignores ports; the page's origin does not. The browser compares the origin
    /// with the address it called, which a proxy may hide from this process. Only if the browser reports no result, as over plain HTTP, is
    /// the origin compared here.
    /// </summary>
    private static bool IsSameOrigin(HttpRequest request) => request.Headers["Sec-Fetch-Site"] is [{ } relation]
        ? relation == "same-origin"
        : request.Headers.Origin is [{ } origin] &&
        Uri.TryCreate(origin, UriKind.Absolute, out var page) &&
        string.Equals(page.Authority,
            Uri.TryCreate($"{request.Scheme}://{request.Host}", UriKind.Absolute, out var here) ? here.Authority : null,
            StringComparison.OrdinalIgnoreCase);

    /// <summary>The key cookie's options for the response to a request.</summary>
    public static CookieOptions CookieOptionsFor(HttpRequest request) => new()
    {
        HttpOnly = true,
        SameSite = SameSiteMode.Strict,
        // A proxy that terminates TLS says so. A client that fakes it only locks itself out.
        Secure = request.IsHttps || string.Equals(request.Headers["X-Forwarded-Proto"], "https", StringComparison.OrdinalIgnoreCase),
        // Without a path, the browser uses the folder of the address it opened: everything served here, and nothing else on the proxy's
        // host. A deeper address needs an explicit path.
        Path = request.Path.ToUriComponent().LastIndexOf('/') > 0 ? "/" : null,
    };

    /// <summary>Removes the key from the address bar, and so from the history and the Referer header.</summary>
    /// <remarks>A proxy may serve this process below a path prefix that is unknown here, so all paths are relative.</remarks>
    private static Task GiveCookie(HttpContext context, string cookie)
    {
        var request = context.Request;
        var path = request.Path.ToUriComponent();
        var folder = path.LastIndexOf('/');
        context.Response.Cookies.Append(OperationsKey.CookieName, cookie, CookieOptionsFor(request));
        var rest = new QueryBuilder(request.Query.Where(p => p.Key != KeyParameter));
        context.Response.Headers["Referrer-Policy"] = "no-referrer";
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Redirect($"./{path[(folder + 1)..]}{rest.ToQueryString()}");
        return Task.CompletedTask;
    }

    private Task Refuse(HttpContext context, string detail)
    {
        context.Response.Headers.WWWAuthenticate = "Bearer";
        context.Response.Headers.CacheControl = "no-store";
        if (access.PageThatAsksForKey(context) is { } page) return page.ExecuteAsync(context);
        return Results.Problem(
            detail, type: ErrorSlugs.Unauthorized, title: "A key is needed", statusCode: StatusCodes.Status401Unauthorized)
            .ExecuteAsync(context);
    }
}

/// <summary>Marks an endpoint that is served without a key.</summary>
internal sealed class OpenEndpointMetadata
{
    public static OpenEndpointMetadata Instance { get; } = new();
}

/// <summary>Guards a pipeline with an <see cref="OperationsKey"/>.</summary>
public static class OperationsKeyExtensions
{
    /// <summary>
    /// From here on a request needs the key (<c>Authorization: Bearer KEY</c>, or the cookie a browser gets by opening <c>?key=KEY</c>
    /// once), unless its endpoint was opened by <see cref="AllowWithoutKey"/>. Place it after routing. On a host with several listeners,
    /// put it in the branch of the guarded one.
    /// </summary>
    /// <param name="app">The pipeline.</param>
    /// <param name="key">The key; null closes everything that is not open.</param>
    public static IApplicationBuilder UseOperationsKey(this IApplicationBuilder app, OperationsKey? key) =>
        app.UseOperatorAccess(new OperatorAccess(key is null ? [] : [new OperatorKey(key)]));

    /// <summary>The same with several keys and roles.</summary>
    internal static IApplicationBuilder UseOperatorAccess(this IApplicationBuilder app, OperatorAccess access)
    {
        var refusals = new Refusals(
            app.ApplicationServices.GetService<ILogger<Refusals>>() ?? NullLogger<Refusals>.Instance,
            app.ApplicationServices.GetService<TimeProvider>() ?? TimeProvider.System);
        return app.Use(next => new OperationsKeyMiddleware(next, access, refusals).InvokeAsync);
    }

    /// <summary>Serves the endpoint without a key.</summary>
    public static TBuilder AllowWithoutKey<TBuilder>(this TBuilder builder) where TBuilder : IEndpointConventionBuilder
    {
        builder.Add(endpoint => endpoint.Metadata.Add(OpenEndpointMetadata.Instance));
        return builder;
    }
}

/// <summary>
/// Counts wrong credentials and missing roles at operators' listeners, and logs them without letting anybody flood the log.
/// </summary>
internal sealed partial class Refusals(ILogger logger, TimeProvider time)
{
    public const string WrongCredential = "credential";
    public const string MissingRole = "role";

    private const int LinesPerMinute = 20;
    private const int RememberedCookies = 64;

    /// <summary>One for the process: its listeners export the same series.</summary>
    private static readonly RareEvents Counter = CreateCounter(new Meter("ActiveActive.Operators"));

    private readonly RareEvents _counter = Counter;
    private readonly Lock _lock = new();
    private readonly HashSet<int> _cookies = [];
    private long _minute = time.GetTimestamp();
    private long _lines;

    /// <summary>Whether a wrong cookie has not been seen lately.</summary>
    public bool IsNew(string cookie)
    {
        lock (_lock)
        {
            if (_cookies.Count == RememberedCookies) _cookies.Clear();
            return _cookies.Add(cookie.GetHashCode(StringComparison.Ordinal));
        }
    }

    public void Note(HttpContext context, string reason, string detail)
    {
        _counter.Add(1, Tag(reason));
        lock (_lock)
        {
            if (time.GetElapsedTime(_minute) >= TimeSpan.FromMinutes(1)) (_minute, _lines) = (time.GetTimestamp(), 0);
            if (++_lines > LinesPerMinute) return;
        }

        // Log the endpoint, not the address, which is caller input and may contain a key.
        LogRefused(context.GetEndpoint()?.DisplayName ?? "a request", context.Connection.RemoteIpAddress, detail);
    }

    private static RareEvents CreateCounter(Meter meter)
    {
        var counter = new RareEvents(meter, "activeactive.operators.refused", null, "Requests with a wrong credential, or too low a role.");
        counter.Expect(Tag(WrongCredential));
        counter.Expect(Tag(MissingRole));
        return counter;
    }

    private static KeyValuePair<string, object?> Tag(string reason) => new("reason", reason);

    [LoggerMessage(1, LogLevel.Warning, "Refused {Endpoint} from {Address}: {Detail}")]
    private partial void LogRefused(string endpoint, IPAddress? address, string detail);
}
