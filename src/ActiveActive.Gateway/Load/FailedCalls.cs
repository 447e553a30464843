using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Load;

/// <summary>
/// Counts the calls that callers see fail, for the console and <c>client doctor</c>. It goes by the response, so it misses no cause.
/// </summary>
internal sealed class FailedCalls(RequestDelegate next, CallMeter meter, Checkup checkup)
{
    public const string Kind = "CallsFail";

    private static readonly EventWatch Failed = new(
        Kind, (n, status) => $"answered {Watches.Count(n, "call")} with status {status}",
        "the reason given is that of the latest one; for status 500, the gateway's log has the error")
    {
        Least = 5, Quiet = EventWatch.Briefly,
    };

    public async Task InvokeAsync(HttpContext context)
    {
        await next(context);
        var status = context.Response.StatusCode;
        if (status is not (StatusCodes.Status429TooManyRequests or >= StatusCodes.Status500InternalServerError)
            || context.GetEndpoint() is not { } endpoint || endpoint.Metadata.GetMetadata<LoadShedding.IsShed>() is null
            || context.Features.Get<RouteNote>() is not { } note) return;
        if (!note.IsCountedAsFailed) meter.Reject(note.Site);
        // The gateway's own limits have findings of their own.
        if (status == StatusCodes.Status429TooManyRequests && context.Features.Get<Problem>() is { IsOfGatewayLimit: true }) return;
        var route = (endpoint as RouteEndpoint)?.RoutePattern.RawText?.TrimEnd('/') ?? endpoint.DisplayName;
        var why = context.Features.Get<Problem>() is { } problem ? $": {problem.Detail ?? problem.Title}" : "";
        checkup.Count(Failed, $"{status}", $"{route}{why}");
    }
}
