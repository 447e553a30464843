using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActiveActive.Gateway.Hosting;

/// <summary>
/// The first phase of shutdown: the gateway reports not ready but keeps serving for a while, so that load balancers send new callers
/// elsewhere before it closes its listeners.
/// </summary>
internal sealed partial class Leaving(TimeSpan lasts, TimeProvider time, ILogger<Leaving> logger) : IHostedLifecycleService, IHealthCheck
{
    private readonly ILogger _logger = logger;

    /// <summary>Whether it has begun.</summary>
    public bool HasBegun { get; private set; }

    /// <inheritdoc/>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        HasBegun = true;
        if (lasts <= TimeSpan.Zero) return;
        LogLeaving(lasts);
        await Task.Delay(lasts, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(HasBegun ? HealthCheckResult.Unhealthy("it is about to stop.") : HealthCheckResult.Healthy());

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(1, LogLevel.Information, "asked to stop: not ready from now on, and serving for another {Time}")]
    private partial void LogLeaving(TimeSpan time);
}
