using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http.Features;

namespace ActiveActive.Gateway.Requests;

/// <summary>Prepares the method and the path of a request for routing.</summary>
internal static class RequestLine
{
    /// <summary>
    /// Answers <c>HEAD</c> wherever <c>GET</c> is answered, with the same headers. Place it before routing, and after the middleware that
    /// writes the body of a 405.
    /// </summary>
    /// <remarks>The server remembers the original method, and sends no body whatever is written.</remarks>
    public static IApplicationBuilder UseHeadAsGet(this IApplicationBuilder app) => app.Use(async (context, next) =>
    {
        var (request, response) = (context.Request, context.Response);
        var isHead = HttpMethods.IsHead(request.Method);
        if (isHead) request.Method = HttpMethods.Get;
        try
        {
            await next(context);
        }
        finally
        {
            if (isHead) request.Method = HttpMethods.Head;
        }

        if (response.StatusCode == StatusCodes.Status405MethodNotAllowed && !response.HasStarted
            && response.Headers.Allow.ToString() is var allow && allow.Split(", ").Contains(HttpMethods.Get))
            response.Headers.Allow = $"{allow}, {HttpMethods.Head}";
    });

    /// <summary>Replaces the path that routing sees. Place it in front of routing.</summary>
    /// <param name="app">The application.</param>
    /// <param name="otherwise">Takes the requests that would be refused, in place of any route.</param>
    /// <exception cref="InvalidRequestException">An escape is malformed or does not decode to UTF-8.</exception>
    public static IApplicationBuilder UseStrictPaths(
        this IApplicationBuilder app, Endpoint? otherwise = null) => app.Use((context, next) =>
    {
        var target = context.Features.Get<IHttpRequestFeature>()?.RawTarget;
        // Other target forms ('*', absolute) contain no key of ours that decoding would corrupt.
        if (target is ['/', ..])
        {
            if (PathKeys.TryNormalise(target.AsSpan(0, PathLength(target)), out var path)) context.Request.Path = new PathString(path);
            else if (otherwise is not null) context.SetEndpoint(otherwise);
            else throw new InvalidRequestException("path", "the path has a malformed escape, or bytes that are not UTF-8.");
        }

        return next(context);
    });

    private static int PathLength(string target)
    {
        var end = target.AsSpan().IndexOfAny('?', '#');
        return end < 0 ? target.Length : end;
    }
}

/// <summary>
/// Keys in paths, byte for byte as the caller meant them. The server decodes a path except for <c>%2F</c>, drops dot segments and lets
/// malformed escapes through, so <c>a%2Fb</c> and <c>a%252Fb</c> would be one key and <c>%zz</c> a legal one. Here each segment of the raw
/// request target is decoded strictly, and matched in a form in which only <c>/</c> and <c>%</c> are escaped.
/// </summary>
public static class PathKeys
{
    /// <summary>The key behind a route value: 1 to 200 bytes of UTF-8, not all of them spaces, without control characters.</summary>
    /// <param name="field">Name of the path parameter.</param>
    /// <param name="value">The route value as matched.</param>
    /// <exception cref="InvalidRequestException">Not a legal key.</exception>
    public static string Read(string field, string value) => KeyRules.Check(field, Unescape(value));

    /// <summary>The path of a key: a relative reference for headers such as <c>Location</c>.</summary>
    public static string Escape(string key) => Uri.EscapeDataString(key);

    /// <summary>Decodes each segment strictly and escapes only what would look like a delimiter.</summary>
    internal static bool TryNormalise(ReadOnlySpan<char> raw, [NotNullWhen(true)] out string? path)
    {
        path = null;
        var bytes = new byte[raw.Length * 3];
        var length = 0;
        for (var i = 0; i < raw.Length; i++)
        {
            if (raw[i] != '%')
            {
                if (raw[i] > '\x7f') return false;
                bytes[length++] = (byte)raw[i];
                continue;
            }

            if (i + 2 >= raw.Length || !char.IsAsciiHexDigit(raw[i + 1]) || !char.IsAsciiHexDigit(raw[i + 2])) return false;
            var value = (byte)((Convert.FromHexString(raw.Slice(i + 1, 2)))[0]);
            i += 2;
            if (value is (byte)'/' or (byte)'%') length += Encoding.ASCII.GetBytes(value == '/' ? "%2F" : "%25", bytes.AsSpan(length));
            else bytes[length++] = value;
        }

        try
        {
            path = StrictUtf8.Encoding.GetString(bytes.AsSpan(0, length));
            return true;
        }
        catch (DecoderFallbackException)
        {
            return false;
        }
    }

    private static string Unescape(string value) => value.Contains('%', StringComparison.Ordinal)
        ? value.Replace("%2F", "/", StringComparison.Ordinal).Replace("%25", "%", StringComparison.Ordinal)
        : value;
}

/// <summary>Reads the values of a query string.</summary>
internal static class QueryValues
{
    /// <exception cref="InvalidRequestException">It is missing, has anything but digits, or is out of range.</exception>
    public static int Integer(string name, string? text, int least, int most) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most
            ? number : throw new InvalidRequestException(name, $"{name} must be an integer from {least} to {most}.");

    /// <summary>A time, in UTC unless it has an offset; null if it is missing.</summary>
    /// <exception cref="InvalidRequestException">It is not a time.</exception>
    public static DateTimeOffset? Time(string name, string? text) => text is null ? null
        : DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time
        : throw new InvalidRequestException(name, $"{name} must be a time such as 2026-01-31T12:00:00Z.");
}
