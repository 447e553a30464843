using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;
using ActiveActive.Transactions;

namespace ActiveActive.Gateway.Problems;

/// <summary>Turns downstream failures and the framework's bare error statuses into problem documents. Never shows a stack trace.</summary>
internal sealed partial class ProblemMiddleware(RequestDelegate next, ILogger<ProblemMiddleware> logger)
{
    private const int StatusClientClosedRequest = 499;

    private readonly ILogger _logger = logger;

    public async Task InvokeAsync(HttpContext context)
    {
        try
        {
            await next(context);
            if (context.Response.HasStarted || context.Response.ContentType is not null) return;
            if (ProblemMap.TryFromStatus(context.Response.StatusCode, out var problem)) await Whole(problem, context).WriteAsync(context);
        }
        catch (Exception) when (context.RequestAborted.IsCancellationRequested)
        {
            // Nobody is there to read an answer; the status is for the log and the metrics.
            if (!context.Response.HasStarted) context.Response.StatusCode = StatusClientClosedRequest;
        }
        catch (Exception error)
        {
            var isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
            var problem = Whole(ProblemMap.From(TransactionFailures.Translate(error), isRead), context);
            if (problem.Status == StatusCodes.Status500InternalServerError)
                LogBug(context.Request.Method, context.GetEndpoint()?.DisplayName ?? "-", context.TraceIdentifier, error);
            else if (problem.Status > StatusCodes.Status500InternalServerError)
                LogFailed(problem.Type, context.Features.Get<RouteNote>()?.Site.Value ?? "-", error.GetType().Name, error.Message);
            if (context.Response.HasStarted) throw;
            await problem.WriteAsync(context);
        }
    }

    private static Problem Whole(Problem problem, HttpContext context) =>
        context.Features.Get<RequestWrites>()?.Complete(problem) ?? problem;

    [LoggerMessage(1, LogLevel.Error, "{Method} on {Endpoint} failed unexpectedly (trace {Trace})")]
    private partial void LogBug(string method, string endpoint, string trace, Exception error);

    [LoggerMessage(2, LogLevel.Debug, "Answered {Problem}; site {Site}, cause {Cause}: {Reason}")]
    private partial void LogFailed(string problem, string site, string cause, string reason);
}
