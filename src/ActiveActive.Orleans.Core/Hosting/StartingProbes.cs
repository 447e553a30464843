using ActiveActive.Operations;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActiveActive.Silo;

/// <summary>
/// Answers on <c>Silo:OperationsUrl</c> until the application's server does: alive, but not ready. Otherwise a supervisor would end a silo
/// whose start-up tasks take long.
/// </summary>
internal sealed class StartingProbes(SiloSettings settings, IServiceProvider services) : IHealthCheck, IDisposable
{
    /// <summary>Its name among the checks of <c>/readyz</c>.</summary>
    public const string Name = "start";

    private const string Reason = "the application's start-up tasks or hosted services have not finished.";

    private OwnServer? _server;

    /// <summary>Whether start-up tasks are due although the application's server may be listening.</summary>
    public bool AreTasksDue { get; set; }

    public Task OpenAsync(CancellationToken cancellationToken)
    {
        _server = new(services, kestrel => SiloPages.Listen(kestrel, settings), services, AnswerAsync);
        return _server.StartAsync(cancellationToken);
    }

    /// <summary>Frees the port.</summary>
    public void Dispose()
    {
        _server?.Dispose();
        _server = null;
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(AreTasksDue ? HealthCheckResult.Unhealthy(Reason) : HealthCheckResult.Healthy());

    private static Task AnswerAsync(HttpContext context)
    {
        var isAlive = context.Request.Path == "/healthz";
        context.Response.StatusCode = isAlive ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        context.Response.Headers.Connection = "close"; // this server is about to end
        return context.Response.WriteAsJsonAsync(
            isAlive ? HealthReply.Alive : new("unready", [new(Name, Reason)]), HealthReplyJson.Default.HealthReply,
            cancellationToken: context.RequestAborted);
    }
}
