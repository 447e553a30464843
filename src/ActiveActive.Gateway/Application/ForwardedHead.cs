using ActiveActive.Gateway.Routing;
using Yarp.ReverseProxy.Forwarder;

namespace ActiveActive.Gateway.Application;

/// <summary>The few headers that do not pass as they are. <c>Host</c> does.</summary>
internal sealed class ForwardedHead : HttpTransformer
{
    public static ForwardedHead Instance { get; } = new();

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        var (request, headers) = (httpContext.Request, proxyRequest.Headers);
        // Each attempt sets its own. Without one, the forwarder would parse the caller's path.
        proxyRequest.RequestUri = new Uri(destinationPrefix);
        foreach (var (name, _) in request.Headers)
            if (IsOfAProxy(name)) headers.Remove(name);
        // The gateway has answered it. The handler would also take it as leave to repeat the request.
        headers.Remove("Expect");
        if (new HttpCaller(httpContext).Address is { } address) headers.TryAddWithoutValidation("X-Forwarded-For", address.ToString());
        headers.TryAddWithoutValidation("X-Forwarded-Proto", request.Scheme);
        if (request.Headers.Host is [{ Length: > 0 } host]) headers.TryAddWithoutValidation("X-Forwarded-Host", host);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        // A browser reports a stream of events as open when it has the head, and the first event may take long.
        if (httpContext.Response.ContentType?.StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase) == true)
            await httpContext.Response.Body.FlushAsync(cancellationToken);
        return hasBody;
    }

    private static bool IsOfAProxy(string header) =>
        header.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase)
        || header.Equals("Forwarded", StringComparison.OrdinalIgnoreCase) || header.Equals("X-Real-IP", StringComparison.OrdinalIgnoreCase);
}
