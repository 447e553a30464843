using System.Net;
using System.Text;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Application.Core;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations.Web;
using Yarp.ReverseProxy.Forwarder;

namespace ActiveActive.Gateway.Application;

/// <summary>The little of one request and its response that does not pass as it is. <c>Host</c> does.</summary>
internal sealed class ForwardedHead(Affinity affinity, ForwardedRequest attempts) : HttpTransformer
{
    private const int MostNegotiationBytes = 16 * 1024;

    private bool _mayNegotiate;

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        var (request, headers) = (httpContext.Request, proxyRequest.Headers);
        // Each attempt sets its own. Without one, the forwarder would parse the caller's path.
        proxyRequest.RequestUri = new Uri(destinationPrefix);
        foreach (var (name, _) in request.Headers)
            if (IsOfAProxy(name)) headers.Remove(name);
        RemoveOperatorCookies(request, proxyRequest);
        // The gateway has answered it. The handler would also take it as leave to repeat the request.
        headers.Remove("Expect");
        _mayNegotiate = Negotiation.MayBe(request);
        if (_mayNegotiate) headers.Remove("Accept-Encoding");
        if (new HttpCaller(httpContext).Address is { } address) headers.TryAddWithoutValidation("X-Forwarded-For", address.ToString());
        headers.TryAddWithoutValidation("X-Forwarded-Proto", request.Scheme);
        if (request.Headers.Host is [{ Length: > 0 } host]) headers.TryAddWithoutValidation("X-Forwarded-Host", host);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        if (proxyResponse is null) return false;
        var isNewConnection = _mayNegotiate && await TryMarkAsync(proxyResponse, cancellationToken);
        var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        affinity.Remember(attempts.Server, isNewConnection);
        if (IsStream(httpContext)) await httpContext.Response.Body.FlushAsync(cancellationToken);
        return hasBody;
    }

    /// <summary>Ends the response now: the forwarder goes on to wait for the rest of an upload that may have been refused.</summary>
    public override async ValueTask TransformResponseTrailersAsync(
        HttpContext httpContext, HttpResponseMessage proxyResponse, CancellationToken cancellationToken)
    {
        await base.TransformResponseTrailersAsync(httpContext, proxyResponse, cancellationToken);
        await httpContext.Response.CompleteAsync();
    }

    /// <summary>
    /// Whether the body may take long to begin, while the caller waits for the head. An upgrade has its own head, and that of a failed gRPC
    /// call must also end its stream.
    /// </summary>
    private static bool IsStream(HttpContext context) =>
        context.Response is { ContentLength: null, StatusCode: StatusCodes.Status200OK } response
        && !response.Headers.ContainsKey("grpc-status") && !HttpMethods.IsHead(context.Request.Method);

    /// <summary>Names the server in the token, if the response opens a SignalR connection.</summary>
    private async Task<bool> TryMarkAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var content = response.Content;
        if (response.StatusCode != HttpStatusCode.OK || content.Headers.ContentLength is not <= MostNegotiationBytes) return false;
        var bytes = await content.ReadAsByteArrayAsync(cancellationToken);
        if (ConnectionTokens.Mark(Encoding.UTF8.GetString(bytes), attempts.Server) is not { } marked) return false;
        bytes = Encoding.UTF8.GetBytes(marked);
        response.Content = new ByteArrayContent(bytes);
        foreach (var (name, values) in content.Headers.NonValidated) response.Content.Headers.TryAddWithoutValidation(name, values);
        response.Content.Headers.ContentLength = bytes.Length;
        return true;
    }

    /// <summary>A browser sends the console's cookies to every port of its host, and whoever has them is an operator.</summary>
    private static void RemoveOperatorCookies(HttpRequest request, HttpRequestMessage forwarded)
    {
        if (!request.Headers.Cookie.Any(header => header!.Contains("aa-", StringComparison.Ordinal))) return;
        var others = request.Headers.Cookie.SelectMany(header => header!.Split(';', StringSplitOptions.TrimEntries))
            .Where(cookie => !SessionEndpoints.IsOperatorCookie(cookie.Split('=')[0])).ToArray();
        forwarded.Headers.Remove("Cookie");
        if (others.Length > 0) forwarded.Headers.TryAddWithoutValidation("Cookie", string.Join("; ", others));
    }

    private static bool IsOfAProxy(string header) =>
        header.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase)
        || header.Equals("Forwarded", StringComparison.OrdinalIgnoreCase) || header.Equals("X-Real-IP", StringComparison.OrdinalIgnoreCase);
}
