using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActiveActive.Gateway.Hosting;

/// <summary>
/// The first phase of shutdown: the gateway reports not ready but keeps serving for a while, so that load balancers send new callers
/// elsewhere before it closes its listeners.
/// </summary>
internal sealed partial class Leaving(TimeSpan lasts, TimeProvider time, ILogger<Leaving> logger)
    : IHostedLifecycleService, IHealthCheck, IDisposable
{
    private readonly ILogger _logger = logger;
    private readonly CancellationTokenSource _ended = new();

    /// <summary>Whether it has begun.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Cancelled when it is over, and the listeners close.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>Once it has begun, ends a request's connection after the response. Its caller then reaches another gateway.</summary>
    public void AskToReconnect(HttpContext context)
    {
        if (!HasBegun) return;
        if (HttpProtocol.IsHttp2(context.Request.Protocol)) context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        else context.Response.Headers.Connection = "close";
    }

    /// <inheritdoc/>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        HasBegun = true;
        if (lasts > TimeSpan.Zero) LogLeaving(lasts);
        await Task.Delay(lasts, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _ended.CancelAsync();
    }

    /// <inheritdoc/>
    public void Dispose() => _ended.Cancel();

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

    [LoggerMessage(1, LogLevel.Information, "stopping: reporting not ready, and serving for another {Time}")]
    private partial void LogLeaving(TimeSpan time);
}
