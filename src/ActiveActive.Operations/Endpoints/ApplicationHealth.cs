using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace ActiveActive.Operations;

/// <summary>
/// Tells gateways when one of the application's own health checks fails, so that they prefer other servers. They ask with each request,
/// and so need no route of the application. Requests that do not ask are served as always. Thread-safe.
/// </summary>
/// <param name="checks">Null if the application has none.</param>
/// <param name="time">Its clock.</param>
internal sealed class ApplicationHealth(HealthCheckService? checks, TimeProvider time) : IStartupFilter, IDisposable
{
    /// <summary>Carries the question, and the answer of a server that is not well.</summary>
    public const string Header = "ActiveActive-Health";

    /// <summary>Asks not to serve the request if a check fails: the gateway can send it elsewhere.</summary>
    public const string Decline = "decline";

    /// <summary>Asks to serve it anyway.</summary>
    public const string Report = "report";

    /// <summary>Answers that the application has not seen the request.</summary>
    public const string Declined = "declined";

    /// <summary>Answers that it has served the request, although a check fails.</summary>
    public const string Failing = "failing";

    /// <summary>The pause between two runs of the checks, and how long one may take.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>How long the first requests wait for the first run.</summary>
    private static readonly TimeSpan FirstWait = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isWatching;
    private volatile bool _isFailing;

    public static void AddTo(IServiceCollection services) => services.AddSingleton<IStartupFilter>(provider => new ApplicationHealth(
        provider.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Any(IsApplications)
            ? provider.GetService<HealthCheckService>() : null,
        provider.GetService<TimeProvider>() ?? TimeProvider.System));

    public static bool IsApplications(HealthCheckRegistration check) => !check.Tags.Contains(OwnHealthChecks.Tag);

    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(application => context =>
        context.Request.Headers.Remove(Header, out var question) && checks is not null
            ? AnswerAsync(context, mayDecline: question == Decline, application) : application(context)));

    /// <inheritdoc/>
    public void Dispose() => _stopping.Cancel();

    private async Task AnswerAsync(HttpContext context, bool mayDecline, RequestDelegate application)
    {
        if (!_known.Task.IsCompleted) await BeginWatchingAsync();
        var isFailing = _isFailing;
        if (isFailing) context.Response.Headers[Header] = mayDecline ? Declined : Failing;
        if (isFailing && mayDecline) context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        else await application(context);
    }

    /// <summary>Only once a gateway has asked: without one, nobody has a use for the checks' results.</summary>
    private async Task BeginWatchingAsync()
    {
        if (Interlocked.Exchange(ref _isWatching, 1) == 0)
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(WatchAsync);
        await _known.Task.WaitAsync(FirstWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WatchAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            using var limit = new CancellationTokenSource(Period, time);
            var run = checks!.CheckHealthAsync(IsApplications, limit.Token).WaitAsync(limit.Token);
            await ((Task)run).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _isFailing = !run.IsCompletedSuccessfully || (await run).Status == HealthStatus.Unhealthy;
            var pause = Task.Delay(Period, time, _stopping.Token);
            _known.TrySetResult();
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
