using System.Globalization;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using ActiveActive.Gateway.Application.Core;
using Microsoft.AspNetCore.Http.Features;

namespace ActiveActive.Gateway.Application;

/// <summary>What ties a request to a site and a server: its SignalR connection, its credential, or the gateway's cookie.</summary>
internal sealed class Affinity
{
    /// <summary>Its value is the caller's key, a dot, and the server's name.</summary>
    public const string Cookie = "ActiveActive.Server";

    private const int KeyLength = 16;

    private readonly HttpContext _context;
    private readonly string? _presented;
    private readonly string _key;

    /// <param name="context">The request.</param>
    /// <param name="servers">Knows their names.</param>
    /// <param name="serial">Differs for each request.</param>
    public Affinity(HttpContext context, ApplicationServers servers, long serial)
    {
        var request = context.Request;
        _context = context;
        _presented = request.Cookies[Cookie] is { Length: > KeyLength } value ? value : null;
        _key = _presented?[..KeyLength] ?? Digest((string?)request.Headers.Cookie is { Length: > 0 } cookies ? cookies : $"{serial}");
        (Target, var owner) = ConnectionTokens.Unmark(TargetOf(context));
        Wish = new(servers.Find(owner), servers.Find(_presented?[(KeyLength + 1)..]));
        if (owner is not null && Wish.Owner is null) servers.NoteUnknownOwner(owner);
    }

    /// <summary>The path and query for the server.</summary>
    public string Target { get; }

    /// <summary>The servers that it is tied to.</summary>
    public ServerWish Wish { get; }

    /// <summary>What the sites' shares are of. A known caller so stays in one site, where its own writes are.</summary>
    public string Caller => (string?)_context.Request.Headers.Authorization is { Length: > 0 } credential ? credential : _key;

    /// <summary>
    /// Sets the cookie, but only for a caller of whom the server may remember something. Other responses stay fit for shared caches.
    /// </summary>
    /// <param name="server">The name of the one that has answered.</param>
    /// <param name="isNewConnection">Whether it has opened a SignalR connection, whose successor should find the same server.</param>
    public void Remember(string server, bool isNewConnection)
    {
        var (response, value) = (_context.Response, $"{_key}.{server}");
        if (value == _presented || Wish.Owner is not null) return;
        if (_presented is null && !isNewConnection && response.Headers.SetCookie.Count == 0) return;
        response.Cookies.Append(Cookie, value, new() { HttpOnly = true, SameSite = SameSiteMode.Lax, Secure = _context.Request.IsHttps });
    }

    private static string Digest(string text) =>
        XxHash3.HashToUInt64(MemoryMarshal.AsBytes(text.AsSpan())).ToString("x16", CultureInfo.InvariantCulture);

    private static string TargetOf(HttpContext context) => context.Features.Get<IHttpRequestFeature>()?.RawTarget is ['/', ..] raw
        ? raw : $"{(context.Request.Path.HasValue ? context.Request.Path.ToUriComponent() : "/")}{context.Request.QueryString}";
}
