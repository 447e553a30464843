using Microsoft.AspNetCore.Http;

namespace ActiveActive.Operations.Web;

/// <summary>The request with which a SignalR client opens a connection.</summary>
internal static class Negotiation
{
    /// <summary>Whether a request may be one. Only its response tells.</summary>
    public static bool MayBe(HttpRequest request) => HttpMethods.IsPost(request.Method)
        && request.Path.Value.AsSpan().TrimEnd('/').EndsWith("/negotiate", StringComparison.OrdinalIgnoreCase);
}
